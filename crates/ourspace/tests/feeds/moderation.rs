//! The CLI, the HTTP API and the pages share one API: they obey the same mutes and block lists,
//! and accept the same follow targets.

use serde_json::{Value, json};

use crate::{
    nodes::{Node, until},
    served::{Guest, Program},
    support::Shell,
};

/// The sorted texts of a list of posts, or of entries with a post in `item`.
fn texts(list: &Value) -> Vec<String> {
    let text = |entry: &Value| {
        let post = entry.get("item").unwrap_or(entry);
        post["content_text"].as_str().map(str::to_owned)
    };
    let mut texts: Vec<String> = list.as_array().unwrap().iter().filter_map(text).collect();
    texts.sort();
    texts
}

fn send(api: &Program<'_>, line: &str, body: &Value) {
    let reply = api.call(line, "", &body.to_string());
    assert!(reply.status < 300, "{}", reply.text());
}

#[test]
fn mutes_apply_to_timelines_searches_threads_and_notifications() {
    let user = Node::in_process(Shell::new());
    let friend = Node::in_process(Shell::new());
    let id = user.post(&["film night"]);
    user.follow(&friend.account, &friend);
    friend.follow(&user.account, &user);
    until("the post", || !friend.texts(&user.account).is_empty());
    let uri = format!("ourspace:{}/{id}", user.account);
    for text in ["film was good", "film spoiler 1", "film spoiler 2"] {
        friend.post(&[text, "--reply-to", &uri]);
    }
    until("the replies", || {
        user.texts(&friend.account).len() == 3 && texts(&json!(user.unread())).len() == 3
    });
    let guest = Guest::enter(&user.app);
    let api = Program::new(&guest, &[("name", "test"), ("writes", "on")]);
    let get = |path: &str| api.json(&format!("GET /api/v1{path}"), "", "");
    let cli = |words: &str| user.shell.json(&words.split(' ').collect::<Vec<_>>());
    let assert_shown = |replies: &[&str]| {
        let all = [&["film night"], replies].concat();
        assert_eq!(texts(&cli("timeline")), all);
        assert_eq!(texts(&get("/timeline")["items"]), all);
        assert_eq!(texts(&cli("search film")), all);
        assert_eq!(texts(&get("/search?q=film")["items"]), all);
        assert_eq!(texts(&cli(&format!("thread {id}"))["replies"]), replies);
        let thread = get(&format!("/items/{}/{id}/thread", user.account));
        assert_eq!(texts(&thread["replies"]), replies);
        assert_eq!(texts(&cli("notifications")), replies);
        assert_eq!(texts(&cli("notifications --unread")), replies);
        assert_eq!(texts(&get("/notifications")), replies);
        assert_eq!(guest.page("/").contains("spoiler 1"), replies.len() == 3);
    };
    assert_shown(&["film spoiler 1", "film spoiler 2", "film was good"]);

    send(
        &api,
        "POST /api/v1/muted",
        &json!({"kind": "word", "what": "spoiler"}),
    );
    assert_shown(&["film was good"]);
    // A page is filled from beyond the muted posts, and the next one continues after it.
    let first = get("/timeline?limit=1");
    assert_eq!(texts(&first["items"]), ["film was good"]);
    let second = get(&format!(
        "/timeline?before={}",
        first["next"].as_str().unwrap()
    ));
    assert_eq!(texts(&second["items"]), ["film night"]);

    send(
        &api,
        "POST /api/v1/muted",
        &json!({"kind": "account", "what": friend.account}),
    );
    assert_shown(&[]);
    // Asking for the account by name still shows it.
    assert_eq!(user.texts(&friend.account).len(), 3);
}

#[test]
fn a_subscribed_block_list_applies_to_the_cli() {
    let user = Node::in_process(Shell::new());
    let curator = Node::in_process(Shell::new());
    let spammer = Node::in_process(Shell::new());
    let uri = format!("ourspace:{}/{}", user.account, user.post(&["Hello"]));
    user.follow(&curator.account, &curator);
    spammer.follow(&user.account, &user);
    until("the post", || !spammer.texts(&user.account).is_empty());
    spammer.post(&["Buy now", "--reply-to", &uri]);
    until("the reply", || user.answers(&uri) == ["Buy now"]);
    let moderate = |node: &Node, account: &str, change: Value| {
        let guest = Guest::enter(&node.app);
        let api = Program::new(&guest, &[("name", "test"), ("writes", "on")]);
        send(
            &api,
            &format!("PATCH /api/v1/moderation/{account}"),
            &change,
        );
    };
    moderate(&curator, &spammer.account, json!({"advice": "Spam"}));
    moderate(&user, &curator.account, json!({"subscribed": true}));
    until("the block list", || user.answers(&uri).is_empty());
    // Programs get the list's entry as a post; pages leave it out.
    assert_eq!(texts(&user.shell.json(&["timeline"])), ["Hello", "Spam"]);
    assert!(!Guest::enter(&user.app).page("/").contains("Spam"));
    moderate(&user, &spammer.account, json!({"exempt": true}));
    assert_eq!(user.answers(&uri), ["Buy now"]);
}

#[test]
fn the_cli_follows_a_bare_domain() {
    let shell = Shell::new();
    let followed = shell.json(&["follow", "example.org"]);
    assert_eq!(followed["url"], "https://example.org");
    let feeds = || shell.json(&["follows"])["feeds"].as_array().unwrap().len();
    assert_eq!(feeds(), 1);
    shell.run(&["unfollow", "example.org"]).ok();
    assert_eq!(feeds(), 0);
}

#[test]
fn the_cli_names_each_kind_of_notification() {
    let user = Node::in_process(Shell::new());
    let friend = Node::in_process(Shell::new());
    let uri = format!("ourspace:{}/{}", user.account, user.post(&["Hello"]));
    friend.follow(&user.account, &user);
    until("the post", || !friend.texts(&user.account).is_empty());
    friend.post(&["--like", &uri]);
    friend.post(&["--repost", &uri]);
    friend.post(&["Look", "--quote", &uri]);
    until("the notifications", || {
        let output = user.shell.run(&["notifications"]).out;
        [
            " liked your",
            " reposted your",
            " quoted your",
            " followed you",
        ]
        .iter()
        .all(|words| output.contains(words))
    });
}

#[test]
fn saving_the_follow_form_keeps_a_limit_that_it_cannot_show() {
    const ADA: &str = "0x52908400098527886E0F7030069857D2E4169EE7";
    let user = Node::in_process(Shell::new());
    user.shell.run(&["follow", ADA, "--quota", "100MB"]).ok();
    let guest = Guest::enter(&user.app);
    for (gigabytes, bytes) in [("1", json!(100_000_000)), ("0", Value::Null)] {
        guest.send("/follows/how", &[("account", ADA), ("quota", gigabytes)]);
        assert_eq!(user.followed(ADA)["quota"], bytes);
    }
}
