//! The user's group and their community's chat, of which all friends are members. Both take the same bans and posts as the community.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{
    community::banned,
    world::{Host, World, wait_for},
};
use crate::{
    chain::{list, text},
    nodes::until,
    tox::conversation,
};

#[derive(Default)]
pub(super) struct Groups {
    /// The group, then the chat.
    ids: Vec<String>,
    /// Each message, with the accounts that its author's device knew to be removed.
    messages: BTreeMap<String, BTreeSet<String>>,
}

/// What a node shows of a group; null if it has none.
fn view(host: &Host, id: &str) -> Value {
    let all = host.shell().json(&["chat", "list"]);
    let found = list(&all).iter().find(|chat| chat["id"] == id);
    found.cloned().unwrap_or_default()
}

fn members(host: &Host, id: &str) -> Vec<Value> {
    let all = view(host, id)["members"].as_array().cloned();
    all.unwrap_or_default()
}

impl World {
    pub(super) fn found_groups(&mut self, community: &str) {
        let founder = &self.devices[0].host;
        let shell = founder.shell();
        let group = text(&shell.json(&["chat", "create", "Altos"])["id"]).to_owned();
        let chat = shell.json(&["chat", "create", "Main", "--community", community]);
        let chat = text(&chat["id"]).to_owned();
        let link = shell.json(&["invite", "create", "--group", &group]);
        for friend in &self.friends {
            friend
                .shell()
                .run(&["invite", "accept", text(&link["link"])])
                .ok();
        }
        until("all members", || {
            members(founder, &group).len() > self.friends.len()
        });
        let admin = &self.friends[0];
        shell
            .run(&["chat", "admin", &group, &admin.node.account])
            .ok();
        for host in [&self.devices[1].host, admin] {
            for id in [&group, &chat] {
                until("the admin at each other admin", || {
                    let all = members(host, id);
                    all.len() > self.friends.len()
                        && all.iter().filter(|member| member["admin"] == true).count() == 2
                });
            }
        }
        self.groups.ids = vec![group, chat];
    }

    /// Removes a member of the group. The community's ban covers its chat.
    pub(super) fn remove_member(&self, at: usize, friend: usize) {
        if let Some(group) = self.groups.ids.first() {
            self.moderator(at).shell().run(&[
                "chat",
                "remove",
                group,
                &self.friends[friend].node.account,
            ]);
        }
    }

    pub(super) fn say_in_each(&mut self, at: usize) {
        for id in self.groups.ids.clone() {
            self.say(at, &id);
        }
    }

    /// Returns the message, unless it was refused.
    fn say(&mut self, at: usize, id: &str) -> Option<String> {
        let message = self.new_text("group");
        let host = self.moderator(at);
        let removed = if id == self.groups.ids[0] {
            let shown = members(host, id);
            let is_shown = |account: &str| shown.iter().any(|member| member["account"] == account);
            let friends = self
                .friends
                .iter()
                .map(|friend| friend.node.account.clone());
            friends.filter(|account| !is_shown(account)).collect()
        } else {
            banned(host)
        };
        let done = host.shell().run(&["message", "send", id, &message]);
        self.groups.messages.insert(message.clone(), removed);
        (done.code == 0).then_some(message)
    }

    pub(super) fn check_groups(&mut self) {
        for id in self.groups.ids.clone() {
            self.check_group(&id);
        }
    }

    /// With everyone online, each admin's last message must reach all members.
    fn check_group(&mut self, id: &str) {
        let last =
            Vec::from_iter((0..=self.devices.len()).map(|at| self.say(at, id).unwrap_or_default()));
        let mut violations = Vec::new();
        let devices = self.devices.iter().map(|device| &device.host);
        for (at, host) in devices.chain(&self.friends).enumerate() {
            let read = || conversation(&host.node, id, "text");
            let is_served = || {
                view(host, id)["state"] != "joined" && at > self.devices.len()
                    || last.iter().all(|message| read().contains(message))
            };
            if !wait_for(60, is_served) {
                violations.push(format!(
                    "member {at} reads only {:?} of {last:?}: {}",
                    read(),
                    view(host, id)
                ));
            }
            for message in read() {
                let removed = self.groups.messages.get(&message);
                if removed.is_some_and(|removed| removed.contains(&host.node.account)) {
                    violations.push(format!("the removed member {at} reads {message}"));
                }
            }
        }
        self.checks.outcome.violations.append(&mut violations);
    }
}
