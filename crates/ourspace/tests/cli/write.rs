//! Scripted and interactive use of `post`, `edit`, `delete` and `profile`.

use std::{
    collections::BTreeSet,
    fs,
    io::Cursor,
    path::Path,
    process::Stdio,
    time::{SystemTime, UNIX_EPOCH},
};

use crate::support::Shell;
use image::{ImageFormat, Rgb, RgbImage};
use rexpect::session::spawn_command;
use serde_json::{Value, json};

/// A small image.
fn picture(format: ImageFormat) -> Vec<u8> {
    let image = RgbImage::from_fn(320, 200, |x, y| Rgb([(x % 256) as u8, y as u8, 99]));
    let mut bytes = Cursor::new(Vec::new());
    image.write_to(&mut bytes, format).unwrap();
    bytes.into_inner()
}

fn id(answer: &Value) -> &str {
    answer["id"].as_str().unwrap()
}

fn shown(shell: &Shell, id: &str) -> Value {
    shell.json(&["show", id])[0].clone()
}

/// A snapshot of the root, counts, outbox, and all files except the database.
fn state(shell: &Shell) -> (Value, BTreeSet<String>) {
    let mut status = shell.json(&["status"]);
    status["database_bytes"] = json!(null);
    let mut files = BTreeSet::new();
    list(&shell.home(), &mut files);
    (status, files)
}

fn list(folder: &Path, files: &mut BTreeSet<String>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.display().to_string();
        if path.is_dir() {
            list(&path, files);
        } else if !name.contains("store.db") && !name.ends_with("/lock") {
            // The lock file is skipped because it holds its last owner's PID.
            let length = fs::metadata(&path).unwrap().len();
            files.insert(format!("{name} {length}"));
        }
    }
}

#[test]
fn posts_can_be_created_edited_and_deleted() {
    let shell = Shell::new();
    let posted = shell.json(&["post", "--title", "A title", "Hello", "#world"]);
    insta::assert_json_snapshot!(posted, {
        ".account" => "[account]", ".id" => "[id]", ".uri" => "[uri]", ".url" => "[url]",
        ".root" => "[root]", ".timestamp" => "[timestamp]",
    });
    assert_eq!(posted["url"], format!("posts/{}/", id(&posted)));
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    let age = now.as_millis() - u128::from(posted["timestamp"].as_u64().unwrap());
    assert!(age < 120_000, "{age}");

    // From standard input, with and without `-`.
    for arguments in [&["post", "--json"][..], &["post", "-", "--json"]] {
        let piped = shell.run_with(arguments, "One\r\n\r\n*two*\n").json();
        let item = shown(&shell, id(&piped));
        assert_eq!(item["content_text"], "One\n\n*two*");
        assert_eq!(item["content_html"], "<p>One</p>\n<p><em>two</em></p>");
    }

    let begin = &id(&posted)[..8];
    let edited = shell.json(&["edit", begin, "--tag", "#new", "--lang", "en", "Bye"]);
    assert_eq!(edited["changed"], true);
    let again = shell.json(&["edit", begin, "Bye"]);
    assert_eq!(
        (&again["changed"], &again["root"]),
        (&json!(false), &edited["root"])
    );
    let item = shown(&shell, begin);
    assert_eq!(item["title"], "A title");
    assert_eq!(item["tags"], json!(["new"]));
    assert_eq!(item["language"], "en");
    assert!(item["edited"].as_str().unwrap() > item["date"].as_str().unwrap());
    shell.run_with(&["edit", begin], "from a pipe").ok();
    assert_eq!(shown(&shell, begin)["content_text"], "from a pipe");

    let unsure = shell.run(&["delete", begin]);
    assert!(unsure.refused(2).contains("--yes"));
    let deleted = shell.json(&["delete", begin, id(&posted), "--yes"]);
    insta::assert_json_snapshot!(deleted, {
        ".account" => "[account]", ".ids" => "[ids]", ".root" => "[root]",
        ".timestamp" => "[timestamp]",
    });
    assert_eq!(deleted["ids"], json!([id(&posted)]));
    let gone = shell.run(&["show", id(&posted)]);
    assert!(gone.refused(1).contains("was deleted on"), "{}", gone.err);
    let human = shell.run(&["delete", id(&shell.json(&["post", "x"])), "--yes"]);
    assert!(human.ok().contains("copies"));
}

