//! The archives of other services. `CANARY` marks what was private, and `MAYBE` what might have been.

use std::{
    fs::{self, File},
    io::{Cursor, Write as _},
    process::Command,
};

use serde_json::{Value, json};
use zip::{ZipWriter, write::SimpleFileOptions};

use crate::{
    chain::{list, text},
    schema,
    support::Shell,
};

type Files<'f> = [(&'f str, String)];

/// Writes the files as `archive.zip`, and as the folder `archive` with a BOM and CRLF.
pub(crate) fn write(shell: &Shell, files: &Files<'_>) {
    let mut zip = ZipWriter::new(File::create(shell.folder().join("archive.zip")).unwrap());
    for (name, content) in files {
        let mut plain = content.clone().into_bytes();
        let mut windows = format!("\u{feff}{}", content.replace('\n', "\r\n")).into_bytes();
        if name.ends_with(".png") {
            image::RgbImage::new(name.len() as u32, 9)
                .write_to(&mut Cursor::new(&mut plain), image::ImageFormat::Png)
                .unwrap();
            windows.clone_from(&plain);
        }
        zip.start_file(*name, SimpleFileOptions::default()).unwrap();
        zip.write_all(&plain).unwrap();
        let path = shell.folder().join("archive").join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, windows).unwrap();
    }
    zip.finish().unwrap();
}

pub(crate) fn posts(shell: &Shell) -> Vec<Value> {
    list(&shell.json(&["timeline"]))
        .iter()
        .rev()
        .cloned()
        .collect()
}

pub(crate) fn publishes(shell: &Shell, word: &str) -> bool {
    shell.run(&["export", "site"]).ok();
    Command::new("grep")
        .args(["-rqi", word])
        .arg(shell.folder().join("site"))
        .status()
        .unwrap()
        .success()
}

/// Previews and imports an archive with one photo and one uncertain post. Returns the posts, oldest first.
fn check(files: &Files<'_>, expected: &[&str]) -> Vec<Value> {
    let shell = Shell::new();
    write(&shell, files);
    let preview = shell.json(&["import", "archive.zip", "--dry-run"]);
    schema::holds("import", &preview);
    assert_eq!(preview["review"]["held_back"], 1, "{preview}");
    let unconfirmed = shell.run(&["import", "archive.zip"]);
    assert!(preview["added"] == 0 || unconfirmed.refused(2).contains("--yes"));
    assert!(posts(&shell).is_empty() && !preview.to_string().contains("CANARY"));
    let first = shell.json(&["import", "archive.zip", "--yes"]);
    assert!(!publishes(&shell, "MAYBE"));
    let second = shell.json(&["import", "archive", "--yes", "--include-held-back"]);
    assert_eq!(
        json!([second["added"], second["updated"]]),
        json!([1, 0]),
        "{second}"
    );
    assert_eq!(
        first["media"].as_u64().unwrap() + second["media"].as_u64().unwrap(),
        1,
        "{first}"
    );
    assert!(publishes(&shell, "MAYBE") && !publishes(&shell, "CANARY"));
    let posts = posts(&shell);
    let lines: Vec<_> = posts
        .iter()
        .map(|post| {
            format!(
                "{:.10} {}",
                text(&post["date"]),
                text(&post["content_text"])
                    .lines()
                    .next()
                    .unwrap_or_default()
            )
        })
        .collect();
    assert_eq!(lines, expected);
    posts
}

pub(crate) fn script(entries: &Value) -> String {
    format!("window.YTD.data.part0 = {entries:#}")
}

pub(crate) fn tweet(id: u32, date: &str, text: &str, mut more: Value) -> Value {
    let (day, year) = date.rsplit_once(' ').unwrap();
    more["created_at"] = json!(format!("{day} 10:00:{id:02} +0000 {year}"));
    (more["id_str"], more["full_text"]) = (json!(id.to_string()), json!(text));
    json!({"tweet": more})
}

