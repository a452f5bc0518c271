//! The `import` command.

use std::fs;

use serde_json::json;

use crate::support::Shell;

const FEED: &str = "<?xml version=\"1.0\"?><rss version=\"2.0\"><channel><title>t</title><link>https://b.example/</link>
<item><guid>https://b.example/1</guid><title>One</title><description>&lt;p&gt;a &lt;b&gt;b&lt;/b&gt;&lt;/p&gt;</description><pubDate>Mon, 24 Nov 2025 03:06:34 GMT</pubDate></item>
<item><guid>https://b.example/2</guid><description>c</description><pubDate>Mon, 24 Nov 2014 03:06:34 GMT</pubDate><enclosure url='https://b.example/a.mp3' type='audio/mpeg' length='1'/></item></channel></rss>";

fn report(added: u64, skipped: u64, before: bool) -> serde_json::Value {
    let linked = u64::from(!before);
    let mut warnings = Vec::new();
    if !before {
        warnings
            .push("1 file is only linked in the source: the link was kept, but the file was not downloaded");
    }
    json!({
        "found": 2, "added": added, "updated": 0, "skipped": skipped,
        "media": 0, "linked_media": linked, "warnings": warnings,
    })
}

#[test]
fn import_is_idempotent() {
    let shell = Shell::new();
    fs::write(shell.folder().join("feed.xml"), FEED).unwrap();
    for (since, expected) in [
        ("2000-01-01", report(2, 0, false)),
        ("2020-01-01", report(1, 1, true)),
    ] {
        let mut dry = shell.json(&["import", "--dry-run", "--since", since, "feed.xml"]);
        let review = dry.as_object_mut().unwrap().remove("review").unwrap();
        assert_eq!(review["posts"][0]["action"], "publish");
        assert_eq!(dry, expected);
    }
    let piped = shell.run_with(&["import", "-", "--json"], FEED);
    let mut piped = piped.json();
    piped.as_object_mut().unwrap().remove("review");
    assert_eq!(piped, report(2, 0, false));
    let again = shell.run(&["import", "feed.xml"]);
    assert!(
        again
            .ok()
            .starts_with("2 posts found: 0 added, 0 updated, 2 skipped\n")
    );

    let missing = shell.run(&["import", "none.xml"]);
    assert!(
        missing
            .refused(1)
            .starts_with("error: could not open none.xml")
    );
    fs::write(shell.folder().join("cut.xml"), &FEED[..300]).unwrap();
    let cut = shell.run(&["import", "cut.xml"]);
    assert!(cut.refused(1).contains("is truncated"), "{}", cut.err);
    let date = shell.run(&["import", "--since", "someday", "feed.xml"]);
    assert!(date.refused(2).contains("is not a date"), "{}", date.err);
    shell.run(&["import"]).refused(2);
}

#[test]
fn importout_account_suggests_init() {
    let shell = Shell::empty();
    fs::write(shell.folder().join("feed.xml"), FEED).unwrap();
    let refused = shell.run(&["import", "feed.xml"]);
    assert!(
        refused
            .refused(1)
            .contains("run `ourspace init` to create one"),
        "{}",
        refused.err
    );
    assert!(!shell.home().exists());
}
