//! A new user's first day and their website, in browsers and feedparser.

use std::process::Command;

use ourspace_testkit::web_host::WebHost;
use serde_json::{Value, json};

use super::articles::bench;
use crate::{
    chain::text,
    feeds::everyday::pair,
    owner,
    served::Server,
    support::{Done, Shell, browse, peers},
};

pub(crate) fn run(script: &str, mut job: Value) {
    job["modules"] = json!(peers().join("node/node_modules"));
    job["shots"] = json!(std::env::var("OURSPACE_SHOTS").ok());
    let report = browse(script, &job);
    assert_eq!(report["complaints"], json!([]), "{report:#}");
}

#[test]
fn a_browser_makes_a_friend_in_two_clicks_and_is_notified() {
    let shell = Shell::empty();
    let bob = owner::node();
    bob.shell
        .run(&["profile", "--name", "Bob Featherstonehaugh"])
        .ok();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let opened = shell.json(&[
        "open",
        "--no-browser",
        text(&bob.shell.json(&["invite", "create"])["link"]),
    ]);
    run(
        include_str!("../peers/first_day.mjs"),
        json!({"ada": server.app, "bob": bob.app, "opened": opened["app"]}),
    );
}

#[test]
fn a_browser_finds_settings_help_and_errors_beside_their_fields() {
    let ada = owner::node();
    run(
        include_str!("../peers/navigation.mjs"),
        json!({"ada": ada.app, "password": crate::support::PASSWORD}),
    );
}

mod slow {
    use super::*;

    #[test]
    fn a_browser_writes_an_article_and_a_poll() {
        let (ada, bob) = pair();
        run(
            include_str!("../peers/writing.mjs"),
            json!({"ada": ada.app, "bob": bob.app}),
        );
    }

    #[test]
    fn firefox_posts_reads_makes_a_friend_and_chats_without_its_canvas() {
        let ada = owner::node();
        bench(&ada.shell);
        let bob = crate::nodes::Node::new();
        ada.shell.run(&["chat", "create", "Notes"]).ok();
        let photo = ada.shell.folder().join("a.avif");
        image::RgbImage::from_pixel(64, 64, [200, 30, 30].into())
            .save(photo.with_extension("png"))
            .unwrap();
        Done::of(
            &Command::new("heif-enc")
                .args(["--avif", "-o", "a.avif", "a.png"])
                .current_dir(ada.shell.folder())
                .output()
                .unwrap(),
        )
        .ok();
        run(
            include_str!("../peers/firefox.mjs"),
            json!({"ada": ada.app, "photo": photo, "invitation": bob.shell.json(&["invite", "create"])["link"]}),
        );
        ada.shell.run(&["export", "site"]).ok();
        let file = ada.shell.folder().join("site").join(text(
            &ada.shell.json(&["timeline"])[0]["attachments"][0]["url"],
        ));
        assert!(
            image::open(file)
                .unwrap()
                .to_rgb8()
                .pixels()
                .all(|pixel| pixel[0] > 150 && pixel[1] < 80)
        );
    }

    #[test]
    fn a_browser_and_feedparser_read_the_website_in_a_subfolder() {
        let shell = Shell::new();
        shell
            .run(&[
                "profile",
                "--name",
                "Ada Lind",
                "--bio",
                "Notes from a small workshop.",
            ])
            .ok();
        for number in 0..12 {
            shell
                .run(&[
                    "post",
                    "--title",
                    &format!("Joint number {number}"),
                    "Glue it, clamp it and wait. #woodwork",
                ])
                .ok();
        }
        shell.run(&["post", "Sawdust everywhere"]).ok();
        bench(&shell);
        let host = WebHost::start(shell.folder()).unwrap();
        for theme in ["paper", "magazine", "minimal"] {
            shell
                .run(&[
                    "website",
                    "publish",
                    theme,
                    "--theme",
                    theme,
                    "--url",
                    &format!("{}{theme}/", host.url),
                ])
                .ok();
        }
        run(
            include_str!("../peers/website.mjs"),
            json!({"host": host.url}),
        );
        let script = "import feedparser, re, sys, urllib.request as r\n\
    e = feedparser.parse(sys.argv[1]).entries[0]\n\
    print(e.title, [r.urlopen(u).status for u in re.findall('src=\"(.*?)\"', e.content[0].value)])";
        let output = Command::new(peers().join("venv/bin/python"))
            .args(["-c", script, &format!("{}paper/feed/feed.xml", host.url)])
            .output();
        assert_eq!(
            Done::of(&output.unwrap()).ok().trim(),
            "A bench from <one> sheet & a saw [200, 200]"
        );
    }
}
