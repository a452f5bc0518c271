//! Data directories that come back from a copy or a disk image.

use std::sync::Arc;

use ourspace_node::{account::warnings, api::AccountProblem};
use ourspace_protocol::tox::Peer;
use ourspace_testkit::signing::DAY;

use crate::{
    chat::{bring_back, settle},
    friends_devices::can_open,
    peer::{records, root},
    user::{Clock, User, three_friends},
};

fn has(user: &User, problem: AccountProblem) -> bool {
    user.account_problems().unwrap().contains(&problem)
}

#[test]
fn both_histories_are_kept_and_a_removal_stands() {
    let [lost, bea, cy] = three_friends();
    lost.write("friends", "before", &[]);
    let saved = lost.copy();
    lost.remove(&cy);
    lost.write("friends", "between", &[]);
    settle(&[&lost, &bea]);
    for is_image in [true, false] {
        let ada = bring_back(&saved, is_image, Arc::new(Clock));
        assert_eq!(has(&ada, AccountProblem::Copied), !is_image);
        let early = ada.write("friends", "early", &[]);
        ada.fetch(&bea, ada.account());
        assert!(has(&ada, AccountProblem::Copied));
        ada.catch_up(&bea);
        ada.tick();
        let late = ada.write("friends", "late", &[]);
        assert_eq!(ada.texts(), ["before", "between", "early", "late"]);
        assert!(!can_open(&bea, &ada, late) && has(&ada, AccountProblem::StaleFriends));
        ada.friends().confirm(None).unwrap();
        assert!(can_open(&bea, &ada, early) && can_open(&bea, &ada, late));
        assert!(!can_open(&cy, &ada, late) && (is_image || !can_open(&cy, &ada, early)));
        assert_eq!(warnings(ada.home(), ada.now()).unwrap(), [""; 0]);
    }
}

#[test]
fn a_replayed_record_of_this_device_is_no_fork() {
    let ada = User::named("ada");
    let old = records(ada.home(), ada.account());
    ada.write("public", "newer", &[]);
    ourspace_node::sync::mirror::take(ada.home(), &old).unwrap();
    assert!(!has(&ada, AccountProblem::Copied));
}

#[test]
fn restored_messages_wait_for_review() {
    let [lost, bea, _] = three_friends();
    let own = Peer::Account(lost.account());
    for text in ["canceled", "wanted"] {
        lost.say(Peer::Account(bea.account()), text);
    }
    lost.tick();
    let ada = bring_back(&lost.copy(), false, Arc::new(Clock));
    ada.catch_up(&bea);
    settle(&[&ada, &bea]);
    assert!(bea.reads(own).is_empty() && has(&ada, AccountProblem::HeldItems));
    let items = ada.held().list().unwrap().items;
    ada.held().discard(Some(&items[0].id)).unwrap();
    ada.held().send(None).unwrap();
    settle(&[&ada, &bea]);
    assert_eq!(bea.reads(own), ["wanted"]);
    assert!(!has(&ada, AccountProblem::HeldItems));
}

mod slow {
    use super::*;

    #[test]
    fn an_old_copy_reuses_no_prekey_and_keeps_the_undelivered_messages_of_the_other_history() {
        for is_image in [true, false] {
            let [lost, bea, cy] = three_friends();
            let own = Peer::Account(lost.account());
            let saved = lost.copy();
            for _ in 0..4 {
                Clock::advance(8 * DAY);
                lost.tick();
            }
            if !is_image {
                lost.say(Peer::Account(cy.account()), "undelivered");
            }
            settle(&[&lost, &bea]);
            let ada = bring_back(&saved, is_image, Arc::new(Clock));
            let before = root(ada.home(), ada.account());
            ada.tick();
            assert_eq!(root(ada.home(), ada.account()) != before, is_image);
            ada.catch_up(&bea);
            ada.say(Peer::Account(bea.account()), "question");
            settle(&[&ada, &bea]);
            bea.say(own, "answer");
            settle(&[&ada, &bea, &cy]);
            assert_eq!(
                ada.reads(Peer::Account(bea.account())),
                ["question", "answer"]
            );
            assert_eq!(cy.reads(own).len(), usize::from(!is_image));
        }
    }

    #[test]
    fn two_copies_in_use_converge_and_say_so() {
        let [first, bea, _] = three_friends();

        let second = bring_back(&first.copy(), false, Arc::new(Clock));
        Clock::advance(8 * DAY);
        for round in 0..5 {
            for one in [&first, &second] {
                if round < 2 {
                    one.write("friends", "post", &[]);
                }
                one.catch_up(&bea);
                if round < 2 {
                    one.friends().confirm(None).unwrap();
                }
                settle(&[one, &bea]);
            }
        }
        assert_eq!([&first, &second, &bea].map(|one| one.texts().len()), [4; 3]);
        assert_eq!(
            root(first.home(), first.account()),
            root(second.home(), first.account())
        );
        assert!(has(&first, AccountProblem::CopyInUse));
    }
}
