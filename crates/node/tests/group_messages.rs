//! Group messages under wrong clocks, timers and edits.

use ourspace_e2ee::group::Entry;
use ourspace_node::{
    api::MessageChange,
    messages::{ChatChange, MAX_TEXT, parse_id},
};
use ourspace_protocol::account::Account;
use ourspace_testkit::signing::DAY;

use crate::{
    chat::{HOUR, create, invite, settle},
    friends_devices::second_device,
    user::{Clock, User},
};

/// It decides no access, order or read mark, and does not spread.
fn a_wrong_clock_decides_nothing(days: i64) {
    let [ada, bea, cy, dan] = ["ada", "bea", "cy", "dan"].map(User::named);
    let laptop = second_device(&ada);
    let id = create(&[&bea, &ada, &cy]);
    bea.say(id, "first");
    settle(&[&ada, &laptop, &bea, &cy]);
    cy.with_clock(days * DAY.cast_signed())
        .messages()
        .send_text(id.into(), "wrong", None, None)
        .unwrap();
    settle(&[&ada, &laptop, &cy]);
    ada.node.messages().mark_read(id).unwrap();
    let reply = ada.say(id, "reply");
    settle(&[&ada, &laptop, &cy]);
    invite(id, &bea, &dan, &[]);
    bea.say(id, "newest");
    settle(&[&ada, &laptop, &bea, &cy, &dan]);

    assert_eq!(dan.reads(id), ["newest"], "{days}");
    for one in [&ada, &laptop, &bea] {
        assert_eq!(
            one.reads(id),
            ["first", "wrong", "reply", "newest"],
            "{days}"
        );
    }
    assert_eq!(
        laptop
            .snapshot()
            .unwrap()
            .contact(id, &Default::default())
            .unwrap()
            .unread,
        1,
        "{days}"
    );
    let payload = ada
        .home()
        .store()
        .read()
        .unwrap()
        .private()
        .unwrap()
        .entry_payload(reply)
        .unwrap();
    assert!(Entry::verify(&payload.unwrap()).unwrap().date < ada.now());
}

#[test]
fn a_clock_that_is_a_day_ahead_decides_nothing() {
    a_wrong_clock_decides_nothing(1);
}

fn an_absent_member_gets_disappearing_messages(count: usize) {
    let [ada, bea, cy] = ["ada", "bea", "cy"].map(User::named);
    let id = create(&[&ada, &bea, &cy]);
    ada.set_timer(id, HOUR / 10);
    let texts = Vec::from_iter((0..count).map(|number| format!("zqgone {number}")));
    for some in texts.chunks(count / 60) {
        some.iter().for_each(|text| _ = ada.say(id, text));
        ada.tick();
        Clock::advance(HOUR);
    }
    // The weekly request and the next prekey change the outbox too.
    Clock::advance(8 * DAY);
    settle(&[&ada, &bea]);
    Clock::advance(HOUR);
    ada.tick();
    assert!(!ada.stores("zqgone"));
    settle(&[&ada, &cy]);
    assert_eq!(cy.reads(id), texts);
}

#[test]
fn an_absent_member_gets_60_disappearing_messages() {
    an_absent_member_gets_disappearing_messages(60);
}

mod slow {
    use super::*;

    #[test]
    fn a_clock_that_is_a_year_off_decides_nothing() {
        [365, -365]
            .into_iter()
            .for_each(a_wrong_clock_decides_nothing);
    }

    #[test]
    fn an_absent_member_gets_1000_disappearing_messages() {
        an_absent_member_gets_disappearing_messages(1_000);
    }

    #[test]
    fn the_original_of_an_edited_message_is_erased_and_the_edit_stands_in_for_it() {
        let [ada, bea, cy] = ["ada", "bea", "cy"].map(User::named);
        let id = create(&[&ada, &bea, &cy]);
        let first = ada.say(id, "zqoriginal");
        ada.say(id, "second");
        settle(&[&ada, &bea]);
        assert!(bea.stores("zqoriginal"));
        ada.node
            .messages()
            .change(id, first, MessageChange::Edit("edited".to_owned()))
            .unwrap();
        settle(&[&ada, &bea]);
        assert!(!bea.stores("zqoriginal"));
        Clock::advance(15 * DAY);
        ada.tick();
        assert!(!ada.stores("zqoriginal"));
        settle(&[&bea, &cy]);
        assert_eq!(cy.reads(id), ["edited", "second"]);

        // Once everyone has it, the author need not wait.
        settle(&[&ada, &bea, &cy]);
        let third = ada.say(id, "zqthird");
        ada.node
            .messages()
            .change(id, third, MessageChange::Edit("third".to_owned()))
            .unwrap();
        settle(&[&ada, &bea, &cy]);
        assert!(![&ada, &bea, &cy].iter().any(|one| one.stores("zqthird")));
        assert_eq!(bea.reads(id), ["edited", "second", "third"]);
    }

    #[test]
    fn a_member_relays_only_what_a_former_member_wrote_before_the_removal() {
        let [ada, bea, cy, dan] = ["ada", "bea", "cy", "dan"].map(User::named);
        let id = create(&[&ada, &bea, &cy, &dan]);
        cy.say(id, "before");
        settle(&[&ada, &bea, &cy]);
        ada.change(id, ChatChange::Remove(cy.account()));
        cy.say(id, "after");
        settle(&[&bea, &cy]);
        settle(&[&ada, &bea]);
        settle(&[&bea, &dan]);
        assert_eq!(bea.reads(id), ["before", "after"]);
        assert_eq!([ada.reads(id), dan.reads(id)], [["before"]; 2]);
    }

    #[test]
    fn a_member_cannot_relay_the_entries_of_a_revoked_device() {
        let [ada, bea, cy] = ["ada", "bea", "cy"].map(User::named);
        let stolen = second_device(&ada);
        let id = create(&[&ada, &bea, &cy]);
        settle(&[&ada, &stolen, &bea, &cy]);
        crate::friends_devices::revoke("ada", &ada, &stolen);
        settle(&[&ada, &cy]);
        stolen.say(id, "forged");
        stolen.change(id, ChatChange::Rename("Stolen".to_owned()));
        settle(&[&stolen, &bea]);
        bea.say(id, "real");
        Clock::advance(8 * DAY);
        settle(&[&bea, &cy]);
        assert_eq!(bea.reads(id), ["forged", "real"]);
        assert_eq!(cy.reads(id), ["real"]);
        assert_eq!(cy.group(id).name, "Family");
    }

    #[test]
    fn the_longest_edit_fits_beside_an_audience_of_50() {
        let [ada, bea] = ["ada", "bea"].map(User::named);
        let id = create(&[&ada, &bea]);
        ada.change(
            id,
            ChatChange::Add((1..=48).map(|byte| Account([byte; 20])).collect()),
        );
        ada.set_timer(id, 28 * DAY);
        let first = ada.say(id, "first");
        let reply = ada
            .node
            .messages()
            .send_text(id.into(), "second", Some(first), None)
            .unwrap();
        let longest = "\"".repeat(MAX_TEXT);
        ada.node
            .messages()
            .change(
                id,
                parse_id(&reply.id).unwrap(),
                MessageChange::Edit(longest.clone()),
            )
            .unwrap();
        settle(&[&ada, &bea]);
        assert_eq!(bea.reads(id), ["first", &longest]);
    }
}
