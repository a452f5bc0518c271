//! Seeded property tests of rosters and of the ranges that devices exchange.

use ourspace_e2ee::{
    chat::MessageId,
    group::{LinkTerms, Operation, Pass, Roster, SignedOperation},
};
use ourspace_protocol::account::Account;
use ourspace_testkit::random::Random;

pub(crate) fn account(number: u64) -> Account {
    Account([number as u8; 20])
}

pub(crate) fn push(
    log: &mut Vec<SignedOperation>,
    author: Account,
    under: Option<MessageId>,
    date: u64,
    operation: Operation,
) {
    log.push(SignedOperation {
        id: MessageId((log.len() as u128).to_be_bytes()),
        author,
        date,
        under,
        operation,
    });
}

/// Six accounts act on earlier states, with few distinct dates, whether or not they may.
fn history(random: &mut Random, has_handovers: bool) -> Vec<SignedOperation> {
    let mut log = Vec::new();
    let mut below = |limit: u64| random.number() % limit;
    push(
        &mut log,
        account(0),
        None,
        3,
        Operation::Create {
            salt: MessageId([0; 16]),
        },
    );
    for _ in 0..60 {
        let seen = Roster::of(&log[..=below(log.len() as u64) as usize]);
        let author = account(below(8).saturating_sub(2));
        let other = account(below(6));
        let round = below(3) as u32;
        let operation = match below(if has_handovers { 10 } else { 8 }) {
            8 => Operation::Transfer {
                term: seen.term(),
                account: other,
                keep: seen.appointments.keys().copied().collect(),
            },
            9 => Operation::Claim {
                term: seen.term(),
                keep: Vec::new(),
            },
            0 => Operation::Add {
                link: None,
                members: [(other, round)].into(),
            },
            1 => Operation::Add {
                link: None,
                members: (0..25).map(|_| (account(below(90)), round)).collect(),
            },
            2 | 3 => Operation::Remove {
                account: other,
                round,
            },
            4 => Operation::Join { round, pass: None },
            5 => Operation::Appoint { account: other },
            6 => seen
                .dismissals(other)
                .pop()
                .unwrap_or(Operation::Timer { seconds: round }),
            _ => Operation::Name {
                name: other.to_string(),
            },
        };
        push(
            &mut log,
            author,
            seen.appointment(author),
            below(8),
            operation,
        );
    }
    log
}

#[test]
fn any_order_of_operations_gives_one_roster() {
    for seed in 0..100 {
        let mut random = Random::new(seed);
        let mut log = history(&mut random, seed % 2 == 0);
        let expected = Roster::of(&log);
        assert!(expected.members.len() <= MAX_MEMBERS, "seed {seed}");
        for _ in 0..5 {
            log.push(log[7].clone());
            log.sort_by_cached_key(|_| random.number());
            assert_eq!(Roster::of(&log), expected, "seed {seed}");
        }
    }
}

#[test]
fn a_dismissed_admin_cannot_backdate_anything() {
    let mut tried = 0;
    for seed in 0..100 {
        let mut log = history(&mut Random::new(seed), false);
        let before = Roster::of(&log);
        let Some((&under, &admin)) = before
            .appointments
            .iter()
            .find(|(_, admin)| **admin != account(0))
        else {
            continue;
        };
        before
            .dismissals(admin)
            .into_iter()
            .for_each(|one| push(&mut log, account(0), None, 9, one));
        let dismissed = Roster::of(&log);
        assert_eq!(dismissed.name, before.name, "seed {seed}");
        push(
            &mut log,
            admin,
            Some(under),
            0,
            Operation::Add {
                link: None,
                members: [(account(200), 9)].into(),
            },
        );
        push(
            &mut log,
            admin,
            Some(under),
            0,
            Operation::Remove {
                account: account(7),
                round: 9,
            },
        );
        assert_eq!(Roster::of(&log).members, dismissed.members, "seed {seed}");
        tried += 1;
    }
    assert!(tried > 20);
}

#[test]
fn a_void_invitation_stays_void_when_its_author_becomes_the_owner() {
    let mut log = Vec::new();
    let [owner, admin, guest] = [0, 1, 2].map(account);
    let add = |one| Operation::Add {
        link: None,
        members: [(one, 1)].into(),
    };
    push(
        &mut log,
        owner,
        None,
        0,
        Operation::Create {
            salt: MessageId([0; 16]),
        },
    );
    push(&mut log, owner, None, 1, add(admin));
    push(
        &mut log,
        owner,
        None,
        2,
        Operation::Appoint { account: admin },
    );
    let seen = Roster::of(&log);
    push(&mut log, owner, None, 3, seen.dismissals(admin).remove(0));
    push(&mut log, admin, seen.appointment(admin), 3, add(guest));
    let keep = vec![log[2].id, log[3].id];
    push(
        &mut log,
        owner,
        None,
        4,
        Operation::Transfer {
            term: 0,
            account: admin,
            keep,
        },
    );
    let roster = Roster::of(&log);
    assert_eq!(roster.owner, Some(admin));
    assert_eq!(Vec::from_iter(roster.members.into_keys()), [owner, admin]);
}

