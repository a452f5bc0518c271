//! Web feeds in the timeline.

use std::{sync::atomic::Ordering, time::Duration};

use crate::{
    hosts::{Answer, Hosts, item, rss},
    setup::Setup,
};
use futures::executor::block_on;
use ourspace_node::{
    publishing::compose,
    sync::{
        mirror::Quotas,
        webfeeds::{self, WebFeedError, WebFeedOptions},
    },
};
use ourspace_protocol::{
    account::Account,
    feed::{model::Followee, state::FeedState as _},
    limits,
};
use ourspace_store::{Search, Timeline, WebFeed};
use ourspace_testkit::signing::NOW;

pub(crate) const MINUTE: u64 = 60_000;
pub(crate) const URL: &str = "https://blog.example/feed";

/// Totals from polling all due feeds.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Polled {
    pub(crate) posts: u64,
    pub(crate) episodes: u64,
    pub(crate) failed: u64,
}

pub(crate) fn poll(setup: &Setup, hosts: &Hosts, now: u64) -> Polled {
    let mut all = Polled::default();
    for account in webfeeds::due(&setup.home, now).unwrap() {
        let polled = block_on(webfeeds::poll(&setup.home, hosts, (account, now))).unwrap();
        all.posts += polled.posts;
        all.failed += u64::from(polled.failed);
        let came = webfeeds::episodes(&setup.home, hosts, Quotas::default(), polled);
        all.episodes += block_on(came).unwrap();
    }
    all
}

pub(crate) fn follow(setup: &Setup, url: &str) -> Account {
    webfeeds::follow(&setup.home, NOW, url, WebFeedOptions::default()).unwrap()
}

pub(crate) fn row(setup: &Setup, account: Account) -> WebFeed {
    setup
        .home
        .store()
        .read()
        .unwrap()
        .web_feed(account)
        .unwrap()
        .unwrap()
}

pub(crate) fn timeline(setup: &Setup) -> Timeline {
    let reader = setup.home.store().read().unwrap();
    reader.home_timeline(setup.account(), None, 100).unwrap()
}

pub(crate) fn texts(setup: &Setup) -> Vec<String> {
    timeline(setup)
        .hits
        .into_iter()
        .map(|hit| hit.item.text)
        .collect()
}

#[test]
fn polled_posts_appear_once_in_timeline_and_search() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let account = follow(&setup, URL);
    assert_eq!(account, webfeeds::account(URL));
    let evil = "Hello <b>you</b><script>alert(1)</script> <a href='javascript:x'>click</a>";
    let answer = Answer {
        status: 200,
        body: rss(&(item(1, evil) + &item(2, "unusualword"))).into_bytes(),
        etag: Some("\"1\""),
        ..Answer::default()
    };
    hosts.say(URL, answer);
    let polled = poll(&setup, &hosts, NOW);
    assert_eq!(
        polled,
        Polled {
            posts: 2,
            ..Polled::default()
        }
    );
    assert_eq!(texts(&setup), ["unusualword", "Hello **you** click"]);
    let reader = setup.home.store().read().unwrap();
    let search = Search {
        query: "unusualword",
        account: None,
        from: None,
        limit: 9,
    };
    let found = reader.search(&search).unwrap();
    assert_eq!((found.hits.len(), found.hits[0].account), (1, account));
    let profile = reader.feed(account).unwrap().profile().unwrap();
    assert_eq!(profile.display_name.value, "A Blog");
    drop(reader);
    // The next poll follows the feed's two-hour TTL and finds no change.
    let next = row(&setup, account).next;
    assert!((120 * MINUTE..133 * MINUTE).contains(&(next - NOW)));
    assert_eq!(poll(&setup, &hosts, NOW + MINUTE), Polled::default());
    assert_eq!(hosts.asked.load(Ordering::SeqCst), 1, "it was not due");
    assert_eq!(poll(&setup, &hosts, next), Polled::default());
    assert_eq!(hosts.asked.load(Ordering::SeqCst), 2);
    // Even without an ETag, unchanged posts are skipped; an edit adds a version.
    hosts.page(
        URL,
        rss(&(item(1, "edited") + &item(2, "unusualword") + &item(3, "third"))),
    );
    let polled = poll(&setup, &hosts, NOW + 9 * 60 * MINUTE);
    assert_eq!(polled.posts, 2);
    assert_eq!(texts(&setup), ["third", "unusualword", "edited"]);
    let polled = poll(&setup, &hosts, NOW + 24 * 60 * MINUTE);
    assert_eq!(polled, Polled::default());
    assert_eq!(timeline(&setup).hits.len(), 3);
    // The source reverts the post to its earlier text.
    hosts.page(URL, rss(&(item(1, evil) + &item(2, "unusualword"))));
    assert_eq!(poll(&setup, &hosts, NOW + 48 * 60 * MINUTE).posts, 1);
    assert_eq!(texts(&setup)[2], "Hello **you** click");
}

