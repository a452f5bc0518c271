//! What members, moderators and visitors read on a community's pages.

use serde_json::Value;

use super::public::{community, found, join, link, post, posts, show};
use crate::{
    chain::text,
    events::answers::{START, answer, event},
    invitations::links::{member_of, person},
    mirrors::{hosting::mirror, operator::operator_link},
    nodes::{Node, until},
    owner::is_notified,
    served::Guest,
};

/// A mirror, and a community that Ada has founded and the others have joined.
fn club<const N: usize>(names: [&str; N]) -> (Node, String, [Node; N]) {
    let mirror = mirror();
    let members = names.map(|name| member_of(&mirror, name));
    let id = found(&members[0]);
    let link = link(&members[0], &id);
    members[1..].iter().for_each(|node| join(node, &link));
    (mirror, id, members)
}

fn page(node: &Node, path: &str) -> String {
    Guest::enter(&node.app).page(path)
}

fn concert(node: &Node, id: &str) -> String {
    let new = event(
        &node.shell,
        &["create", "Concert", "--start", START, "--community", id],
    );
    text(&new["uri"]).to_owned()
}

fn poll(node: &Node, id: &str) -> String {
    let new = node.post(&[
        "Lunch?",
        "--poll",
        "Pizza",
        "--poll",
        "Sushi",
        "--community",
        id,
    ]);
    format!("ourspace:{}/{new}", node.account)
}

#[test]
fn guests_read_what_has_changed_and_that_a_moderator_has_removed_their_event() {
    let (_mirror, id, [ada, bob, cy]) = club(["Ada", "Bob", "Cy"]);
    let concert = &concert(&bob, &id);
    answer(&cy, concert, "going");
    event(&bob.shell, &["edit", concert, "--place", "Church"]);
    until("the change", || is_notified(&cy, "event_changed"));
    assert!(page(&cy, "/alerts").contains("changed the place"));
    until("the event", || posts(&ada, &id).len() == 1);
    community(&ada, &["remove", &id, concert]);
    until("the removal", || is_notified(&cy, "event_removed"));
    assert!(page(&cy, "/alerts").contains("a moderator has removed"));
    let gone = Guest::enter(&cy.app).get(&concert.replace("ourspace:", "/at/"));
    assert!(gone.text().contains("A moderator has removed this event"));
    let calendar = cy.shell.run(&["event", "ics"]).ok().replace("\r\n ", "");
    assert!(
        calendar.contains(concert) && calendar.contains("STATUS:CANCELLED"),
        "{calendar}"
    );
}

#[test]
fn guests_see_the_counts_soon_after_the_organizer() {
    let (_mirror, id, [ada, bob, cy]) = club(["Ada", "Bob", "Cy"]);
    let concert = &concert(&ada, &id);
    event(&ada.shell, &["edit", concert, "--show-counts"]);
    for (guest, going) in [(&bob, 1), (&cy, 2)] {
        answer(guest, concert, "going");
        until("the counts", || {
            bob.shell.json(&["event", "list"])[0]["event"]["counts"]["going"] == going
        });
    }
}

#[test]
fn the_only_moderator_is_offered_to_appoint_another_before_leaving() {
    let (_mirror, id, [ada, bob]) = club(["Ada", "Bob"]);
    post(&bob, &id, "Hello");
    show(&[&ada], &id, &["Hello"]);
    let settings = || page(&ada, &format!("/communities/{id}/settings"));
    assert!(settings().contains("Choose a moderator") && !settings().contains("/leave\""));
    community(&ada, &["appoint", &id, &bob.account]);
    assert!(settings().contains("/leave\""));
}

#[test]
fn a_newcomers_post_like_and_vote_wait_as_one_post() {
    let (_mirror, id, [ada, bob, cy]) = club(["Ada", "Bob", "Cy"]);
    community(&ada, &["edit", &id, "--posting", "approved"]);
    let poll = &poll(&ada, &id);
    for node in [&bob, &cy] {
        until("the poll", || posts(node, &id).len() == 1);
        node.shell.run(&["like", poll]).ok();
        node.shell.run(&["vote", poll, "1"]).ok();
    }
    post(&bob, &id, "I am new");
    let held = || page(&ada, &format!("/communities/{id}/held"));
    until("both newcomers", || {
        held().contains("I am new") && held().contains(">Cy<")
    });
    assert_eq!(held().matches("value=\"approve\"").count(), 2);
    assert_eq!(held().matches("Has liked or voted").count(), 1);
    assert_eq!(community(&ada, &["show", &id])["held"], 2);
}

