//! An exported folder that the node keeps up to date, and its podcast feed.

use std::fs;

use serde_json::json;

use crate::{
    nodes::{Node, sound, until},
    schema,
    served::{Guest, Program, Server, after},
    support::Shell,
};

#[test]
fn the_node_updates_a_folder_after_each_post() {
    let mut node = Node::new();
    let site = node.shell.folder().join("site");
    let has = |id: &str| site.join("posts").join(id).exists();
    let kept = |node: &Node| {
        let shown = node.shell.json(&["export", "--show"]);
        schema::holds("export-folder", &shown);
        shown["kept"].clone()
    };
    node.shell.run(&["export", "site", "--keep-updated"]).ok();
    let first = node.post(&["One"]);
    until("the first post", || has(&first));
    node.kill();
    let second = node.post(&["While no node runs"]);
    node.start();
    until("a valid site", || {
        has(&second) && node.shell.run(&["verify", "site"]).code == 0
    });

    // As when its disk is not mounted.
    fs::rename(&site, site.with_extension("away")).unwrap();
    let third = node.post(&["Three"]);
    until("the problem", || kept(&node)["problem"].is_string());
    assert!(!site.exists());
    let status = node.shell.run(&["status"]);
    assert!(status.ok().contains("is missing"), "{}", status.out);
    assert!(node.shell.run(&["doctor"]).out.contains("is missing"));

    let guest = Guest::enter(&node.app);
    let program = Program::new(&guest, &[("name", "test"), ("writes", "1")]);
    let put = |folder: &str| {
        let kind = "Content-Type: application/json\r\n";
        let body = json!({ "folder": folder });
        program
            .call("PUT /api/v1/export", kind, &body.to_string())
            .status
    };
    assert_eq!(put("relative"), 422);
    assert_eq!(put(node.shell.folder().to_str().unwrap()), 422);
    assert_eq!(put(site.to_str().unwrap()), 200);
    assert!(has(&third) && kept(&node)["problem"].is_null());
    assert!(guest.page("/moving").contains(site.to_str().unwrap()));
    assert_eq!(guest.send("/moving/folder", &[]).status, 303);
    assert!(kept(&node).is_null());
}

#[test]
fn the_podcast_feed_has_what_directories_require() {
    let shell = Shell::new();
    fs::write(shell.folder().join("episode.wav"), sound(1)).unwrap();
    let old = r#"{"version":"https://jsonfeed.org/version/1.1","title":"t","items":[ITEMS]}"#;
    shell.run(&["post", "Pilot", "--media", "episode.wav"]).ok();
    // Enough later posts to move the episode out of the live feed.
    let date = jiff::Timestamp::now().to_string();
    let post = |n: u32| json!({ "id": n.to_string(), "content_text": n.to_string(), "date_published": date });
    let posts: Vec<String> = (0..300).map(|n| post(n).to_string()).collect();
    shell
        .run_with(&["import", "-"], &old.replace("ITEMS", &posts.join(",")))
        .ok();
    let export = [
        "export",
        "site",
        "--base-url",
        "https://radio.example/show/",
    ];
    let export = [&export[..], &["--category", "tv and film", "--explicit"]].concat();
    let warnings = shell.json(&export)["warnings"].to_string();
    assert!(warnings.contains("avatar"), "{warnings}");

    let avatar = concat!(env!("CARGO_MANIFEST_DIR"), "/demo/lake.jpg");
    shell
        .run(&["profile", "--avatar", avatar, "--lang", "en"])
        .ok();
    let wav = "Apple Podcasts lists only MP3, M4A, MP4, M4V and MOV files, and will leave out 1 of your episodes";
    assert_eq!(shell.json(&export)["warnings"], json!([wav]));
    shell.run(&["verify", "site"]).ok();
    let read = |path: &str| fs::read(shell.folder().join("site").join(path)).unwrap();
    assert!(
        !String::from_utf8(read("feed.xml"))
            .unwrap()
            .contains("<enclosure")
    );
    let feed = String::from_utf8(read("podcast.xml")).unwrap();
    for part in [
        "<itunes:category text=\"TV &amp; Film\"/>",
        "<itunes:explicit>true</itunes:explicit>",
        "<enclosure url=\"https://radio.example/show/media/",
    ] {
        assert!(feed.contains(part), "{part}: {feed}");
    }
    let path = after(&feed, "<itunes:image href=\"https://radio.example/show/");
    let cover = image::load_from_memory_with_format(&read(path), image::ImageFormat::Jpeg).unwrap();
    assert_eq!((cover.width(), cover.height()), (1400, 1400));

    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let served = server.get("/podcast.xml").ok().text();
    let enclosure = format!("<enclosure url=\"http://{}/media/", server.host);
    assert!(served.contains(&enclosure), "{served}");
    assert_eq!(server.get(&format!("/{path}")).ok().body, read(path));
}