#[test]
fn a_group_can_have_100_owners() {
    let mut log = Vec::new();
    push(
        &mut log,
        account(0),
        None,
        0,
        Operation::Create {
            salt: MessageId([0; 16]),
        },
    );
    for term in 0..101 {
        let number = u64::from(term);
        push(
            &mut log,
            account(number),
            None,
            1,
            Operation::Transfer {
                term,
                account: account(number + 1),
                keep: Vec::new(),
            },
        );
    }
    assert_eq!(Roster::of(&log).owner, Some(account(99)));
}

/// Adds links, passes, confirmations and revocations to a history. The keys of the links are accounts 100 to 102.
fn add_links(random: &mut Random, log: &mut Vec<SignedOperation>) {
    for _ in 0..60 {
        let seen = Roster::of(&log[..=random.below(log.len())]);
        let mut below = |limit: u64| random.number() % limit;
        let key = account(100 + below(3));
        let joiner = account(below(12));
        let round = 1 + below(2) as u32;
        let mut author = account(below(6).saturating_sub(3));
        let operation = match below(12) {
            0..3 => Operation::Link(LinkTerms {
                key,
                id: [0; 32],
                uses: Some(3),
                expires: 99,
                approve: below(5) == 0,
                mirror: None,
            }),
            3 if below(3) == 0 => Operation::Revoke { link: key },
            3 | 4 => Operation::Add {
                members: [(joiner, round)].into(),
                link: Some(key),
            },
            _ => {
                author = joiner;
                pass(key, round)
            }
        };
        push(log, author, seen.appointment(author), below(8), operation);
    }
}

/// A join by a link. The signature of a pass is checked with its entry, before a roster sees it.
fn pass(link: Account, round: u32) -> Operation {
    let signature = [0; 64];
    let pass = Some(Pass { link, signature });
    Operation::Join { round, pass }
}

#[test]
fn links_give_one_roster_and_a_backdated_pass_neither_evicts_nor_outlives_a_revocation() {
    let mut provisional = 0;
    for seed in 0..200 {
        let mut random = Random::new(seed);
        let mut log = history(&mut random, seed % 4 == 0);
        add_links(&mut random, &mut log);
        let before = Roster::of(&log);
        let by_link = Vec::from_iter(before.members.iter().filter(|one| one.1.link.is_some()));
        provisional += by_link.len();
        assert!(before.members.len() <= MAX_MEMBERS, "seed {seed}");
        for key in before.links.keys() {
            let admitted = by_link.iter().filter(|one| one.1.link == Some(*key));
            assert!(admitted.count() <= 3, "seed {seed}");
        }
        assert!(
            by_link.iter().all(|one| !before.banned.contains(one.0)),
            "seed {seed}"
        );
        log.sort_by_cached_key(|_| random.number());
        assert_eq!(Roster::of(&log), before, "seed {seed}");

        let keys = [100, 101, 102].map(account);
        for (stranger, key) in (200..).zip(keys) {
            push(&mut log, account(stranger), None, 0, pass(key, 1));
        }
        let mut confirmed = before.members.clone();
        confirmed.retain(|_, one| one.link.is_none());
        let flooded = Roster::of(&log);
        assert!(
            confirmed
                .keys()
                .all(|one| flooded.members.contains_key(one)),
            "seed {seed}"
        );
        for link in keys {
            push(
                &mut log,
                before.owner.unwrap(),
                None,
                99,
                Operation::Revoke { link },
            );
        }
        let after = Roster::of(&log).members;
        assert!(after.values().all(|one| one.link.is_none()), "seed {seed}");
        assert!(
            confirmed.keys().all(|one| after.contains_key(one)),
            "seed {seed}"
        );
    }
    assert!(provisional > 30, "{provisional}");
}

const MAX_MEMBERS: usize = 50;

/// What version 0.5 put into the operations that it signed.
pub(crate) trait Signing {
    fn appointment(&self, account: Account) -> Option<MessageId>;
    fn dismissals(&self, admin: Account) -> Vec<Operation>;
}

impl Signing for Roster {
    fn appointment(&self, account: Account) -> Option<MessageId> {
        let theirs = self
            .appointments
            .iter()
            .filter(|(_, admin)| **admin == account);
        theirs
            .map(|(id, _)| *id)
            .min_by_key(|id| self.handovers.contains(id))
    }

    fn dismissals(&self, admin: Account) -> Vec<Operation> {
        let decided = self
            .members
            .values()
            .chain(self.former.values())
            .filter(|one| one.by == admin);
        let settings = [
            self.name.as_ref().map(|one| one.0),
            self.timer.map(|one| one.0),
        ];
        let keep = Vec::from_iter(
            decided
                .map(|one| one.operation)
                .chain(settings.into_iter().flatten()),
        );
        let theirs = self
            .appointments
            .iter()
            .filter(|(_, account)| **account == admin);
        theirs
            .map(|(id, _)| Operation::Dismiss {
                appointment: *id,
                keep: keep.clone(),
            })
            .collect()
    }
}
