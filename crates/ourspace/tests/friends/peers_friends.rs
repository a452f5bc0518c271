//! Friends-only posts between real nodes: under strace, through the API, and in Chromium.

use std::{fs, path::Path, process::Command};

use serde_json::json;

use crate::{
    nodes::{Node, until},
    observed::{self, befriend, friends_and_followers},
    schema,
    served::{self, Guest, Program},
    support::{Shell, browse, peers},
};

#[test]
fn a_follower_carries_requests_and_posts_and_learns_nothing() {
    friends_and_followers(&[Path::new(env!("CARGO_BIN_EXE_ourspace"))]);
}

/// Runs a command, and kills it at its `write`th write to the database. True if it ended first.
fn killed_at(node: &Node, write: u32, arguments: &[&str]) -> bool {
    let command = node.shell.command(arguments);
    let mut strace = Command::new("strace");
    let inject = format!("inject=pwrite64:signal=KILL:when={write}");
    strace
        .args([
            "-f",
            "-o",
            "/dev/null",
            "-e",
            "trace=pwrite64",
            "-e",
            &inject,
        ])
        .arg(command.get_program())
        .args(command.get_args())
        .envs(
            command
                .get_envs()
                .filter_map(|(name, value)| Some((name, value?))),
        );
    strace.output().unwrap().status.success()
}

