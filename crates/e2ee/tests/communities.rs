//! Seeded property tests of communities, with concurrent bans, revoked links, wrong clocks and revoked devices.

use std::collections::BTreeSet;

use ourspace_e2ee::{
    chat::MessageId,
    community::{
        Body, Community, Content, Entry, FOUNDER, Posting, Presence, Verdict, community_id,
        member_tag,
    },
    group::{GroupId, LinkTerms, Pass},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId},
};
use ourspace_testkit::{
    random::Random,
    signing::{NOW, TestKey, grant, sign_grant},
};

use crate::chat_vectors::SALT;

const PEOPLE: usize = 6;
const SEEDS: u64 = 150;

/// Keys by number, so that a history can be signed. Deriving them for each entry would take most of the time.
pub(crate) struct Cast {
    pub(crate) id: GroupId,
    pub(crate) accounts: Vec<Account>,
    /// Each account has two devices.
    devices: Vec<[Account; 2]>,
    /// The passes of each account for each of three links.
    passes: Vec<[Pass; 3]>,
}

fn wallet(person: usize) -> TestKey {
    TestKey::named(&format!("person {person}"))
}

fn device(person: usize, number: usize) -> TestKey {
    TestKey::named(&format!("device {number} of person {person}"))
}

/// An entry before it is signed.
#[derive(Clone)]
pub(crate) struct Draft {
    pub(crate) person: usize,
    pub(crate) device: usize,
    pub(crate) epoch: u64,
    pub(crate) date: u64,
    pub(crate) content: Content,
}

impl Draft {
    pub(crate) fn sign(&self) -> Vec<u8> {
        let [wallet, device] = [wallet(self.person), device(self.person, self.device)];
        let mut grant = grant(&wallet, &device);
        grant.epoch = self.epoch;
        self.content
            .sign(self.date, &sign_grant(grant, &wallet), &device)
            .unwrap()
    }
}

impl Cast {
    pub(crate) fn new() -> Self {
        let accounts = Vec::from_iter((0..PEOPLE).map(|person| wallet(person).address()));
        let id = community_id(accounts[0], SALT);
        let pass = |account, link| Pass::new(&TestKey::named(link), id, account, 0).unwrap();
        Self {
            id,
            devices: (0..PEOPLE)
                .map(|person| [0, 1].map(|number| device(person, number).address()))
                .collect(),
            passes: accounts
                .iter()
                .map(|account| ["a", "b", "c"].map(|link| pass(*account, link)))
                .collect(),
            accounts,
        }
    }

    pub(crate) fn draft(&self, person: usize, body: Body) -> Draft {
        Draft {
            person,
            device: 0,
            epoch: 0,
            date: NOW,
            content: Content::new(self.id, body),
        }
    }

    pub(crate) fn pass(&self, person: usize, link: usize) -> Pass {
        self.passes[person][link]
    }

    pub(crate) fn device(&self, person: usize, number: usize) -> Account {
        self.devices[person][number]
    }

    pub(crate) fn link(&self, link: usize, approve: bool) -> Body {
        let key = self.pass(0, link).link;
        Body::Link(LinkTerms {
            key,
            id: [6; 32],
            uses: None,
            expires: NOW,
            approve,
            mirror: None,
        })
    }

    /// The entry with a random ID in place of a signature's.
    fn unsigned(&self, draft: &Draft, random: &mut Random) -> Entry {
        Entry {
            id: MessageId((u128::from(random.number()) << 64 | 1).to_be_bytes()),
            author: self.accounts[draft.person],
            device: self.device(draft.person, draft.device),
            epoch: draft.epoch,
            date: draft.date,
            content: draft.content.clone(),
        }
    }

