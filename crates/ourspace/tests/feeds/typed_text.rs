//! What people type is what others see and find: posts, names, emoji and the lines of a conversation.

use std::fs;

use image::{Rgb, RgbImage};
use ourspace_protocol::feed::markdown::plain_text_of_html;
use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    messages::chats::{agree, chat, create, join},
    nodes::{Node, until},
    observed::befriend,
    owner::node,
    schema,
    served::{Guest, Program},
    support::Shell,
    tox::{contacts, conversation, follow_each_other, last, send},
};

const EVERYDAY: [&str; 6] = [
    "12. Mai: Flohmarkt\n3. Juni: Konzert\n28. Juni: Sommerfest",
    "[Update]: cancelled",
    "好的~明天见~ (*^_^*) *_* m(_ _)m\nThanks\n--\nAda",
    "+",
    "I am @ada@social.example at https://photos.example/ada_ and example.org",
    r"C:\Users\_me\*.txt &amp; 2*3*4",
];

pub(crate) fn named(name: &str) -> Node {
    let node = node();
    node.shell.run(&["profile", "--name", name]).ok();
    node
}

fn shown(post: &Value) -> String {
    plain_text_of_html(text(&post["content_html"]))
}

fn newest(shell: &Shell) -> Value {
    shell.json(&["timeline"])[0].clone()
}

#[test]
fn posts_edits_polls_and_bios_show_and_edit_what_was_typed() {
    let ada = node();
    let guest = Guest::enter(&ada.app);
    let is_editable = |path: &str, typed: &str| {
        let page = guest.page(path).replace("&#38;", "&");
        assert!(page.contains(&format!("{typed}</textarea>")), "{typed}");
    };
    for typed in EVERYDAY {
        let saved = format!("\u{feff}{}\r\n", typed.replace('\n', "\r\n"));
        ada.shell.run_with(&["post", "-"], &saved).ok();
        let post = newest(&ada.shell);
        assert_eq!(shown(&post), typed);
        let printed = ada.shell.run(&["timeline"]).ok().replace("\n  ", "\n");
        assert!(printed.contains(typed), "{printed}");
        assert!(!text(&post["content_html"]).contains("mailto"));
        let id = text(&post["id"]);
        is_editable(&format!("/edit/{id}"), typed);
        let longer = format!("{typed}\n\n**Later**");
        ada.shell.run(&["edit", id, &longer]).ok();
        assert_eq!(shown(&newest(&ada.shell)), format!("{typed}\nLater"));

        let id = ada.post(&[typed, "--poll", "example.org", "--poll", "1. *"]);
        is_editable(&format!("/edit/{id}"), typed);
        ada.shell.run(&["profile", "--bio", typed]).ok();
        is_editable("/settings", typed);
        let profile = guest.page(&format!("/at/{}", ada.account));
        let bio = profile.split_once("class=\"text\"").unwrap().1;
        let bio = bio.split_once("</div>").unwrap().0;
        assert!(bio.contains("<p>") && !bio.contains("<em>"), "{bio}");
    }
}

#[test]
fn names_and_emoji_are_found_whatever_their_accents() {
    let [ada, eric] = ["Ada", "Éric Müller"].map(named);
    eric.post(&["Done 🎉👍🏽 🇩🇪"]);
    eric.post(&["Abroad 🇪🇸🇩🇰"]);
    follow_each_other(&ada, &eric);
    send(&eric, &ada.account, "Hello");
    until("the message and the posts", || {
        !conversation(&ada, &eric.account, "text").is_empty() && ada.texts(&eric.account).len() == 2
    });
    let guest = Guest::enter(&ada.app);
    for query in ["eric", "MULLER", "eric+muller"] {
        for path in ["/search", "/names", "/messages"] {
            let page = guest.page(&format!("{path}?q={query}"));
            assert!(page.contains("Éric Müller"), "{path} {query}");
        }
    }
    assert!(!guest.page("/names?q=erika").contains("Éric"));
    let found = |query| list(&ada.shell.json(&["search", query])).len();
    let queries = ["from:eric", "🎉", "done 👍", "🇩🇪", "abroad 🎉", "🎃"];
    assert_eq!(queries.map(found), [2, 1, 1, 1, 0, 0]);
}

