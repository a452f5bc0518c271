//! Public communities, which their members' mirrors and nodes keep.

use std::{collections::BTreeSet, fs, path::Path};

use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    invitations::links::{create, links, member_of, open, person},
    messages::{
        chats::{refuses, restore},
        direct::{second_device, without_tox},
    },
    mirrors::hosting::{close_laptop, mirror},
    nodes::{Node, until},
    owner::is_notified,
    schema,
    served::Guest,
};

/// Runs `community` with a subcommand that prints the community.
pub(crate) fn community(node: &Node, arguments: &[&str]) -> Value {
    let view = node.shell.json(&[&["community"], arguments].concat());
    schema::holds("community", &view);
    view
}

pub(crate) fn found(node: &Node) -> String {
    text(
        &community(
            node,
            &[
                "create",
                "Choir <b>",
                "--public",
                "--rules",
                "Be kind.\r\nSing.",
            ],
        )["id"],
    )
    .to_owned()
}

pub(crate) fn link(node: &Node, id: &str) -> Value {
    create(node, &["--community", id])["url"].clone()
}

pub(crate) fn join(node: &Node, link: &Value) {
    assert_eq!(open(node, "accept", link)["state"], "accepted");
}

/// Posts in a community, and returns the post's link.
pub(crate) fn post(node: &Node, id: &str, words: &str) -> String {
    let posted = node.shell.json(&["post", "--community", id, words]);
    format!("ourspace:{}/{}", node.account, text(&posted["id"]))
}

pub(crate) fn posts(node: &Node, id: &str) -> Vec<Value> {
    list(
        &node
            .shell
            .json(&["timeline", "--community", id, "--limit", "1000"]),
    )
    .to_vec()
}

/// Waits until each node shows exactly these posts.
pub(crate) fn show(nodes: &[&Node], id: &str, expected: &[&str]) {
    let expected = BTreeSet::from_iter(expected.iter().copied());
    for node in nodes {
        until(&format!("{expected:?} at {}", node.account), || {
            BTreeSet::from_iter(posts(node, id).iter().map(|one| text(&one["content_text"])))
                == expected
        });
    }
}

/// Waits until a field of the community has a value.
pub(crate) fn reaches(node: &Node, id: &str, field: &str, value: &Value) {
    until(&format!("{field} = {value} at {}", node.account), || {
        let all = node.shell.json(&["community", "list"]);
        list(&all)
            .iter()
            .any(|one| one["id"] == id && one[field] == *value)
    });
}

/// Turns a node off once another has all of its entries.
pub(crate) fn go_offline(node: &mut Node, id: &str) {
    reaches(node, id, "unsent", &json!(0));
    node.kill();
}

pub(crate) fn members(node: &Node, id: &str) -> Vec<String> {
    let all = node.shell.json(&["community", "members", id]);
    schema::holds("community-members", &all);
    list(&all)
        .iter()
        .map(|one| text(&one["display_name"]).to_owned())
        .collect()
}

/// Whether any file below a folder contains some bytes.
pub(crate) fn contains(folder: &Path, bytes: &[u8]) -> bool {
    fs::read_dir(folder).unwrap().any(|entry| {
        let path = entry.unwrap().path();
        match path.is_dir() {
            true => contains(&path, bytes),
            false => {
                fs::read(path).is_ok_and(|all| all.windows(bytes.len()).any(|part| part == bytes))
            }
        }
    })
}

/// Posts a photo that takes several pages to transfer, and returns the post.
pub(crate) fn post_photo(node: &Node, id: &str, words: &str) -> Value {
    let noise = |x: u32, y: u32| {
        let [a, b, c, _] = (x * 7919 + y * 104_729)
            .wrapping_mul(2_654_435_761)
            .swap_bytes()
            .wrapping_mul(40_503)
            .to_be_bytes();
        image::Rgb([a, b, c])
    };
    let path = node.shell.folder().join("photo.png");
    image::RgbImage::from_fn(700, 700, noise)
        .save(&path)
        .unwrap();
    node.shell
        .run(&[
            "post",
            "--community",
            id,
            words,
            "--media",
            path.to_str().unwrap(),
            "--alt",
            "Noise",
        ])
        .ok();
    let post = posts(node, id).swap_remove(0);
    assert!(
        post["attachments"][0]["size_in_bytes"].as_u64().unwrap() > 100_000,
        "{post}"
    );
    post
}

