//! Seeded property tests of rosters and of the ranges that devices exchange.

use std::collections::BTreeSet;

use ourspace_e2ee::{
    chat::MessageId,
    group::{Held, MAX_MEMBERS, Operation, Roster, SignedOperation},
};
use ourspace_protocol::account::Account;
use ourspace_testkit::random::Random;

fn account(number: u64) -> Account {
    Account([number as u8; 20])
}

fn push(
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
                members: [(other, round)].into(),
            },
            1 => Operation::Add {
                members: (0..25).map(|_| (account(below(90)), round)).collect(),
            },
            2 | 3 => Operation::Remove {
                account: other,
                round,
            },
            4 => Operation::Join { round },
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
fn the_gaps_cover_exactly_what_the_other_device_lacks() {
    for seed in 0..100 {
        let mut random = Random::new(seed);
        let mut mine = Held::default();
        let mut theirs = Held::default();
        let mut lacking: BTreeSet<u32> = (0..40).collect();
        mine.insert(account(1), 39);
        for seq in (0..seed).map(|_| (random.number() % 50) as u32) {
            theirs.insert(account(1), seq);
            lacking.remove(&seq);
        }
        let gaps = mine
            .missing_in(&theirs)
            .into_iter()
            .flat_map(|(_, (first, last))| first..=last);
        assert_eq!(Vec::from_iter(gaps), Vec::from_iter(lacking), "seed {seed}");
    }
}

#[test]
fn a_void_invitation_stays_void_when_its_author_becomes_the_owner() {
    let mut log = Vec::new();
    let [owner, admin, guest] = [0, 1, 2].map(account);
    let add = |one| Operation::Add {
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
