//! Feeds, subscription lists and keys as people really have them.

use std::fs;

use ourspace_testkit::web_host::WebHost;
use serde_json::{Value, json};

use crate::{
    nodes::{Node, until},
    schema,
    support::Shell,
};

fn rss(items: &str) -> String {
    format!(
        "<rss version='2.0' xmlns:media='http://search.yahoo.com/mrss/'><channel><title>t</title>\
         <link>https://garden.example/</link>{items}</channel></rss>"
    )
}

fn item(day: u8, fields: &str) -> String {
    format!("<item><pubDate>{day} Mar 2024 10:00:00 GMT</pubDate>{fields}</item>")
}

fn import(shell: &Shell, bytes: impl AsRef<[u8]>) -> Value {
    fs::write(shell.folder().join("file"), bytes).unwrap();
    let report = shell.json(&["import", "file"]);
    schema::holds("import", &report);
    report
}

/// One field of every post, newest first.
fn fields(shell: &Shell, name: &str) -> Value {
    let posts = shell.json(&["timeline"]);
    let posts = posts.as_array().unwrap().iter();
    posts.map(|post| post[name].clone()).collect()
}

#[test]
fn items_that_share_a_link_or_guid_are_different_posts() {
    for shared in [
        "<link>https://garden.example/news</link>",
        "<guid isPermaLink='false'>0</guid>",
    ] {
        let shell = Shell::new();
        let one = |day, title| item(day, &format!("{shared}<title>{title}</title>"));
        assert_eq!(import(&shell, rss(&one(1, "Peas")))["added"], 1);
        let all = [
            one(3, "Kale"),
            one(2, "Beans"),
            one(2, "Beans"),
            one(1, "Peas"),
        ];
        assert_eq!(import(&shell, rss(&all.concat()))["added"], 2);
        for again in [all.concat(), one(3, "Kale")] {
            let report = import(&shell, rss(&again));
            assert_eq!(json!([report["added"], report["updated"]]), json!([0, 0]));
        }
        assert_eq!(fields(&shell, "title"), json!(["Kale", "Beans", "Peas"]));
    }
}

#[test]
fn a_feed_with_one_item_at_a_time_does_not_overwrite_it() {
    let shell = Shell::new();
    let counts = |day, title: &str, text: &str| {
        let link = "<link>https://garden.example/latest</link>";
        let post = format!("{link}<title>{title}</title><description>{text}</description>");
        let report = import(&shell, rss(&item(day, &post)));
        json!([report["added"], report["updated"]])
    };
    assert_eq!(counts(1, "Peas", "Sown."), json!([1, 0]));
    assert_eq!(counts(2, "Peas", "Sown today."), json!([0, 1]));
    assert_eq!(counts(3, "Kale", "Cut."), json!([1, 0]));
    assert_eq!(counts(3, "Kale", "Cut."), json!([0, 0]));
    assert_eq!(fields(&shell, "title"), json!(["Kale", "Peas"]));
}

#[test]
fn character_references_are_read_as_they_were_meant() {
    let shell = Shell::new();
    let post = "<description>It&#146;s &#x93;fine&#x94; &#xD83D;&#56832; &#233;</description>";
    import(&shell, rss(&item(1, post)));
    assert_eq!(fields(&shell, "content_text"), json!(["It’s “fine” 😀 é"]));
}

#[test]
fn two_phrases_that_are_also_one_get_a_warning() {
    let halves = "labor sweet shrug segment oak hazard share include tiny dry estate never\n\
        autumn pair clay benefit brass luxury train race surface poverty game card";
    let done = Shell::empty().run_with(
        &["init", "--yes", "--not-tor-only", "--mnemonic", "-"],
        halves,
    );
    assert!(
        done.code == 0 && done.err.contains("on one line"),
        "{}",
        done.err
    );
}

#[test]
fn links_keep_their_brackets_and_start_from_their_post() {
    let shell = Shell::new();
    let html = "<a href='/Pea_(plant)'>pea</a> <img src='pod.jpg' alt='Pod'> <a href='#n'>note</a>";
    let post = format!(
        "<link>https://garden.example/2024/peas/</link><description><![CDATA[{html}]]></description>"
    );
    import(&shell, rss(&item(1, &post)));
    let text = "[pea](https://garden.example/Pea_%28plant%29) \
        ![Pod](https://garden.example/2024/peas/pod.jpg) [note](https://garden.example/2024/peas/#n)";
    assert_eq!(fields(&shell, "content_text"), json!([text]));
}

#[test]
fn a_followed_feed_is_read_relative_to_its_url_in_its_real_encoding() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("blog")).unwrap();
    let feed = b"<?xml version='1.0' encoding='UTF-8'?><rss><channel><item><link>1/</link>\
        <description>Cr\xE8me br\xFBl\xE9e &lt;a href='b.html'>f\xFCr 5 \x80&lt;/a></description>\
        </item></channel></rss><br><b>Warning</b>: no database";
    fs::write(folder.path().join("blog/feed.xml"), feed).unwrap();
    let host = WebHost::start(folder.path()).unwrap();
    let node = Node::new();
    let url = format!("{}blog/feed.xml", host.url);
    node.shell.run(&["follow", "--private", &url]).ok();
    until("the post", || fields(&node.shell, "id") != json!([]));
    let text = format!("Crème brûlée [für 5 €]({}blog/1/b.html)", host.url);
    assert_eq!(fields(&node.shell, "content_text"), json!([text]));
}