    /// Something that a person does after seeing some entries, whether or not they may.
    fn act(&self, random: &mut Random, person: usize, seen: &[Entry]) -> Draft {
        let state = Community::of(self.id, seen).unwrap();
        let other = random.below(PEOPLE);
        let account = self.accounts[other];
        let item = ItemId([random.below(3) as u8; 10]);
        let some_of = |account: Account, random: &mut Random| {
            let theirs = seen
                .iter()
                .filter(|one| one.author == account && !random.once_in(5));
            Vec::from_iter(theirs.map(|one| one.id))
        };
        let appointment_of = |account| {
            state
                .appointments
                .iter()
                .find(|(_, one)| one.account == account)
                .map(|(id, _)| *id)
        };
        let date = NOW + 1_000 * random.below(4) as u64;
        let body = match random.below(25) {
            0 | 1 => Body::Appoint { account },
            2 | 3 => Body::Dismiss {
                appointment: appointment_of(account).unwrap_or(SALT),
                keep: some_of(account, random),
            },
            4 | 5 => self.link(random.below(3), random.once_in(4)),
            6 => Body::Revoke {
                link: self.pass(0, random.below(3)).link,
            },
            7 => Body::Admit {
                members: vec![member_tag(
                    self.id,
                    account,
                    random.once_in(2).then_some(SALT),
                )],
            },
            8 => Body::Approve {
                accounts: vec![account],
            },
            9 => Body::Ban {
                account,
                keep: some_of(account, random),
            },
            10 => Body::Unban { account },
            11 => Body::Remove { account, item },
            12 => Body::Name {
                name: format!("Name {}", seen.len()),
            },
            13 => Body::Posting {
                mode: [Posting::Members, Posting::Approved, Posting::Moderators][random.below(3)],
                from: date,
            },
            14 => Body::Delete { item },
            15 => Body::Member {
                name: format!("Name {}", seen.len()),
                presence: [Presence::Shown, Presence::Quiet, Presence::Left][random.below(3)],
            },
            16 => Body::RevokeDevices {
                devices: vec![self.device(person, random.below(2))],
                keep: some_of(self.accounts[person], random),
            },
            22 => Body::Holder {
                peer: "a".repeat(52),
                addresses: Vec::new(),
            },
            23 => Body::Use { tag: SALT },
            _ => Body::Item {
                item: Box::new(Item::new(item, date, "Text")),
            },
        };
        Draft {
            person,
            device: random.below(2),
            epoch: random.below(3) as u64,
            date,
            content: Content {
                under: appointment_of(self.accounts[person])
                    .or(random.once_in(3).then_some(FOUNDER)),
                pass: (!random.once_in(4)).then(|| self.pass(person, random.below(3))),
                salt: random.once_in(2).then_some(SALT),
                round: random.below(3) as u32,
                ..Content::new(self.id, body)
            },
        }
    }

    /// Everyone acts on an earlier state, with few distinct dates and rounds.
    pub(crate) fn history(
        &self,
        random: &mut Random,
        length: usize,
        mut finish: impl FnMut(&Draft, &mut Random) -> Entry,
    ) -> Vec<Entry> {
        let mut log = vec![finish(&self.draft(0, Body::Create { salt: SALT }), random)];
        while log.len() < length {
            let seen = log.len() - random.below(log.len().min(10));
            let person = random.below(PEOPLE + 2).saturating_sub(2);
            let draft = self.act(random, person, &log[..seen]);
            log.push(finish(&draft, random));
        }
        log
    }
}

fn for_each_history(mut check: impl FnMut(&Cast, &mut Random, Vec<Entry>)) {
    let cast = Cast::new();
    for seed in 0..SEEDS {
        let random = &mut Random::new(seed);
        let log = cast.history(random, 80, |draft, random| cast.unsigned(draft, random));
        check(&cast, random, log);
    }
}

/// All that a reader sees.
fn outcome(cast: &Cast, log: &[Entry]) -> impl PartialEq + std::fmt::Debug + use<> {
    let state = Community::of(cast.id, log).unwrap();
    let items = Vec::from_iter(
        state
            .items(log)
            .into_values()
            .map(|(entry, _, verdict)| (entry.id, verdict)),
    );
    (items, state.members(log), state)
}

#[test]
fn any_order_of_the_same_entries_gives_the_same_community() {
    let mut verdicts = [0; 3];
    let mut with_dismissals = 0;
    for_each_history(|cast, random, mut log| {
        let expected = outcome(cast, &log);
        let state = Community::of(cast.id, &log).unwrap();
        for one in log
            .iter()
            .filter(|one| matches!(one.content.body, Body::Item { .. }))
        {
            verdicts[state.judge(one) as usize] += 1;
        }
        with_dismissals += u64::from(state.appointments.values().any(|one| !one.is_active()));
        for _ in 0..4 {
            log.push(random.pick(&log).unwrap().clone());
            random.shuffle(&mut log);
            assert_eq!(outcome(cast, &log), expected);
        }
    });
    assert!(
        verdicts.iter().all(|count| *count > 20) && with_dismissals > SEEDS / 3,
        "{verdicts:?} {with_dismissals}"
    );
}

