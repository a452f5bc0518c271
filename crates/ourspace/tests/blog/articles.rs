//! Articles: Markdown files, drafts and schedules.

use std::fs;

use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    messages::direct::{second_device, without_tox},
    nodes::{Node, until},
    observed::containing,
    owner, schema,
    served::{Guest, Program},
    support::Shell,
};

const BENCH: &str = include_str!("../samples/bench.md");

pub(crate) fn write(shell: &Shell, name: &str, content: impl AsRef<[u8]>) {
    let path = shell.folder().join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
}

/// Publishes the sample article, and returns its ID.
pub(crate) fn bench(shell: &Shell) -> String {
    write(shell, "blog/bench.md", BENCH);
    write(
        shell,
        "blog/lake.jpg",
        include_bytes!("../../demo/lake.jpg"),
    );
    write(
        shell,
        "blog/images/the forest.jpg",
        include_bytes!("../../demo/forest.jpg"),
    );
    text(&shell.json(&["article", "blog/bench.md"])["id"]).to_owned()
}

fn titles(shell: &Shell) -> Vec<Value> {
    list(&shell.json(&["timeline"]))
        .iter()
        .map(|post| post["title"].clone())
        .collect()
}

#[test]
fn a_file_is_published_with_its_images_and_updated_in_place() {
    let shell = Shell::new();
    let id = bench(&shell);
    let post = shell.json(&["show", &id])[0].take();
    schema::holds("item", &post);
    assert_eq!(post["article"]["cover"], post["attachments"][0]["url"]);
    assert_eq!(post["tags"], json!(["woodwork", "Weekend-projects"]));
    for part in [
        "would survive",
        "2*3*4",
        "alt=\"Pines at the sawmill\"",
        "[^1]: Barely.",
    ] {
        assert!(text(&post["content_html"]).contains(part), "{part}: {post}");
    }
    let windows = format!("\u{feff}{}", BENCH.replace('\n', "\r\n"));
    for bytes in [
        windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        windows.into_bytes(),
    ] {
        write(&shell, "blog/bench.md", bytes);
        assert_eq!(shell.json(&["article", "blog/bench.md"])["changed"], false);
    }
    write(
        &shell,
        "blog/bench.md",
        BENCH
            .replace("slug: bench\n", "")
            .replace("<one> sheet", "pine"),
    );
    assert_eq!(
        shell.run(&["article", "blog/bench.md"]).ok().trim(),
        format!("updated {id}")
    );
    assert_eq!(titles(&shell), ["A bench from pine & a saw"]);
    assert_eq!(shell.json(&["show", &id])[0]["article"]["slug"], "bench");
    shell.run(&["edit", &id, "Edited elsewhere"]).ok();
    assert!(
        shell
            .run(&["article", "blog/bench.md"])
            .refused(1)
            .contains("edited elsewhere")
    );
    shell
        .run(&["article", "blog/bench.md", "--update", &id])
        .ok();
    shell.run(&["verify"]).ok();
}

#[test]
fn a_bad_file_is_refused_with_its_cause_and_replaces_nothing() {
    let shell = Shell::new();
    write(&shell, "blog/a.md", "# First\nHi all,\n\nRome");
    shell.run(&["article", "blog/a.md"]).ok();
    write(&shell, "secret.jpg", include_bytes!("../../demo/dusk.jpg"));
    std::os::unix::fs::symlink("../secret.jpg", shell.folder().join("blog/link.jpg")).unwrap();
    for (content, cause) in [
        ("# First\nOther text", "already used"),
        ("---\ntitle: Second\nslug: First\n---\n", "already used"),
        ("---\ntitle: a: b\n---\n", "front matter"),
        ("---\ntitle: Open\n", "front matter"),
        ("---\ndraft:true\n---\n# Secret", "front matter"),
        (
            "---\naudience: friends\n---\n# Secret",
            "articles are public",
        ),
        ("---\ndate: soon\n---\n# Later", "date"),
        ("Only text", "no title"),
        ("# B\n![](../secret.jpg)", "outside"),
        ("# B\n![](link.jpg)", "outside"),
        ("# B\n![](none.jpg)", "not found"),
        ("# B\n![](a.md)", "a.md"),
    ] {
        write(&shell, "blog/b.md", content);
        let done = shell.run(&["article", "blog/b.md"]);
        assert!(done.refused(1).contains(cause), "{content}: {}", done.err);
    }
    write(&shell, "blog/a.md", "# Unrelated\nHi all,\n\nBread");
    assert!(
        shell
            .run(&["article", "blog/a.md"])
            .refused(1)
            .contains("--new")
    );
    shell.run(&["article", "blog/a.md", "--new"]).ok();
    assert_eq!(titles(&shell), ["Unrelated", "First"]);
}