#[test]
fn a_token_needs_the_friends_scope() {
    let ada = Node::in_process(Shell::new());
    fs::write(ada.shell.folder().join("a.wav"), crate::nodes::sound(1)).unwrap();
    let id = ada.post(&["--audience", "friends", "lemon pie", "--media", "a.wav"]);
    let guest = Guest::enter(&ada.app);
    let plain = Program::new(&guest, &[("name", "plain"), ("writes", "1")]);
    let full = Program::new(
        &guest,
        &[("name", "full"), ("writes", "1"), ("friends", "1")],
    );
    let json = "Content-Type: application/json\r\n";
    let item = format!("/items/{}/{id}", ada.account);
    let target = format!("ourspace:{}/{id}", ada.account);
    let call = |program: &Program<'_>, method, path: &str, body: &str| {
        program.call(&format!("{method} /api/v1{path}"), json, body)
    };
    let own = format!("/accounts/{}/items", ada.account);
    for list in ["/timeline", "/search?q=lemon", &own] {
        assert!(
            call(&full, "GET", list, "")
                .ok()
                .text()
                .contains("\"audience\":\"friends\"")
        );
        assert!(!call(&plain, "GET", list, "").ok().text().contains(&id));
    }
    let page = guest.page("/");
    let file = served::after(&page, &format!("src=\"/media/{}/", ada.account));
    let reply = json!({ "text": "x", "reply_to": target }).to_string();
    for (method, path, body, refusal) in [
        ("GET", item.as_str(), "", 404),
        ("GET", &format!("{item}/thread"), "", 404),
        (
            "GET",
            &format!("/accounts/{}/media/{file}", ada.account),
            "",
            404,
        ),
        ("GET", "/friends", "", 403),
        ("GET", "/friends-stats", "", 403),
        ("PUT", "/audiences/family", "{}", 403),
        ("GET", "/audiences", "", 403),
        ("POST", "/items", r#"{"text":"x","audience":"family"}"#, 403),
        ("POST", "/items", &reply, 403),
        ("DELETE", "/audiences/family", "", 403),
        ("PATCH", &item, r#"{"text":"x"}"#, 404),
        ("DELETE", &item, "", 404),
    ] {
        assert_eq!(
            call(&plain, method, path, body).status,
            refusal,
            "{method} {path}"
        );
        let allowed = call(&full, method, path, body);
        assert!(allowed.status < 300, "{method} {path}: {}", allowed.text());
    }
}

mod slow {
    use super::*;

    #[test]
    fn kill_9_during_a_key_change_loses_no_post_and_leaks_none() {
        let mut ada = Node::new();
        let bea = Node::new();
        let cy = Node::new();
        befriend(&ada, &bea);
        befriend(&ada, &cy);
        ada.stop();
        ada.shell
            .run(&["audience", "add", "family", &bea.account])
            .ok();
        let is_member = || {
            let all = ada.shell.json(&["audience"]);
            schema::holds("audience", &all);
            all[1]["members"].as_array().unwrap().len() == 2
        };
        let mut for_cy = Vec::new();
        let mut kills = 0;
        for write in (1..).step_by(13) {
            let was_member = is_member();
            let change = [
                "audience",
                if was_member { "remove" } else { "add" },
                "family",
                &cy.account,
            ];
            if !killed_at(&ada, write, &change) {
                ada.shell.run(&change).ok();
            }
            assert_eq!(is_member(), !was_member);
            // The first post after a change makes the new key.
            let texts = [format!("interrupted {write}"), format!("next {write}")];
            let ended = killed_at(&ada, write, &["post", "--audience", "family", &texts[0]]);
            ada.post(&["--audience", "family", &texts[1]]);
            for_cy.extend(texts.into_iter().filter(|_| !was_member));
            if ended {
                break;
            }
            kills += 1;
        }
        assert!(kills >= 3, "{kills}");
        ada.post(&["--audience", "friends", "last"]);
        for_cy.push("last".to_owned());

        let all = |node: &Node| {
            let items = node.shell.json(&["timeline", "--limit", "200"]);
            let items = items.as_array().unwrap().iter();
            items
                .map(|item| item["content_text"].as_str().unwrap().to_owned())
                .collect::<Vec<_>>()
        };
        let mut published = all(&ada);
        assert!(published.len() > kills + 2);
        ada.start();
        [&bea, &cy].into_iter().for_each(|friend| ada.dial(friend));
        until("every post at the member", || all(&bea) == published);
        published.retain(|text| for_cy.contains(text));
        until("the posts at the former member", || all(&cy) == published);
        assert_eq!(ada.shell.json(&["verify"])["valid"], true);
        let stats = cy.shell.json(&["friend", "stats"]);
        schema::holds("friend-stats", &stats);
        assert!(
            stats["invalid"] == 0 && stats["locked"].as_u64() > Some(0),
            "{stats}"
        );
    }

    #[test]
    fn friends_groups_and_encrypted_media_work_in_a_browser() {
        let nodes = [Node::new(), Node::new()];
        for (node, name) in nodes.iter().zip(["Ada", "Bea"]) {
            node.shell.run(&["profile", "--name", name]).ok();
        }
        let [ada, bea] = &nodes;
        let picture = ada.shell.folder().join("a.png");
        let sound = ada.shell.folder().join("a.wav");
        let pixels = image::RgbImage::from_fn(640, 320, |x, y| image::Rgb([x as u8, y as u8, 160]));
        pixels.save(&picture).unwrap();
        fs::write(&sound, served::sound()).unwrap();
        let report = browse(
            include_str!("../peers/friends.mjs"),
            &json!({
                "modules": peers().join("node/node_modules"), "ada": ada.app, "bea": bea.app,
                "invite": ada.shell.json(&["whoami"])["link"], "files": [picture, sound],
                "shots": std::env::var("OURSPACE_SHOTS").ok(),
            }),
        );
        assert_eq!(report["complaints"], json!([]), "{report:#}");
        let last = [
            "In public https://public-page.invalid/ today",
            "After the removal",
        ];
        assert_eq!(ada.texts(&ada.account)[..2], last);
        assert!(!bea.texts(&ada.account).contains(&last[1].to_owned()));
    }

    #[test]
    fn a_mutual_friend_carries_posts_and_a_restore_without_a_public_follow() {
        let ada = Node::new();
        let mut bea = Node::new();
        let mut cy = Node::new();
        befriend(&ada, &bea);
        befriend(&ada, &cy);
        bea.shell.run(&["backup", "backup"]).ok();
        befriend(&cy, &bea);
        crate::messages::direct::catches_up(&bea, &cy, "Hello");
        bea.stop();
        cy.post(&["--audience", "friends", "from Cy"]);
        until("the mirror's copy", || {
            ada.texts(&cy.account) == ["from Cy", "Hello"]
        });
        ada.wait_for_feed(&cy);
        cy.stop();
        bea.start();
        bea.dial(&ada);
        until("the post", || {
            bea.texts(&cy.account) == ["from Cy", "Hello"]
        });
        bea.post(&["--audience", "friends", "after the backup"]);
        until("the mirror's copy", || !ada.texts(&bea.account).is_empty());
        ada.wait_for_feed(&bea);
        bea.stop();

        let shell = Shell::empty();
        let backup = bea.shell.folder().join("backup");
        shell.run(&["restore", backup.to_str().unwrap()]).ok();
        let restored = Node::of(shell);
        restored.dial(&ada);
        until("the newer post", || {
            restored.texts(&bea.account) == ["after the backup"]
        });
        observed::reaches(&restored, &cy, "friends");
    }
}