#[test]
fn undated_posts_keep_first_assigned_date() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    follow(&setup, URL);
    hosts.page(
        URL,
        rss("<item><guid>x1</guid><description>undated</description></item>"),
    );
    assert_eq!(poll(&setup, &hosts, NOW).posts, 1);
    let date = timeline(&setup).hits[0].item.date;
    assert!(date <= NOW && date > NOW - MINUTE);
    assert_eq!(poll(&setup, &hosts, NOW + 9 * 60 * MINUTE).posts, 0);
    assert_eq!(timeline(&setup).hits[0].item.date, date);
}

#[test]
fn feed_is_discovered_from_page_and_redirects_are_saved() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let account = follow(&setup, "https://blog.example");
    let page = "<!doctype html><html><head><title>x</title><link rel=alternate \
        type=application/rss+xml href=/feed></head><p>&nbsp;<br>welcome";
    hosts.page("https://blog.example/", page);
    hosts.page(URL, rss(&item(1, "found")));
    assert_eq!(poll(&setup, &hosts, NOW).posts, 1);
    assert_eq!(row(&setup, account).at, URL);
    let new = "https://new.example/feed";
    let answer = Answer {
        status: 200,
        body: rss(&item(2, "moved")).into_bytes(),
        moved: Some(new),
        ..Answer::default()
    };
    hosts.say(URL, answer);
    assert_eq!(poll(&setup, &hosts, NOW + 9 * 60 * MINUTE).posts, 1);
    let known = row(&setup, account);
    assert_eq!(
        (known.at.as_str(), known.url.as_str()),
        (new, "https://blog.example/")
    );
}

#[test]
fn failing_feeds_back_off_and_gone_feeds_stop_polling() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let account = follow(&setup, URL);
    let mut now = NOW;
    let mut waits = Vec::new();
    for body in [
        "",
        "not a feed",
        "<rss><channel>",
        "PK\u{3}\u{4}",
        "{\"a\":",
    ] {
        hosts.page(URL, body);
        let polled = poll(&setup, &hosts, now);
        assert_eq!((polled.failed, polled.posts), (1, 0), "{body}");
        let known = row(&setup, account);
        assert!(known.error.is_some());
        waits.push((known.next - now) / MINUTE);
        now = known.next;
    }
    assert!(waits.windows(2).all(|pair| pair[0] < pair[1]), "{waits:?}");
    let busy = Answer {
        status: 503,
        wait: Some(Duration::from_secs(2 * 24 * 3600)),
        ..Answer::default()
    };
    hosts.say(URL, busy);
    assert_eq!(poll(&setup, &hosts, now).failed, 1);
    let known = row(&setup, account);
    assert!(known.next - now >= 2 * 24 * 60 * MINUTE && known.failures == 6);
    // The feed recovers.
    now = known.next;
    hosts.page(URL, rss(&item(1, "back")));
    assert_eq!(poll(&setup, &hosts, now).failed, 0);
    let known = row(&setup, account);
    assert_eq!((known.failures, known.error), (0, None));
    // Then it is permanently gone.
    now = known.next;
    hosts.say(
        URL,
        Answer {
            status: 410,
            ..Answer::default()
        },
    );
    poll(&setup, &hosts, now);
    assert!(row(&setup, account).gone);
    let response = hosts.asked.load(Ordering::SeqCst);
    assert_eq!(
        poll(&setup, &hosts, now + 1_000_000 * MINUTE),
        Polled::default()
    );
    assert_eq!(hosts.asked.load(Ordering::SeqCst), response);
    assert_eq!(texts(&setup), ["back"]);
}

#[test]
fn http_charset_applies_when_feed_declares_none() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let account = follow(&setup, URL);
    let page = rss(&item(1, "Café")).replace("A Blog", "Tom &amp;#8217;n&amp;#8217; Jerry");
    let answer = Answer {
        status: 200,
        body: page.chars().map(|input| input as u8).collect(),
        charset: Some("ISO-8859-1"),
        ..Answer::default()
    };
    hosts.say(URL, answer);
    assert_eq!(poll(&setup, &hosts, NOW).posts, 1);
    let reader = setup.home.store().read().unwrap();
    assert_eq!(reader.timeline(account, None, 1).unwrap()[0].text, "Café");
    let who = reader.feed(account).unwrap().profile().unwrap();
    assert_eq!(who.display_name.value, "Tom \u{2019}n\u{2019} Jerry");
}

