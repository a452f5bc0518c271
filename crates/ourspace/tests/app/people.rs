//! Follows, mutes, lists and public block lists in the web app.

use std::{
    fs,
    io::{Read as _, Write as _},
    net::TcpListener,
    sync::mpsc,
    thread,
    time::Duration,
};

use crate::support::Shell;
use crate::{
    nodes::{Node, until},
    served::{Guest, Program, after, sound},
};
use ourspace_testkit::web_host::WebHost;
use serde_json::json;

#[test]
fn bookmarks_and_mutes_apply_locally() {
    let author = Node::in_process(Shell::new());
    let reader = Node::in_process(Shell::new());
    let guest = Guest::enter(&reader.app);
    guest.follow(&author.shell);
    author.post(&["A spoiler, and more"]);
    until("the post", || guest.page("/").contains("A spoiler"));
    let post = after(&guest.page("/"), "data-post=\"").to_owned();
    let button = |what: &str| guest.send(what, &[("item", &post), ("back", "/")]).status;
    assert_eq!(button("/do/bookmark"), 303);
    assert!(guest.page("/bookmarks").contains("A spoiler"));
    assert_eq!(button("/do/unbookmark"), 303);
    assert!(!guest.page("/bookmarks").contains("A spoiler"));
    let shown = || guest.page("/").contains("A spoiler");
    guest.send("/settings/muted", &[("what", "Spoiler")]);
    assert!(!shown());
    guest.send("/settings/muted", &[("what", "spoiler"), ("again", "1")]);
    assert!(shown());
    assert_eq!(button("/do/hide"), 303);
    assert!(!shown());
    let again = format!("post:{post}");
    assert!(guest.page("/settings?tab=preferences").contains(&again));
    guest.send("/settings/muted", &[("what", &again), ("again", "1")]);
    assert!(shown());
    let whom = [
        ("account", author.account.as_str()),
        ("days", "7"),
        ("back", "/"),
    ];
    // A mute also hides reposts of the account's posts.
    let friend = Node::in_process(Shell::new());
    friend.follow(&author.account, &author);
    friend.post(&["--repost", &format!("ourspace:{post}")]);
    guest.follow(&friend.shell);
    until("the repost", || {
        guest.page("/").matches("A spoiler").count() == 2
    });
    guest.send("/do/mute", &whom);
    assert!(
        !shown()
            && guest
                .page("/settings?tab=preferences")
                .contains(&author.account)
    );
    guest.send("/do/unmute", &whom[..1]);
    assert!(shown());
    guest.send("/do/block", &whom[..1]);
    assert!(!shown() && !guest.page("/people").contains(&author.account));
}

#[test]
fn accounts_followed_by_friends_are_suggested() {
    let friend = Node::in_process(Shell::new());
    let reader = Node::in_process(Shell::new());
    let stranger = "0x52908400098527886E0F7030069857D2E4169EE7";
    let words = ["follow", stranger, "--title", "Cara"];
    friend.shell.run(&words).ok();
    let guest = Guest::enter(&reader.app);
    let link = friend.shell.json(&["whoami"])["link"].clone();
    guest.send("/people", &[("whom", link.as_str().unwrap())]);
    until("the suggestion", || guest.page("/people").contains("Cara"));
    let page = guest.page(&format!("/at/{stranger}?tab=followers"));
    assert!(page.contains(&format!("/at/{}", friend.account)), "{page}");
    let page = guest.page(&format!("/at/{}", friend.account));
    assert!(page.contains(">1 following<"), "{page}");
    let program = Program::new(&guest, &[("name", "r")]);
    let get = |path: &str| program.json(&format!("GET /api/v1{path}"), "", "");
    let cara = json!({ "account": stranger, "friends": 1, "friend": friend.account });
    assert_eq!(get("/suggestions"), json!({ "suggestions": [cara] }));
    let followers = get(&format!("/accounts/{stranger}/followers"));
    assert_eq!(followers, json!({ "followers": [friend.account] }));
    // Followed accounts are no longer suggested.
    guest.send("/do/follow", &[("account", stranger), ("back", "/people")]);
    assert!(!guest.page("/people").contains("Cara"));
}

#[test]
fn lists_filter_timeline_and_catch_up_shows_missed_posts() {
    let author = Node::in_process(Shell::new());
    let reader = Node::in_process(Shell::new());
    let guest = Guest::enter(&reader.app);
    guest.follow(&author.shell);
    author.post(&["For the list"]);
    until("the post", || guest.page("/").contains("For the list"));
    let lists = [
        ("account", author.account.as_str()),
        ("new", "Friends & co"),
    ];
    assert_eq!(guest.send("/lists", &lists).status, 303);
    assert!(guest.page("/").contains("/?list=Friends+%26+co"));
    assert!(guest.page("/?list=Friends+%26+co").contains("For the list"));
    assert_eq!(guest.get("/?list=nobody").status, 404);
    assert!(guest.page("/catch-up").contains("For the list"));
    // Leaving the timeline does not clear the digest; only catching up does.
    let newest = after(&guest.page("/"), "data-post=\"").to_owned();
    assert_eq!(guest.send("/read", &[("newest", &newest)]).status, 204);
    assert!(guest.page("/catch-up").contains("For the list"));
    guest.catch_up();
    assert!(!guest.page("/catch-up").contains("For the list"));
    author.post(&["Something new"]);
    until("the news", || {
        guest.page("/catch-up").contains("Something new")
    });
    let page = guest.page("/");
    assert!(
        page.find("Something new") < page.find("id=\"read\""),
        "{page}"
    );
    // A list with no members disappears.
    assert_eq!(guest.send("/lists", &lists[..1]).status, 303);
    assert!(!guest.page("/").contains("list=Friends"));
}