#[test]
fn a_banned_member_reads_why_and_gets_no_controls() {
    let (_mirror, id, [ada, bob]) = club(["Ada", "Bob"]);
    let links = [concert(&ada, &id), poll(&ada, &id)];
    until("the posts", || posts(&bob, &id).len() == 2);
    let own = [("edit", poll(&bob, &id)), ("events", concert(&bob, &id))];
    until("Bob's posts", || posts(&ada, &id).len() == 4);
    community(&ada, &["ban", &id, &bob.account]);
    until("the ban", || {
        community(&bob, &["show", &id])["state"] == "banned"
    });
    for (form, link) in own {
        let path = format!("/{form}/{}", link.rsplit('/').next().unwrap());
        let page = Guest::enter(&bob.app).get(&path).text();
        assert!(
            page.contains("A moderator has banned you") && !page.contains("<textarea"),
            "{path}"
        );
    }
    for link in links {
        let page = page(&bob, &link.replace("ourspace:", "/at/"));
        assert!(page.contains("A moderator has banned you"));
        for control in [
            "/do/like",
            "/do/answer",
            "/do/vote",
            "/write?reply",
            "action=\"/write",
        ] {
            assert!(!page.contains(control), "{control}");
        }
        let fields = [("item", link.trim_start_matches("ourspace:"))];
        let refusal = Guest::enter(&bob.app).send("/do/like", &fields).text();
        assert!(refusal.contains("A moderator has banned you"), "{refusal}");
    }
}

#[test]
fn an_operator_invites_to_their_community() {
    let mirror = mirror();
    let ada = person("Ada");
    ada.shell
        .run(&["invite", "accept", &operator_link(&mirror, &[])])
        .ok();
    let id = found(&ada);
    assert!(page(&ada, "/operator").contains(&format!("href=\"/invite?group={id}\"")));
}

#[test]
fn the_web_page_shows_a_pin_once_and_events_and_polls_as_such() {
    let (_mirror, id, [ada]) = club(["Ada"]);
    community(&ada, &["pin", &id, &post(&ada, &id, "Read me first")]);
    concert(&ada, &id);
    poll(&ada, &id);
    let url: Value = community(&ada, &["show", &id])["page"].take();
    let get = |path: &str| super::web::get(&format!("{}{path}", text(&url))).text();
    ada.post(&["First part", "--then", "Second part", "--community", &id]);
    until("the page", || {
        ["Sushi", "Second part"]
            .iter()
            .all(|text| get("").contains(text))
    });
    assert!(get("feed.xml").contains("Second part"));
    let page = get("");
    assert_eq!(page.matches("Read me first").count(), 1);
    assert!(
        page.contains("data-end=")
            && page.contains(">Sushi</li>")
            && !page.contains(['○', '📅', '…']),
        "{page}"
    );
    assert!(get("dates.js").contains("formatRange") && get("feed.xml").contains("○ Sushi"));
}

#[test]
fn a_like_that_cannot_leave_says_that_it_waits() {
    let mut mirror = mirror();
    let ada = member_of(&mirror, "Ada");
    let id = text(&community(&ada, &["create", "Choir"])["id"]).to_owned();
    let mut bob = member_of(&mirror, "Bob");
    join(&bob, &link(&ada, &id));
    let liked = post(&ada, &id, "Hello");
    show(&[&bob], &id, &["Hello"]);
    drop(ada);
    bob.stop();
    mirror.stop();
    bob.start();
    let fields = [("item", liked.trim_start_matches("ourspace:"))];
    let reply = Guest::enter(&bob.app).send("/do/like", &fields).text();
    assert!(reply.contains("It will be sent when"), "{reply}");
}

#[test]
fn an_operator_reads_whose_files_a_removal_deletes() {
    let mirror = mirror();
    let ada = member_of(&mirror, "Ada");
    std::fs::write(
        ada.shell.folder().join("a.jpg"),
        crate::messages::files::photo("x"),
    )
    .unwrap();
    let id = ada.post(&["At the <lake>", "--media", "a.jpg"]);
    mirror.wait_for_feed(&ada);
    let ask = |path: &str| {
        let url = format!("https://club.example/feeds/{}/{path}", ada.account);
        Guest::enter(&mirror.app).send("/", &[("url", &url)]).text()
    };
    let question = ask(&format!("posts/{id}/"));
    assert!(
        question.contains("<bdi>Ada</bdi></strong>: <bdi>At the &#60;lake&#62;"),
        "{question}"
    );
    let nothing = ask("nothing");
    assert!(nothing.contains("No user has a file") && !nothing.contains("name=\"sure\""));
}
