//! The episodes of podcasts that are followed as web feeds.

use std::sync::atomic::Ordering;

use futures::executor::block_on;
use ourspace_node::{
    publishing::verify,
    sync::{
        mirror::evict,
        webfeeds::{self, CHAPTERS, Chapter, WebFeedOptions},
    },
};
use ourspace_testkit::signing::NOW;

use crate::{
    hosts::{Answer, Hosts, item, rss, sound},
    setup::Setup,
    webfeeds::{MINUTE, URL, follow, poll, row, texts, timeline},
};

fn episode(n: u32) -> String {
    let file =
        format!("<enclosure url='https://cdn.example/{n}.wav' type='audio/wav' length='9'/>");
    item(n, "an episode").replace("</item>", &(file + "</item>"))
}

#[test]
fn the_newest_episodes_are_fetched_and_older_ones_stay_links() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let account = follow(&setup, URL);
    for n in 1..=6 {
        hosts.page(&format!("https://cdn.example/{n}.wav"), sound(n as u8));
    }
    let five: String = (1..=5).map(episode).collect();
    hosts.page(URL, rss(&five));
    let polled = poll(&setup, &hosts, NOW);
    assert_eq!((polled.posts, polled.episodes), (5, 3));
    let attached = |setup: &Setup| {
        let hits = timeline(setup).hits.into_iter();
        hits.map(|hit| hit.item.attachments.len())
            .collect::<Vec<_>>()
    };
    assert_eq!(attached(&setup), [1, 1, 1, 0, 0]);
    assert!(
        texts(&setup)
            .iter()
            .all(|text| text.contains("https://cdn.example/"))
    );
    assert!(timeline(&setup).hits.iter().all(|hit| hit.item.edits == 0));
    let used = |setup: &Setup| {
        let reader = setup.home.store().read().unwrap();
        reader.media_bytes(account).unwrap()
    };
    let three = used(&setup);
    // Nothing is fetched twice, and an edit at the source keeps the file.
    let edited = five.replace("an episode", "a good episode");
    hosts.page(URL, rss(&edited));
    let polled = poll(&setup, &hosts, NOW + 9 * 60 * MINUTE);
    assert_eq!((polled.posts, polled.episodes), (5, 0));
    assert_eq!(attached(&setup), [1, 1, 1, 0, 0]);
    assert_eq!(used(&setup), three);
    // With a quota of three episodes, the sixth evicts the oldest.
    let options = WebFeedOptions {
        quota: Some(three + 100),
        ..WebFeedOptions::default()
    };
    webfeeds::follow(&setup.home, NOW, URL, options).unwrap();
    hosts.page(URL, rss(&(edited + &episode(6))));
    let polled = poll(&setup, &hosts, NOW + 24 * 60 * MINUTE);
    assert_eq!((polled.posts, polled.episodes), (1, 1));
    assert!(used(&setup) <= three + 100, "{} of {three}", used(&setup));
    // The store is still valid, and all of the space can be reclaimed.
    let report = verify::home(&setup.home, NOW, &mut || {}).unwrap();
    assert!(report.valid, "{:?}", report.errors);
    assert!(evict(&setup.home, 0, &|_| 0).unwrap() > 0);
    webfeeds::unfollow(&setup.home, NOW, URL).unwrap();
    assert_eq!(setup.home.store().read().unwrap().kept().unwrap().bytes, 0);
}

#[test]
fn episode_chapters_are_imported() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    follow(&setup, URL);
    let parts = "<psc:chapters xmlns:psc='http://podlove.org/simple-chapters' version='1.2'>\
        <psc:chapter start='00:00:00' title='Hello'/><psc:chapter start='1:30.5' title='News'/></psc:chapters>";
    let file =
        "<podcast:chapters url='https://blog.example/2.json' type='application/json+chapters'/>";
    let with = |n, more: &str| episode(n).replace("</item>", &format!("{more}</item>"));
    let both = with(1, parts) + &with(2, file);
    hosts.page(URL, rss(&both));
    let said = r#"{"version":"1.2.0","chapters":[{"startTime":7,"title":"Seven"}]}"#;
    hosts.page("https://blog.example/2.json", said);
    for n in [1, 2] {
        hosts.page(&format!("https://cdn.example/{n}.wav"), sound(n));
    }
    assert_eq!(poll(&setup, &hosts, NOW).episodes, 2);
    let known = || -> Vec<String> {
        let hits = timeline(&setup).hits.into_iter();
        let all = hits.flat_map(|hit| Chapter::read(&hit.item.more[CHAPTERS]));
        all.map(|one| format!("{} {}", one.start, one.title))
            .collect()
    };
    let expected = ["7 Seven", "0 Hello", "90.5 News"];
    assert_eq!(known(), expected);
    // Chapters survive an edit at the source.
    hosts.page(URL, rss(&both.replace("an episode", "a good episode")));
    assert_eq!(poll(&setup, &hosts, NOW + 9 * 60 * MINUTE).posts, 2);
    assert_eq!(known(), expected);
}

#[test]
fn failed_episode_downloads_are_retried() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let account = follow(&setup, URL);
    let answer = Answer {
        status: 200,
        body: rss(&episode(1)).into_bytes(),
        etag: Some("\"1\""),
        ..Answer::default()
    };
    hosts.say(URL, answer);
    // A pending episode is not lost if the node exits before downloading it.
    let polled = block_on(webfeeds::poll(&setup.home, &hosts, (account, NOW))).unwrap();
    assert!(polled.has_episodes());
    assert_eq!(row(&setup, account).etag, None);
    assert_eq!(poll(&setup, &hosts, row(&setup, account).next).episodes, 0);
    assert_eq!(row(&setup, account).etag, None);
    assert!(row(&setup, account).error.unwrap().contains("episode"));
    hosts.page("https://cdn.example/1.wav", sound(1));
    let polled = poll(&setup, &hosts, NOW + 9 * 60 * MINUTE);
    assert_eq!((polled.posts, polled.episodes), (0, 1));
    assert_eq!(row(&setup, account).etag.as_deref(), Some("\"1\""));
    assert_eq!(row(&setup, account).error, None);
    // A file that is not audio is neither stored nor retried.
    hosts.page("https://cdn.example/2.wav", "this is a page");
    hosts.page(URL, rss(&episode(2)));
    let polled = poll(&setup, &hosts, NOW + 24 * 60 * MINUTE);
    assert_eq!((polled.posts, polled.episodes), (1, 0));
}

#[test]
fn over_quota_episode_is_not_repeatedly_downloaded() {
    let setup = Setup::new();
    let hosts = Hosts::default();
    let options = WebFeedOptions {
        quota: Some(sound(1).len() as u64 - 1),
        ..WebFeedOptions::default()
    };
    webfeeds::follow(&setup.home, NOW, URL, options).unwrap();
    hosts.page("https://cdn.example/1.wav", sound(1));
    hosts.page("https://cdn.example/2.wav", "this is a page");
    let mut given = "this is a page".len() as u64;
    for (times, more) in ["", " ", "  "].into_iter().enumerate() {
        let page = rss(&(episode(1) + &episode(2) + more));
        given += page.len() as u64;
        hosts.page(URL, page);
        let later = NOW + times as u64 * 9 * 60 * MINUTE;
        assert_eq!(poll(&setup, &hosts, later).episodes, 0);
    }
    assert_eq!(hosts.given.load(Ordering::SeqCst), given);
}