#[test]
fn x() {
    let day = "Thu Jan 02 2020";
    let reply = |id: &str| json!({"in_reply_to_status_id_str": id});
    let photo = json!({"extended_entities": {"media": [{"url": "https://t.co/p", "media_url_https": "https://pbs.example/a.png"}]}});
    let edits = json!({"edit_info": {"initial": {"editTweetIds": ["7", "8"]}}});
    let [community, deleted] = [3, 5].map(|id| tweet(id, day, "CANARY", Value::Null));
    let tweets = json!([
        tweet(2, day, "Long and… https://t.co/n", reply("1")),
        community,
        deleted,
        tweet(4, day, "CANARY below a private tweet", reply("3")),
        tweet(6, day, "RT @bo: CANARY", Value::Null),
        tweet(7, day, "CANARY edited out", edits.clone()),
        tweet(8, day, "Edited", edits),
        tweet(9, "Mon Jan 01 2018", "CANARY while protected", Value::Null),
        tweet(10, "Sun Jan 01 2023", "MAYBE", Value::Null),
    ]);
    let files = [
        ("data/tweets.js", script(&tweets)),
        (
            "data/tweets-part1.js",
            script(&json!([tweet(
                1,
                day,
                "Fish &amp; chips https://t.co/p",
                photo
            )])),
        ),
        ("data/community-tweet.js", script(&json!([community]))),
        ("data/deleted-tweets.js", script(&json!([deleted]))),
        (
            "data/direct-messages.js",
            script(&json!([{"text": "CANARY"}])),
        ),
        (
            "data/note-tweet.js",
            script(
                &json!([{"noteTweet": {"createdAt": "2020-01-02T10:00:02.000Z", "core": {"text": "Long and whole"}}}]),
            ),
        ),
        (
            "data/protected-history.js",
            script(
                &json!([{"protectedHistory": {"protectedAt": "2019-01-01T00:00:00.000Z", "action": "Unprotect"}}]),
            ),
        ),
        ("data/tweets_media/1-a.png", String::new()),
        ("data/direct_messages_media/1-a.png", String::new()),
    ];
    let posts = check(
        &files,
        &[
            "2020-01-02 Fish & chips",
            "2020-01-02 Long and whole",
            "2020-01-02 Edited",
            "2023-01-01 MAYBE",
        ],
    );
    assert_eq!(posts[1]["about"]["target"], posts[0]["uri"]);
}

#[test]
fn x_circles_are_never_imported() {
    let shell = Shell::new();
    let [open, circle] = [(1, "Open"), (2, "CANARY")]
        .map(|(id, text)| tweet(id, "Sun Jan 01 2023", text, Value::Null));
    write(
        &shell,
        &[
            ("data/tweets.js", script(&json!([open, circle]))),
            ("data/twitter-circle-tweet.js", script(&json!([circle]))),
        ],
    );
    assert_eq!(shell.json(&["import", "archive", "--yes"])["added"], 1);
    assert_eq!(
        shell.json(&["import", "archive", "--yes", "--include-held-back"])["added"],
        0
    );
    assert!(!publishes(&shell, "CANARY"));
}

#[test]
fn x_holds_back_an_account_that_nobody_could_retweet() {
    let shell = Shell::new();
    let tweets = (1..=23).map(|id| {
        let (text, count) = match id {
            1 => ("Open", "0"),
            2 => ("Shared", "4"),
            23 => ("RT @bo: Hi", "9"),
            _ => ("MAYBE", "0"),
        };
        tweet(id, "Thu Jan 02 2020", text, json!({"retweet_count": count}))
    });
    write(
        &shell,
        &[
            ("data/tweets.js", script(&tweets.collect())),
            ("data/protected-history.js", script(&json!([]))),
        ],
    );
    let report = shell.json(&["import", "archive", "--yes"]);
    assert_eq!([&report["added"], &report["review"]["held_back"]], [2, 20]);
    assert!(!publishes(&shell, "MAYBE"));
}

#[test]
fn instagram() {
    let post = |title, seconds: u64, uri| json!({"media": [{"uri": uri, "title": title, "creation_timestamp": seconds}]});
    let private = json!([post("CANARY", 1_500_000_000, "")]).to_string();
    let profile = json!({"profile_user": [{"string_map_data": {"Private Account": {"value": "False"}, "Email": {"value": "CANARY"}}}]});
    let files = [
        (
            "activity/media/posts_1.json",
            json!([
                post("Caf\u{c3}\u{a9}", 1_577_960_000, "media/posts/a.png"),
                post("MAYBE", 1_704_110_000, "")
            ])
            .to_string(),
        ),
        ("activity/media/archived_posts.json", private.clone()),
        ("activity/media/stories.json", private.clone()),
        ("activity/messages/inbox/bo/message_1.json", private),
        ("media/posts/a.png", String::new()),
        ("about/personal_information.json", profile.to_string()),
    ];
    check(&files, &["2020-01-02 Café", "2024-01-01 MAYBE"]);
    let shell = Shell::new();
    write(&shell, &files[..5]);
    assert_eq!(shell.json(&["import", "archive", "--yes"])["added"], 0);
}