#[test]
fn a_restored_draft_keeps_its_image_and_waits_for_a_new_schedule() {
    let shell = Shell::new();
    let restored = Shell::empty();
    write(&shell, "a.jpg", include_bytes!("../../demo/dusk.jpg"));
    write(
        &shell,
        "a.md",
        "---\ndraft: true\n---\n# CANARY\n![Dusk](a.jpg)",
    );
    let draft = shell.json(&["article", "a.md"]);
    let id = text(&draft["id"]);
    assert!(
        shell
            .run(&["drafts", "schedule", id, "2020-01-01"])
            .refused(1)
            .contains("has passed")
    );
    assert_eq!(
        shell.json(&["drafts", "schedule", id, "2099-01-01T09:00"])["scheduled"],
        true
    );
    write(&shell, "a.md", "# CANARY\n![Dusk](a.jpg)");
    assert_eq!(shell.json(&["article", "a.md"])["scheduled"], true);
    shell.run(&["website", "publish", "site"]).ok();
    assert_eq!(containing(&shell.folder().join("site"), b"CANARY"), [""; 0]);
    shell.run(&["backup", "backup"]).ok();
    restored
        .run(&[
            "restore",
            "--keep-old-device",
            shell.folder().join("backup").to_str().unwrap(),
        ])
        .ok();
    let drafts = restored.json(&["drafts"]);
    schema::holds("drafts", &drafts);
    assert_eq!(drafts[0]["scheduled"], false);
    assert_eq!(restored.json(&["held"])["items"][0]["id"], id);
    let problems = restored.json(&["status"])["problems"].take();
    assert!(list(&problems).contains(&json!("held_items")));
    restored.run(&["drafts", "publish", id]).ok();
    assert_eq!(
        restored.json(&["show", id])[0]["attachments"][0]["alt"],
        "Dusk"
    );
    assert_eq!(restored.json(&["drafts"]), json!([]));
}

#[test]
fn a_missed_schedule_is_published_once_at_the_next_start_of_two_devices() {
    let first = without_tox(Shell::new());
    let mut devices = [second_device(&first), first];
    devices.iter_mut().for_each(Node::kill);
    let due = jiff::Timestamp::now() + jiff::SignedDuration::from_secs(8);
    for device in &devices {
        write(&device.shell, "a.md", "# On time");
        device
            .shell
            .run(&["article", "a.md", "--at", &due.to_string()])
            .ok();
    }
    until("the time", || jiff::Timestamp::now() > due);
    for device in &mut devices {
        assert!(titles(&device.shell).is_empty());
        device.start();
        until("the article", || {
            device.shell.json(&["drafts"]) == json!([])
        });
    }
    devices[0].dial(&devices[1]);
    devices[0].post(&["--title", "After", "After"]);
    until("one article", || {
        titles(&devices[1].shell) == ["After", "On time"]
    });
}

#[test]
fn concurrent_edits_are_both_kept_and_drafts_need_their_scope() {
    let node = owner::node();
    let guest = Guest::enter(&node.app);
    let plain = Program::new(&guest, &[("name", "a"), ("writes", "1")]);
    assert_eq!(plain.call("GET /api/v1/drafts", "", "").status, 403);
    let api = Program::new(&guest, &[("name", "b"), ("writes", "1"), ("friends", "1")]);
    let draft = api.json("POST /api/v1/drafts", "", r#"{"title": "One"}"#);
    let id = text(&draft["id"]);
    let save = |text: &str, seen: &Value| {
        api.json(
            &format!("PUT /api/v1/drafts/{id}"),
            "",
            &json!({"title": "One", "text": text, "revision": seen}).to_string(),
        )
    };
    let publish = |id: &str| api.call(&format!("POST /api/v1/drafts/{id}/publish"), "", "");
    assert_eq!(save("Laptop", &draft["revision"])["id"], id);
    let copy = save("Phone", &draft["revision"]);
    assert_eq!(publish(id).status, 201);
    assert!(publish(text(&copy["id"])).text().contains("already used"));
    assert_eq!(node.shell.json(&["drafts"])[0]["text"], "Phone");

    save("Editor", &Value::Null);
    node.shell.run(&["edit", id, "Terminal"]).ok();
    assert!(publish(id).text().contains("changed elsewhere"));
    assert_eq!(publish(id).status, 201);
    assert_eq!(node.texts(&node.account), ["Editor"]);
}

#[test]
fn an_autosave_leaves_the_scheduled_version_alone() {
    let node = Node::in_process(Shell::new());
    let app = Guest::enter(&node.app);
    let due = (jiff::Timestamp::now() + std::time::Duration::from_secs(5)).to_string();
    let submit = |action: &str, id: &str, words: &str| {
        let fields = [
            ("do", action),
            ("draft", id),
            ("title", "News"),
            ("text", words),
            ("at", &due),
        ];
        app.upload(
            "/articles",
            &fields.map(|(name, value)| (name, value.as_bytes())),
        )
    };
    assert_eq!(submit("schedule", "", "Ready.").status, 303);
    let id = node.shell.json(&["drafts"])[0]["id"].take();
    assert_eq!(submit("autosave", text(&id), "Ready. And ha").status, 303);
    let published = || node.shell.json(&["timeline"])[0]["content_text"].clone();
    until("the article", || published().is_string());
    assert_eq!(published(), "Ready.");

    // The half sentence is not lost either.
    until("the draft", || {
        node.shell.json(&["drafts"])[0]["base"].is_number()
    });
    node.shell.run(&["drafts", "publish", text(&id)]).ok();
    assert_eq!(published(), "Ready. And ha");
}