#[test]
fn each_attachment_gets_its_own_alt_text() {
    let shell = Shell::new();
    fs::write(shell.folder().join("a.png"), picture(ImageFormat::Png)).unwrap();
    // The file name does not determine the type.
    fs::write(shell.folder().join("b.txt"), picture(ImageFormat::Jpeg)).unwrap();
    let files = ["--media", "a.png", "--media", "b.txt", "--alt", "Jpeg"];
    let dated = [
        "--date",
        "2019-05-17T23:30:00-02:00",
        "--warning",
        "Colours",
    ];
    let posted = shell.json(&[&["post"][..], &files, &dated].concat());
    let item = shown(&shell, id(&posted));
    assert_eq!(item["date"], "2019-05-18T01:30:00.000Z");
    let files = item["attachments"].as_array().unwrap();
    assert_eq!(
        (&files[0]["alt"], &files[1]["alt"]),
        (&json!(""), &json!("Jpeg"))
    );
    for file in files {
        assert!(
            file["url"]
                .as_str()
                .unwrap()
                .starts_with("media/2019/05/baf")
        );
        assert_eq!(
            (&file["width"], &file["height"]),
            (&json!(320), &json!(200))
        );
        assert_eq!(file["mime_type"], "image/webp");
    }
    assert_eq!(shell.json(&["status"])["media_files"], 2);
    let text = shell.run(&["show", id(&posted)]);
    let warning = text.ok().find("Colours");
    let file = text.out.find("image/webp");
    assert!(warning.is_some() && warning < file, "{}", text.out);
    shell.run(&["edit", id(&posted), "--alt", "1=Png"]).ok();
    assert_eq!(shown(&shell, id(&posted))["attachments"][0]["alt"], "Png");
}

