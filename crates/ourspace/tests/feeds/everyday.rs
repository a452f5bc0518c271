//! Polls, reply limits, pins, hidden reposts, hashtags and searching by author.

use ourspace_node::{
    Home,
    publishing::{compose::fresh_id, publish::publish},
};
use ourspace_protocol::feed::{
    model::{About, Item, Kind},
    set::Changes,
};
use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    nodes::{Node, until},
    observed::befriend,
    owner::{self, reads},
    schema,
    served::{Guest, Program},
};

/// Ada, and her follower Bob.
pub(crate) fn pair() -> (Node, Node) {
    let ada = owner::node();
    let bob = owner::node();
    ada.shell.run(&["profile", "--name", "Ada Lind"]).ok();
    bob.shell.run(&["profile", "--name", "Bob"]).ok();
    bob.follow(&ada.account, &ada);
    (ada, bob)
}

/// Posts, waits for the reader to have the post, and returns its link.
pub(crate) fn deliver(author: &Node, reader: &Node, arguments: &[&str]) -> String {
    let link = format!("ourspace:{}/{}", author.account, author.post(arguments));
    until(arguments[0], || {
        reader
            .shell
            .run(&["show", &link])
            .out
            .contains(arguments[0])
    });
    link
}

/// Publishes a response without the node's checks, as another program could.
fn forge(node: &Node, kind: Kind, target: &str, content: &str) {
    let now = jiff::Timestamp::now().as_millisecond().unsigned_abs();
    let (text, value) = if kind == Kind::Vote {
        ("", Some(content.to_owned()))
    } else {
        (content, None)
    };
    let about = Some(About {
        target: target.parse().unwrap(),
        thread: None,
        value,
    });
    publish(&Home::open(&node.shell.home()).unwrap(), now, |feed| {
        Ok(Changes {
            items: vec![Item {
                kind,
                about,
                ..Item::new(fresh_id(feed)?, now, text)
            }],
            ..Changes::default()
        })
    })
    .unwrap();
}

fn tally(node: &Node, post: &str) -> Vec<Value> {
    let shown = node.shell.json(&["show", post]);
    schema::holds("show", &shown);
    list(&shown[0]["poll"]["options"])
        .iter()
        .map(|option| option["votes"].clone())
        .collect()
}

fn notified(node: &Node, reason: &str) -> usize {
    node.unread()
        .iter()
        .filter(|one| one["reason"] == reason)
        .count()
}

#[test]
fn only_the_first_valid_vote_of_an_account_counts() {
    let (ada, bob) = pair();
    assert!(
        ada.shell
            .run(&["post", "Q", "--poll", "a", "--poll", " a"])
            .refused(2)
            .contains("different options")
    );
    let poll = deliver(
        &ada,
        &bob,
        &["Lunch?", "--poll", "*Pizza*", "--poll", "Sushi"],
    );
    let ended = deliver(
        &ada,
        &bob,
        &[
            "Quick",
            "--poll",
            "a",
            "--poll",
            "b",
            "--poll-duration",
            "1s",
        ],
    );
    let refuses = |post: &str, choice, cause| {
        assert!(
            bob.shell
                .run(&["vote", post, choice])
                .refused(1)
                .contains(cause)
        )
    };
    refuses(&poll, "3", "from 1 to 2");
    forge(&bob, Kind::Vote, &poll, "3");
    assert_eq!(bob.shell.json(&["vote", &poll, "2"])["poll"]["own_vote"], 2);
    until("a stranger's vote", || tally(&ada, &poll) == [0, 1]);
    refuses(&poll, "1", "already voted");
    forge(&bob, Kind::Vote, &poll, "1");
    until("the end", || {
        bob.shell.json(&["show", &ended])[0]["poll"]["ended"] == true
    });
    refuses(&ended, "1", "has ended");
    forge(&bob, Kind::Vote, &ended, "1");
    ada.follow(&bob.account, &bob);
    deliver(&bob, &ada, &["Done"]);

    ada.shell.run(&["edit", &poll, "Dinner?"]).ok();
    assert_eq!([tally(&ada, &poll), tally(&ada, &ended)], [[0, 1], [0, 0]]);
    assert_eq!(notified(&ada, "vote"), 1);
    assert!(
        text(&ada.shell.json(&["show", &poll])[0]["content_html"])
            .contains("Dinner?</p>\n<p>○ *Pizza*")
    );
}

