//! The user's group, of which all friends are members. It takes the same bans and posts as their community.

use std::collections::{BTreeMap, BTreeSet};

use super::world::{Host, World, wait_for};
use crate::{
    chain::{list, text},
    messages::chats::group,
    nodes::until,
    tox::conversation,
};

#[derive(Default)]
pub(super) struct Group {
    id: Option<String>,
    /// Each message, with the members that its author's device showed.
    messages: BTreeMap<String, BTreeSet<String>>,
}

fn members(host: &Host) -> BTreeSet<String> {
    let all = group(&host.node)["members"]
        .as_array()
        .cloned()
        .unwrap_or_default();
    all.iter()
        .map(|one| text(&one["account"]).to_owned())
        .collect()
}

impl World {
    pub(super) fn found_group(&mut self) {
        let founder = &self.devices[0].host;
        let id = text(&founder.shell().json(&["chat", "create", "Altos"])["id"]).to_owned();
        let link = founder.shell().json(&["invite", "create", "--group", &id]);
        for friend in &self.friends {
            friend
                .shell()
                .run(&["invite", "accept", text(&link["link"])])
                .ok();
        }
        until("all members", || {
            list(&group(&founder.node)["members"]).len() > self.friends.len()
        });
        let admin = &self.friends[0];
        founder
            .shell()
            .run(&["chat", "admin", &id, &admin.node.account])
            .ok();
        for host in [&self.devices[1].host, admin] {
            until("the admin at each other admin", || {
                let all = group(&host.node)["members"]
                    .as_array()
                    .cloned()
                    .unwrap_or_default();
                all.len() > self.friends.len()
                    && all.iter().filter(|one| one["admin"] == true).count() == 2
            });
        }
        self.group.id = Some(id);
    }

    pub(super) fn remove_member(&self, at: usize, friend: usize) {
        let id = self.group.id.as_deref().unwrap_or_default();
        self.moderator(at)
            .shell()
            .run(&["chat", "remove", id, &self.friends[friend].node.account]);
    }

    /// Returns the message, unless it was refused.
    pub(super) fn say(&mut self, at: usize) -> Option<String> {
        let message = self.new_text("group");
        let host = self.moderator(at);
        let shown = members(host);
        let done = host
            .shell()
            .run(&["message", "send", self.group.id.as_deref()?, &message]);
        self.group.messages.insert(message.clone(), shown);
        (done.code == 0).then_some(message)
    }

    /// With everyone online, each admin's last message must reach all members.
    pub(super) fn check_group(&mut self) {
        let Some(id) = self.group.id.clone() else {
            return;
        };
        let last =
            Vec::from_iter((0..=self.devices.len()).map(|at| self.say(at).unwrap_or_default()));
        let mut violations = Vec::new();
        for (at, host) in self
            .devices
            .iter()
            .map(|one| &one.host)
            .chain(&self.friends)
            .enumerate()
        {
            let read = || conversation(&host.node, &id, "text");
            let is_served = || {
                group(&host.node)["state"] != "joined" && at > self.devices.len()
                    || last.iter().all(|one| read().contains(one))
            };
            if !wait_for(60, is_served) {
                violations.push(format!(
                    "member {at} reads only {:?} of {last:?}: {}",
                    read(),
                    group(&host.node)
                ));
            }
            for message in read() {
                if self
                    .group
                    .messages
                    .get(&message)
                    .is_some_and(|members| !members.contains(&host.node.account))
                {
                    violations.push(format!("the removed member {at} reads {message}"));
                }
            }
        }
        self.checks.outcome.violations.append(&mut violations);
    }
}