#[test]
fn a_group_shows_mentions_names_and_every_change() {
    let [ada, bea, cy] = ["Ada", "Béa", "Cy"].map(named);
    let id = create(&[&bea, &ada, &cy]);
    let guest = Guest::enter(&ada.app);
    let page = || guest.page(&format!("/messages/{id}"));
    let typed = "@ada hi, @Adaさん こんにちは@Ada @bea https://example.org/@Ada/x @Adam a@Ada";
    send(&cy, &id, typed);
    until("the message", || page().contains("こんにちは"));
    until("the author's name alone", || {
        page().contains("<bdi>Cy</bdi></b> <span dir=\"ltr\"></span>")
    });
    let page_with_mentions = page();
    let mentions = page_with_mentions.split("class=\"mention\">").skip(1);
    let mentions = Vec::from_iter(mentions.map(|rest| rest.split_once('<').unwrap().0));
    assert_eq!(mentions, ["@ada", "@Ada", "@Ada", "@bea"]);
    let suggested = guest.page(&format!("/names?q=bea&chat={id}"));
    assert!(suggested.contains("Béa") && !suggested.contains("Cy"));

    let message = last(&cy, &id)["id"].clone();
    let delete = ["message", "delete", &id, text(&message), "--everyone"];
    cy.shell.run(&delete).ok();
    until("the deletion", || page().contains("Cy deleted a message"));
    chat(&bea, &["remove", &id, &cy.account]);
    agree(&[&bea, &ada]);
    chat(&bea, &["add", &id, &cy.account]);
    send(&bea, &id, "Is he back?");
    join(&cy, &id);
    let timer = ["message", "settings", &id, "--timer", "1d"];
    bea.shell.run(&timer).ok();
    until("the lines", || {
        let page = page();
        page.matches("Cy joined the group").count() == 2
            && page
                .rsplit_once("Is he back?")
                .is_some_and(|(_, later)| later.contains("Cy joined"))
            && page.contains("Cy was removed")
            && page.contains("Béa set the timer for disappearing messages: 1 day")
    });
    assert!(!page().contains("こんにちは"));
    let events = ada.shell.json(&["message", "events", &id]);
    // Cy was first invited before Ada joined.
    let of_cy = events
        .as_array()
        .unwrap()
        .iter()
        .filter(|one| one["account"] == cy.account);
    assert_eq!(
        Vec::from_iter(of_cy.map(|one| text(&one["type"]))),
        ["joined", "deleted", "removed", "invited", "joined"]
    );
    let printed = ada.shell.run(&["message", "events", &id]);
    assert!(printed.ok().contains("after 86400 seconds"));
    schema::holds("message-events", &events);
}

#[test]
fn an_album_is_one_unread_message_and_a_timer_has_a_line() {
    let [ada, bea] = ["Ada", "Bea"].map(named);
    follow_each_other(&ada, &bea);
    let photo = RgbImage::from_pixel(8, 8, Rgb([20, 120, 40]));
    photo.save(ada.shell.folder().join("a.png")).unwrap();
    let album = ["message", "send-file", &bea.account, "a.png", "a.png"];
    let words = [&album[..], &["--caption", "Two"]].concat();
    ada.shell.run(&words).ok();
    send(&ada, &bea.account, "And more");
    until("the messages", || {
        conversation(&bea, &ada.account, "text").len() == 4
    });
    assert_eq!(contacts(&bea)[0]["unread"], 2);
    for timer in ["1d", "off"] {
        let words = ["message", "settings", &bea.account, "--timer", timer];
        ada.shell.run(&words).ok();
    }
    let guest = Guest::enter(&bea.app);
    until("the lines", || {
        let page = guest.page(&format!("/messages/{}", ada.account));
        page.contains("Ada set the timer") && page.contains("Ada turned off disappearing")
    });
}

