//! Communities in the HTTP API, and on a mirror's web server.

use serde_json::json;

use super::public::{community, found, join, link, photo, post, post_photo, posts, show};
use crate::{
    chain::{list, text},
    invitations::links::{member_of, person},
    mirrors::hosting::{close_laptop, mirror},
    nodes::until,
    served::{Guest, Program, Reply, send},
};

pub(super) fn get(url: &str) -> Reply {
    let (host, path) = url["http://".len()..].split_once('/').unwrap();
    send(
        host,
        format!("GET /{path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").as_bytes(),
    )
}

#[test]
fn a_mirror_shows_a_page_with_a_feed_and_a_join_button_once_it_is_safe_to_turn_off() {
    let mirror = mirror();
    let [mut ada, bob] = ["Ada", "Bob <i>"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    let first = &post(&bob, id, "**Bold** <script>alert(1)</script>");
    let removed = &post(&bob, id, "To be removed");
    until("the post", || posts(&ada, id).len() == 2);
    ada.shell
        .run(&["reply", first, "Replies stay in the app"])
        .ok();
    community(&ada, &["remove", id, removed]);
    let url = text(&community(&ada, &["show", id])["page"]).to_owned();
    let page = || String::from_utf8(get(&url).body).unwrap();
    assert!(page().contains("ask a moderator for a link"));
    assert_eq!(
        community(&ada, &["edit", id, "--join-button", "true"])["join_button"],
        true
    );
    let picture = &post_photo(&ada, id, "The last one");
    let bytes = photo(&ada, picture);
    close_laptop(&mut ada);

    let html = page();
    let file = format!("{url}{}", text(&picture["attachments"][0]["url"]));
    for part in [
        "Choir &#60;b&#62;",
        "Bob &#60;i&#62;",
        "<strong>Bold</strong>",
        "The last one",
        &file,
    ] {
        assert!(html.contains(part), "{part}: {html}");
    }
    for part in ["<script>", "To be removed", "Replies stay"] {
        assert!(!html.contains(part), "{part}: {html}");
    }
    assert_eq!(get(&file).body, bytes);
    assert_eq!(get(&url.replace(&id[..8], "00000000")).status, 404);
    let reader = person("Reader");
    reader
        .shell
        .run(&["follow", &format!("{url}feed.xml"), "--private"])
        .ok();
    until("the feed", || {
        list(&reader.shell.json(&["timeline"])).len() == 2
    });

    let button = html.split("class=\"button\" href=\"").nth(1).unwrap();
    let cy = person("Cy");
    join(&cy, &json!(button.split('"').next()));
    ada.start();
    assert_eq!(
        community(&ada, &["edit", id, "--join-button", "false"])["join_button"],
        false
    );
    assert!(!page().contains("/join#"));
    post(&cy, id, "Still in");
    ada.shell
        .run(&["delete", text(&picture["id"]), "--yes"])
        .ok();
    community(&ada, &["remove", id, first]);
    show(&[&bob], id, &["Still in"]);
    assert_eq!(get(&file).status, 404);

    let picture = &post_photo(&ada, id, "For the operator");
    let file = format!("{url}{}", text(&picture["attachments"][0]["url"]));
    until("the photo", || get(&file).status == 200);
    // The app asks first, and the link of a post stands for its files, not for its community.
    let app = Guest::enter(&mirror.app);
    let linked = format!("{url}#{}", text(&picture["id"]));
    for (address, question) in [(&url, "a whole community"), (&linked, "files of this post")] {
        assert!(app.send("/", &[("url", address)]).text().contains(question));
    }
    assert_eq!(get(&file).status, 200);
    assert_eq!(
        app.send("/", &[("url", &linked), ("sure", "1")]).status,
        303
    );
    assert_eq!([get(&file).status, get(&url).status], [404, 200]);
    mirror.shell.run(&["host", "remove-file", &url]).ok();
    // A new link makes its maker ask the mirror again to keep the community.
    ada.shell.run(&["invite", "create", "--community", id]).ok();
    assert_eq!(get(&url).status, 404);
}

#[test]
fn the_api_founds_posts_in_and_moderates_a_community() {
    let [ada, bob] = ["Ada", "Bob"].map(person);
    let app = Guest::enter(&ada.app);
    let full = Program::new(&app, &[("name", "full"), ("writes", "1"), ("friends", "1")]);
    let new = full.json(
        "POST /api/v1/communities",
        "",
        r#"{"name":"Choir","rules":"Sing","private":false}"#,
    );
    let id = text(&new["id"]);
    let path = format!("/api/v1/communities/{id}");
    let draft = json!({ "text": "By the API", "audience": format!("community:{id}") }).to_string();
    assert_eq!(
        full.json("POST /api/v1/items", "", &draft)["community"]["name"],
        "Choir"
    );
    let new = full.json(
        "POST /api/v1/invitations",
        "",
        &json!({ "community": id }).to_string(),
    );
    join(&bob, &new["url"]);
    let spam = post(&bob, id, "Spam").replace("ourspace:", "");
    let count =
        |query: &str| list(&full.json(&format!("GET {path}/posts{query}"), "", "")["items"]).len();
    until("the post", || count("") == 2);
    assert_eq!([count("?limit=1"), count("?q=spam")], [1, 1]);
    full.json(&format!("DELETE {path}/posts/{spam}"), "", "");
    assert_eq!(
        full.json(&format!("PUT {path}/bans/{}", bob.account), "", "")["banned"],
        json!([bob.account])
    );
    assert_eq!(count(""), 1);
    assert_eq!(
        full.call(&format!("PATCH {path}"), "", r#"{"name":" "}"#)
            .status,
        422
    );

    let plain = Program::new(&app, &[("name", "plain"), ("writes", "1")]);
    for request in ["GET /api/v1/communities", &format!("GET {path}/posts")] {
        assert_eq!(plain.call(request, "", "").status, 403);
    }
    assert_eq!(plain.call("POST /api/v1/items", "", &draft).status, 403);
    assert_eq!(
        plain.json("GET /api/v1/timeline", "", "")["items"],
        json!([])
    );
}
