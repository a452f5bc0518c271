//! Text and JSON output of `timeline`, `show`, `search`, `status` and `profile`.

use crate::support::Shell;
use serde_json::{Value, json};

const OTHER: &str = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";

fn ids(items: &Value) -> Vec<&str> {
    let items = items.as_array().unwrap();
    items
        .iter()
        .map(|item| item["id"].as_str().unwrap())
        .collect()
}

fn post(shell: &Shell, arguments: &[&str]) -> String {
    let posted = shell.json(&[&["post"], arguments].concat());
    posted["id"].as_str().unwrap().to_owned()
}

#[test]
fn timeline_lists_newest_posts_first() {
    let shell = Shell::new();
    assert_eq!(shell.json(&["timeline"]), json!([]));
    assert!(shell.run(&["timeline"]).ok().contains("ourspace post"));
    let old = post(&shell, &["--date", "2020-02-29T12:00:00Z", "Leap #day"]);
    let one = post(&shell, &["First", "things"]);
    let two = post(
        &shell,
        &["--reply-to", &one, "--mention", OTHER, "Second things"],
    );
    let like = post(&shell, &["--like", &two, "🎉"]);
    let timeline = shell.json(&["timeline"]);
    assert_eq!(ids(&timeline), [&two, &one, &old]);
    insta::assert_json_snapshot!(timeline, {
        "[].account" => "[account]", "[].id" => "[id]", "[].uri" => "[uri]", "[].url" => "[url]",
        "[0].date" => "[date]", "[1].date" => "[date]", "[].about.target" => "[target]",
        "[].author.account" => "[account]", "[].viewer.like" => "[id]",
        "[].content_html" => insta::dynamic_redaction(|html, _| {
            let html = html.as_str().unwrap().to_owned();
            html.split_inclusive("posts/").next().unwrap().to_owned()
        }),
    });
    assert_eq!(
        timeline[0]["about"]["target"],
        format!(
            "ourspace:{}/{one}",
            timeline[0]["account"].as_str().unwrap()
        )
    );
    assert_eq!(timeline[0]["mentions"], json!([OTHER]));
    assert_eq!(ids(&shell.json(&["timeline", "--limit", "1"])), [&two]);
    assert_eq!(
        ids(&shell.json(&["timeline", "--before", &one[..6]])),
        [&old]
    );
    assert_eq!(
        ids(&shell.json(&["timeline", "--before", "2021-01-01"])),
        [&old]
    );
    assert_eq!(shell.json(&["timeline", "--account", OTHER]), json!([]));
    assert_eq!(ids(&shell.json(&["show", &like, &old])), [&like, &old]);
    assert_eq!(shell.json(&["show", &like])[0]["about"]["value"], "🎉");
    let text = shell.run(&["timeline"]);
    assert!(text.ok().contains("reply to ourspace:"), "{}", text.out);
}

#[test]
fn search_matches_words_phrases_and_tags() {
    let shell = Shell::new();
    let old = post(&shell, &["--date", "2020-02-29T12:00:00Z", "Leap #day"]);
    let one = post(&shell, &["First", "things"]);
    let two = post(&shell, &["Second things"]);
    for (words, found) in [
        (&["things"][..], vec![&two, &one]),
        (&["FIRST thing"], vec![&one]),
        (&["\"second things\""], vec![&two]),
        (&["#day"], vec![&old]),
        (&["nowhere"], vec![]),
    ] {
        let search = shell.json(&[&["search"], words].concat());
        assert_eq!(ids(&search), found, "{words:?}");
    }
    assert_eq!(
        ids(&shell.json(&["search", "things", "--limit", "1"])),
        [&two]
    );
    assert!(
        shell
            .run(&["search", "nowhere"])
            .ok()
            .contains("no results")
    );
}

#[test]
fn show_strips_terminal_control_characters() {
    let shell = Shell::new();
    let evil = "\u{1b}]0;title\u{7}\u{1b}[31mred\u{9b}2J\u{202e}";
    let id = post(&shell, &["--title", evil, evil]);
    let json = shell.json(&["show", &id]).to_string();
    for text in [json, shell.run(&["show", &id]).ok().to_owned()] {
        assert!(text.contains("red"));
        assert!(!text.contains(['\u{1b}', '\u{7}', '\u{9b}']), "{text:?}");
    }
    assert!(!shell.run(&["show", &id]).ok().contains('\u{202e}'));
}

#[test]
fn status_reports_data_directory_state() {
    let shell = Shell::new();
    let id = post(&shell, &["gone"]);
    shell.run(&["delete", &id, "--yes"]).ok();
    post(&shell, &["--repost", "https://example.org/"]);
    let status = shell.json(&["status"]);
    insta::assert_json_snapshot!(status, {
        ".account" => "[account]", ".home" => "[home]", ".root" => "[root]",
        ".timestamp" => "[timestamp]", ".grant.device" => "[device]",
        ".grant.expires" => "[date]", ".database_bytes" => "[bytes]", ".version" => "[version]",
    });
    assert_eq!(status["home"], shell.home().display().to_string());
    let text = shell.run(&["status"]);
    assert!(
        text.ok().contains("1 post, 0 reactions, 1 deleted"),
        "{}",
        text.out
    );
    std::fs::remove_file(shell.home().join("keys/device.json")).unwrap();
    let status = shell.json(&["status"]);
    assert_eq!(status["grant"]["state"], "missing");
    assert_eq!(status["warnings"].as_array().unwrap().len(), 1);
}

#[test]
fn a_profile_is_shown_and_changed() {
    let shell = Shell::new();
    shell
        .run(&[
            "profile",
            "--name",
            "Ada",
            "--bio",
            "Writes *engines*.",
            "--lang",
            "en",
            "--claim-name",
            "ada.example.org",
            "--link",
            "Site=https://example.org/",
            "--link",
            "Code=https://example.org/code?a=b",
            "--pay",
            "Bitcoin=bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4",
            "--email",
            "ada@proton.me",
            "--follow",
            OTHER,
            "--title",
            "Eve",
        ])
        .ok();
    let profile = shell.json(&["profile"]);
    insta::assert_json_snapshot!(profile, {
        ".account" => "[account]", ".root" => "[root]", ".follows[].date" => "[date]",
    });
    let less = shell.json(&["profile", "--link", "", "--email", "", "--unfollow", OTHER]);
    assert_eq!((&less["links"], &less["follows"]), (&json!([]), &json!([])));
    assert_eq!(less["email"], Value::Null);
    assert_eq!(less["display_name"], "Ada");
    let same = shell.json(&["profile", "--name", "Ada"]);
    assert_eq!(same["root"], less["root"]);
    let text = shell.run(&["profile"]);
    assert!(text.ok().contains("name      Ada"), "{}", text.out);
}
