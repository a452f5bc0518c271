//! A device asks the user's mirror or other devices before it encrypts for friends, in every interface.

use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    communities::sources::{held, waits},
    events::answers::START,
    messages::direct::{catches_up, second_device},
    mirrors::hosting::{close_laptop, mirror, user_of},
    nodes::{Node, until},
    observed::befriend,
    owner::{self, device, reaches_reader, reads},
    schema,
    served::{Guest, Program, send},
};

/// Waits until another of the account's devices can vouch for this one's friend list.
pub(crate) fn knows_other_device(node: &Node) {
    node.post(&["--audience", "friends", "Probe"]);
    until("an answer of another device", || held(node).is_empty());
}

fn friends_of<const N: usize>(ada: &Node) -> [Node; N] {
    [(); N].map(|()| {
        let friend = owner::node();
        friend.follow(&ada.account, ada);
        befriend(ada, &friend);
        friend
    })
}

fn post_from_mastodon_app(node: &Node, words: &str) -> Value {
    let token = ["token", "create", "app", "--write", "--friends"];
    let token = node.shell.json(&token)["token"].take();
    let mut url = Value::Null;
    until("the Mastodon API", || {
        url = node.shell.json(&["apps"])["url"].take();
        url.is_string()
    });
    let host = text(&url)
        .trim_start_matches("http://")
        .trim_end_matches('/');
    let body = format!("status={words}&visibility=private");
    let request = format!(
        "POST /api/v1/statuses HTTP/1.1\r\nHost: {host}\r\nAuthorization: Bearer {}\r\nConnection: close\r\n\
         Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n\r\n{body}",
        text(&token),
        body.len()
    );
    serde_json::from_slice(&send(host, request.as_bytes()).ok().body).unwrap()
}

#[test]
fn everything_waits_for_a_removal_on_another_device_and_then_goes_by_itself() {
    let mut desktop = owner::node();
    let [mut bea, mut eve] = friends_of(&desktop);
    let mut laptop = second_device(&desktop);
    let ada = &desktop.account.clone();
    until("the friends", || {
        list(&laptop.shell.json(&["friend", "list"])).len() == 2
    });
    knows_other_device(&laptop);
    let old = &desktop.post(&["--audience", "friends", "Old"]);
    for node in [&laptop, &bea, &eve] {
        until("the old post", || reads(node, ada, "Old"));
    }
    for node in [&mut laptop, &mut bea, &mut eve] {
        node.stop();
    }
    desktop.shell.run(&["friend", "remove", &eve.account]).ok();
    desktop.stop();
    laptop
        .shell
        .run_options
        .push("--mastodon-port=0".to_owned());
    for node in [&mut laptop, &mut bea, &mut eve] {
        node.start();
    }
    bea.dial(&laptop);
    eve.dial(&laptop);

    let typed = waits(&laptop, &["post", "--audience", "friends", "Command"]);
    waits(&laptop, &["edit", old, "Edited"]);
    let event = ["event", "create", "Party", "--start", START];
    waits(&laptop, &[&event[..], &["--audience", "friends"]].concat());
    let app = Guest::enter(&laptop.app);
    let form = [("text", &b"App"[..]), ("audience", b"friends")];
    assert_eq!(app.upload("/write", &form).headers["location"], "/held");
    let program = Program::new(&app, &[("name", "test"), ("writes", "1"), ("friends", "1")]);
    let body = json!({ "text": "API", "audience": "friends" }).to_string();
    let replies =
        [(); 2].map(|()| program.call("POST /api/v1/items", "Idempotency-Key: a\r\n", &body));
    assert_eq!([replies[0].status, replies[1].status], [202; 2]);
    assert_eq!(replies[0].body, replies[1].body);
    schema::holds(
        "held-item",
        &serde_json::from_slice(&replies[0].body).unwrap(),
    );
    let status = post_from_mastodon_app(&laptop, "Mastodon");
    assert!(text(&status["content"]).contains("Waiting to be sent"));
    assert_eq!(status["visibility"], "private");
    bea.shell.run(&["reply", old, "Relayed"]).ok();
    until("the relay", || held(&laptop).contains(&"relay".to_owned()));
    assert_eq!(
        held(&laptop),
        ["post", "edit", "post", "post", "post", "post", "relay"]
    );
    assert!(app.page("/").contains("Something is waiting to be sent"));

    // Going ahead is explicit, and sends nothing else.
    let forced = waits(&laptop, &["post", "--audience", "friends", "Forced"]);
    assert!(app.page("/held").contains("Send anyway"));
    app.send("/held", &[("action", "send"), ("id", text(&forced["id"]))]);
    until("the forced post", || reads(&eve, ada, "Forced"));
    assert_eq!(held(&laptop).len(), 7);

    desktop.start();
    desktop.dial(&laptop);
    let secrets = ["Command", "Edited", "App", "API", "Mastodon"];
    until("all that has waited", || {
        held(&laptop).is_empty() && secrets.iter().all(|one| reads(&bea, ada, one))
    });
    assert_eq!(
        bea.shell.json(&["show", text(&typed["id"])])[0]["content_text"],
        "Command"
    );
    assert!(!reaches_reader(&laptop, &eve, "Later"));
    assert!(!secrets.iter().any(|one| reads(&eve, ada, one)));
    assert_eq!(eve.shell.json(&["event", "list"]), json!([]));
    assert_eq!(eve.answers(old), [""; 0]);
}

