//! The steps of a history that concern the user's private community, of which all friends are members.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{
    checks::Texts,
    world::{Host, World, texts, wait_for},
};
use crate::{
    chain::{list, text},
    nodes::until,
};

#[derive(Default)]
pub(super) struct Community {
    id: Option<String>,
    /// Each post, with the accounts that its author's device knew to be banned.
    posts: BTreeMap<String, BTreeSet<String>>,
}

/// What a node shows of the community; null if it has none.
fn view(host: &Host) -> Value {
    let all = host.shell().json(&["community", "list"]);
    list(&all).first().cloned().unwrap_or_default()
}

pub(super) fn banned(host: &Host) -> BTreeSet<String> {
    serde_json::from_value(view(host)["banned"].clone()).unwrap_or_default()
}

fn read(host: &Host, id: &str) -> Texts {
    let words = ["timeline", "--json", "--limit=200", "--community", id];
    texts(&host.shell().run(&words).out.into())
}

impl World {
    /// The first device founds it, and all friends join. The first of them is a moderator too.
    pub(super) fn found(&mut self) {
        let founder = &self.devices[0].host;
        let shell = founder.shell();
        let id = text(&shell.json(&["community", "create", "Club", "--private"])["id"]).to_owned();
        shell
            .run(&["community", "appoint", &id, &self.friends[0].node.account])
            .ok();
        let link = shell.json(&["invite", "create", "--community", &id]);
        for friend in &self.friends {
            friend
                .shell()
                .run(&["invite", "accept", text(&link["link"])])
                .ok();
        }
        for host in [founder, &self.devices[1].host, &self.friends[0]] {
            until("all members at each moderator", || {
                let all = host.shell().run(&["community", "members", &id]).out;
                self.friends
                    .iter()
                    .all(|one| all.contains(&one.node.account))
            });
        }
        self.found_groups(&id);
        self.community.id = Some(id);
    }

    /// A device, or after those the friend who is a moderator.
    pub(super) fn moderator(&self, at: usize) -> &Host {
        self.devices
            .get(at)
            .map_or(&self.friends[0], |one| &one.host)
    }

    pub(super) fn ban(&self, at: usize, friend: usize) {
        let id = self.community.id.as_deref().unwrap_or_default();
        let words = ["community", "ban", id, &self.friends[friend].node.account];
        self.moderator(at).shell().run(&words);
    }

    /// Returns the post, unless it was refused.
    pub(super) fn write(&mut self, at: usize) -> Option<String> {
        let post = self.new_text("community");
        let host = self.moderator(at);
        let barred = banned(host);
        let done = host
            .shell()
            .run(&["post", "--community", self.community.id.as_deref()?, &post]);
        self.community.posts.insert(post.clone(), barred);
        (done.code == 0).then_some(post)
    }

    /// With everyone online, each moderator's last post must reach all who are not banned.
    pub(super) fn check_community(&mut self) {
        let Some(id) = self.community.id.clone() else {
            return;
        };
        let mut last = Texts::new();
        for at in 0..=self.devices.len() {
            if !wait_for(60, || self.write(at).is_some_and(|post| last.insert(post))) {
                let violation = format!("moderator {at} cannot post: {}", view(self.moderator(at)));
                self.checks.outcome.violations.push(violation);
            }
        }
        let is_served = |host: &Host| {
            banned(host).contains(&host.node.account) || read(host, &id).is_superset(&last)
        };
        let members = self
            .devices
            .iter()
            .map(|one| &one.host)
            .chain(&self.friends);
        for (at, host) in members.enumerate() {
            if !wait_for(60, || is_served(host)) {
                let violation = format!(
                    "member {at} reads only {:?}: {}; a moderator has {}",
                    read(host, &id),
                    view(host),
                    view(self.moderator(2))
                );
                self.checks.outcome.violations.push(violation);
            }
        }
        for (at, friend) in self.friends.iter().enumerate() {
            let texts = read(friend, &id);
            for (post, barred) in &self.community.posts {
                match (barred.contains(&friend.node.account), texts.contains(post)) {
                    (true, true) => self
                        .checks
                        .outcome
                        .violations
                        .push(format!("the banned friend {at} reads {post}")),
                    (true, false) => self.checks.outcome.kept_from_banned += 1,
                    (false, _) => {}
                }
            }
        }
    }
}
