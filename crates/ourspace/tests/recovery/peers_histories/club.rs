//! The steps of a history that concern the links of the user's group.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    checks::Texts,
    world::{World, texts},
};
use crate::chain::{list, text};

#[derive(Default)]
pub(super) struct Club {
    group: Option<String>,
    /// The ID and the long form of the newest link.
    link: Option<(String, String)>,
    /// The links that the mirror has been told to close, since it last lost data.
    pub(super) revoked: BTreeSet<String>,
    written: Texts,
    /// What had been sent when each friend first tried a link.
    preceding: BTreeMap<usize, Texts>,
    /// The friends who have used a link that was open, as far as anyone could tell them.
    joined: BTreeSet<usize>,
}

impl World {
    /// A device writes to the group, and makes a new link for it.
    pub(super) fn invite(&mut self, at: usize) {
        let message = self.new_text("club");
        let shell = self.devices[at].host.shell();
        let create = || text(&shell.json(&["chat", "create", "Choir"])["id"]).to_owned();
        let group = self.club.group.get_or_insert_with(create);
        shell.run(&["message", "send", group, &message]);
        self.club.written.insert(message);
        let made = shell.run(&[
            "invite", "create", "--group", group, "--uses", "3", "--json",
        ]);
        if made.code == 0 {
            let new = made.json();
            self.club.link = Some((text(&new["id"]).to_owned(), text(&new["link"]).to_owned()));
        }
    }

    /// The group's messages that have not left their device. They go to those who are members when they do.
    fn waiting(&self) -> Texts {
        let group = self.club.group.as_deref().unwrap_or_default();
        let mut waiting = Texts::new();
        for device in &self.devices {
            let done = device
                .host
                .shell()
                .run(&["message", "list", group, "--json"]);
            if done.code == 0 {
                let messages = done.json();
                let unsent = list(&messages)
                    .iter()
                    .filter(|message| message["status"] == "waiting");
                waiting.extend(unsent.map(|message| text(&message["text"]).to_owned()));
            }
        }
        waiting
    }

    pub(super) fn join(&mut self, friend: usize) {
        let Some((id, link)) = self.club.link.clone() else {
            return;
        };
        let sent = &self.club.written - &self.waiting();
        let club = &mut self.club;
        club.preceding.entry(friend).or_insert(sent);
        let done = self.friends[friend]
            .shell()
            .run(&["invite", "accept", &link, "--json"]);
        if done.code != 0 {
            return;
        }
        let is_in = done.json()["state"] == "accepted";
        self.checks.outcome.joined += usize::from(is_in);
        if !club.revoked.contains(&id) {
            club.joined.insert(friend);
        } else if is_in && !club.joined.contains(&friend) {
            let violation = format!("a revoked link has admitted friend {friend}");
            self.checks.outcome.violations.push(violation);
        }
    }

    /// A device revokes the links that it knows, which another one may have made.
    pub(super) fn revoke(&mut self, at: usize) {
        let shell = self.devices[at].host.shell();
        for link in list(&shell.json(&["invite", "list"])) {
            let id = text(&link["id"]);
            let done = shell.run(&["invite", "revoke", id, "--json"]);
            if done.code == 0 && done.json()["pending"] == false && link["on_mirror"] == true {
                self.club.revoked.insert(id.to_owned());
            }
        }
    }

    pub(super) fn check_club(&mut self) {
        let group = self.club.group.as_deref().unwrap_or_default();
        for (friend, preceding) in &self.club.preceding {
            let done = self.friends[*friend]
                .shell()
                .run(&["message", "list", group, "--json"]);
            for message in texts(&done.out.into()).intersection(preceding) {
                let violation =
                    format!("friend {friend} reads {message}, which preceded their join");
                self.checks.outcome.violations.push(violation);
            }
        }
    }
}