#[test]
fn facebook() {
    let private = json!({"timestamp": 1_500_000_000, "data": [{"post": "CANARY"}], "title": "Ada wrote on Bo's timeline."});
    let attached =
        json!([{"media": {"uri": "activity/posts/media/a.png"}}, {"place": {"name": "CANARY"}}]);
    let post = json!({"timestamp": 1_577_960_000, "data": [{"post": "MAYBE"}], "attachments": [{"data": attached}]});
    let files = [
        (
            "activity/posts/your_posts__check_ins__photos_and_videos_1.json",
            json!([private, post]).to_string(),
        ),
        (
            "activity/groups/your_posts_in_groups.json",
            json!([{"data": [{"post": "CANARY"}]}]).to_string(),
        ),
        ("activity/posts/media/a.png", String::new()),
        ("start_here.txt", String::new()),
    ];
    check(&files, &["2020-01-02 MAYBE"]);
}

#[test]
fn substack() {
    let table = "post_id;post_date;is_published;audience;title
1.a;2020-01-02T10:00:00.000Z;TRUE;everyone;One
2.b;2020-01-03T10:00:00.000Z;true;only_paid;CANARY
3.c;;false;everyone;CANARY
4.d;2020-01-04T10:00:00.000Z;true;;Four
";
    let files = [
        ("posts.csv", table),
        (
            "posts/1.a.html",
            "<p>Free</p><img src='a.png'><div class='paywall-jump'></div><p>CANARY</p>",
        ),
        ("posts/2.b.html", "CANARY"),
        ("posts/3.c.html", "CANARY"),
        ("posts/4.d.html", "MAYBE"),
        ("posts/a.png", ""),
        ("email_list.csv", "email\nCANARY@example.org"),
    ];
    check(
        &files.map(|(name, text)| (name, text.to_owned())),
        &["2020-01-02 Free", "2020-01-04 MAYBE"],
    );
}

#[test]
fn ghost() {
    let post = |day: u8, status, visibility: Option<&str>, html| json!({"id": day, "status": status, "visibility": visibility, "html": html, "published_at": format!("2020-01-0{day}T10:00:00.000Z")});
    let html = "<p>Free</p><img src='__GHOST_URL__/content/images/a.png'><!--kg-gated-block:begin -->CANARY<!--kg-gated-block:end-->";
    let posts = [
        post(1, "published", Some("public"), html),
        post(2, "published", Some("paid"), "CANARY"),
        post(3, "draft", Some("public"), "CANARY"),
        post(4, "published", None, "MAYBE<!--members-only-->CANARY"),
    ];
    let data = json!({
        "posts": posts, "users": [{"email": "CANARY"}], "tags": [{"id": 1, "name": "#CANARY"}], "posts_tags": [{"post_id": 1, "tag_id": 1}],
    });
    let files = [
        (
            "blog.ghost.json",
            json!({"db": [{"data": data}]}).to_string(),
        ),
        ("content/images/a.png", String::new()),
    ];
    check(&files, &["2020-01-01 Free", "2020-01-04 MAYBE"]);
}

#[test]
fn markdown() {
    let files = [
        (
            "a.md",
            "---\ntitle: One\ndate: 2020-01-01\nnote: CANARY\n---\nFirst<!-- CANARY -->\n\n![A](a.png)\n",
        ),
        (
            "b.md",
            "+++\ntitle = 'Two'\ndate = 2020-01-02T10:00:00Z\n+++\nSecond\n",
        ),
        ("2020-01-03.md", "MAYBE"),
        (
            "c.md",
            "---\ntitle: x\ndate: 2020-01-01\nDraft: Yes\n---\nCANARY",
        ),
        ("d.md", "---\ntitle: x\ndate: 2099-01-01\n---\nCANARY"),
        ("e.md", "---\ntitle: [\ndraft: true\n---\nCANARY"),
        (
            "_drafts/f.md",
            "---\ntitle: x\ndate: 2020-01-01\n---\nCANARY",
        ),
        (
            ".trash/g.md",
            "---\ntitle: x\ndate: 2020-01-01\n---\nCANARY",
        ),
        ("a.png", ""),
        ("unused.png", ""),
    ];
    check(
        &files.map(|(name, text)| (name, text.to_owned())),
        &["2020-01-01 First", "2020-01-02 Second", "2020-01-03 MAYBE"],
    );
}

