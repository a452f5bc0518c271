//! People have a name and a picture, also where the user does not follow them.

use std::fs;

use crate::{
    chain::text,
    communities::public::{community, join, link, post, show},
    invitations::links::{member_of, person},
    messages::files::photo,
    mirrors::hosting::mirror,
    nodes::{Node, until},
    observed::befriend,
    owner,
    served::{Guest, after},
};

fn set_profile(node: &Node, name: &str) {
    fs::write(node.shell.folder().join("me.jpg"), photo("")).unwrap();
    node.shell
        .run(&["profile", "--name", name, "--avatar", "me.jpg"])
        .ok();
}

/// Waits until a page shows someone by name and picture, and without their address.
fn shows(reader: &Node, path: &str, person: &Node, name: &str) {
    let app = Guest::enter(&reader.app);
    let start = format!("/avatars/{}/", person.account);
    until(&format!("{name} at {path}"), || {
        let page = app.page(path);
        page.contains(&start) && page.contains(&format!(">{name}<"))
    });
    let page = app.page(path);
    let picture = app.get(&format!("{start}{}", after(&page, &start))).ok();
    assert!(
        picture.body.starts_with(b"RIFF") && !page.contains(&short(person)),
        "{page}"
    );
}

fn short(node: &Node) -> String {
    format!("{}…", &node.account[..6])
}

#[test]
fn a_friends_friend_has_a_name_and_a_picture_that_are_set_after_their_reply() {
    let [ada, cy] = ["Ada", "Cy"].map(person);
    let bob = owner::node();
    befriend(&ada, &bob);
    befriend(&ada, &cy);
    let post = format!(
        "{}/{}",
        ada.account,
        ada.post(&["Dinner?", "--audience", "friends"])
    );
    until("the post", || owner::reads(&bob, &ada.account, "Dinner?"));
    bob.shell
        .run(&["reply", &format!("ourspace:{post}"), "Count me in"])
        .ok();
    let app = Guest::enter(&cy.app);
    let path = format!("/at/{post}");
    until("the reply", || {
        app.get(&path).text().contains("Count me in")
    });
    set_profile(&bob, "Bob");
    shows(&cy, &path, &bob, "Bob");
    assert!(!app.page(&path).contains(">edited<"));
    // An address tells him from someone whom she knows.
    bob.shell.run(&["profile", "--name", "Ada"]).ok();
    until("his address", || app.page(&path).contains(&short(&bob)));
    assert!(!app.page(&path).contains(&short(&ada)));
}

#[test]
fn members_have_names_and_pictures_also_if_they_never_post() {
    let mirror = mirror();
    let [ada, bob, cy] = ["Ada", "Bob", "Cy"].map(|name| member_of(&mirror, name));
    set_profile(&bob, "Bob");
    let id = community(&ada, &["create", "Choir"])["id"].take();
    let id = text(&id);
    let link = link(&ada, id);
    join(&bob, &link);
    join(&cy, &link);
    shows(&cy, &format!("/communities/{id}/members"), &bob, "Bob");
    set_profile(&cy, "Cy Young");
    post(&cy, id, "Hello");
    show(&[&bob], id, &["Hello"]);
    shows(&bob, &format!("/communities/{id}"), &cy, "Cy Young");
}
