//! Single rules of a community's state, each in a short history.

use std::collections::BTreeSet;

use ourspace_e2ee::{
    chat::MessageId,
    community::{
        Body, ChatLink, Community, Content, Entry, FOUNDER, Posting, Presence,
        Verdict::{Held, Refused, Shown},
        member_tag,
    },
};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Kind},
};
use ourspace_testkit::{
    communities::{Cast, SALT},
    signing::NOW,
};

use crate::samples::ID;

/// A community's entries, with IDs in the order of their writing.
pub(crate) struct Log {
    pub(crate) cast: Cast,
    pub(crate) entries: Vec<Entry>,
}

impl Log {
    /// Person 0 founds it, and admits persons 1 to 3.
    pub(crate) fn new(psk: Option<MessageId>) -> Self {
        let mut log = Self {
            cast: Cast::new(psk),
            entries: Vec::new(),
        };
        log.add(0, log.cast.creation().content.body);
        let tag = |person| member_tag(log.cast.id, log.account(person), None);
        let members = (1..=3).map(tag).collect();
        log.add(0, Body::Admit { members });
        log
    }

    pub(crate) fn account(&self, person: usize) -> Account {
        self.cast.accounts[person]
    }

    /// The entry that a person would write next. The founder's is a decision.
    pub(crate) fn next(&self, person: usize, body: Body) -> Entry {
        Entry {
            id: MessageId((self.entries.len() as u128 + 1).to_be_bytes()),
            author: self.account(person),
            device: self.cast.device(person, 0),
            epoch: 0,
            date: NOW,
            content: Content {
                under: (person == 0).then_some(FOUNDER),
                ..Content::new(self.cast.id, body)
            },
        }
    }

    pub(crate) fn add_with(
        &mut self,
        person: usize,
        body: Body,
        change: impl FnOnce(&mut Entry),
    ) -> Entry {
        let mut entry = self.next(person, body);
        change(&mut entry);
        self.entries.push(entry.clone());
        entry
    }

    pub(crate) fn add(&mut self, person: usize, body: Body) -> Entry {
        self.add_with(person, body, |_| {})
    }

    pub(crate) fn state(&self) -> Community {
        Community::of(self.cast.id, &self.entries).unwrap()
    }

    fn appoint(&mut self, person: usize) -> MessageId {
        let account = self.account(person);
        self.add(0, Body::Appoint { account }).id
    }

    pub(crate) fn ban(&self, person: usize) -> Body {
        Body::Ban {
            ends: Vec::new(),
            account: self.account(person),
            keep: Vec::new(),
        }
    }

    /// Has a person's second device revoke the first, in the next epoch.
    fn revoke_device(&mut self, person: usize) {
        let devices = vec![self.cast.device(person, 0)];
        let device = self.cast.device(person, 1);
        let keep = Vec::new();
        self.add_with(person, Body::RevokeDevices { devices, keep }, |entry| {
            (entry.device, entry.epoch) = (device, 1);
        });
    }
}

pub(crate) fn item(kind: Kind, date: u64) -> Body {
    let mut item = Box::new(Item::new(ID, date, "Text"));
    item.kind = kind;
    Body::Item { item }
}

fn post() -> Body {
    item(Kind::Post, NOW)
}

fn dismissal(appointment: MessageId) -> Body {
    let keep = Vec::new();
    Body::Dismiss { appointment, keep }
}

#[test]
fn each_setting_takes_effect() {
    let mut log = Log::new(None);
    let link = log.account(5);
    let url = "https://club.example/join#a".to_owned();
    let chats = vec![ChatLink {
        name: "Altos".to_owned(),
        link: url.clone(),
    }];
    for body in [
        Body::Rules {
            text: "Be kind".to_owned(),
        },
        Body::Picture { webp: vec![1] },
        Body::Pins {
            items: vec![(link, ID)],
        },
        Body::Chats {
            chats: chats.clone(),
        },
        Body::JoinButton {
            link,
            url: url.clone(),
        },
    ] {
        log.add(0, body);
    }
    let state = log.state();
    assert_eq!(
        format!("{state:?} {chats:?}"),
        "Community { .. } [ChatLink(..)]"
    );
    assert_eq!(format!("{:?}", post()), "Body(..)");
    assert_eq!((&*state.rules, &*state.picture), ("Be kind", &[1][..]));
    assert_eq!((state.pins, state.chats), (vec![(link, ID)], chats));
    assert_eq!(state.join_button, Some((link, url)));
}

