//! What a successor inherits, and what the old account loses.

use ourspace_e2ee::{
    chat::MessageId,
    community::{Body, Community, Content, Entry, FOUNDER, INHERITED, Verdict},
};
use ourspace_protocol::account::Account;
use ourspace_testkit::{
    communities::{Cast, PEOPLE, SALT},
    random::Random,
};

use crate::devices::{Stage, club};

const NEW: Account = Account([0xaa; 20]);
const RIVAL: Account = Account([0xbb; 20]);

fn entry(cast: &Cast, random: &mut Random, author: Account, body: Body) -> Entry {
    let mut entry = cast.unsigned(&cast.draft(0, body), random);
    entry.author = author;
    entry.device = author;
    entry.content.salt = Some(INHERITED);
    entry
}

fn succession(cast: &Cast, person: usize, salt: Option<MessageId>) -> Body {
    Body::Succeed {
        account: cast.accounts[person],
        proof: Vec::new(),
        pass: Some(cast.pass(person, 0)),
        salt,
        public: None,
    }
}

fn retirement(account: Account, log: &[Entry]) -> Body {
    let kept = log.iter().filter(|entry| entry.author == account);
    Body::Retire {
        account,
        proof: Vec::new(),
        keep: kept.map(|entry| entry.id).collect(),
    }
}

fn sign(stage: &mut Stage, author: Account, body: Body) -> Entry {
    let signed = entry(&stage.cast, &mut stage.random, author, body);
    stage.all.push(signed.clone());
    signed
}

/// Signs both steps of a move.
fn succeed(stage: &mut Stage, person: usize) {
    sign(stage, NEW, succession(&stage.cast, person, None));
    sign(
        stage,
        NEW,
        retirement(stage.cast.accounts[person], &stage.all),
    );
}

fn state(stage: &Stage) -> Community {
    Community::of(stage.cast.id, &stage.all).unwrap()
}

fn is_member(state: &Community, account: Account) -> bool {
    state.proves_membership(&Entry::probe(state.id, account, None, Some(INHERITED)))
}

#[test]
fn a_founders_successor_is_the_most_senior_and_the_old_key_can_undo_nothing() {
    for has_history in [true, false] {
        let (mut stage, [mut ada, _]) = club::<2>(has_history);
        let stage = &mut stage;
        let [old, bea] = [0, 1].map(|at| stage.cast.accounts[at]);
        ada.write(stage, Body::Appoint { account: bea });
        succeed(stage, 0);
        let before = state(stage);
        assert_eq!(before.appointment_of(NEW).unwrap().1.rank, 0);
        assert!(before.is_moderator(bea) && !before.is_moderator(old) && !before.links.is_empty());
        assert!(!before.member_keys(&stage.all).contains_key(&old));
        assert!(before.keys.as_ref().unwrap().heads.is_empty());
        assert!(has_history || before.owner().unwrap().account == NEW);

        ada.epoch = 1;
        let count = stage.all.len();
        for body in [
            Body::Dismiss {
                appointment: FOUNDER,
                keep: Vec::new(),
            },
            Body::RevokeDevices {
                devices: vec![stage.cast.device(0, 0)],
                keep: Vec::new(),
            },
            Body::Handover {
                account: bea,
                salt: None,
            },
            Body::Appoint { account: RIVAL },
            Body::Leave {},
        ] {
            ada.write(stage, body);
        }
        let after = state(stage);
        assert!(after == before);
        assert!(
            stage.all[count..]
                .iter()
                .all(|entry| after.weigh(entry) == Verdict::Refused)
        );
    }
}

#[test]
fn nothing_is_inherited_that_has_ended() {
    let (mut stage, [mut ada, _, mut cy, _]) = club::<4>(true);
    let stage = &mut stage;
    let appointment = ada.write(
        stage,
        Body::Appoint {
            account: stage.cast.accounts[3],
        },
    );
    ada.write(
        stage,
        Body::Dismiss {
            appointment,
            keep: Vec::new(),
        },
    );
    ada.ban(stage, 1);
    cy.write(stage, Body::Leave {});
    let log = stage.all.clone();
    for (person, expected) in [(1, false), (2, false), (3, true)] {
        stage.all.clone_from(&log);
        succeed(stage, person);
        assert_eq!(is_member(&state(stage), NEW), expected, "{person}");
        assert!(!state(stage).is_moderator(NEW));
    }
}