#[test]
fn guessed_encodings_and_unclear_dates_get_warnings() {
    let shell = Shell::new();
    let feed = rss("<item><title>Gr@n</title><pubDate>03/04/2024</pubDate></item>");
    let bytes: Vec<u8> = feed
        .bytes()
        .map(|byte| if byte == b'@' { 0xFC } else { byte })
        .collect();
    let warnings = import(&shell, bytes)["warnings"].to_string();
    assert!(
        warnings.contains("windows-1252") && warnings.contains("date"),
        "{warnings}"
    );
    assert_eq!(fields(&shell, "title"), json!(["Grün"]));
    assert!(!fields(&shell, "date").to_string().contains("2024"));
}

#[test]
fn a_videos_description_is_its_text() {
    let shell = Shell::new();
    let text = format!("{}\n\nSecond paragraph.", "Dig deep. ".repeat(80).trim());
    let post = format!(
        "<title>Digging</title><media:group><media:content url='https://v.example/v/a' type='application/x-shockwave-flash'/>\
         <media:description>{text}</media:description></media:group>"
    );
    import(&shell, rss(&item(1, &post)));
    assert_eq!(fields(&shell, "content_text"), json!([text]));
}

#[test]
fn an_opml_file_is_followed_quietly() {
    let shell = Shell::new();
    let opml = "\u{feff}<?xml version='1.0'?>\r\n<opml><body><outline text='Folder'>\
        <outline xmlUrl='https://a.example/feed?a=1&amp;b=2'/><outline xmlurl='https://b.example/rss'/>\
        <outline xmlUrl='https://b.example/rss'/><outline xmlUrl='ftp://c.example/'/>\
        </outline></body></opml>";
    fs::write(shell.folder().join("file"), opml).unwrap();
    assert_eq!(shell.json(&["import", "--dry-run", "file"])["added"], 2);
    assert_eq!(shell.json(&["status"])["web_feeds"], 0);
    let report = import(&shell, opml);
    assert_eq!(json!([report["added"], report["skipped"]]), json!([2, 1]));
    assert!(
        report["warnings"].to_string().contains("c.example"),
        "{report}"
    );
    let follows = shell.json(&["follows"]).to_string();
    assert!(
        follows.contains("https://a.example/feed?a=1&b=2"),
        "{follows}"
    );
    assert_eq!(follows.matches("\"quiet\":true").count(), 2, "{follows}");
    assert_eq!(import(&shell, opml)["added"], 0);
}

#[test]
fn a_feeds_password_is_neither_shown_nor_published() {
    let shell = Shell::new();
    let url = "https://ada:s3cret@radio.example/members.rss";
    let mut shown = shell.run(&["follow", url, "--public"]).ok().to_owned();
    for command in [
        &["follows"][..],
        &["follows", "--json"],
        &["mirror"],
        &["export", "site"],
    ] {
        shown.push_str(shell.run(command).ok());
    }
    shown.push_str(&fs::read_to_string(shell.folder().join("site/follows.json")).unwrap());
    assert!(
        shown.contains("https://radio.example/members.rss"),
        "{shown}"
    );
    assert!(!shown.contains("s3cret"), "{shown}");
}

#[test]
fn keys_are_accepted_as_they_were_printed_or_saved() {
    let first = Shell::empty();
    let printed = first.run(&["init", "--yes"]);
    let account = first.json(&["whoami"])["account"].clone();
    let words = printed.ok().lines().nth(1).unwrap().split(' ');
    let numbered = words.zip(1..).map(|(word, n)| format!("{n:4}. {word:10}"));
    let numbered: Vec<String> = numbered.collect();
    let lines: Vec<String> = numbered.chunks(4).map(<[String]>::concat).collect();
    let second = Shell::empty();
    let init = [
        "init",
        "--yes",
        "--json",
        "--not-tor-only",
        "--mnemonic",
        "-",
    ];
    assert_eq!(
        second.run_with(&init, &lines.join("\r\n")).json()["account"],
        account
    );

    let third = Shell::empty();
    let keystore = fs::read_to_string(first.home().join("keys/account.json")).unwrap();
    fs::write(
        third.folder().join("key.json"),
        format!("\u{feff}{keystore}\r\n"),
    )
    .unwrap();
    let made = third.json(&[
        "init",
        "--yes",
        "--not-tor-only",
        "--import-keystore",
        "key.json",
    ]);
    assert_eq!(made["account"], account);

    let code = format!("ethereum:{}@0x1", account.as_str().unwrap());
    assert_eq!(Shell::new().json(&["follow", &code])["account"], account);
}