/// Arguments, standard input, exit code and expected error substring.
type Case<'c> = (&'c [&'c str], &'c str, i32, &'c str);

/// Asserts that each case is rejected and leaves the data directory unchanged.
fn refused(shell: &Shell, cases: &[Case<'_>]) {
    let before = state(shell);
    for (arguments, input, code, words) in cases {
        let done = shell.run_with(arguments, input);
        let err = done.refused(*code);
        assert!(err.contains(words), "{words}: {err}");
        assert_eq!(state(shell), before, "{words}");
    }
}

#[test]
fn invalid_media_is_rejected() {
    let shell = Shell::new();
    let png = picture(ImageFormat::Png);
    let svg = &b"<svg xmlns=\"http://www.w3.org/2000/svg\"/>"[..];
    let heic = &b"\0\0\0\x18ftypheic\0\0\0\0mif1heic"[..];
    for (name, bytes) in [
        ("a.png", &png[..]),
        ("cut.png", &png[..900]),
        ("a.svg", svg),
        ("a.jpg", heic),
    ] {
        fs::write(shell.folder().join(name), bytes).unwrap();
    }
    refused(
        &shell,
        &[
            (
                &["post", "--media", "none.jpg"],
                "",
                1,
                "file not found: none.jpg",
            ),
            (&["post", "--media", "."], "", 1, "is a folder"),
            (
                &["post", "--media", "a.svg"],
                "",
                1,
                "a.svg: an SVG image is not supported: export it as PNG",
            ),
            (&["post", "--media", "a.jpg"], "", 1, "export it as JPEG"),
            (
                &["post", "--media", "a.png", "--media", "cut.png"],
                "",
                1,
                "cut.png: ",
            ),
            (
                &["post", "--media", "home/keys/device.json"],
                "",
                1,
                "not supported",
            ),
            (
                &["post", "--alt", "x", "--media", "a.png"],
                "",
                2,
                "--media FILE --alt TEXT",
            ),
            (&["post", "--original", "x"], "", 2, "--media"),
            (&["profile", "--avatar", "a.svg"], "", 1, "a.svg: an SVG"),
        ],
    );
}

#[test]
fn invalid_posts_are_rejected() {
    let shell = Shell::new();
    shell.run(&["post", "kept"]).ok();
    let giant = "x".repeat(3 << 20);
    let long = "\u{f6}".repeat(33 * 1024);
    let one = "https://a.org/";
    let two = "https://b.org/";
    refused(
        &shell,
        &[
            (&["post"], "", 2, "nothing to publish"),
            (&["post", "  "], "", 2, "nothing to publish"),
            (&["post"], &giant, 1, "131072 bytes"),
            (&["post", &long, &long], "", 1, "too long (135169 bytes"),
            (&["post", "--lang", "not one", "x"], "", 2, "BCP 47"),
            (&["post", "--tag", "##", "x"], "", 2, "not a tag"),
            (&["post", "--date", "yesterday", "x"], "", 2, "not a date"),
            (
                &["post", "--date", "2999-01-01", "x"],
                "",
                2,
                "in the future",
            ),
            (&["post", "--mention", "0x12", "x"], "", 2, "not an address"),
            (
                &["post", "--reply-to", "zz", "x"],
                "",
                2,
                "does not identify a post",
            ),
            (
                &["post", "--reply-to", "zzzz", "x"],
                "",
                1,
                "post zzzz was not found",
            ),
            (
                &["post", "--reply-to", "ftp://a/", "x"],
                "",
                2,
                "does not identify a post",
            ),
            (
                &["post", "--repost", one, "--like", two],
                "",
                2,
                "cannot be used",
            ),
        ],
    );
    let nowhere = Shell::empty().run(&["post", "x"]);
    assert!(nowhere.refused(1).contains("ourspace init"));
}

#[test]
fn conflicting_post_options_are_rejected() {
    let shell = Shell::new();
    let one = "https://a.org/";
    refused(
        &shell,
        &[
            (
                &["post", "--repost", one, "x"],
                "",
                2,
                "a repost cannot include text",
            ),
            (
                &["post", "--repost", one, "--title", "x"],
                "",
                2,
                "a repost cannot include --title",
            ),
            (
                &["post", "--repost", one, "--media", "none.jpg"],
                "",
                2,
                "a repost cannot include --media",
            ),
            (
                &["post", "--like", one, "--media", "none.jpg"],
                "",
                2,
                "a like cannot include --media",
            ),
            (
                &["post", "--like", one, "--warning", "x"],
                "",
                2,
                "a like cannot include --warning",
            ),
            (&["post", "--tag", "", "x"], "", 2, "not a tag"),
            (
                &["post", "--reply-to", "javascript:alert(1)", "x"],
                "",
                2,
                "does not identify a post",
            ),
        ],
    );
}

#[test]
fn invalid_post_and_profile_edits_are_rejected() {
    let shell = Shell::new();
    let kept = shell.json(&["post", "kept"]);
    let kept = id(&kept);
    let long = "x".repeat(8193);
    refused(
        &shell,
        &[
            (&["edit", "zzzz", "x"], "", 1, "post zzzz was not found"),
            (&["edit", kept, "--alt", "1=x"], "", 1, "no attachment"),
            (&["edit", kept], "  ", 2, "ourspace delete"),
            (
                &["delete", "zzzz", "--yes"],
                "",
                1,
                "post zzzz was not found",
            ),
            (&["profile", "--tox", "12"], "", 2, "Tox"),
            (&["profile", "--email", "me"], "", 2, "not an email address"),
            (&["profile", "--link", "nowhere"], "", 2, "="),
            (&["profile", "--link", "a=ftp://b"], "", 2, "not a URL"),
            (
                &["profile", "--unfollow", "https://a.org/feed"],
                "",
                1,
                "do not follow",
            ),
            (
                &["timeline", "--before", "nonsense"],
                "",
                2,
                "is not a date",
            ),
            (&["edit", kept, "--alt", "0=x"], "", 2, "start at 1"),
            (&["profile", "--claim-name", "a b"], "", 2, "--claim-name"),
            (&["profile", "--bio", &long], "", 2, "shorten it"),
        ],
    );
    let error = shell.run(&["edit", "zzzz", "x", "--json"]);
    let error: Value = serde_json::from_str(error.refused(1)).unwrap();
    assert_eq!(error["code"], 1);
}

#[test]
fn posts_can_be_written_in_external_editor() {
    let shell = Shell::new();
    let written = shell.folder().join("words.md");
    fs::write(&written, "# Written\n\nby hand\n").unwrap();
    let edit = |arguments: &[&str], editor: &str| {
        let mut command = shell.command(arguments);
        command
            .env("EDITOR", editor)
            .env("TERM", "dumb")
            .env("TMPDIR", shell.folder())
            .stdin(Stdio::inherit());
        let mut session = spawn_command(command, Some(60_000)).unwrap();
        session.exp_eof().unwrap()
    };
    let output = edit(&["post"], "cp words.md");
    assert!(output.contains("published"), "{output}");
    let item = &shell.json(&["timeline"])[0];
    assert_eq!(item["content_text"], "# Written\n\nby hand");
    let id = item["id"].as_str().unwrap();
    // The editor gets the old text, and the help comment is not published.
    let output = edit(&["edit", id], "sed -i -e s/hand/heart/");
    assert!(output.contains("edited"), "{output}");
    assert_eq!(shown(&shell, id)["content_text"], "# Written\n\nby heart");
    for (editor, words) in [
        ("true", "nothing was published"),
        ("false", "the editor false failed"),
    ] {
        let output = edit(&["post"], editor);
        assert!(output.contains(words), "{output}");
    }
    let drafts = || {
        let names = fs::read_dir(shell.folder()).unwrap();
        let names = names.map(|entry| entry.unwrap().file_name().into_string().unwrap());
        names.filter(|name| name.starts_with("ourspace-")).count()
    };
    assert_eq!(drafts(), 0);
    // A rejected draft is saved.
    fs::write(&written, "#a ".repeat(30) + &"x".repeat(131_072)).unwrap();
    let output = edit(&["post"], "cp words.md");
    assert!(output.contains("131072"), "{output}");
    assert!(output.contains("your draft is saved in"), "{output}");
    fs::write(&written, "@0x5aaeb6053F3E94C9b9A09f33669435E7Ef1BeAeD").unwrap();
    let output = edit(&["post"], "cp words.md");
    assert!(output.contains("has a typo"), "{output}");
    assert_eq!(drafts(), 2);
    assert_eq!(shell.json(&["timeline"]).as_array().unwrap().len(), 1);
}

#[test]
fn concurrent_posts_are_all_published() {
    let shell = Shell::new();
    let children: Vec<_> = (0..8)
        .map(|n| {
            let mut command = shell.command(&["post", &format!("number {n}")]);
            command.stdout(Stdio::piped()).stderr(Stdio::piped());
            command.spawn().unwrap()
        })
        .collect();
    for child in children {
        let output = child.wait_with_output().unwrap();
        let err = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{err}");
    }
    let timeline = shell.json(&["timeline"]);
    let texts: BTreeSet<&str> = timeline
        .as_array()
        .unwrap()
        .iter()
        .map(|item| item["content_text"].as_str().unwrap())
        .collect();
    assert_eq!(texts.len(), 8, "{texts:?}");
    assert_eq!(shell.json(&["status"])["outbox"], 9);
}
