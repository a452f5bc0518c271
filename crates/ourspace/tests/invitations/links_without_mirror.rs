//! Links whose ticket goes to their maker, because no mirror keeps them or theirs is gone.

use super::links::{choir, create, links, member_of, open, person};
use crate::{
    chain::{list, text},
    messages::chats::{agree, group, refuses},
    mirrors::hosting::mirror,
    nodes::until,
};

#[test]
fn those_whom_a_link_does_not_admit_are_told() {
    let [ada, bea, cy, dan] = ["Ada", "Bea", "Cy", "Dan"].map(person);
    let id = &choir(&ada);
    let once = create(&ada, &["--group", id, "--uses", "1"]);
    assert_eq!(
        (&once["url"], &once["on_mirror"]),
        (&once["link"], &false.into())
    );
    open(&bea, "accept", &once["url"]);
    agree(&[&ada, &bea]);
    refuses(
        &cy.shell,
        &["invite", "accept", text(&once["url"])],
        "as often as it allows",
    );

    let guarded = create(&ada, &["--group", id, "--approve"]);
    for node in [&cy, &dan] {
        open(node, "accept", &guarded["url"]);
        until("the answer", || {
            open(node, "show", &guarded["url"])["awaits_approval"] == true
        });
    }
    assert_eq!(list(&links(&ada)[0]["requests"]).len(), 2);
    ada.shell.run(&["invite", "approve", &cy.account]).ok();
    agree(&[&ada, &bea, &cy]);
    ada.shell.run(&["invite", "revoke", "--group", id]).ok();
    until("the revocation", || group(&dan)["refusal"] == "revoked");
    assert!(links(&ada).is_empty());
}

#[test]
fn a_friend_who_needs_approval_is_told_so() {
    let [ada, bea] = ["Ada", "Bea"].map(person);
    let new = create(&ada, &["--approve"]);
    open(&bea, "accept", &new["url"]);
    until("the answer", || {
        open(&bea, "show", &new["url"])["awaits_approval"] == true
    });
    assert_eq!(ada.shell.json(&["friend"])[0]["state"], "incoming");
    ada.shell.run(&["invite", "approve", &bea.account]).ok();
    until("the approval", || {
        open(&bea, "show", &new["url"])["state"] == "accepted"
    });
    let another = ada.shell.run(&["invite", "create", "--approve"]);
    assert!(
        another.err.contains("waits for approval"),
        "{}",
        another.err
    );
}

#[test]
fn a_group_has_at_most_50_open_links() {
    let ada = person("Ada");
    let id = &choir(&ada);
    let all = Vec::from_iter((0..50).map(|_| create(&ada, &["--group", id, "--uses", "1"])));
    let another = ["invite", "create", "--group", id];
    refuses(&ada.shell, &another, "at most 50 open links");
    let first = text(&all[0]["id"]);
    ada.shell.run(&["invite", "revoke", first]).ok();
    ada.shell.run(&another).ok();
    assert_eq!(links(&ada).len(), 50);
}

mod slow {
    use super::*;

    #[test]
    fn the_long_form_outlasts_its_mirror_and_an_unsent_answer_says_so() {
        let mut mirror = mirror();
        let ada = member_of(&mirror, "Ada");
        let id = &choir(&ada);
        let new = create(&ada, &["--group", id, "--uses", "2"]);
        mirror.stop();
        ada.shell.run(&["host", "direct", "on"]).ok();
        let mut bea = person("Bea");
        let short = bea.shell.run(&["invite", "accept", text(&new["url"])]);
        assert!(short.refused(1).contains("could not reach"));
        bea.stop();
        let said = bea
            .shell
            .run(&["invite", "accept", text(&new["link"])])
            .ok()
            .to_owned();
        assert!(said.contains("is sent once your node runs"), "{said}");
        assert_eq!(open(&bea, "show", &new["link"])["unsent"], true);
        bea.start();
        bea.dial(&ada);
        agree(&[&ada, &bea]);
        assert_eq!(
            ada.shell.json(&["invite", "revoke", "--group", id])["pending"],
            true
        );
    }
}