#[test]
fn friends_are_never_folded_away_and_no_token_learns_who_they_are() {
    let [ada, bea, cy] = ["Ada", "Bea", "Cy"].map(named);
    for friend in [&bea, &cy] {
        friend.dial(&ada);
        befriend(&ada, friend);
    }
    let post = format!("{}/{}", ada.account, ada.post(&["Tea?"]));
    let link = format!("ourspace:{post}");
    until("the post", || {
        [&bea, &cy].map(|one| one.texts(&ada.account).len()) == [1, 1]
    });
    bea.shell.run(&["reply", &link, "Yes please"]).ok();
    bea.shell.run(&["like", &link]).ok();
    let near = |all: &Value| {
        let public = list(all).iter().filter(|one| one["about"] == link);
        Vec::from_iter(public.map(|one| one["near"].clone()))
    };
    until("the notifications", || {
        near(&ada.shell.json(&["notifications"])).len() == 2
    });
    assert_eq!(near(&ada.shell.json(&["notifications"])), [true, true]);
    let guest = Guest::enter(&ada.app);
    assert!(!guest.page("/alerts").contains("outside your circle"));
    let program = Program::new(&guest, &[("name", "Reader")]);
    let all = program.json("GET /api/v1/notifications", "", "");
    assert_eq!(near(&all), [json!(false), json!(false)]);

    // Bea is a stranger to Cy, but the post is a friend's.
    let guest = Guest::enter(&cy.app);
    let thread = || guest.page(&format!("/at/{post}"));
    until("the reply", || thread().contains("Yes please"));
    assert!(!thread().contains("outside your circle"));

    // Her reply is folded only in a thread with more than 100.
    let replies = || cy.shell.json(&["thread", &link])["replies"].clone();
    for (range, is_near) in [(2..=100, true), (101..=101, false)] {
        let count = *range.end();
        for number in range {
            cy.shell
                .run(&["reply", &link, &format!("Cup {number}")])
                .ok();
        }
        until("the replies", || list(&replies()).len() == count);
        let all = replies();
        let hers = list(&all)
            .iter()
            .find(|one| one.to_string().contains("Yes please"));
        assert_eq!(hers.unwrap()["near"], is_near, "{count}");
    }
}

#[test]
fn a_muted_thread_notifies_of_nothing_below_its_first_post() {
    let [ada, bea] = ["Ada", "Bea"].map(named);
    let link = |id: &str| format!("ourspace:{}/{id}", ada.account);
    let first = link(&ada.post(&["First"]));
    let second = ada.shell.json(&["reply", &first, "Second"]);
    let other = link(&ada.post(&["Another"]));
    let guest = Guest::enter(&ada.app);
    assert!(guest.page("/").contains("/do/mute-thread"));
    ada.shell.run(&["mute", "--thread", &first]).ok();
    bea.follow(&ada.account, &ada);
    bea.wait_for_feed(&ada);
    for verb in ["like", "repost"] {
        bea.shell.run(&[verb, &link(text(&second["id"]))]).ok();
    }
    bea.shell.run(&["like", &other]).ok();
    let about = || {
        let all = ada.unread().into_iter().map(|one| one["about"].clone());
        Vec::from_iter(all.filter(|about| !about.is_null()))
    };
    until("the last like", || about().contains(&json!(other)));
    assert_eq!(about(), [other]);
}

#[test]
fn an_hdr_image_gets_a_warning() {
    let shell = Shell::new();
    let path = shell.folder().join("a.png");
    RgbImage::new(8, 8).save(&path).unwrap();
    let post = || shell.run(&["post", "Sunset", "--media", "a.png"]).err;
    assert!(!post().contains("HDR"));
    // BT.2020 with PQ, and the chunk's checksum.
    let chunk = b"\0\0\0\x04cICP\x09\x10\0\x01\x4d\x23\x23\xfe";
    let png = fs::read(&path).unwrap();
    fs::write(&path, [&png[..33], chunk, &png[33..]].concat()).unwrap();
    assert!(post().contains("HDR"));
}

#[test]
fn a_turkish_name_is_shown_found_and_edited_without_an_address() {
    let [ada, ayse, other] = ["Ada", "Ayşe Yılmaz", "Ayşe Yilmaz"].map(named);
    ayse.post(&["Merhaba"]);
    ada.follow(&ayse.account, &ayse);
    ada.wait_for_feed(&ayse);
    let guest = Guest::enter(&ada.app);
    let has_address = || guest.page("/").contains("<span class=\"short\">0x");
    assert!(!has_address());
    assert!(guest.page("/search?q=@ayse").contains("Ayşe Yılmaz"));

    let path = format!("/edit/{}", ada.post(&[&format!("Hi @{}!", ayse.account)]));
    let form = guest.page(&path);
    let field = format!("@{}", ayse.account);
    assert!(form.contains(">Hi @Ayşe Yılmaz!<") && form.contains(&format!("name=\"{field}\"")));
    let written = crate::served::after(&form, "name=\"written\" value=\"");
    guest.send(
        &path,
        &[
            ("written", written),
            ("text", "@Ayşe Yılmaz, @Ayşe Yılmazer"),
            (&field, "@Ayşe Yılmaz"),
        ],
    );
    let edited = ada.shell.json(&["timeline"]).to_string();
    assert!(
        edited.contains(&format!("{field}, @Ayşe Yılmazer")),
        "{edited}"
    );

    ada.follow(&other.account, &other);
    ada.wait_for_feed(&other);
    assert!(has_address());
}