#[test]
fn a_vote_in_a_friends_only_poll_is_encrypted_and_is_no_like() {
    let (ada, bob) = pair();
    befriend(&ada, &bob);
    let poll = deliver(
        &ada,
        &bob,
        &[
            "Party?",
            "--poll",
            "Yes",
            "--poll",
            "No",
            "--audience",
            "friends",
        ],
    );
    let guest = Guest::enter(&bob.app);
    let path = poll.replace("ourspace:", "POST /api/v1/items/") + "/vote";
    let vote = |scopes| {
        Program::new(&guest, scopes)
            .call(&path, "", r#"{"choice": 1}"#)
            .status
    };
    assert_eq!(vote(&[("name", "a"), ("writes", "1")]), 404);
    assert_eq!(
        vote(&[("name", "b"), ("writes", "1"), ("friends", "1")]),
        201
    );
    until("the vote", || tally(&ada, &poll) == [1, 0]);
    assert_eq!(
        (
            notified(&ada, "vote"),
            ada.shell.json(&["reactions", &poll])["likes"].take()
        ),
        (1, json!([]))
    );
    bob.shell.run(&["export", "site"]).ok();
    let id = poll.rsplit('/').next().unwrap();
    assert_eq!(
        crate::observed::containing(&bob.shell.folder().join("site"), id.as_bytes()),
        [""; 0]
    );
    assert!(ada.shell.run(&["pin", &poll]).refused(1).contains("public"));
}

#[test]
fn a_reply_that_was_not_allowed_is_refused_or_dropped() {
    let (ada, bob) = pair();
    let following = deliver(&ada, &bob, &["Follows", "--replies", "following"]);
    let closed = deliver(&ada, &bob, &["Closed", "--replies", "nobody"]);
    let own = deliver(&ada, &bob, &["More", "--reply-to", &closed]);
    for post in [&following, &closed, &own] {
        assert!(
            bob.shell
                .run(&["reply", post, "Hi"])
                .refused(1)
                .contains("limited who can reply")
        );
    }
    forge(&bob, Kind::Reply, &closed, "UNWANTED");
    forge(&bob, Kind::Reply, &own, "UNWANTED");
    ada.follow(&bob.account, &bob);
    let mentioned = deliver(
        &ada,
        &bob,
        &["Named", "--replies", "mentioned", "--mention", &bob.account],
    );
    for post in [&following, &mentioned] {
        deliver(&bob, &ada, &["Welcome", "--reply-to", post]);
    }
    until("the feed", || reads(&ada, &bob.account, "UNWANTED"));
    until("two notifications", || notified(&ada, "reply") == 2);
    assert_eq!(
        [ada.answers(&closed), ada.answers(&following)],
        [["More"], ["Welcome"]]
    );
    for page in ["/", "/alerts", &closed.replace("ourspace:", "/at/")] {
        assert!(
            !Guest::enter(&ada.app).page(page).contains("UNWANTED"),
            "{page}"
        );
    }
    // The button of a reply follows its thread's limit.
    let guest = Guest::enter(&bob.app);
    let thread = |post: &str| guest.page(&post.replace("ourspace:", "/at/"));
    let buttons = |page: &str| page.matches("data-reply title").count();
    assert!(thread(&closed).contains("More"));
    assert_eq!(buttons(&thread(&closed)), 0);
    assert_eq!(buttons(&thread(&mentioned)), 2);
}

#[test]
fn pins_reactions_hidden_reposts_and_search_by_author() {
    let (ada, bob) = pair();
    let tea = deliver(&ada, &bob, &["Green tea #Garden"]);
    let own = bob.post(&["Black tea: 2*3*4, __init__.py"]);
    assert!(
        bob.shell
            .run(&["show", &own])
            .ok()
            .contains("2*3*4, __init__.py")
    );
    let found = |query| list(&bob.shell.json(&["search", query])).len();
    assert_eq!(
        [
            "tea",
            "tea from:ada",
            "FROM:\"Ada Lind\"",
            "from:me green",
            "from:me",
            "from:zed tea"
        ]
        .map(found),
        [2, 1, 1, 0, 1, 0]
    );

    ada.shell.run(&["pin", &tea]).ok();
    until("the pin", || {
        bob.shell.json(&["show", &tea])[0]["pinned"] == true
    });
    assert!(
        Guest::enter(&bob.app)
            .page(&format!("/at/{}", ada.account))
            .contains(">Pinned<")
    );
    assert_eq!(ada.shell.json(&["unpin", &tea])["pinned"], Value::Null);

    bob.shell.run(&["like", &tea]).ok();
    until("the like", || {
        ada.shell.json(&["reactions", &tea])["likes"][0]["display_name"] == "Bob"
    });
    schema::holds("reactions", &ada.shell.json(&["reactions", &tea]));
    ada.shell.run(&["repost", "https://example.org/"]).ok();
    let shown = || list(&bob.shell.json(&["timeline"])).len();
    until("the repost", || shown() == 3);
    schema::holds(
        "timeline-options",
        &bob.shell.json(&["reposts", "--hide", "Ada"]),
    );
    assert_eq!(shown(), 2);
    assert_eq!(
        bob.shell.json(&["hashtags", "--follow", "#GARDEN"])["hashtags"],
        json!(["garden"])
    );
    assert!(
        Guest::enter(&bob.app)
            .page("/")
            .contains("<bdi>#garden</bdi>")
    );
}
