//! Single rules of a group's roster, each in a short history.

use ourspace_e2ee::{
    chat::MessageId,
    group::{Link, LinkTerms, Operation, Roster, SignedOperation},
};

use crate::{
    rosters::{Signing, account, push},
    samples::MESSAGE,
};

/// Account 0 creates the group, and adds accounts 1 to 3. Each operation is later than the last.
struct Log(Vec<SignedOperation>);

impl Log {
    fn new() -> Self {
        let mut log = Self(Vec::new());
        log.sign(0, Operation::Create { salt: MESSAGE });
        for number in 1..=3 {
            log.sign(0, add(number, 0));
        }
        log
    }

    fn sign(&mut self, author: u64, operation: Operation) -> MessageId {
        let under = self.roster().appointment(account(author));
        let date = self.0.len() as u64;
        push(&mut self.0, account(author), under, date, operation);
        self.0.last().unwrap().id
    }

    fn appoint(&mut self, number: u64) -> MessageId {
        let account = account(number);
        self.sign(0, Operation::Appoint { account })
    }

    fn transfer(&mut self, from: u64, term: u32, to: u64) -> MessageId {
        let account = account(to);
        let keep = Vec::new();
        self.sign(
            from,
            Operation::Transfer {
                term,
                account,
                keep,
            },
        )
    }

    fn roster(&self) -> Roster {
        Roster::of(&self.0)
    }
}

fn add(number: u64, round: u32) -> Operation {
    Operation::Add {
        members: [(account(number), round)].into(),
        link: None,
    }
}

fn remove(number: u64, round: u32) -> Operation {
    let account = account(number);
    Operation::Remove { account, round }
}

fn join(round: u32) -> Operation {
    Operation::Join { round, pass: None }
}

fn claim() -> Operation {
    let keep = Vec::new();
    Operation::Claim { term: 0, keep }
}

#[test]
fn an_empty_picture_removes_the_earlier_one() {
    let mut log = Log::new();
    let id = log.sign(0, Operation::Picture { webp: vec![1] });
    assert_eq!(log.roster().picture, Some((id, true)));
    log.sign(0, Operation::Picture { webp: Vec::new() });
    assert!(!log.roster().picture.unwrap().1);
}

#[test]
fn the_heir_is_the_most_senior_member_who_has_joined() {
    let mut log = Log::new();
    assert_eq!(log.roster().heir(), Some(account(1)));
    log.sign(2, join(0));
    log.sign(3, join(0));
    assert_eq!(log.roster().heir(), Some(account(2)));
    log.appoint(3);
    assert_eq!(log.roster().heir(), Some(account(3)));
}

#[test]
fn a_claim_counts_only_once_the_owner_has_left() {
    let mut log = Log::new();
    log.appoint(2);
    log.sign(2, remove(0, 0));
    log.sign(3, remove(3, 0));
    log.sign(1, claim());
    let roster = log.roster();
    assert!(!roster.is_ownerless() && !roster.is_claimed);
    assert_eq!((roster.owner, roster.term()), (Some(account(0)), 0));
    log.sign(0, remove(0, 0));
    let roster = log.roster();
    assert!(roster.is_claimed && !roster.is_ownerless());
    assert_eq!((roster.owner, roster.term()), (Some(account(1)), 1));
    assert_eq!(
        [0, 1, 2].map(|number| roster.owner == Some(account(number))
            || roster.former_owners.contains(&account(number))),
        [true, true, false]
    );
    log.sign(1, remove(1, 0));
    assert!(log.roster().is_ownerless());
}

#[test]
fn the_earlier_of_two_transfers_wins_and_the_other_is_a_rival() {
    let mut log = Log::new();
    let handover = log.transfer(0, 0, 1);
    assert_eq!(log.roster().rival, None);
    log.transfer(0, 0, 2);
    let roster = log.roster();
    assert_eq!(
        (roster.owner, roster.rival),
        (Some(account(1)), Some(account(2)))
    );
    assert!(!roster.is_claimed && roster.handovers.contains(&handover));
    assert_eq!(roster.former_owners, [account(0)]);
}

#[test]
fn only_the_owner_dismisses() {
    let mut log = Log::new();
    log.appoint(1);
    log.appoint(2);
    let dismissal = log.roster().dismissals(account(1)).remove(0);
    log.sign(2, dismissal.clone());
    assert!(log.roster().is_admin(account(1)));
    log.sign(0, dismissal);
    assert!(!log.roster().is_admin(account(1)));
}

#[test]
fn a_retired_account_is_banned_but_not_an_admin_whom_another_tries_to_remove() {
    let mut log = Log::new();
    log.appoint(1);
    log.appoint(2);
    log.sign(2, remove(1, 0));
    log.sign(
        2,
        Operation::Retire {
            account: account(3),
            round: 0,
            proof: Vec::new(),
        },
    );
    assert_eq!(log.roster().banned, [account(3)].into());
}

#[test]
fn the_creator_and_all_who_were_added_stay_known() {
    let mut log = Log::new();
    log.sign(0, remove(1, 0));
    log.sign(3, add(4, 0));
    assert_eq!(log.roster().known, [0, 1, 2, 3].map(account).into());
}

#[test]
fn a_link_admits_as_many_as_its_uses_and_those_again() {
    let link = |uses, approve| Link {
        by: account(0),
        date: 0,
        terms: LinkTerms {
            key: account(9),
            id: [0; 32],
            uses: Some(uses),
            expires: 0,
            approve,
            mirror: None,
        },
        users: [account(1), account(2)].into(),
    };
    for (uses, approve, has_room, admits) in [
        (1, false, false, false),
        (2, false, false, false),
        (3, false, true, true),
        (3, true, true, false),
    ] {
        let link = link(uses, approve);
        assert!(link.has_room(account(1)) && link.admits(account(1)));
        assert_eq!(
            (link.has_room(account(3)), link.admits(account(3))),
            (has_room, admits)
        );
    }
}