#[test]
fn entries_of_another_community_count_for_nothing() {
    let mut log = Log::new(None);
    let elsewhere = |entry: &mut Entry| entry.content.community.0[0] ^= 1;
    let entries = [log.ban(1), post()].map(|body| log.add_with(0, body, elsewhere));
    let state = log.state();
    assert!(state.bans.is_empty());
    assert_eq!(entries.each_ref().map(|one| state.weigh(one)), [Refused; 2]);
    assert_eq!(state.judge(&entries[1]), Refused);
}

#[test]
fn an_entry_names_the_post_that_it_holds_or_erases() {
    let log = Log::new(None);
    let own = log.account(1);
    let account = log.account(2);
    let sealed = Body::SealedItem(post().header().unwrap());
    for (body, author, is_state) in [
        (post(), Some(own), false),
        (sealed, Some(own), false),
        (Body::Delete { item: ID }, Some(own), false),
        (Body::Remove { account, item: ID }, Some(account), false),
        (log.ban(2), None, true),
    ] {
        assert_eq!(body.is_state(), is_state);
        assert_eq!(body.is_item(), body.header().is_some());
        assert_eq!(log.next(1, body).post(), author.map(|author| (author, ID)));
    }
}

#[test]
fn a_ban_beats_an_unban_of_its_round_and_loses_to_a_later_one() {
    let mut log = Log::new(None);
    let account = log.account(1);
    for (round, body, is_banned) in [
        (0, log.ban(1), true),
        (0, Body::Unban { account }, true),
        (1, Body::Unban { account }, false),
        (1, log.ban(1), true),
    ] {
        log.add_with(0, body, |entry| entry.content.round = round);
        assert_eq!(log.state().bans.contains_key(&account), is_banned);
    }
}

#[test]
fn a_moderator_resigns_only_from_their_own_appointment() {
    let mut log = Log::new(None);
    let appointment = log.appoint(1);
    let under = |entry: &mut Entry| entry.content.under = Some(appointment);
    let forged = log.add_with(2, dismissal(appointment), under);
    let upward = log.add_with(1, dismissal(FOUNDER), under);
    let state = log.state();
    assert!(state.is_moderator(log.account(0)) && state.is_moderator(log.account(1)));
    assert_eq!(state.appointment_of(log.account(1)).unwrap().0, appointment);
    assert_eq!(
        [&forged, &upward].map(|one| state.weigh(one)),
        [Refused, Shown]
    );
    let resignation = log.add_with(1, dismissal(appointment), under);
    let state = log.state();
    assert!(!state.is_moderator(log.account(1)));
    assert!(state.appointment_of(log.account(1)).is_none());
    assert_eq!(state.weigh(&resignation), Shown);
    log.revoke_device(1);
    assert!(log.state().is_moderator(log.account(1)));
    assert_eq!(log.state().weigh(&resignation), Refused);
}

#[test]
fn a_revoked_device_deletes_and_announces_nothing() {
    let mut log = Log::new(None);
    let holder = Body::Holder {
        peer: "a".repeat(52),
        addresses: Vec::new(),
    };
    let device = log.cast.device(1, 1);
    let kept = log.add_with(1, post(), |entry| entry.device = device);
    let outdated = log.add(1, holder.clone());
    let bodies = [holder, Body::Delete { item: ID }, Body::Unknown];
    let entries = bodies.clone().map(|body| log.add(1, body));
    let strangers = bodies.map(|body| log.add(4, body));
    let state = log.state();
    assert_eq!(entries.each_ref().map(|one| state.weigh(one)), [Shown; 3]);
    assert_eq!(
        strangers.each_ref().map(|one| state.weigh(one)),
        [Refused; 3]
    );
    assert_eq!([&kept, &outdated].map(|one| state.weigh(one)), [Refused; 2]);
    log.revoke_device(1);
    let state = log.state();
    assert_eq!(entries.each_ref().map(|one| state.weigh(one)), [Refused; 3]);
    assert_eq!(state.weigh(&kept), Shown);
    // The device can be granted again in the revocation's own epoch.
    let mut renewed = log.next(1, post());
    renewed.epoch = 1;
    assert_eq!(state.weigh(&renewed), Shown);
    log.add(0, log.ban(2));
    assert_eq!(log.state().weigh(&log.next(2, Body::Unknown)), Refused);
}

