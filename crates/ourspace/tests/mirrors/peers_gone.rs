//! A mirror that has stopped for good.

use super::hosting::{code, reaches, status};
use crate::{
    account::peers_phone_link::{authority, club},
    chain::text,
    messages::{chats::refuses, direct::without_tox},
    nodes::{Node, until},
    owner::{Phrases, has_banner, set_clock},
    schema,
    served::Guest,
};

/// The `localhost:PORT` of a user's first mirror.
fn mirror_name(user: &Node) -> String {
    let website = text(&status(user)["hosts"][0]["website"]).to_owned();
    website.split('/').nth(2).unwrap().to_owned()
}

fn new_link(user: &Node) -> String {
    text(&user.shell.json(&["invite", "create"])["link"]).to_owned()
}

#[test]
fn it_is_reported_after_a_day_and_an_invitation_replaces_it() {
    let [(mut old, _), (new, ada)] = [club(), club()];
    let (_, mut shell) = Phrases::create();
    shell.env.push(authority(&new));
    let mut bea = without_tox(shell);
    // Her handle is taken on the new mirror.
    ada.shell.run(&["host", "handle", "bea"]).ok();
    bea.shell
        .run(&["host", "add", &code(&old.shell), "--handle=bea"])
        .ok();
    bea.shell.run(&["host", "wait"]).ok();
    let [old_name, new_name] = [&bea, &ada].map(mirror_name);
    let invitation = ada.shell.json(&["invite", "create"]);
    let link = text(&invitation["link"]);
    let replace = ["invite", "accept", link, "--replace-mirror"];
    refuses(&bea.shell, &replace, "still responds");

    assert!(new_link(&bea).contains(&old_name));
    old.kill();
    bea.post(&["Anyone there?"]);
    reaches(&bea, "unreachable");
    let checklist = Guest::enter(&bea.app).page("/settings/recovery");
    assert!(checklist.contains("Not up to date"));
    for (offset, is_gone) in [("+23h", false), ("+25h", true)] {
        bea.kill();
        set_clock(&mut bea.shell, offset);
        bea.start();
        until(offset, || has_banner(&bea, "for over a day") == is_gone);
        assert!(!new_link(&bea).contains(&old_name));
    }

    let shown = bea.shell.json(&["invite", "show", link]);
    schema::holds("invitation", &shown);
    assert_eq!(shown["mirror"]["name"], new_name);
    assert!(bea.shell.json(&replace)["mirror"].is_null());
    assert!(!has_banner(&bea, "for over a day"));
    until("a link to the new mirror", || {
        new_link(&bea).contains(&new_name)
    });
}

#[test]
fn new_links_name_the_mirror_that_responds() {
    let [(mut first, ada), (mut second, bea)] = [club(), club()];
    let names = [&ada, &bea].map(mirror_name);
    ada.shell.run(&["host", "add", &code(&second.shell)]).ok();
    let in_links = || names.each_ref().map(|name| new_link(&ada).contains(name));
    let is_first_named = in_links()[0];
    match is_first_named {
        true => first.kill(),
        false => second.kill(),
    }
    ada.post(&["Anyone there?"]);
    reaches(&ada, "unreachable");
    assert_eq!(in_links(), [!is_first_named, is_first_named]);
}