#[test]
fn a_damaged_or_hostile_archive_imports_nothing() {
    let tweets = script(&json!([tweet(1, "Thu Jan 02 2020", "Fine", Value::Null)]));
    for (name, content, cause) in [
        ("../outside.js", String::new(), "outside"),
        ("data/tweets-part1.js", " ".repeat(90 << 20), "100 times"),
        (
            "data/twitter-circle-tweet.js",
            tweets[..50].to_owned(),
            "truncated",
        ),
    ] {
        let shell = Shell::new();
        write(
            &shell,
            &[("data/tweets.js", tweets.clone()), (name, content)],
        );
        let result = shell.run(&["import", "archive.zip", "--yes"]);
        assert!(result.refused(1).contains(cause), "{}", result.err);
        assert!(posts(&shell).is_empty());
    }
    let shell = Shell::new();
    write(
        &shell,
        &[
            ("../outside.png", String::new()),
            ("2020-01-01.md", "Text ![](../outside.png)".to_owned()),
        ],
    );
    let report = shell.json(&["import", "archive", "--yes", "--include-held-back"]);
    assert_eq!(json!([report["added"], report["media"]]), json!([1, 0]));
}

#[test]
fn lists_of_follows_and_content_warnings_arrive_whole() {
    let shell = Shell::new();
    let import = |file| shell.run_with(&["import", "-", "--json"], file).json()["added"].take();
    assert_eq!(
        import(
            "\u{feff}Account address;Show boosts\r\nada@toot.example;true\r\n\r\nBo@toot.example;true\r\n"
        ),
        2
    );
    fs::write(
        shell.folder().join("a.csv"),
        "Account address\nada@toot.example",
    )
    .unwrap();
    assert!(
        shell
            .run(&["contacts", "import", "a.csv"])
            .refused(1)
            .contains("ourspace import")
    );
    let opml = r#"<opml><body><outline text="12" discs" xmlUrl="https://a.example/"/>
        <outline xmlUrl="https://b.example/"/><outline text="7" discs" xmlUrl="https://c.example/"/></body></opml>"#;
    assert_eq!(import(opml), 3);
    assert!(!publishes(&shell, "toot.example"));
    import("<rss><channel><generator>Mastodon v4.5.0</generator><item><guid>1</guid><description>
        <![CDATA[<p><strong>Inhaltswarnung:</strong> Blut</p><hr /><p>Au</p>]]></description></item></channel></rss>");
    let post = posts(&shell).remove(0);
    assert_eq!(
        (text(&post["warning"]), text(&post["content_text"])),
        ("Blut", "Au")
    );
}

#[test]
fn a_bluesky_export_is_checked_and_its_deleted_records_are_ignored() {
    let shell = Shell::new();
    let whole = include_bytes!("../../../../fuzz/corpus/import/repo.car");
    let import = |bytes: &[u8]| {
        fs::write(shell.folder().join("repo.car"), bytes).unwrap();
        shell.run(&["import", "repo.car", "--yes", "--include-held-back"])
    };
    let cut = &whole[..whole.len() - 1];
    assert!(import(cut).refused(1).contains("truncated"));
    assert!(import(&[cut, b"?"].concat()).refused(1).contains("hash"));
    import(whole).ok();
    assert!(publishes(&shell, "https://a.example/x") && !publishes(&shell, "CANARY"));
}

#[test]
fn a_site_keeps_its_translations_and_its_unpublished_posts() {
    let shell = Shell::new();
    let post = |title| format!("---\ntitle: {title}\ndate: 2020-01-01\n---\n{title}");
    write(
        &shell,
        &[
            ("en/a.md", post("Hello")),
            ("de/a.md", post("Hallo")),
            ("de/_b.md", post("CANARY")),
            ("_drafts/a.md", post("MAYBE")),
            ("blog/_posts/a.md", post("MAYBE")),
            (
                "blog/_config.yml",
                "defaults:\n- values: {published: false}".to_owned(),
            ),
            (
                "blog/feed.xml",
                "<rss><channel><item><title>{{ post.title }}</title></item></channel></rss>"
                    .to_owned(),
            ),
        ],
    );
    for (folder, added) in [("en", 1), ("de", 1), ("_drafts", 0), ("blog", 0)] {
        assert_eq!(
            shell.json(&["import", &format!("archive/{folder}"), "--yes"])["added"],
            added,
            "{folder}"
        );
    }
}