#[test]
fn a_use_counts_while_its_link_is_open() {
    let mut log = Log::new(None);
    log.add(0, log.cast.link(0, false));
    let pass = log.cast.pass(4, 0);
    let taken = log.add_with(4, Body::Use { tag: SALT }, |entry| {
        entry.content.pass = Some(pass)
    });
    assert_eq!(log.state().weigh(&taken), Shown);
    log.add(0, Body::Revoke { link: pass.link });
    assert_eq!(log.state().weigh(&taken), Refused);
}

#[test]
fn a_posting_mode_applies_from_its_date() {
    let mut log = Log::new(None);
    log.appoint(3);
    let accounts = vec![log.account(2)];
    log.add(0, Body::Approve { accounts });
    for (mode, from) in [(Posting::Approved, NOW), (Posting::Moderators, NOW + 1)] {
        log.add(0, Body::Posting { mode, from });
    }
    let state = log.state();
    let verdicts =
        |kind, date| [0, 1, 2, 3].map(|person| state.judge(&log.next(person, item(kind, date))));
    assert_eq!(verdicts(Kind::Post, NOW - 1), [Shown; 4]);
    assert_eq!(verdicts(Kind::Post, NOW), [Shown, Held, Shown, Shown]);
    assert_eq!(
        verdicts(Kind::Post, NOW + 1),
        [Shown, Refused, Refused, Refused]
    );
    assert_eq!(verdicts(Kind::Reply, NOW + 1), [Shown; 4]);
}

#[test]
fn the_list_has_moderators_and_those_who_show_themselves_or_a_post() {
    let mut log = Log::new(None);
    let member = |presence| Body::Member {
        name: String::new(),
        presence,
    };
    let listed = |log: &Log| {
        let members = log.state().members(&log.entries);
        Vec::from_iter((0..6).filter(|person| members.contains_key(&log.account(*person))))
    };
    log.add(1, member(Presence::Quiet));
    log.add(1, item(Kind::Like, NOW));
    log.add(2, member(Presence::Shown));
    log.add(3, post());
    log.add(4, member(Presence::Shown));
    assert_eq!(listed(&log), [0, 2, 3]);
    log.add(3, member(Presence::Left));
    log.add(0, log.ban(2));
    let mode = Posting::Approved;
    let from = 0;
    log.add(0, Body::Posting { mode, from });
    let item = Box::new(Item::new(ItemId([1; 10]), NOW, "Held"));
    log.add(1, Body::Item { item });
    assert_eq!(listed(&log), [0]);
}

#[test]
fn a_decision_affects_only_those_whom_it_names() {
    let mut log = Log::new(None);
    log.add(0, log.cast.link(0, false));
    let appointment = log.appoint(1);
    let mut affected = |change: &dyn Fn(&mut Log)| {
        let old = log.state();
        change(&mut log);
        let accounts = log.state().affected_since(&old)?;
        Some(BTreeSet::from_iter(
            (0..6).filter(|person| accounts.contains(&log.account(*person))),
        ))
    };
    assert_eq!(
        affected(&|log| drop(log.add(0, log.ban(2)))),
        Some([2].into())
    );
    assert_eq!(affected(&|log| log.revoke_device(3)), Some([3].into()));
    assert_eq!(
        affected(&|log| drop(log.add(0, dismissal(appointment)))),
        Some([1].into())
    );
    assert_eq!(
        affected(&|log| drop(log.add(0, log.cast.link(0, true)))),
        None
    );
}
