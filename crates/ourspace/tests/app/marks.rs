//! Delivery marks follow acknowledgments, and a conversation shows what has happened in it.

use serde_json::json;

use crate::{
    chain::{list, text},
    events::answers::{answer, create},
    feeds::everyday::pair,
    invitations::links,
    messages::chats::show,
    nodes::{Node, until},
    owner,
    served::Guest,
    support::Shell,
    tox::{conversation, follow_each_other, last, received, send, send_file},
};

fn has_mark(node: &Node, path: &str, mark: &str) -> bool {
    Guest::enter(&node.app).page(path).contains(mark)
}

fn contacts() -> (Node, Node) {
    let [ada, bea] = [(); 2].map(|()| owner::node());
    follow_each_other(&ada, &bea);
    (ada, bea)
}

fn message(node: &Node, arguments: &[&str]) {
    node.shell.run(&[&["message"], arguments].concat()).ok();
}

#[test]
fn a_post_that_a_follower_has_is_delivered_and_a_later_one_and_an_edit_are_not() {
    let (ada, mut bob) = pair();
    let [first, edited] = ["First", "Typo"].map(|text| ada.post(&[text]));
    bob.wait_for_feed(&ada);
    // The acknowledgment of those is sent before this one is stored.
    ada.post(&["Last to arrive"]);
    bob.wait_for_feed(&ada);
    bob.kill();
    let later = ada.post(&["Later"]);
    ada.shell.run(&["edit", &edited, "Corrected"]).ok();
    let is_marked = |id: &str, mark| has_mark(&ada, &format!("/at/{}/{id}", ada.account), mark);
    until("the post's mark", || is_marked(&later, "Not delivered yet"));
    assert!(!is_marked(&first, "delivered"));
    until("the edit's mark", || is_marked(&edited, "Your edit hasn"));
    bob.start();
    bob.dial(&ada);
    until("the marks to go", || !has_mark(&ada, "/", "delivered"));
}

#[test]
fn likes_and_answers_are_marked_until_another_node_has_them() {
    let (mut ada, bob) = pair();
    let post = format!("{}/{}", ada.account, ada.post(&["Owls"]));
    let event = create(&ada.shell, &[]);
    bob.wait_for_feed(&ada);
    ada.kill();
    bob.shell.run(&["like", &format!("ourspace:{post}")]).ok();
    answer(&bob, &event, "going");
    let paths = [format!("/at/{post}"), event.replace("ourspace:", "/at/")];
    for path in &paths {
        until("the mark", || has_mark(&bob, path, "Your response hasn"));
    }
    ada.start();
    bob.dial(&ada);
    for path in &paths {
        until("the mark to go", || !has_mark(&bob, path, "delivered"));
    }
}

#[test]
fn an_edit_and_a_reaction_are_not_delivered_with_their_message() {
    let (ada, mut bea) = contacts();
    send(&ada, &bea.account, "Typo");
    until("the receipt", || {
        last(&ada, &bea.account)["status"] == "delivered"
    });
    let id = &conversation(&ada, &bea.account, "id").remove(0);
    bea.kill();
    let mut ada = ada;
    ada.stop();
    message(&ada, &["edit", &bea.account, id, "Corrected"]);
    message(&ada, &["react", &bea.account, id, "👍"]);
    let offline = last(&ada, &bea.account);
    assert_eq!(
        json!([offline["status"], offline["reactions"][0]["waiting"]]),
        json!(["waiting", true])
    );
    ada.start();
    bea.start();
    bea.dial(&ada);
    until("the edit's receipt", || {
        last(&ada, &bea.account)["status"] == "delivered"
    });
    assert_eq!(last(&bea, &ada.account)["text"], "Corrected");
}

fn lines(node: &Node, with: &Node) -> Vec<String> {
    let all = node.shell.json(&["message", "events", &with.account]);
    Vec::from_iter(list(&all).iter().map(|one| text(&one["type"]).to_owned()))
}

#[test]
fn saving_the_same_timer_says_nothing() {
    let (ada, bea) = contacts();
    for timer in ["off", "1h", "1h"] {
        message(&ada, &["settings", &bea.account, "--timer", timer]);
    }
    assert_eq!(lines(&ada, &bea), ["timer"]);
}

#[test]
fn a_reply_is_sent_although_its_message_is_deleted() {
    let (ada, bea) = contacts();
    send(&ada, &bea.account, "Question");
    let id = &conversation(&ada, &bea.account, "id").remove(0);
    message(&ada, &["delete", &bea.account, id, "--everyone"]);
    message(&ada, &["send", &bea.account, "Answer", "--reply-to", id]);
    show(&[&bea], &ada.account, &["Answer"]);
}

#[test]
fn a_message_that_is_deleted_before_it_arrives_leaves_its_line_on_both_sides() {
    let (mut ada, mut bea) = contacts();
    bea.kill();
    ada.stop();
    send(&ada, &bea.account, "Oops");
    let id = &conversation(&ada, &bea.account, "id").remove(0);
    message(&ada, &["delete", &bea.account, id, "--everyone"]);
    ada.start();
    bea.start();
    bea.dial(&ada);
    until("the line", || lines(&bea, &ada) == ["deleted"]);
    assert_eq!(lines(&ada, &bea), ["deleted"]);
}

#[test]
fn an_invitation_shows_progress_while_the_inviter_is_closed() {
    let mut ada = owner::node();
    let link = links::create(&ada, &[])["url"].take();
    ada.stop();
    let cy = owner::node();
    let app = Guest::enter(&cy.app);
    let accepted = app.send("/invitation", &[("link", text(&link))]);
    assert!(
        app.page(&accepted.headers["location"])
            .contains("Accepting the invitation…")
    );
}

#[test]
fn a_small_file_that_is_being_fetched_does_not_wait_for_its_sender() {
    let (mut ada, mut bea) = contacts();
    send_file(&ada, &bea.account, "score.bin", &vec![7; 200_000]);
    received(&bea, &ada.account, "score.bin");
    ada.kill();
    bea.stop();
    // A backup without media gives a device that has the message and lacks the file.
    bea.shell.run(&["backup", "--no-media", "small"]).ok();
    let restored = Shell::empty();
    restored
        .run(&[
            "restore",
            bea.shell.folder().join("small").to_str().unwrap(),
        ])
        .ok();
    let bea = Node::of(restored);
    let id = &conversation(&bea, &ada.account, "id").remove(0);
    message(&bea, &["download", &ada.account, id]);
    let page = Guest::enter(&bea.app).page(&format!("/messages/{}", ada.account));
    assert!(page.contains("Downloading…") && !page.contains("Waiting for the sender"));
}
