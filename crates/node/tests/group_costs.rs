//! What a change to a group makes its members publish, and what a message costs its sender.

use std::collections::BTreeSet;

use ourspace_node::messages::ChatChange;
use ourspace_protocol::tox::Peer;
use ourspace_testkit::signing::DAY;

use crate::{
    chat::{HOUR, create, invite, settle},
    peer::root,
    user::{Clock, User},
};

fn users(count: usize) -> Vec<User> {
    (0..count)
        .map(|number| User::named(&format!("member {number}")))
        .collect()
}

fn joined(user: &User, id: Peer) -> usize {
    user.group(id)
        .members
        .iter()
        .filter(|one| one.joined)
        .count()
}

/// The positions of those who publish anything.
fn publishers(all: &[&User], change: impl FnOnce()) -> BTreeSet<usize> {
    let roots = || all.iter().map(|one| root(one.home(), one.account()));
    let before = Vec::from_iter(roots());
    change();
    settle(all);
    roots()
        .enumerate()
        .filter(|(at, root)| before[*at] != *root)
        .map(|(at, _)| at)
        .collect()
}

fn only_the_authors_of_a_change_publish(size: usize) {
    let users = users(size + 1);
    let all = Vec::from_iter(&users);
    let id = create(&all[..size]);
    assert_eq!(
        publishers(&all, || invite(id, all[0], all[size], &all[1..size])),
        [0, size].into()
    );
    assert!(all.iter().all(|one| joined(one, id) == size + 1));
    let removal = || all[0].change(id, ChatChange::Remove(all[1].account()));
    assert_eq!(publishers(&all, removal), [0, 1].into());
    let versions = all[0].home().store().read().unwrap().outbox(1_000).unwrap();
    assert!(
        versions.last().unwrap().delta.is_some(),
        "the removal is small enough to be pushed"
    );
    assert_eq!(
        publishers(&all, || {
            all[2].say(id, "Hello");
        }),
        [2].into()
    );
    assert!(all[1].reads(id).is_empty());
    assert!(
        all[2..]
            .iter()
            .all(|one| joined(one, id) == size && one.reads(id) == ["Hello"])
    );
}

#[test]
fn only_the_authors_of_a_change_publish_among_6() {
    only_the_authors_of_a_change_publish(6);
}

#[test]
fn a_message_is_encrypted_again_once_for_members_who_turn_up_slowly() {
    let users = users(12);
    let all = Vec::from_iter(&users);
    let (sender, early) = all.split_last().unwrap();
    let id = create(early);
    invite(id, all[0], sender, &[]);
    settle(early);
    sender.say(id, "Hello");
    sender.tick();
    let version = || root(sender.home(), sender.account());
    let arrive = |member: &User, pause| {
        sender.fetch(member, member.account());
        sender.tick();
        Clock::advance(pause);
        sender.tick();
    };
    Clock::advance(HOUR);
    all[1..3].iter().for_each(|one| arrive(one, 11_000));
    let before = version();
    all[3..10].iter().for_each(|one| arrive(one, 10_000));
    assert_eq!(version(), before);
    // The last member never turns up.
    Clock::advance(50_000);
    sender.tick();
    for one in &all[1..10] {
        one.fetch(sender, sender.account());
        one.tick();
        assert_eq!(one.reads(id), ["Hello"]);
    }
}

#[test]
fn a_member_reads_an_invited_feed_only_after_a_pause_or_to_write() {
    let users = users(7);
    let all = Vec::from_iter(&users);
    let id = create(&all[..6]);
    let new = all[6].account();
    let reads = |user: &User| {
        user.home()
            .store()
            .read()
            .unwrap()
            .private()
            .unwrap()
            .is_chat_member(new)
            .unwrap()
    };
    all[0].change(id, ChatChange::Add(vec![new]));
    settle(&all[..1]);
    for one in &all[1..3] {
        one.fetch(all[0], all[0].account());
        one.tick();
        assert_eq!((one.group(id).members.len(), reads(one)), (7, false));
    }
    all[1].say(id, "Welcome");
    Clock::advance(45_000);
    all[2].tick();
    assert!(reads(all[1]) && reads(all[2]));
}

#[test]
fn a_burst_that_overflows_the_outbox_is_repaired_only_after_its_time_in_transit() {
    let users = users(6);
    let all = Vec::from_iter(&users);
    let id = create(&all);
    let burst = || {
        for _ in 0..3 {
            for _ in 0..22 {
                all[0].say(id, &"word ".repeat(1_500));
            }
            all[0].tick();
        }
    };
    assert_eq!(publishers(&all[..2], burst), [0].into());
    assert!(all[1].last_entry() < all[0].last_entry());
    Clock::advance(90_000);
    settle(&all[..2]);
    assert_eq!(all[1].last_entry(), all[0].last_entry());
}

