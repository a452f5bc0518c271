//! Custom feeds, and the commands for mutes, lists, bookmarks, settings and tokens.

use serde_json::{Value, json};

use super::everyday::{deliver, pair};
use crate::{
    chain::{list, text},
    messages::chats::{refuses, restore},
    nodes::{Node, until},
    owner, schema,
    served::{Guest, Program},
};

fn run(node: &Node, command: &str) -> Value {
    node.shell.json(&Vec::from_iter(command.split('|')))
}

fn texts(items: &Value) -> Vec<String> {
    schema::holds("timeline", items);
    list(items)
        .iter()
        .map(|item| text(&item["content_text"]).to_owned())
        .collect()
}

#[test]
fn rules_pick_and_order_posts_and_can_be_shared() {
    let (ada, bob) = pair();
    let own = bob.post(&["Mine"]);
    ada.post(&["Rose", "--tag", "Garden", "--lang", "de-AT"]);
    ada.post(&[
        "A tulip",
        "--media",
        concat!(env!("CARGO_MANIFEST_DIR"), "/demo/lake.jpg"),
        "--alt",
        "x",
    ]);
    ada.post(&["--like", &format!("ourspace:{}/{own}", bob.account)]);
    deliver(&ada, &bob, &["Tulip sale"]);
    run(&bob, "list|Near|--add|Ada");
    for (rule, expected) in [
        (
            "--word|TULIP|--tag|#garden|--without|sale",
            &["A tulip", "Rose"][..],
        ),
        ("--lang|de", &["Rose"]),
        ("--media|photo", &["A tulip"]),
        ("--per-author|1", &["Tulip sale", "Mine"]),
        ("--order|popular", &["Mine"]),
        ("--order|quiet|--per-author|2", &["Tulip sale", "A tulip"]),
        ("--source|friends", &[]),
        ("--source|list:Near|--media|none", &["Tulip sale", "Rose"]),
    ] {
        schema::holds("feed", &run(&bob, &format!("feed|set|Flowers|{rule}")));
        until(rule, || texts(&run(&bob, "feed|show|flowers")) == expected);
    }
    refuses(&bob.shell, &["feed", "share", "Flowers"], "reveal");
    run(&ada, "feed|set|Flowers|--tag|garden");
    let shared = run(&ada, "feed|share|Flowers");
    until("the post", || bob.texts(&ada.account).len() == 4);
    for _ in 0..2 {
        assert_eq!(
            run(&bob, &format!("feed|add|{}", text(&shared["uri"])))["name"],
            "Flowers 2"
        );
    }
    assert!(
        Guest::enter(&bob.app)
            .page("/?feed=Flowers+2")
            .contains("Rose")
    );
    organize(&bob, &ada.account, &own);
}

fn organize(bob: &Node, ada: &str, own: &str) {
    run(bob, "mute|--word|rose|--for|1d");
    assert_eq!(run(bob, "feed|show|Flowers 2"), json!([]));
    assert_eq!(run(bob, "unmute|--word|Rose"), json!({ "muted": [] }));
    assert_eq!(texts(&run(bob, "list|Near")).len(), 4);
    assert_eq!(run(bob, "blocklist|--subscribe|Ada")["subscribed"][0], ada);
    let mark = &run(bob, &format!("bookmarks|--add|{own}"))[0];
    assert_eq!(
        json!([
            mark["author"]["display_name"],
            mark["counts"]["likes"],
            mark["viewer"]["bookmarked"]
        ]),
        json!(["Bob", 1, true])
    );
}

#[test]
fn a_script_ranks_posts_and_a_backup_has_its_feed_but_no_access() {
    let node = owner::node();
    let links =
        ["a", "b", "c"].map(|text| format!("ourspace:{}/{}", node.account, node.post(&[text])));
    let guest = Guest::enter(&node.app);
    let token = run(&node, "token|create|bot|--write");
    schema::holds("token", &token);
    let bot = Program {
        host: &guest.host,
        token: text(&token["token"]).to_owned(),
    };
    let put = |body: &str| bot.call("PUT /api/v1/feeds/Best", "", body).status;
    assert_eq!(
        put(&json!({ "items": [links[1], links[0], links[1], links[2]] }).to_string()),
        200
    );
    assert_eq!(
        put(&json!({ "rule": { "words": vec!["x"; 33] } }).to_string()),
        422
    );
    assert_eq!(
        put(&json!({ "items": vec![&links[0]; 1001] }).to_string()),
        422
    );
    assert_eq!(put(&("{\"rule\":".to_owned() + &"[".repeat(100_000))), 400);
    let first = bot.json("GET /api/v1/feeds/Best?limit=2", "", "");
    assert_eq!(texts(&first["items"]), ["b", "a"]);
    assert_eq!(
        texts(
            &bot.json(
                &format!("GET /api/v1/feeds/Best?before={}", text(&first["next"])),
                "",
                ""
            )["items"]
        ),
        ["c"]
    );
    assert_eq!(
        bot.call("POST /api/v1/tokens", "", r#"{"name":"x"}"#)
            .status,
        403
    );
    run(&node, "settings|--theme|dark");
    assert_eq!(bot.json("GET /api/v1/settings", "", "")["theme"], "dark");

    run(&node, "apps|on");
    until("the listener", || run(&node, "apps")["url"].is_string());
    let restored = restore(&node);
    assert_eq!(
        texts(&restored.json(&["feed", "show", "Best"])),
        ["b", "a", "c"]
    );
    assert_eq!(
        [restored.json(&["apps"]), restored.json(&["token"])],
        [json!({ "enabled": false }), json!([])]
    );
    run(&node, "apps|off");
    until("its end", || run(&node, "apps")["url"].is_null());
    run(&node, "token|revoke|bot");
    assert_eq!(put("{}"), 401);
}

#[test]
fn feeds_and_mutes_match_what_search_finds() {
    let (ada, bob) = pair();
    ada.post(&["Warned", "--warning", "Election"]);
    ada.post(&[
        "Photo",
        "--media",
        concat!(env!("CARGO_MANIFEST_DIR"), "/demo/lake.jpg"),
        "--alt",
        "A spider",
    ]);
    ada.post(&["Expédition"]);
    ada.post(&["Valentine’s day"]);
    ada.post(&["**Green**\ntea"]);
    deliver(&ada, &bob, &["Unrelated"]);
    let all = texts(&run(&bob, "timeline"));
    for (at, term) in [
        "green tea",
        "valentine's day",
        "expedition",
        "spider",
        "election",
    ]
    .into_iter()
    .enumerate()
    {
        let mut others = all.clone();
        let found = [others.remove(at + 1)];
        assert_eq!(texts(&run(&bob, &format!("search|\"{term}\""))), found);
        for (option, expected) in [("word", &found[..]), ("without", &others)] {
            run(&bob, &format!("feed|set|{option}{at}|--{option}|{term}"));
            assert_eq!(
                texts(&run(&bob, &format!("feed|show|{option}{at}"))),
                expected
            );
        }
        run(&bob, &format!("mute|--word|{term}"));
        assert_eq!(texts(&run(&bob, "timeline")), others);
        run(&bob, &format!("unmute|--word|{term}"));
    }
}