/// The first attachment of a post as a node's app serves it.
pub(crate) fn photo(node: &Node, post: &Value) -> Vec<u8> {
    let path = text(&post["attachments"][0]["url"]).replace("media/", "");
    let reply = Guest::enter(&node.app).get(&format!("/media/{}/{path}", text(&post["account"])));
    assert_eq!(reply.status, 200);
    reply.body
}

#[test]
fn members_post_reply_like_vote_and_search_without_following_each_other() {
    let [ada, bob, cy] = ["Ada", "Bob", "Cy"].map(person);
    let id = &found(&ada);
    let first = &post(&ada, id, "Before anyone came");
    let url = &link(&ada, id);
    assert_eq!(open(&bob, "show", url)["community"], **id);
    join(&bob, url);
    assert_eq!(posts(&bob, id)[0]["author"]["display_name"], "Ada");
    assert_eq!(
        community(&bob, &["show", "choir <b>"])["rules"],
        "Be kind.\nSing."
    );
    join(&cy, url);
    assert_eq!(links(&ada)[0]["used"], 2);

    let poll = bob.shell.json(&[
        "post",
        "--community",
        id,
        "Which day?",
        "--poll",
        "Monday",
        "--poll",
        "Friday",
    ]);
    let poll = &format!("ourspace:{}/{}", bob.account, text(&poll["id"]));
    bob.shell
        .run(&["reply", first, "An answer about tenors"])
        .ok();
    bob.shell.run(&["like", first]).ok();
    bob.shell.run(&["like", first]).ok();
    until("the poll", || posts(&ada, id).len() == 2);
    ada.shell.run(&["vote", poll, "2"]).ok();
    until("the responses at a third member", || {
        let all = posts(&cy, id);
        all.len() == 2
            && all[0]["poll"]["options"][1]["votes"] == 1
            && all[1]["counts"] == json!({ "replies": 1, "reposts": 0, "likes": 1 })
    });
    assert!(is_notified(&ada, "reply") && !is_notified(&cy, "community_post"));
    assert_eq!(
        list(&cy.shell.json(&["community", "search", id, "tenors"])).len(),
        1
    );
    assert_eq!(list(&cy.shell.json(&["thread", first])["replies"]).len(), 1);
    // Someone who only reads is not listed.
    assert_eq!(members(&ada, id), ["Ada", "Bob"]);
    assert!(!contains(&ada.shell.home(), cy.account.as_bytes()));

    assert_eq!(list(&cy.shell.json(&["timeline"])).len(), 2);
    community(
        &cy,
        &[
            "set",
            id,
            "--in-home",
            "false",
            "--notifications",
            "all",
            "--shown",
            "true",
        ],
    );
    assert_eq!(cy.shell.json(&["timeline"]), json!([]));
    let event = bob.shell.json(&[
        "event",
        "create",
        "Concert",
        "--start",
        crate::events::answers::START,
        "--community",
        id,
    ]);
    until("the notification", || is_notified(&cy, "community_post"));
    assert_eq!(cy.shell.json(&["event", "list"])[0]["uri"], event["uri"]);
    crate::events::answers::answer(&cy, text(&event["uri"]), "going");
    crate::events::answers::expects(&bob, text(&event["uri"]), &[(&cy, "going")]);
    until("the member who chose to show", || {
        members(&ada, id) == ["Ada", "Bob", "Cy"]
    });

    ada.shell.run(&["edit", first, "Edited"]).ok();
    bob.shell
        .run(&["delete", poll, text(&event["uri"]), "--yes"])
        .ok();
    show(&[&ada, &bob, &cy], id, &["Edited"]);
    until("the cancellation", || is_notified(&cy, "event_canceled"));
    refuses(&bob.shell, &["repost", first], "cannot be reposted");
    refuses(
        &bob.shell,
        &["post", "--reply-to", first, "--audience", "public", "No"],
        "audience of the original",
    );
    refuses(
        &bob.shell,
        &["invite", "create", "--community", id],
        "only a moderator",
    );
    bob.shell.run(&["export", "export"]).ok();
    assert!(!contains(&bob.shell.folder().join("export"), b"tenors"));
    assert!(!bob.shell.run(&["follows"]).ok().contains(&ada.account));
}