#[test]
fn public_follows_are_listed_and_restored_from_follow_list() {
    let setup = Setup::new();
    let account = follow(&setup, URL);
    let listed = |setup: &Setup| {
        let reader = setup.home.store().read().unwrap();
        let follows = reader.feed(setup.account()).unwrap().follows().unwrap();
        let row = follows.get(&Followee::Feed(URL.to_owned())).cloned();
        row.is_some_and(|row| row.value.following)
    };
    assert!(listed(&setup));
    let view = webfeeds::list_all(&setup.home).unwrap();
    assert_eq!(
        (view.len(), view[0].quiet, view[0].account),
        (1, false, account)
    );
    // Simulate a restore: the follow is in the public list but not stored locally.
    let forgotten: Result<(), ourspace_store::StoreError> =
        setup.home.store().write(|writer| writer.forget(account));
    forgotten.unwrap();
    assert!(webfeeds::reconcile(&setup.home, NOW + 5).unwrap());
    assert!(!webfeeds::reconcile(&setup.home, NOW + 6).unwrap());
    assert_eq!(row(&setup, account).next, NOW + 5);
    // Switch to a quiet follow: unlisted but still followed.
    let quiet = WebFeedOptions {
        quiet: true,
        ..WebFeedOptions::default()
    };
    webfeeds::follow(&setup.home, NOW + 10, URL, quiet).unwrap();
    assert!(!listed(&setup) && !webfeeds::reconcile(&setup.home, NOW + 20).unwrap());
    assert!(webfeeds::list_all(&setup.home).unwrap()[0].quiet);
    webfeeds::unfollow(&setup.home, NOW + 30, URL).unwrap();
    let again = webfeeds::unfollow(&setup.home, NOW + 31, URL);
    assert!(matches!(again, Err(WebFeedError::Unknown(_))));
    for url in ["blog.example", "ftp://a.example/"] {
        let refused = webfeeds::follow(&setup.home, NOW, url, quiet);
        assert!(matches!(refused, Err(WebFeedError::Address(_))), "{url}");
    }
}

#[test]
fn malicious_feed_items_are_sanitized_and_bounded() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let account = follow(&setup, URL);
    let long = "x".repeat(3 * limits::TEXT_BYTES);
    let title = "t".repeat(5000);
    let own = setup.account();
    let items = [
        format!("<item><guid>1</guid><title>{title}</title><description>{long}</description></item>"),
        format!("<item><guid>ourspace:{own}/aaaaaaaaaaaaaaaa</guid><description>as you</description></item>"),
        "<item><guid>2</guid><pubDate>Mon, 01 Jan 2999 00:00:00 GMT</pubDate>\
         <description>from the future</description></item>".to_owned(),
        "<item><guid>3</guid><description>&lt;img src=x onerror=alert(1)&gt; hi</description></item>"
            .to_owned(),
    ];
    hosts.page(URL, rss(&items.concat()));
    assert_eq!(poll(&setup, &hosts, NOW).failed, 0);
    for hit in timeline(&setup).hits {
        assert_eq!(hit.account, account, "nothing comes under another's name");
        assert!(hit.item.date <= NOW && hit.item.text.len() <= limits::TEXT_BYTES);
        assert!(!hit.item.text.contains("onerror"));
    }
    let reader = setup.home.store().read().unwrap();
    assert_eq!(reader.counts(own).unwrap().posts, 0);
}

#[test]
fn domain_with_signed_record_resolves_to_account() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let author = Setup::of("author");
    let account = author.account();
    let whom = Followee::Account(setup.account());
    compose::follow(&author.home, NOW, &whom, None).unwrap();
    let heads = author.home.store().read().unwrap().heads(account).unwrap();
    let record = heads.newest().unwrap().get().to_bytes();
    let page = "https://ada.example/";
    let at = "https://ada.example/feed.xml";
    hosts.page(
        page,
        "<link rel='alternate' type='application/rss+xml' href='feed.xml'>",
    );
    hosts.page(
        at,
        rss("").replace("<rss", "<rss xmlns:os='urn:ourspace:feed:1'"),
    );
    // Without a record it is an ordinary web feed.
    let web = follow(&setup, at);
    assert_eq!(poll(&setup, &hosts, NOW).failed, 0);
    webfeeds::unfollow(&setup.home, NOW, at).unwrap();
    hosts.page(
        "https://ada.example/.well-known/ourspace/record.cbor",
        record,
    );
    let options = WebFeedOptions {
        text_only: true,
        ..WebFeedOptions::default()
    };
    webfeeds::follow(&setup.home, NOW, page, options).unwrap();
    assert_eq!(poll(&setup, &hosts, NOW), Polled::default());
    let reader = setup.home.store().read().unwrap();
    let followed = reader.follow(account).unwrap().unwrap();
    assert!(followed.text_only && !followed.quiet);
    assert_eq!(reader.locations().unwrap()[&account].urls, [page]);
    assert_eq!(reader.web_feeds().unwrap().len(), 0, "{web}");
}
