//! Scheduled posts and threads.

use serde_json::json;

use crate::{
    chain::{list, text},
    messages::files::photo,
    nodes::{Node, until},
    owner, schema,
    served::{Guest, Program},
    support::Shell,
};

#[test]
fn a_scheduled_thread_keeps_its_audience_photo_and_poll() {
    let shell = Shell::new();
    std::fs::write(shell.folder().join("a.jpg"), photo("x")).unwrap();
    let due = (jiff::Timestamp::now() + std::time::Duration::from_secs(10)).to_string();
    let command = format!(
        "post One --then Two --then Three --audience friends --media a.jpg --poll A --poll B --at {due}"
    );
    schema::holds(
        "article-draft",
        &shell.json(&Vec::from_iter(command.split(' '))),
    );
    assert_eq!(shell.json(&["timeline"]), json!([]));
    let node = Node::of(shell);
    until("the thread", || node.shell.json(&["drafts"]) == json!([]));
    let posts = node.shell.json(&["timeline"]);
    assert_eq!(
        Vec::from_iter(list(&posts).iter().map(|one| text(&one["audience"]))),
        ["friends"; 3]
    );
    assert_eq!(list(&posts[2]["attachments"]).len(), 1);
    assert_eq!(posts[2]["poll"]["ended"], false);
    assert_eq!(node.answers(text(&posts[2]["id"])), ["Two", "Three"]);
}

#[test]
fn a_thread_is_checked_first_and_a_retry_adds_nothing() {
    let node = owner::node();
    let guest = Guest::enter(&node.app);
    let program = Program::new(&guest, &[("name", "a"), ("writes", "1"), ("friends", "1")]);
    for thread in [vec!["x".repeat(50_000)], vec!["x".to_owned(); 25]] {
        let body = json!({ "text": "One", "audience": "friends", "thread": thread });
        assert_eq!(
            program
                .call("POST /api/v1/items", "", &body.to_string())
                .status,
            422
        );
    }
    let post = json!({ "text": "One", "thread": vec!["More"; 24] });
    for (at, status) in [("2020-01-01T00:00:00Z", 422), ("2099-01-01T00:00:00Z", 201)] {
        assert_eq!(
            program
                .call(
                    "POST /api/v1/scheduled-posts",
                    "",
                    &json!({ "at": at, "post": post }).to_string()
                )
                .status,
            status
        );
    }
    for _ in 0..2 {
        program.json(
            "POST /api/v1/items",
            "Idempotency-Key: a\r\n",
            &post.to_string(),
        );
    }
    assert_eq!(
        list(&node.shell.json(&["timeline", "--limit", "100"])).len(),
        25
    );
}

#[test]
fn a_reply_limit_can_be_set_and_lifted_later() {
    let [ada, bea] = [(); 2].map(|()| Node::new());
    let post = ada.post(&["One"]);
    bea.follow(&ada.account, &ada);
    for (who, code) in [("nobody", 1), ("everyone", 0)] {
        ada.shell.run(&["edit", &post, "--replies", who]).ok();
        crate::messages::direct::catches_up(&bea, &ada, who);
        assert_eq!(
            bea.shell.run(&["post", "Hi", "--reply-to", &post]).code,
            code
        );
    }
}

#[test]
fn a_post_for_a_deleted_group_stays_unpublished_and_the_timeline_says_so() {
    let shell = Shell::new();
    shell.run(&["audience", "create", "family"]).ok();
    let due = (jiff::Timestamp::now() + std::time::Duration::from_secs(10)).to_string();
    let draft = shell.json(&["post", "Hi", "--audience", "family", "--at", &due]);
    shell.run(&["audience", "delete", "family"]).ok();
    let node = Node::of(shell);
    let guest = Guest::enter(&node.app);
    let warns = || guest.page("/").contains("could not be published");
    until("the warning", warns);
    assert_eq!(node.shell.json(&["timeline"]), json!([]));
    node.shell
        .run(&["drafts", "delete", text(&draft["id"])])
        .ok();
    assert!(!warns());
}
