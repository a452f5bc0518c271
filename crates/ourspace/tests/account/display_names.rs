//! `reply`, `like` and `repost`, and display names as arguments.

use crate::nodes::{Node, until};

#[test]
fn a_display_name_works_until_it_is_ambiguous_and_never_for_money() {
    let [ada, bob, other] = [(); 3].map(|()| Node::new());
    let introduce = |node: &Node, name| {
        node.shell.run(&["profile", "--name", name]).ok();
        let post = node.post(&["Hello"]);
        ada.follow(&node.account, node);
        until("the feed", || {
            ada.shell
                .run(&["timeline", "--account", &node.account])
                .out
                .contains(name)
        });
        post
    };
    let post = introduce(&bob, "Bob Stone");
    assert_eq!(ada.texts("bob"), ["Hello"]);
    let sent = ada.shell.run(&["message", "send", "@Bob", "Hi"]);
    sent.ok();
    assert!(
        sent.err.contains(&format!("Bob Stone ({})", bob.account)),
        "{}",
        sent.err
    );
    assert!(
        ada.shell
            .run(&["pay", "Bob", "1"])
            .err
            .contains("not an address")
    );
    assert!(
        ada.shell
            .run(&["unfollow", "Bo"])
            .refused(2)
            .contains("nobody you follow")
    );

    for command in [
        &["reply", &post[..6], "Hi", "Bob"][..],
        &["like", &post],
        &["repost", &post],
    ] {
        ada.shell.run(command).ok();
        until(command[0], || {
            bob.unread().iter().any(|one| one["reason"] == command[0])
        });
    }
    assert_eq!(bob.answers(&post), ["Hi Bob"]);

    introduce(&other, "Bob");
    let done = ada.shell.run(&["friend", "add", "Bob"]);
    assert!(done.refused(2).contains(&bob.account) && done.err.contains(&other.account));
    assert_eq!(
        ada.shell.json(&["unfollow", "bob stone"])["whom"],
        bob.account
    );
}
