//! Blog exports hold much that was never public; none of it is imported.

use ourspace_node::publishing::import::{Options, Report, Source, import};
use ourspace_protocol::feed::model::Item;
use ourspace_testkit::signing::NOW;

use crate::setup::Setup;

fn imported(export: &str, dry_run: bool) -> (Report, Vec<Item>) {
    let setup = Setup::new();
    let options = Options {
        dry_run,
        ..Options::default()
    };
    let source = Source::Pipe(&mut export.as_bytes());
    let report = import(&setup.home, NOW, source, options, &mut |_| {}).unwrap();
    let account = setup.home.account().unwrap();
    let reader = setup.home.store().read().unwrap();
    (report, reader.timeline(account, None, 100).unwrap())
}

/// Checks that only the entries with the text "public" arrive, and the counts of the rest.
fn check(export: &str, public: u64, private: u64, other: u64) {
    let (report, items) = imported(export, false);
    let texts: Vec<&str> = items.iter().map(|item| item.text.as_str()).collect();
    assert_eq!(texts, vec!["public"; public as usize]);
    assert!(
        items.iter().all(|item| item.labels.tags.is_empty()),
        "{items:?}"
    );
    assert_eq!((report.added, report.skipped), (public, private + other));
    let warnings = report.warnings.join("\n");
    let expected = [
        format!("{private} posts skipped: not public"),
        format!("{other} entries are not posts"),
    ];
    for warning in expected {
        assert!(warnings.contains(&warning), "{warnings}");
    }
    assert_eq!(imported(export, true).0, report, "the dry run differs");
}

#[test]
fn wordpress_exports_of_every_version() {
    let entries = [
        ("public", "post", "publish", ""),
        ("public", "page", " Publish\r\n", "\n"),
        ("secret", "post", "draft", ""),
        ("secret", "post", "private", ""),
        ("secret", "post", "pending", ""),
        ("secret", "post", "future", ""),
        ("secret", "page", "trash", ""),
        ("secret", "post", "a-plugin-status", ""),
        ("secret", "post", "", ""),
        ("secret", "post", "publish", "larch"),
        ("secret", "post", "publish", " "),
        ("secret", "nav_menu_item", "publish", ""),
        ("secret", "attachment", "inherit", ""),
        ("secret", "feedback", "publish", ""),
    ];
    for (prefix, declaration) in [
        ("wp", r#"xmlns:wp="http://wordpress.org/export/1.0/""#),
        ("wp", r#"xmlns:wp="http://wordpress.org/export/1.1/""#),
        ("w", r#"xmlns:w="https://wordpress.org/export/1.2/""#),
        ("wp", ""),
    ] {
        let item = |(number, (text, kind, status, password))| {
            format!(
                "<item><guid>{number}</guid><description>{text}</description>
                 <{prefix}:status><![CDATA[{status}]]></{prefix}:status>
                 <{prefix}:post_type>{kind}</{prefix}:post_type>
                 <{prefix}:post_password>{password}</{prefix}:post_password>
                 <{prefix}:comment><{prefix}:status>spam</{prefix}:status></{prefix}:comment></item>"
            )
        };
        let items: String = entries.into_iter().enumerate().map(item).collect();
        let export = format!("<rss {declaration}><channel>{items}</channel></rss>");
        check(&export, 2, 9, 3);
    }
}

fn atom(entries: &[(&str, String)]) -> String {
    let entry = |(number, (text, markers)): (usize, &(&str, String))| {
        format!("<entry><id>{number}</id>{markers}<content>{text}</content></entry>")
    };
    let entries: String = entries.iter().enumerate().map(entry).collect();
    format!(
        "<feed xmlns='http://www.w3.org/2005/Atom' xmlns:old='http://purl.org/atom/app#'
         xmlns:new='http://www.w3.org/2007/app' xmlns:b='http://schemas.google.com/blogger/2018'>
         {entries}</feed>"
    )
}

#[test]
fn blogger_backups() {
    let kind = |kind: &str| {
        format!(
            "<category scheme='http://schemas.google.com/g/2005#kind'
             term='http://schemas.google.com/blogger/2008/kind#{kind}'/>"
        )
    };
    let draft = |prefix: &str, value: &str| {
        let draft = format!("<{prefix}:draft>{value}</{prefix}:draft>");
        format!("<{prefix}:control>{draft}</{prefix}:control>") + &kind("post")
    };
    let entries = [
        ("public", kind("post")),
        ("public", kind("page")),
        ("public", draft("old", "no")),
        ("secret", draft("old", "yes")),
        ("secret", draft("new", "yes")),
        ("secret", kind("settings")),
        ("secret", kind("template")),
        ("secret", kind("comment")),
    ];
    check(&atom(&entries), 3, 2, 3);
}

#[test]
fn blogger_exports_from_google_takeout() {
    let markers = |kind: &str, status: &str, trashed: &str| {
        format!(
            "<b:type>{kind}</b:type><b:status>{status}</b:status><b:trashed>{trashed}</b:trashed>"
        )
    };
    let entries = [
        ("public", markers("POST", "LIVE", "")),
        ("public", markers("PAGE", "LIVE", "")),
        ("secret", markers("POST", "DRAFT", "")),
        ("secret", markers("POST", "SCHEDULED", "")),
        ("secret", markers("POST", "SOFT_TRASHED", "")),
        ("secret", markers("POST", "LIVE", "2024-01-01T00:00:00Z")),
        ("secret", markers("COMMENT", "LIVE", "")),
        ("secret", markers("COMMENT", "SPAM_COMMENT", "")),
    ];
    check(&atom(&entries), 2, 4, 2);
}

#[test]
fn private_posts_that_an_earlier_import_published_are_named() {
    let setup = Setup::new();
    let run = |status: &str| {
        let export = format!(
            "<rss xmlns:wp='http://wordpress.org/export/1.2/'><channel><title>Blog</title>
             <item><guid>1</guid><description>public</description></item>
             <item><guid>2</guid><description>secret</description>{status}</item></channel></rss>"
        );
        let source = Source::Pipe(&mut export.as_bytes());
        let report = import(&setup.home, NOW, source, Options::default(), &mut |_| {});
        report.unwrap().warnings.join("\n")
    };
    let draft = "<wp:status>draft</wp:status>";
    assert!(!run(draft).contains("earlier import"));
    run("");
    let account = setup.home.account().unwrap();
    let reader = setup.home.store().read().unwrap();
    let items = reader.timeline(account, None, 100).unwrap();
    let secret = items.iter().find(|item| item.text == "secret").unwrap();
    let command = format!("run: ourspace delete {}\n", secret.id);
    assert!(run(draft).contains(&command));
}
