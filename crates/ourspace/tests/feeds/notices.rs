//! Notices between real nodes.

use crate::{
    nodes::{Node, until},
    support::Shell,
};

/// Returns an author who posted a question, a follower that mirrors it, and the post's URI.
fn asked() -> (Node, Node, String) {
    let author = Node::new();
    let post = author.post(&["what do you think?"]);
    let target = format!("ourspace:{}/{post}", author.account);
    let mirror = Node::new();
    mirror.follow(&author.account, &author);
    until("the post at the mirror", || {
        mirror.texts(&author.account).len() == 1
    });
    mirror.wait_for_feed(&author);
    (author, mirror, target)
}

#[test]
fn stranger_reply_and_deletion_propagate_despite_offline_author() {
    let (mut author, mirror, target) = asked();
    until("word of the follower", || {
        author.shell.json(&["notifications"]) != serde_json::json!([])
    });
    author.kill();
    // An unknown account replies. Its only peer is the mirror.
    let stranger = Node::new();
    stranger.dial(&mirror);
    let reply = stranger.post(&["--reply-to", &target, "I think so, too"]);
    let answers = |node: &Node| node.answers(&target);
    until("the answer at the mirror", || {
        answers(&mirror) == ["I think so, too"]
    });
    // So far the author has only the follow notification.
    let follower = author.unread();
    assert_eq!(follower[0]["reason"], "follow");
    assert_eq!(follower[0]["account"], mirror.account);
    assert_eq!(follower.len(), 1);
    author.start();
    author.dial(&mirror);
    until("the notification", || author.unread().len() == 2);
    let notified = author.unread().remove(1);
    assert_eq!(notified["reason"], "reply");
    assert_eq!(notified["account"], stranger.account);
    assert_eq!(notified["near"], false);
    assert_eq!(notified["item"]["content_text"], "I think so, too");
    author.shell.run(&["notifications", "--mark-read"]).ok();
    assert!(author.unread().is_empty());
    // The author's reply notifies the stranger, who follows no one.
    let uri = format!("ourspace:{}/{reply}", stranger.account);
    // By the ID shown in the notification, a prefix, or the full URI.
    for name in [&reply, &reply[..6], &uri] {
        let shown = author.shell.json(&["show", name]);
        assert_eq!(shown[0]["content_text"], "I think so, too", "{name}");
    }
    let thread = author.shell.json(&["thread", &reply]);
    assert_eq!(thread["root"], target.as_str());
    author.post(&["--reply-to", &reply, "good"]);
    until("the author's answer at the stranger", || {
        stranger.unread().iter().any(|one| one["reason"] == "reply")
    });
    until("both at the mirror", || {
        answers(&mirror) == ["I think so, too", "good"]
    });
    stranger.shell.run(&["edit", &reply, "I doubt it"]).ok();
    until("the edit", || answers(&mirror) == ["I doubt it", "good"]);
    stranger.shell.run(&["delete", "--yes", &reply]).ok();
    until("the end of the answer at the mirror", || {
        answers(&mirror) == ["good"]
    });
    until("the end of the answer at the author", || {
        let all = author.shell.json(&["notifications"]);
        all.as_array().unwrap().len() == 1
    });
}

mod slow {
    use super::*;

    #[test]
    fn notices_sent_just_before_shutdown_are_delivered() {
        let (author, mirror, target) = asked();
        let mut stranger = Node::new();
        stranger.dial(&author);
        let reply = stranger.post(&["--reply-to", &target, "I think so, too"]);
        let both = |what: &str, answers: &[&str]| {
            until(what, || {
                let all = [&author, &mirror].map(|node| node.answers(&target));
                all.iter().all(|one| one == answers)
            });
        };
        both("the answer", &["I think so, too"]);
        stranger.shell.run(&["delete", "--yes", &reply]).ok();
        stranger.post(&["--reply-to", &target, "I doubt it"]);
        stranger.stop();
        both("another one in its place", &["I doubt it"]);
        // A follower of a reply's author forwards the notice if that author had no time to.
        author.follow(&stranger.account, &author);
        stranger.start();
        stranger.dial(&author);
        until("the feed", || author.texts(&stranger.account).len() == 1);
        stranger.post(&["--reply-to", &target, "and yet"]);
        until("the news", || author.texts(&stranger.account).len() == 2);
        stranger.kill();
        both("both", &["I doubt it", "and yet"]);
    }
}

#[test]
fn a_reply_reaches_an_author_who_does_not_follow_back_or_is_refused() {
    let [ada, bea] = [(); 2].map(|()| Node::in_process(Shell::new()));
    let id = &ada.post(&["Thoughts?"]);
    bea.follow(&ada.account, &ada);
    bea.wait_for_feed(&ada);
    let [long, longest] = [17_000, 14_800].map(|size| "x".repeat(size));
    let refused = bea.shell.run(&["reply", id, &long]);
    assert!(refused.refused(1).contains("too long to reach the author"));
    let reply = bea.post(&["--reply-to", id, &longest]);
    until("the reply", || ada.answers(id) == [&*longest]);
    let refused = bea.shell.run(&["edit", &reply, &long]);
    assert!(refused.refused(1).contains("too long to reach the author"));
}