#[test]
fn a_message_takes_as_many_sql_steps_after_ten_times_as_many() {
    let [ada, bea] = ["ada", "bea"].map(User::named);
    let id = create(&[&ada, &bea]);
    // Long ones fill the outbox sooner.
    let send = |count| {
        for _ in 0..count {
            ada.say(id, &"word ".repeat(1_500));
        }
        ada.tick();
    };
    let [few, many] = [2, 18].map(|batches| {
        (0..batches).for_each(|_| send(32));
        ada.home().store().take_steps().unwrap();
        send(1);
        ada.home().store().take_steps().unwrap()
    });
    assert!(
        many.values().sum::<u64>() < few.values().sum::<u64>() * 3 / 2,
        "{few:#?} {many:#?}"
    );
}

#[test]
fn a_change_of_members_takes_as_many_sql_steps_after_ten_times_as_many_messages() {
    let [few, many] = [30, 300].map(|count| {
        let [ada, bea, cem] = ["ada", "bea", "cem"].map(User::named);
        let id = create(&[&ada, &bea]);
        for _ in 0..count {
            ada.say(id, "Hello");
        }
        ada.home().store().take_steps().unwrap();
        ada.change(id, ChatChange::Add(vec![cem.account()]));
        ada.change(id, ChatChange::Remove(bea.account()));
        ada.home().store().take_steps().unwrap()
    });
    assert!(
        many.values().sum::<u64>() < few.values().sum::<u64>() * 5 / 4,
        "{few:#?} {many:#?}"
    );
}

mod slow {
    use super::*;

    #[test]
    fn only_the_authors_of_a_change_publish_among_12() {
        only_the_authors_of_a_change_publish(12);
    }

    #[test]
    fn a_large_group_relays_a_removal_with_the_next_message_or_after_a_day() {
        let users = users(7);
        let all = Vec::from_iter(&users);
        let id = create(&all);
        all[0].change(id, ChatChange::Remove(all[6].account()));
        settle(&all[..3]);
        all[1].say(id, "Hello");
        settle(&[all[1], all[3]]);
        assert_eq!(joined(all[3], id), 6);
        Clock::advance(DAY);
        settle(&[all[2], all[4]]);
        assert_eq!(joined(all[4], id), 6);
    }

    #[test]
    fn a_new_member_sends_the_others_nothing_about_the_groups_past() {
        let users = users(8);
        let all = Vec::from_iter(&users);
        let id = create(&all[..7]);
        all[0].say(id, "Before");
        all[0].change(id, ChatChange::Remove(all[6].account()));
        settle(&all);
        invite(id, all[0], all[7], &all[1..6]);
        settle(&all);
        assert_eq!(joined(all[1], id), 7);
        let reader = all[7].home().store().read().unwrap();
        let slots: Vec<serde_json::Value> = reader.settings_under("chat.outbox/").unwrap();
        assert_eq!(
            slots
                .iter()
                .map(|slot| slot["readers"].as_object().unwrap().len())
                .max(),
            Some(1)
        );
    }

    #[test]
    fn a_large_group_repairs_what_a_new_member_has_missed() {
        let users = users(8);
        let all = Vec::from_iter(&users);
        let id = all[0]
            .chats()
            .create(
                "Family",
                &Vec::from_iter(all[1..7].iter().map(|one| one.account())),
            )
            .unwrap()
            .id;
        settle(&all[..7]);
        all[1..6]
            .iter()
            .for_each(|one| one.change(id, ChatChange::Join));
        settle(&all[..7]);
        // One joins while another is invited, and neither knows of the other.
        all[6].change(id, ChatChange::Join);
        settle(&all[1..7]);
        invite(id, all[0], all[7], &[]);
        (0..2).for_each(|_| settle(&all));
        assert_eq!(
            Vec::from_iter(all.iter().map(|one| joined(one, id))),
            [8; 8]
        );
    }

    #[test]
    fn a_new_member_enters_a_large_group_whose_inviter_has_gone_offline() {
        let users = users(7);
        let all = Vec::from_iter(&users);
        let id = create(&all[..6]);
        all[0].change(id, ChatChange::Add(vec![all[6].account()]));
        settle(&all);
        all[6].change(id, ChatChange::Join);
        all[1].say(id, "Welcome");
        all[6].tick();
        all[6].fetch(all[0], all[0].account());
        (0..3).for_each(|_| settle(&all[1..]));
        assert_eq!(joined(all[2], id), 7);
        assert_eq!(all[6].reads(id), ["Welcome"]);
    }

    #[test]
    fn a_new_member_does_not_wait_for_an_inviter_who_has_left() {
        let users = users(7);
        let all = Vec::from_iter(&users);
        let id = create(&all[..6]);
        all[0].change(id, ChatChange::Add(vec![all[6].account()]));
        settle(&all);
        all[0].change(id, ChatChange::Leave);
        settle(&all);
        all[6].change(id, ChatChange::Join);
        all[6].tick();
        all[6].fetch(all[0], all[0].account());
        (0..2).for_each(|_| all[6].tick());
        let reader = all[6].home().store().read().unwrap();
        assert_eq!(reader.private().unwrap().chat_members().unwrap().len(), 5);
    }
}