#[test]
fn subscribed_moderation_list_hides_replies() {
    let judge = Node::in_process(Shell::new());
    let stranger = Node::in_process(Shell::new());
    let reader = Node::in_process(Shell::new());
    let guest = Guest::enter(&reader.app);
    guest.follow(&judge.shell);
    stranger.shell.run(&["profile", "--name", "Spammer"]).ok();
    // An unknown account replies to the block list's author, and the reader sees it.
    judge.post(&["A quiet day"]);
    until("the post", || guest.page("/").contains("A quiet day"));
    let post = after(&guest.page("/"), "data-post=\"").to_owned();
    stranger.follow(&judge.account, &judge);
    stranger.post(&["--reply-to", &format!("ourspace:{post}"), "Buy my pills"]);
    let thread = || guest.page(&format!("/at/{post}"));
    until("the answer", || thread().contains("Buy my pills"));
    assert!(!thread().contains("Hidden by"));
    let other = Guest::enter(&judge.app);
    let row = [
        ("account", stranger.account.as_str()),
        ("reason", "sells pills"),
    ];
    assert_eq!(other.send("/advise", &row).status, 303);
    assert_eq!(
        guest
            .send("/do/subscribe", &[("account", &judge.account)])
            .status,
        303
    );
    until("the advice", || thread().contains("sells pills"));
    // The block list entry is not shown as a post, and can be overridden.
    assert!(!guest.page("/").contains("sells pills"));
    let page = guest.page(&format!("/at/{}", stranger.account));
    assert!(page.contains("sells pills") && page.contains("/do/show-anyway"));
    guest.send("/do/show-anyway", &row[..1]);
    assert!(!thread().contains("sells pills"));
    // The settings list subscriptions and overrides, and can undo both.
    let settings = guest.page("/settings?tab=preferences");
    assert!(settings.contains("/do/unsubscribe") && settings.contains("/do/show-by-advice"));
    guest.send("/do/show-by-advice", &row[..1]);
    assert!(thread().contains("sells pills"));
    guest.send("/do/unsubscribe", &[("account", &judge.account)]);
    assert!(
        !guest
            .page("/settings?tab=preferences")
            .contains("/do/unsubscribe")
    );
}

