//! Times, links, names and files as people type, paste and save them.

use std::fs;

use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    communities::public::community,
    events::answers::event,
    invitations::links::{create, member_of, open, person},
    mirrors::hosting::mirror,
    served::{Guest, Server},
    support::Shell,
};

fn in_berlin() -> Shell {
    let mut shell = Shell::new();
    shell.env.push(("TZ", "Europe/Berlin".to_owned()));
    shell
}

fn times(shell: &Shell, options: &[&str]) -> Value {
    let new = event(shell, &[&["create", "Rehearsal"], options].concat());
    json!([new["event"]["start"], new["event"]["end"]])
}

fn app(shell: &Shell) -> (Server, Guest) {
    let server = Server::start(shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    (server, guest)
}

#[test]
fn a_span_has_an_end_and_is_no_offset() {
    let shell = in_berlin();
    let evening = json!(["2041-05-01T19:00:00+02:00", "2041-05-01T21:00:00+02:00"]);
    for span in [
        "2041-05-01 19:00-21:00",
        "2041-05-01 19-21",
        "1 May 2041 7pm – 9pm",
    ] {
        assert_eq!(times(&shell, &["--start", span]), evening, "{span}");
    }
    assert_eq!(
        times(&shell, &["--start", "2041-05-01 19:00", "--end", "21:00"]),
        evening
    );
    assert_eq!(
        times(&shell, &["--start", "2041-05-01T10:00:00-08:00"])[0],
        "2041-05-01T10:00:00-08:00"
    );
    let scheduled = shell.run(&["post", "Later", "--at", "2041-05-01 19:00-21:00"]);
    assert!(scheduled.refused(2).contains("a start and an end"));
}

#[test]
fn times_are_read_as_people_write_them() {
    let shell = in_berlin();
    for (typed, meant) in [
        ("2041-05-01 9:00", "01T09:00"),
        ("2041-5-1 19:00", "01T19:00"),
        ("2041-05-01 7pm", "01T19:00"),
        ("2041-05-01 7:30 PM", "01T19:30"),
        ("2041-05-01 19.30", "01T19:30"),
        ("2041-05-01 24:00", "02T00:00"),
        ("2041-05-01 19:00 +02:00", "01T19:00"),
        ("1 May 2041 19:00", "01T19:00"),
    ] {
        assert_eq!(
            times(&shell, &["--start", typed])[0],
            format!("2041-05-{meant}:00+02:00"),
            "{typed}"
        );
    }
    shell
        .run(&["post", "Later", "--at", "2041-05-01 9:00"])
        .ok();
    for (typed, readings) in [
        ("03/04/2041", ["Mar", "Apr"]),
        ("2041-10-27 02:30", ["+02:00", "+01:00"]),
    ] {
        let refused = shell.run(&["event", "create", "Rehearsal", "--start", typed]);
        assert!(
            refused.code != 0 && readings.iter().all(|one| refused.err.contains(one)),
            "{}",
            refused.err
        );
    }
}

#[test]
fn a_zones_abbreviation_follows_summer_time() {
    let start = times(
        &in_berlin(),
        &["--start", "2041-07-01 19:00", "--zone", "EST"],
    );
    assert_eq!(start[0], "2041-07-01T19:00:00-04:00");
}

#[test]
fn a_moved_event_keeps_its_hours_when_the_clocks_change() {
    let shell = in_berlin();
    let new = event(
        &shell,
        &[
            "create",
            "Retreat",
            "--start",
            "2041-03-22 18:00",
            "--end",
            "2041-03-24 14:00",
        ],
    );
    let moved = event(
        &shell,
        &["edit", text(&new["id"]), "--start", "2041-03-29 18:00"],
    );
    assert_eq!(moved["event"]["end"], "2041-03-31T14:00:00+02:00");
}

#[test]
fn links_in_places_and_rules_stay_links() {
    let shell = in_berlin();
    let place = "https://video.example/j/choir_2027?pwd=a_b&x=1";
    let new = event(
        &shell,
        &[
            "create",
            "Call",
            "--start",
            "2041-05-01T19:00",
            "--place",
            place,
        ],
    );
    let link = format!("href=\"{}\"", place.replace('&', "&amp;"));
    assert!(text(&new["content_html"]).contains(&link), "{new}");
    let rules = [
        "community",
        "create",
        "Choir",
        "--rules",
        "Scores: https://scores.example/choir",
    ];
    let id = shell.json(&rules)["id"].take();
    let (_server, app) = app(&shell);
    assert!(app.page("/events").contains(&link));
    let page = app.page(&format!("/communities/{}", text(&id)));
    assert!(page.contains("href=\"https://scores.example/choir\""));
}

#[test]
fn a_calendar_file_keeps_links_and_lists_and_leaves_out_struck_text() {
    let shell = in_berlin();
    let description =
        "Sign up [here](https://forms.example/choir).\n\n~~Room 4~~ Room 7\n\n1. Warm-up\n2. Bach";
    let new = event(
        &shell,
        &[
            "create",
            "Rehearsal",
            "--start",
            "2041-05-01T19:00",
            "--text",
            description,
        ],
    );
    let file = shell
        .run(&["event", "ics", text(&new["id"])])
        .ok()
        .replace("\r\n ", "");
    for part in [
        "here (https://forms.example/choir)",
        "Room 7",
        "1. Warm-up\\n2. Bach",
    ] {
        assert!(file.contains(part), "{part}: {file}");
    }
    assert!(!file.contains("Room 4 Room 7"), "{file}");
}

#[test]
fn names_count_characters_and_either_apostrophe_finds_them() {
    let ada = person("Ada");
    let long = "部".repeat(80);
    assert_eq!(community(&ada, &["create", &long])["name"], long);
    assert_eq!(ada.shell.json(&["chat", "create", &long])["name"], long);
    assert_ne!(
        ada.shell
            .run(&["community", "create", &format!("{long}部")])
            .code,
        0
    );
    let id = &community(&ada, &["create", "Chœur d’été"])["id"];
    assert_eq!(&community(&ada, &["show", "Chœur d'été"])["id"], id);
    mirror().shell.run(&["host", "page", "--name", &long]).ok();
}

#[test]
fn follow_lists_are_imported_by_their_header() {
    let shell = Shell::new();
    let moved = "Languages,Notify on new posts,Show boosts,Account address\n,false,true,ada@social.example\n\
                 \"de, en\",false,false,bea_k@toot.example\n";
    fs::write(shell.folder().join("follows.csv"), moved).unwrap();
    let report = shell.json(&["import", "--dry-run", "follows.csv"]);
    assert_eq!(json!([report["found"], report["warnings"]]), json!([2, []]));
}

#[test]
fn an_import_takes_its_earliest_date_as_people_write_it() {
    let shell = in_berlin();
    let item = |day| {
        format!("<item><title>{day}</title><pubDate>{day} Mar 2024 10:00:00 GMT</pubDate></item>")
    };
    let feed = format!("<rss><channel>{}{}</channel></rss>", item(1), item(20));
    fs::write(shell.folder().join("feed.xml"), feed).unwrap();
    assert_eq!(
        shell.json(&["import", "feed.xml", "--since", "March 10, 2024 9pm"])["added"],
        1
    );
    let unclear = shell.run(&["import", "feed.xml", "--since", "03/04/2024"]);
    assert!(unclear.refused(2).contains("can mean"));
}

#[test]
fn an_invitation_survives_messengers_and_mail_programs() {
    let mirror = mirror();
    let ada = member_of(&mirror, "Ada");
    let id = community(&ada, &["create", "Choir"])["id"].take();
    let new = create(&ada, &["--community", text(&id)]);
    let url = text(&new["url"]);
    let (page, secret) = url.split_once('#').unwrap();
    let escaped = String::from_iter(url::form_urlencoded::byte_serialize(url.as_bytes()));
    let bea = person("Bea");
    let app = Guest::enter(&bea.app);
    for form in [
        format!("https://safelinks.example/?url={escaped}&data=05%7C02&reserved=0"),
        format!("{page}?fbclid=IwAR0abc_d-1#{secret}"),
        format!("{page}%23{secret}"),
        format!("{page}/#{secret}"),
        url.to_uppercase(),
        format!("{}\n{}", &url[..12], &url[12..]),
        format!("{page}\n#{secret}"),
        format!("{}\u{200b}{}", &url[..url.len() - 9], &url[url.len() - 9..]),
    ] {
        assert_eq!(
            open(&bea, "show", &json!(form))["group_name"],
            "Choir",
            "{form}"
        );
        let query = String::from_iter(url::form_urlencoded::byte_serialize(form.as_bytes()));
        for reply in [
            app.send("/people", &[("whom", &form)]),
            app.get(&format!("/search?q={query}")),
        ] {
            assert!(
                reply.headers["location"].starts_with("/invitation?"),
                "{form}"
            );
        }
    }
    assert!(list(&bea.shell.json(&["follows"])["feeds"]).is_empty());
}

#[test]
fn dates_on_pages_follow_the_browsers_region() {
    let shell = Shell::new();
    shell
        .run(&["post", "Old", "--date", "2019-07-01T12:00:00Z"])
        .ok();
    let (_server, app) = app(&shell);
    for (region, date) in [("en-US", "Jul 1, 2019"), ("en-GB", "1 Jul 2019")] {
        let page = app
            .ask("GET /", &[&format!("Accept-Language: {region}")], b"")
            .ok()
            .text();
        assert!(
            page.replace(['\u{2068}', '\u{2069}'], "").contains(date),
            "{region}"
        );
    }
}
