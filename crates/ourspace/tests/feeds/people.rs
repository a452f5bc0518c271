//! Previews, suggestions and starter packs.

use serde_json::{Value, json};

use crate::{
    chain::{STRANGER, list, text},
    contacts::{connect, joined, refuses},
    gittorrent::{import, post_photo},
    messages::direct::without_tox,
    nodes::{Node, until},
    observed::containing,
    schema,
    served::{Guest, Program, after},
    support::Shell,
};

const JSON: &str = "Content-Type: application/json\r\n";
const WORDS: &str = "zqwordsthatstayinmemory";

fn named(hub: &Node, name: &str) -> Node {
    let node = Node::in_process(Shell::new());
    connect(&node, hub);
    node.shell.run(&["profile", "--name", name]).ok();
    node
}

#[test]
fn a_preview_needs_a_click_comes_from_a_mirror_and_is_not_stored() {
    let mirror = without_tox(Shell::new());
    let mut ada = named(&mirror, "Ada Lovelace");
    let reader = joined(&mirror);
    import(&ada.shell, 30);
    ada.post(&["A spoiler"]);
    post_photo(&ada, WORDS);
    mirror.follow(&ada.account, &ada);
    until("the mirror", || {
        mirror.followed(&ada.account)["media_bytes"].as_u64() > Some(0)
    });
    ada.stop();

    let guest = Guest::enter(&reader.app);
    let path = format!("/at/{}", ada.account);
    assert!(guest.page(&path).contains("Load a preview"));
    assert!(
        guest.page(&path).contains("Load a preview"),
        "a script's request has started a fetch"
    );
    guest.send("/settings/muted", &[("what", "spoiler")]);
    guest.visit(&path);
    until("the photo", || {
        guest.page(&path).contains("src=\"/previews/")
    });
    let page = guest.page(&path);
    assert!(page.contains(WORDS) && page.contains("Ada Lovelace") && !page.contains("A spoiler"));
    let photo = format!("/previews/{}", after(&page, "src=\"/previews/"));
    assert!(guest.get(&photo).ok().headers["content-type"].starts_with("image/"));

    let preview = reader.shell.json(&["preview", &ada.account]);
    schema::holds("preview", &preview);
    assert_eq!(
        (
            list(&preview["items"]).len(),
            text(&preview["items"][0]["content_text"])
        ),
        (19, WORDS)
    );
    let program = Program::new(&guest, &[("name", "test"), ("writes", "1")]);
    assert_eq!(
        program.json(
            &format!("POST /api/v1/accounts/{}/preview", ada.account),
            "",
            ""
        ),
        preview
    );
    assert_eq!(containing(&reader.shell.home(), WORDS.as_bytes()), [""; 0]);
    assert_eq!(reader.shell.json(&["follows"])["accounts"], json!([]));

    let refused =
        |account: &str, cause| refuses(&reader.shell, &format!("preview {account}"), 1, cause);
    refused(STRANGER, "could not find");
    guest.send("/do/block", &[("account", &ada.account)]);
    assert_eq!(guest.get(&photo).status, 404);
    refused(&ada.account, "blocked");
}

/// Shares a list in the app, and returns the pack. The list also has a quiet follow.
fn share_list(ada: &Node, members: &[String], later_posts: usize) -> Value {
    ada.shell.run(&["follow", STRANGER, "--quiet"]).ok();
    let guest = Guest::enter(&ada.app);
    let program = Program::new(&guest, &[("name", "test"), ("writes", "1")]);
    let call = |line, body: Value| program.call(line, JSON, &body.to_string()).status;
    let accounts = [members, &[STRANGER.to_owned()]].concat();
    assert!(
        call(
            "PUT /api/v1/lists",
            json!({ "name": "Garden", "accounts": accounts })
        ) < 300
    );
    assert!(!guest.page("/starter-packs?list=Garden").contains(STRANGER));
    assert_eq!(
        guest.send("/starter-packs", &[("list", "Garden")]).status,
        303
    );
    let packs = ada.shell.json(&["pack"]);
    schema::holds("starter-packs", &packs);
    let post = &ada.shell.json(&["timeline", "--limit", "1"])[0];
    assert_eq!(
        (&post["tags"], &post["mentions"]),
        (&json!(["starterpack"]), &json!([]))
    );
    assert!(!post.to_string().contains(STRANGER));
    assert!(guest.page("/people").contains(text(&packs[0]["id"])));
    for number in 0..later_posts {
        assert_eq!(
            call("POST /api/v1/items", json!({ "text": number.to_string() })),
            201
        );
    }
    packs[0].clone()
}