#[test]
fn api_publishes_moderation_lists_subscribes_and_blocks() {
    let judge = Node::in_process(Shell::new());
    let reader = Node::in_process(Shell::new());
    let guests = [&judge, &reader].map(|node| Guest::enter(&node.app));
    let token = |guest| Program::new(guest, &[("name", "w"), ("writes", "1")]);
    let [judges, readers] = guests.each_ref().map(token);
    let treat = |by: &Program<'_>, whom: &str, how: &str| {
        by.call(&format!("PATCH /api/v1/moderation/{whom}"), "", how)
            .status
    };
    let seen = |what: &str| readers.json("GET /api/v1/moderation", "", "")[what].clone();
    let spammer = "0x52908400098527886E0F7030069857D2E4169EE7";
    assert_eq!(treat(&judges, spammer, r#"{"advice": "sells pins"}"#), 204);
    assert_eq!(treat(&judges, spammer, r#"{"advice": "sells pills"}"#), 204);
    let published = guests[0].page("/api/v1/timeline");
    assert!(published.contains("sells pills") && !published.contains("sells pins"));
    let subscribe = || treat(&readers, &judge.account, r#"{"subscribed": true}"#);
    assert_eq!(subscribe(), 422, "not followed");
    reader.follow(&judge.account, &judge);
    assert_eq!(subscribe(), 204);
    let what = format!("ourspace:{spammer}");
    let row = json!([{ "what": what, "by": judge.account, "reason": "sells pills" }]);
    until("the advice", || seen("hidden") == row);
    treat(&readers, spammer, r#"{"exempt": true}"#);
    assert_eq!(seen("hidden"), json!([]));
    treat(&readers, spammer, r#"{"exempt": false, "blocked": true}"#);
    assert_eq!((seen("hidden"), seen("blocked")), (row, json!([spammer])));
    treat(&readers, spammer, r#"{"blocked": false}"#);
    assert_eq!(seen("blocked"), json!([]));
    assert_eq!(treat(&judges, spammer, r#"{"advice": null}"#), 204);
    until("its end", || seen("hidden") == json!([]));
    assert_eq!(treat(&judges, &judge.account, r#"{"blocked": true}"#), 422);
}

#[test]
fn podcast_episode_is_playable() {
    let folder = tempfile::tempdir().unwrap();
    let host = WebHost::start(folder.path()).unwrap();
    let feed = format!(
        "<rss version=\"2.0\"><channel><title>Radio</title><item><guid>1</guid><title>First</title>\
         <description>At 0:05 it begins</description><pubDate>Mon, 07 Dec 2026 08:00:00 GMT</pubDate>\
         <psc:chapters xmlns:psc=\"http://podlove.org/simple-chapters\"><psc:chapter start=\"0:01\" title=\"One\"/></psc:chapters>\
         <enclosure url=\"{}first.wav\" type=\"audio/wav\" length=\"1\"/></item></channel></rss>",
        host.url
    );
    fs::write(folder.path().join("feed.xml"), feed).unwrap();
    fs::write(folder.path().join("first.wav"), sound()).unwrap();
    let reader = Node::in_process(Shell::new());
    let guest = Guest::enter(&reader.app);
    let url = format!("{}feed.xml", host.url);
    reader.shell.run(&["follow", &url, "--private"]).ok();
    let player = "<audio controls preload=\"none\" src=\"";
    until("the episode", || guest.page("/").contains(player));
    let media = after(&guest.page("/"), player).to_owned();
    let part = guest.ask(&format!("GET {media}"), &["Range: bytes=0-3"], b"");
    assert_eq!((part.status, &part.body[..]), (206, &b"RIFF"[..]));
    assert!(
        guest
            .page("/")
            .contains("<li><span>0:01</span> <span dir=\"auto\">One</span>")
    );
}

/// A podcast host with an endless episode. The receiver signals when that is requested.
fn endless() -> (String, mpsc::Receiver<()>) {
    let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let feed = format!(
        "<rss version=\"2.0\"><channel><title>Endless</title><item><guid>1</guid><title>For ever</title>\
         <enclosure url=\"{url}sound.mp3\" type=\"audio/mpeg\" length=\"1\"/></item></channel></rss>"
    );
    let (asked, told) = mpsc::channel();
    thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let feed = feed.clone();
            let asked = asked.clone();
            thread::spawn(move || {
                let mut head = [0; 4096];
                let read = stream.read(&mut head).unwrap();
                let sound = head[..read].starts_with(b"GET /sound");
                let (size, body) = if sound {
                    (1 << 29, "ID3")
                } else {
                    (feed.len(), &feed[..])
                };
                write!(
                    stream,
                    "HTTP/1.1 200 OK\r\nContent-Length: {size}\r\n\r\n{body}"
                )
                .unwrap();
                if sound {
                    asked.send(()).unwrap();
                    while stream.write_all(&[0; 1024]).is_ok() {
                        thread::sleep(Duration::from_millis(100));
                    }
                }
            });
        }
    });
    (url, told)
}

#[test]
fn slow_host_does_not_block_other_feeds() {
    let (slow, asked) = endless();
    let reader = Node::in_process(Shell::new());
    let guest = Guest::enter(&reader.app);
    reader.shell.run(&["follow", &slow, "--private"]).ok();
    asked.recv_timeout(Duration::from_secs(30)).unwrap();
    assert!(guest.page("/").contains("For ever"));
    let folder = tempfile::tempdir().unwrap();
    let host = WebHost::start(folder.path()).unwrap();
    let feed = "<rss version=\"2.0\"><channel><title>Quick</title><item><guid>1</guid>\
                <title>At once</title></item></channel></rss>";
    fs::write(folder.path().join("feed.xml"), feed).unwrap();
    let url = format!("{}feed.xml", host.url);
    reader.shell.run(&["follow", &url, "--private"]).ok();
    until("the other feed", || guest.page("/").contains("At once"));
}

#[test]
fn handles_are_edited_in_settings_and_shown_as_links() {
    let node = Node::in_process(Shell::new());
    node.shell
        .run(&["profile", "--pay", "monero=4<b>", "--pay", "paypal=old"])
        .ok();
    let guest = Guest::enter(&node.app);
    let fields = [
        ("venmo", "@ada-l"),
        ("cashapp", "https://cash.app/$ada"),
        ("paypal", ""),
    ];
    assert_eq!(guest.send("/settings/handles", &fields).status, 303);
    let wrong = guest.send("/settings/handles", &[("bitcoin", "javascript:alert(1)")]);
    assert!(wrong.status == 422 && wrong.text().contains("Bitcoin"));
    let page = guest.page(&format!("/at/{}", node.account));
    assert!(
        page.contains("href=\"https://venmo.com/u/ada-l\"")
            && page.contains("href=\"https://cash.app/$ada\"")
    );
    assert!(page.contains("monero") && !page.contains("4<b>") && !page.contains("paypal"));
}