#[test]
fn a_second_claimant_comes_too_late_and_two_at_once_inherit_nothing() {
    let (mut stage, _) = club::<2>(true);
    let stage = &mut stage;
    succeed(stage, 0);
    let before = state(stage);
    let rival = sign(stage, RIVAL, succession(&stage.cast, 0, None));
    assert!(before.bars(&rival));
    let both = state(stage);
    assert!(
        [stage.cast.accounts[0], NEW, RIVAL]
            .iter()
            .all(|account| !both.is_moderator(*account))
    );
}

#[test]
fn an_heir_keeps_a_group_only_until_the_successor_comes_and_nobody_claims_it_afterward() {
    let (mut stage, [_, mut bea, cy]) = club::<3>(false);
    let stage = &mut stage;
    let [old, heir, late] = [0, 1, 2].map(|at| stage.cast.accounts[at]);
    bea.write(stage, retirement(old, &stage.all));
    let claim = Content {
        under: Some(FOUNDER),
        ..bea.content(stage, Body::Claim {})
    };
    let claim = bea.sign(stage, claim);
    assert_eq!(state(stage).owner().unwrap().account, heir);
    succeed(stage, 0);
    sign(
        stage,
        NEW,
        Body::Retire {
            account: old,
            proof: Vec::new(),
            keep: vec![claim.id],
        },
    );
    let claim = Content {
        under: Some(FOUNDER),
        ..cy.content(stage, Body::Claim {})
    };
    cy.sign(stage, claim);
    let state = state(stage);
    assert_eq!(
        Vec::from_iter(state.terms.iter().map(|term| term.account)),
        [old, heir, NEW]
    );
    assert!(!state.is_moderator(late));
}

#[test]
fn only_a_successor_retires_an_account_in_a_community() {
    let (mut stage, [_, mut bea]) = club::<2>(true);
    let stage = &mut stage;
    let before = state(stage);
    bea.write(stage, retirement(stage.cast.accounts[0], &[]));
    assert!(state(stage) == before);
}

#[test]
fn random_histories_with_a_move_converge_and_shut_the_old_account_out() {
    let cast = Cast::default();
    let mut inherited = 0;
    for seed in 0..200 {
        let random = &mut Random::new(seed);
        let mut log = cast.history(random, 60, |draft, random| cast.unsigned(draft, random));
        let person = random.below(PEOPLE);
        let old = cast.accounts[person];
        let seen = log.len() - random.below(20);
        let before = Community::of(cast.id, &log[..seen]).unwrap();
        log.retain_mut({
            let mut at = 0;
            // Only the old key acts meanwhile.
            move |entry| {
                at += 1;
                at <= seen || entry.author == old
            }
        });
        let keep = retirement(old, &log[..seen]);
        log.push(entry(
            &cast,
            random,
            NEW,
            succession(&cast, person, Some(SALT)),
        ));
        log.push(entry(&cast, random, NEW, keep));
        let state = Community::of(cast.id, &log).unwrap();
        assert!(
            !state.is_moderator(old) && state.bans.contains_key(&old),
            "seed {seed}"
        );
        assert_eq!(
            state.is_moderator(NEW),
            before.is_moderator(old),
            "seed {seed}"
        );
        assert_eq!(
            (&state.name, &state.links),
            (&before.name, &before.links),
            "seed {seed}"
        );
        inherited += usize::from(state.is_moderator(NEW));
        log.reverse();
        assert!(
            Community::of(cast.id, &log).unwrap() == state,
            "seed {seed}"
        );
    }
    assert!(inherited > 20, "{inherited}");
}