#[test]
fn a_list_is_shared_without_its_quiet_follows_and_followed_in_one_step() {
    share_and_follow_list(5, 1);
}

fn share_and_follow_list(size: usize, later_posts: usize) {
    let ada = Node::in_process(Shell::new());
    let bea = named(&ada, "Bea [x](y) @z #w");
    let reader = joined(&ada);
    ada.follow(&bea.account, &bea);
    until("the name", || {
        ada.followed(&bea.account)["mirrored"] == true
    });
    let mut members: Vec<String> = (1..=size - 2)
        .map(|number| format!("0x{number:040}"))
        .collect();
    members.extend([bea.account.clone(), reader.account.clone()]);
    let pack = share_list(&ada, &members, later_posts);
    assert_eq!(list(&pack["members"]).len(), size);
    assert!(pack["members"].to_string().contains("Bea [x](y) z w"));

    // The reader does not follow Ada.
    let link = text(&pack["uri"]);
    until("the pack", || {
        reader.shell.run(&["pack", "show", link]).code == 0
    });
    reader.shell.run(&["purge", &members[0]]).ok();
    let followed = reader.shell.json(&["pack", "follow", link]);
    schema::holds("starter-pack-follow", &followed);
    assert_eq!(list(&followed["followed"]).len(), size - 2);
    until("the notification", || {
        bea.unread()
            .iter()
            .any(|one| one["account"] == reader.account)
    });
    assert_eq!(
        reader.shell.json(&["pack", "follow", link])["followed"],
        json!([])
    );
    reader.shell.run(&["verify"]).ok();
    refuses(&ada.shell, "pack share Nothing", 1, "no list");
}

#[test]
fn a_thread_shows_the_user_then_follows_then_strangers() {
    let [ada, bea, stranger] = [(); 3].map(|()| Node::in_process(Shell::new()));
    let post = format!("ourspace:{}/{}", ada.account, ada.post(&["Question"]));
    ada.follow(&bea.account, &bea);
    for (node, reply) in [(&stranger, "Reply 3"), (&bea, "Reply 2")] {
        node.follow(&ada.account, &ada);
        until("the post", || !node.texts(&ada.account).is_empty());
        node.post(&[reply, "--reply-to", &post]);
    }
    ada.post(&["Reply 1", "--reply-to", &post]);
    until("the replies", || ada.answers(&post).len() == 3);
    let page = Guest::enter(&ada.app).page(&post.replace("ourspace:", "/at/"));
    let parts = ["Reply 1", "Reply 2", "1 reply from outside", "Reply 3"];
    assert!(
        parts.map(|part| page.find(part).unwrap()).is_sorted(),
        "{page}"
    );
}

mod slow {
    use super::*;

    #[test]
    fn suggestions_have_names_and_reasons() {
        let me = Node::in_process(Shell::new());
        let [ada, bea, cy, star, near, fan] =
            ["Ada", "Bea", "Cy", "Star", "Near", "Fan"].map(|name| named(&me, name));
        for friend in [&ada, &bea, &cy] {
            friend.follow(&star.account, &star);
            me.follow(&friend.account, friend);
        }
        bea.follow(&near.account, &near);
        me.post(&["Hello"]);
        fan.follow(&me.account, &me);
        let summary = |one: &Value| {
            format!(
                "{} {} {} {}",
                text(&one["group"]),
                text(&one["display_name"]),
                one["followers"],
                one["follows_you"]
            )
        };
        until("the suggestions", || {
            let all = me.shell.json(&["people"]);
            schema::holds("people", &all);
            list(&all).iter().map(summary).eq([
                "mutual Near 1 false",
                "mutual Fan 0 true",
                "popular Star 3 false",
            ])
        });
        let guest = Guest::enter(&me.app);
        let page = guest.visit("/people").replace(['\u{2068}', '\u{2069}'], "");
        for words in [
            "Near",
            "Followed by Bea",
            "Follows you",
            "Star",
            "Followed by 3 people you follow",
        ] {
            assert!(page.contains(words), "{words}");
        }
        guest.send("/do/mute", &[("account", &star.account)]);
        let listed = Program::new(&guest, &[("name", "test")]).json("GET /api/v1/people", "", "");
        assert_eq!(list(&listed).len(), 2);
    }

    #[test]
    fn a_list_of_99_is_followed_from_the_archive() {
        // The live page has at most 305 posts.
        share_and_follow_list(99, 310);
    }
}