#[test]
fn revoking_a_lost_device_keeps_its_posts_deletions_and_removals() {
    let mirror = mirror();
    let mut laptop = user_of(&mirror);
    let [eve] = friends_of(&laptop);
    let ada = &laptop.account.clone();
    let regret = laptop.post(&["Regret"]);
    let mut lost = second_device(&laptop);
    let code = crate::mirrors::hosting::code(&mirror.shell);
    catches_up(&lost, &laptop, "Linked");
    lost.shell.run(&["host", "add", &code]).ok();
    until("the friend", || {
        list(&lost.shell.json(&["friend", "list"])).len() == 1
    });
    knows_other_device(&lost);
    close_laptop(&mut laptop);
    lost.post(&["From the phone"]);
    lost.shell.run(&["delete", &regret, "--yes"]).ok();
    lost.shell.run(&["friend", "remove", &eve.account]).ok();
    close_laptop(&mut lost);

    laptop
        .shell
        .run(&["device", "revoke", &device(&lost.shell)])
        .ok();
    laptop.start();
    eve.dial(&laptop);
    assert!(!reaches_reader(&laptop, &eve, "Secret"));
    assert!(reads(&eve, ada, "From the phone") && !reads(&eve, ada, "Regret"));
}

#[test]
fn a_scheduled_post_does_not_go_to_a_new_audience_with_the_same_name() {
    let ada = owner::node();
    let [old, new] = [1, 2].map(|number| format!("0x{number:040}"));
    let run = |arguments: &[&str]| ada.shell.json(arguments);
    run(&["friend", "add", &old]);
    run(&["friend", "add", &new]);
    run(&["audience", "add", "Family", &old]);
    let draft = run(&[
        "post",
        "--audience=Family",
        "--at=2099-01-01T09:00",
        "Secret",
    ]);
    let app = Guest::enter(&ada.app);
    assert!(app.page("/friends").contains("will not be published"));
    app.send("/friends/group", &[("name", "Family"), ("delete", "1")]);
    run(&["audience", "add", "Family", &new]);
    assert_eq!(run(&["drafts"])[0]["scheduled"], false);
    let refused = ada.shell.run(&["drafts", "publish", text(&draft["id"])]);
    assert!(refused.refused(1).contains("has been deleted"));
    assert_eq!(run(&["timeline"]), json!([]));

    // Blocking a friend asks first, and says what it ends.
    assert!(!app.page(&format!("/at/{old}")).contains("/do/block"));
    let question = app.page(&format!("/block/{old}"));
    assert!(question.contains("ends your friendship"));
}
