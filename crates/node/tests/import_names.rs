//! How imports detect duplicate posts: IDs, feeds and dates.

use std::{fs, path::Path};

use ourspace_node::publishing::import::{Options, Report, Source, import};
use ourspace_protocol::{
    feed::{
        model::Item,
        pages::List,
        state::{FeedState as _, Span},
    },
    time::Millis,
};
use ourspace_testkit::signing::NOW;
use tempfile::TempDir;

use crate::setup::Setup;

const DATED: &str = "Mon, 24 Nov 2014 03:06:34 GMT";

struct Fixture {
    setup: Setup,
    folder: TempDir,
}

impl Fixture {
    fn new() -> Self {
        Self {
            setup: Setup::new(),
            folder: TempDir::new().unwrap(),
        }
    }

    fn import_from(&self, now: Millis, path: &Path) -> Report {
        import(
            &self.setup.home,
            now,
            Source::Path(path),
            Options::default(),
            &mut |_| {},
        )
        .unwrap()
    }

    fn import(&self, now: Millis, bytes: &str) -> Report {
        let path = self.folder.path().join("feed");
        fs::write(&path, bytes).unwrap();
        self.import_from(now, &path)
    }

    /// All posts, sorted by text.
    fn posts(&self) -> Vec<Item> {
        let reader = self.setup.home.store().read().unwrap();
        let feed = reader.feed(self.setup.account()).unwrap();
        let all = Span {
            after: None,
            until: None,
        };
        let mut items = feed.items(List::Posts, all).unwrap();
        items.sort_by(|a, b| a.text.cmp(&b.text));
        items
    }

    fn texts(&self) -> Vec<String> {
        self.posts().into_iter().map(|item| item.text).collect()
    }
}

fn rss(head: &str, items: &str) -> String {
    format!("<?xml version=\"1.0\"?><rss version=\"2.0\"><channel>{head}{items}</channel></rss>")
}

fn item(guid: &str, text: &str, date: &str) -> String {
    let date = match date {
        "" => String::new(),
        date => format!("<pubDate>{date}</pubDate>"),
    };
    format!(
        "<item><guid isPermaLink='false'>{guid}</guid><description>{text}</description>{date}</item>"
    )
}

fn counts(report: &Report) -> [u64; 3] {
    [report.added, report.updated, report.skipped]
}

#[test]
fn undated_duplicate_keeps_original_date() {
    // Twice in one source, in either order.
    for turned in [false, true] {
        let fixture = Fixture::new();
        let mut both = [item("1", "dated", DATED), item("1", "dated", "")];
        if turned {
            both.reverse();
        }
        assert_eq!(
            counts(&fixture.import(NOW, &rss("", &both.concat()))),
            [1, 0, 1]
        );
        assert_eq!(fixture.texts(), ["dated"]);
        assert_eq!(fixture.posts()[0].date, 1_416_798_394_000);
    }
    // In two sources.
    let fixture = Fixture::new();
    fixture.import(NOW, &rss("", &item("1", "text", DATED)));
    let same = fixture.import(NOW + 1_000, &rss("", &item("1", "text", "")));
    assert_eq!(counts(&same), [0, 0, 1]);
    let other = fixture.import(NOW + 2_000, &rss("", &item("1", "new text", "")));
    assert_eq!(counts(&other), [0, 1, 0]);
    let post = fixture.posts().remove(0);
    assert_eq!(
        (post.text.as_str(), post.date),
        ("new text", 1_416_798_394_000)
    );
    let again = fixture.import(NOW + 3_000, &rss("", &item("1", "new text", "")));
    assert_eq!(counts(&again), [0, 0, 1]);
}

#[test]
fn bare_guids_are_scoped_to_their_feed() {
    const ATOM: &str = "http://www.w3.org/2005/Atom";
    let fixture = Fixture::new();
    let feeds = [
        rss("<title>A</title>", &item("1", "of a title", DATED)),
        rss("<title>B</title>", &item("1", "of another title", DATED)),
        rss(
            "<title>A</title><link>https://x.example/a/</link>",
            &item("1", "of a page", DATED),
        ),
        rss(
            "<title>A</title><link>https://x.example/b</link>",
            &item("1", "of another page", DATED),
        ),
        // A feed's metadata may follow its posts.
        rss(
            &item("1", "of a feed", DATED),
            &format!(
                "<link>https://x.example/a/</link><atom:link xmlns:atom='{ATOM}' rel='self' href='https://x.example/a.xml'/>"
            ),
        ),
        r#"{"version":"https://jsonfeed.org/version/1","items":[{"id":"1","content_text":"of JSON","date_published":"2014-01-01"}],
            "title":"A","home_page_url":"https://x.example/a/","feed_url":"https://x.example/a.json"}"#
            .to_owned(),
        format!(
            "<feed xmlns='{ATOM}'><id>urn:x:1</id><title>A</title><entry><id>1</id><content>of Atom</content><published>2014-01-01</published></entry></feed>"
        ),
    ];
    for feed in &feeds {
        assert_eq!(counts(&fixture.import(NOW, feed)), [1, 0, 0], "{feed}");
    }
    assert_eq!(fixture.posts().len(), feeds.len());
    // Importing the same feed from another path adds nothing.
    for (at, feed) in feeds.iter().enumerate() {
        let path = fixture.folder.path().join(format!("moved/{at}/other.name"));
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, feed).unwrap();
        let report = fixture.import_from(NOW + 1_000, &path);
        assert_eq!(counts(&report), [0, 0, 1], "{feed}");
    }
    // A site that moves to HTTPS is the same site.
    let moved = feeds[2].replace("https:", "http:");
    assert_eq!(counts(&fixture.import(NOW + 1_000, &moved)), [0, 0, 1]);
}

#[test]
fn url_guids_are_deduplicated_across_feeds() {
    let fixture = Fixture::new();
    for (title, added) in [("A", 1), ("B", 0)] {
        let feed = rss(
            &format!("<title>{title}</title>"),
            &item("https://x.example/1", "text", DATED),
        );
        assert_eq!(fixture.import(NOW, &feed).added, added);
    }
}

#[test]
fn replies_resolve_parents_by_bare_guid() {
    let fixture = Fixture::new();
    let entry = |id: &str, more: &str| {
        format!(
            "<entry><id>{id}</id><content>{id}</content><published>2024-01-01</published>{more}</entry>"
        )
    };
    fixture.import(
        NOW,
        &format!(
            "<feed xmlns='http://www.w3.org/2005/Atom' xmlns:thr='http://purl.org/syndication/thread/1.0'>{}{}<title>T</title></feed>",
            entry("2", "<thr:in-reply-to ref='1'/>"),
            entry("1", ""),
        ),
    );
    let posts = fixture.posts();
    let answered = posts[1].about.as_ref().unwrap().target.to_string();
    assert!(answered.ends_with(&posts[0].id.to_string()), "{answered}");
}

#[test]
fn dates_before_1970_are_clamped_with_warning() {
    let fixture = Fixture::new();
    let old = "Thu, 01 Jan 1931 00:00:00 GMT";
    let feed = rss(
        "",
        &[
            item("1", "a", old),
            item("2", "b", old),
            item("3", "c", "Thu, 01 Jan 1970 00:00:00 GMT"),
        ]
        .concat(),
    );
    let report = fixture.import(NOW, &feed);
    assert_eq!(
        report.warnings,
        ["2 posts had a date before 1970, which feeds do not support: changed to 1970-01-01"]
    );
    assert_eq!(fixture.posts()[0].date, 0);
}