#[test]
fn refused_items_can_be_deleted_without_changing_anything() {
    for_each_history(|cast, _, mut log| {
        let expected = outcome(cast, &log);
        let state = Community::of(cast.id, &log).unwrap();
        log.retain(|one| {
            !matches!(one.content.body, Body::Item { .. } | Body::Member { .. })
                || state.judge(one) != Verdict::Refused
        });
        assert_eq!(outcome(cast, &log), expected);
    });
}

#[test]
fn what_a_holder_passes_on_gives_its_reader_the_same_community() {
    let mut refused = 0;
    for_each_history(|cast, _, log| {
        let shown = |log: &[Entry]| {
            let state = Community::of(cast.id, log).unwrap();
            let items = Vec::from_iter(
                state
                    .items(log)
                    .into_values()
                    .map(|(entry, _, verdict)| (entry.id, verdict)),
            );
            let moderators =
                Vec::from_iter(cast.accounts.iter().map(|one| state.is_moderator(*one)));
            (
                items,
                state.members(log),
                moderators,
                state.name,
                state.links,
                state.bans,
                state.holders,
            )
        };
        let state = Community::of(cast.id, &log).unwrap();
        let mut passed = log.clone();
        passed.retain(|one| state.weigh(one) != Verdict::Refused);
        refused += log.len() - passed.len();
        assert_eq!(shown(&passed), shown(&log));
    });
    assert!(refused > 1_000, "{refused}");
}

#[test]
fn a_new_state_changes_the_verdict_on_shown_entries_only_of_the_authors_that_it_names() {
    let mut narrow = 0;
    for_each_history(|cast, random, log| {
        let end = 2 + random.below(log.len() - 2);
        let [old, new] = [end - 1, end].map(|end| Community::of(cast.id, &log[..end]).unwrap());
        let Some(authors) = new.affected_since(&old) else {
            return;
        };
        narrow += 1;
        for one in log.iter().filter(|one| !one.content.body.is_state()) {
            let has_changed = old.weigh(one) == Verdict::Shown && new.weigh(one) != Verdict::Shown;
            // The ledger applies a `delete` itself, apart from the state.
            let is_erased = log[end - 1]
                .post()
                .is_some_and(|post| one.post() == Some(post));
            assert!(!has_changed || is_erased || authors.contains(&one.author));
        }
    });
    assert!(narrow > SEEDS / 2, "{narrow}");
}

#[test]
fn a_dismissed_and_banned_moderator_changes_nothing_for_others_whatever_they_sign() {
    let mut checked = 0;
    for_each_history(|cast, random, mut log| {
        let before = Community::of(cast.id, &log).unwrap();
        let person = 1 + random.below(PEOPLE - 1);
        let account = cast.accounts[person];
        if !before.appointments[&FOUNDER].is_active() || !before.is_moderator(account) {
            return;
        }
        // The founder keeps what counts now, on a device of the last epoch.
        let keep = Vec::from_iter(
            log.iter()
                .filter(|one| before.authorizes(one))
                .map(|one| one.id),
        );
        let theirs = before
            .appointments
            .iter()
            .filter(|(_, one)| one.account == account);
        let dismissals = theirs.map(|(id, _)| Body::Dismiss {
            appointment: *id,
            keep: keep.clone(),
        });
        for body in dismissals.chain([Body::Ban {
            account,
            keep: Vec::new(),
        }]) {
            let mut draft = cast.draft(0, body);
            (draft.epoch, draft.content.under, draft.content.round) = (9, Some(FOUNDER), 9);
            log.push(cast.unsigned(&draft, random));
        }
        let view = |log: &[Entry]| {
            let state = Community::of(cast.id, log).unwrap();
            let items =
                BTreeSet::from_iter(state.items(log).into_values().map(|(entry, ..)| entry.id));
            let ranks = Vec::from_iter(
                state
                    .appointments
                    .iter()
                    .map(|(id, one)| (*id, one.rank, one.is_active())),
            );
            (
                items,
                state.members(log),
                ranks,
                state.name,
                state.links,
                state.bans,
            )
        };
        let expected = view(&log);
        for _ in 0..30 {
            let mut draft = cast.act(random, person, &log);
            draft.date = random.below(2) as u64 * 2 * NOW;
            (draft.epoch, draft.content.round) = (5 + random.below(3) as u64, u32::MAX);
            log.push(cast.unsigned(&draft, random));
        }
        assert_eq!(view(&log), expected);
        checked += 1;
    });
    assert!(checked > 10, "{checked}");
}