#[test]
fn a_member_who_leaves_is_listed_again_after_posting() {
    let [ada, bob] = ["Ada", "Bob"].map(person);
    let id = &found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    post(&bob, id, "Hello");
    until("the member", || members(&ada, id) == ["Ada", "Bob"]);
    refuses(&ada.shell, &["community", "leave", id], "only moderator");
    assert_eq!(bob.shell.json(&["community", "leave", id]), json!([]));
    assert_eq!(bob.shell.json(&["timeline"]), json!([]));
    until("the departure", || members(&ada, id) == ["Ada"]);
    join(&bob, url);
    reaches(&bob, id, "has_history", &json!(true));
    post(&bob, id, "Back again");
    until("the return", || members(&ada, id) == ["Ada", "Bob"]);
}

#[test]
fn the_links_end_when_the_last_moderator_leaves() {
    let mirror = mirror();
    let [ada, bob] = ["Ada", "Bob"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    community(&ada, &["edit", id, "--join-button", "true"]);
    reaches(&bob, id, "join_button", &json!(true));
    ada.shell.run(&["community", "leave", id]).ok();
    reaches(&bob, id, "join_button", &json!(false));
    post(&bob, id, "Still a member");
    refuses(
        &person("Cy").shell,
        &["invite", "accept", text(url)],
        "revoked",
    );
}

#[test]
fn a_community_outlives_its_founder_and_its_first_mirror() {
    let mut first = mirror();
    let second = mirror();
    let mut ada = member_of(&first, "Ada");
    let mut bob = member_of(&second, "Bob");
    let id = &found(&ada);
    let picture = &post_photo(&ada, id, "From the founder");
    let bytes = photo(&ada, picture);
    let url = &link(&ada, id);
    assert!(text(url).len() <= 100, "{url}");
    community(&ada, &["appoint", id, &bob.account]);
    let mut cy = person("Cy");
    join(&cy, url);
    assert_eq!(photo(&cy, picture), bytes);
    go_offline(&mut ada, id);
    post(&cy, id, "From a guest");
    go_offline(&mut cy, id);

    // Bob is never online with the others.
    join(&bob, url);
    show(&[&bob], id, &["From the founder", "From a guest"]);
    assert_eq!(photo(&bob, picture), bytes);
    first.kill();
    post(&bob, id, "From the moderator");
    community(&bob, &["edit", id, "--name", "Second choir"]);
    let url = &link(&bob, id);
    until("the photo on the second mirror", || {
        contains(&second.shell.home(), &bytes[50_000..50_100])
    });
    close_laptop(&mut bob);

    let dee = person("Dee");
    join(&dee, url);
    show(
        &[&dee],
        id,
        &["From the founder", "From a guest", "From the moderator"],
    );
    assert_eq!(photo(&dee, picture), bytes);
    assert_eq!(community(&dee, &["show", id])["name"], "Second choir");
    post(&dee, id, "From the newcomer");
    bob.start();
    until("the newcomer's post", || posts(&bob, id).len() == 4);
}

#[test]
fn a_removal_deletes_the_bytes_and_a_ban_keeps_only_what_came_before() {
    let mut mirror = mirror();
    let [ada, mut bob, mut cy] = ["Ada", "Bob", "Cy"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    join(&cy, url);
    let early = &post(&bob, id, "Early");
    let spam = &post_photo(&bob, id, "Xyzzy spam");
    show(&[&ada, &cy], id, &["Early", "Xyzzy spam"]);
    let bytes = photo(&cy, spam);
    refuses(
        &cy.shell,
        &["community", "remove", id, text(&spam["uri"])],
        "only a moderator",
    );
    assert_eq!(
        cy.shell
            .json(&["community", "report", text(&spam["uri"]), "An advert"])["moderators"],
        1
    );
    until("the report", || {
        ada.shell
            .run(&["message", "list", &cy.account])
            .out
            .contains("An advert")
    });
    assert!(
        contains(&mirror.shell.home(), b"Xyzzy")
            && contains(&cy.shell.home(), &bytes[50_000..50_100])
    );
    community(&ada, &["remove", id, text(&spam["uri"])]);
    assert_eq!(community(&ada, &["pin", id, early])["pins"], json!([early]));
    show(&[&ada, &bob, &cy], id, &["Early"]);

    // What the member writes before hearing of the ban does not count either.
    bob.stop();
    post(&bob, id, "While banned");
    community(&ada, &["ban", id, &bob.account]);
    reaches(&cy, id, "banned", &json!([bob.account]));
    bob.start();
    reaches(&bob, id, "state", &json!("banned"));
    refuses(&bob.shell, &["post", "--community", id, "Again"], "banned");
    refuses(&bob.shell, &["like", early], "banned");
    post(&cy, id, "Others keep posting");
    show(&[&ada, &bob, &cy], id, &["Early", "Others keep posting"]);
    community(&ada, &["ban", id, &bob.account, "--erase"]);
    show(&[&ada, &bob, &cy], id, &["Others keep posting"]);
    community(&ada, &["unban", id, &bob.account]);
    reaches(&bob, id, "state", &json!("member"));
    post(&bob, id, "Back");
    show(&[&ada, &cy], id, &["Others keep posting", "Back"]);

    for node in [&mut mirror, &mut cy] {
        node.stop();
        let home = node.shell.home();
        assert!(
            !contains(&home, b"Xyzzy") && !contains(&home, &bytes[50_000..50_100]),
            "{}",
            node.account
        );
    }
}

#[test]
fn moderators_hold_newcomers_restrict_posting_and_are_dismissed_by_seniors() {
    let mirror = mirror();
    let [ada, bob, cy] = ["Ada", "Bob", "Cy"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    let first = &post(&bob, id, "An old hand");
    show(&[&ada], id, &["An old hand"]);
    community(&ada, &["edit", id, "--posting", "approved"]);
    reaches(&bob, id, "posting", &json!("approved"));
    join(&cy, url);
    post(&cy, id, "A newcomer");
    assert_eq!(posts(&cy, id)[0]["community"]["held"], true);
    post(&bob, id, "Not held");
    reaches(&ada, id, "held", &json!(1));
    show(&[&ada, &bob], id, &["An old hand", "Not held"]);
    assert_eq!(
        ada.shell.json(&["community", "held", id])[0]["content_text"],
        "A newcomer"
    );

    community(&ada, &["appoint", id, &bob.account]);
    reaches(&bob, id, "state", &json!("moderator"));
    community(&bob, &["approve", id, &cy.account]);
    show(
        &[&ada, &bob],
        id,
        &["An old hand", "Not held", "A newcomer"],
    );
    community(&bob, &["edit", id, "--posting", "moderators"]);
    post(&bob, id, "An announcement");
    reaches(&cy, id, "posting", &json!("moderators"));
    refuses(
        &cy.shell,
        &["post", "--community", id, "Me too"],
        "only moderators",
    );
    cy.shell.run(&["reply", first, "Replies still work"]).ok();

    refuses(
        &bob.shell,
        &["community", "dismiss", id, &ada.account],
        "more senior",
    );
    refuses(
        &bob.shell,
        &["community", "ban", id, &ada.account],
        "cannot be banned",
    );
    let all = ["An old hand", "Not held", "A newcomer", "An announcement"];
    show(&[&ada], id, &all);
    community(&ada, &["dismiss", id, &bob.account]);
    reaches(&cy, id, "moderators", &json!([ada.account]));
    reaches(&bob, id, "state", &json!("member"));
    show(&[&ada, &bob, &cy], id, &all);
}

#[test]
fn a_membership_reaches_another_device_and_survives_a_restore() {
    let mirror = mirror();
    let [ada, bob] = ["Ada", "Bob"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    let own = &post(&bob, id, "From the laptop");
    let desktop = second_device(&bob);
    reaches(&desktop, id, "state", &json!("member"));
    show(&[&desktop], id, &["From the laptop"]);
    desktop.shell.run(&["edit", own, "From the desktop"]).ok();
    show(&[&ada, &bob], id, &["From the desktop"]);

    let restored = without_tox(restore(&ada));
    drop(ada);
    post(&bob, id, "After the backup");
    show(&[&restored], id, &["From the desktop", "After the backup"]);
    community(&restored, &["remove", id, own]);
    show(&[&bob, &desktop], id, &["After the backup"]);

    desktop.shell.run(&["community", "leave", id]).ok();
    until("the departure on the other device", || {
        bob.shell.json(&["community", "list"]) == json!([])
    });
}
