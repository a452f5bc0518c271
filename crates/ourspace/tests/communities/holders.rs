//! Holders push what is new, subscribe to each other, and serve a private log only to its members.

use std::{sync::Arc, time::Duration};

use ourspace_e2ee::community::Body;
use ourspace_node::{Home, api};
use ourspace_protocol::host::community::{Access, Action, Call, Proof};
use ourspace_testkit::signing::{TestKey, grant, sign_grant};
use serde_json::json;

use super::{
    private::found,
    public::{self, community, go_offline, join, link, post, reaches, show},
    scale::Clock,
    stores::{entries, group_id},
};
use crate::{
    invitations::links::{member_of, person},
    messages::direct::second_device,
    mirrors::hosting::{code, mirror, stable_mirror},
    nodes::{Node, until},
    owner::device,
};

fn signal(node: &Node, signal: &str) {
    assert!(
        std::process::Command::new("kill")
            .args([signal, &node.pid()])
            .status()
            .unwrap()
            .success()
    );
}

fn count_items(node: &Node, id: &str) -> usize {
    entries(&node.shell, id)
        .iter()
        .filter(|one| one.content.body.is_item())
        .count()
}

#[test]
fn a_stranger_reads_a_public_log_at_a_mirror_and_nothing_of_a_private_one() {
    let mut mirror = mirror();
    let mut ada = member_of(&mirror, "Ada");
    let ids = [public::found(&ada), found(&ada)];
    for id in &ids {
        post(&ada, id, "Hello");
        reaches(&ada, id, "unsent", &json!(0));
    }
    ada.kill();
    mirror.stop();
    let home = Arc::new(Home::open(&mirror.shell.home()).unwrap());
    let mirror = api::Node::new(home, Arc::new(Clock(0))).unwrap();
    let [wallet, device] = ["wallet", "device"].map(TestKey::named);
    let peers = ("stranger", "mirror");
    let signed = sign_grant(grant(&wallet, &device), &wallet);
    let proof = Proof::sign(&signed, peers, |digest| device.sign(digest));
    let reads = [
        Action::Log {
            after: 0,
            only_state: false,
        },
        Action::History { before: None },
        Action::Buckets {},
        Action::Ids(256),
    ];
    for proof in [None, Some(proof)] {
        for action in &reads {
            let [public, private] = ids.each_ref().map(|id| {
                let call = Call {
                    id: group_id(id).0,
                    proof: proof.clone(),
                    action: action.clone(),
                };
                mirror.communities().serve(peers, &call).unwrap()
            });
            assert!(public.access == Access::Granted && public.summary.last > 0);
            let nothing = ourspace_protocol::host::community::Response {
                access: Access::Refused,
                ..Default::default()
            };
            assert_eq!(private, nothing);
        }
    }
}

#[test]
fn a_banned_member_gets_the_ban_and_no_later_entry() {
    let mirror = mirror();
    let [ada, bob, mut cy] = ["Ada", "Bob", "Cy"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    join(&cy, url);
    until("the members", || public::members(&ada, id).len() == 3);
    go_offline(&mut cy, id);
    for banned in [&bob, &cy] {
        community(&ada, &["ban", id, &banned.account]);
    }
    post(&ada, id, "After");
    reaches(&ada, id, "unsent", &json!(0));
    cy.start();
    for node in [&bob, &cy] {
        reaches(node, id, "state", &json!("banned"));
        assert_eq!(
            community(node, &["show", id])["banned"],
            json!([node.account])
        );
        assert_eq!(count_items(node, id), 0);
    }
}

#[test]
fn a_mirror_gets_a_post_from_another_while_its_own_user_is_off() {
    let [first, mut second] = [stable_mirror(), stable_mirror()];
    let mut ada = member_of(&first, "Ada");
    let mut bob = member_of(&second, "Bob");
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    reaches(&ada, id, "holders", &json!(2));
    go_offline(&mut bob, id);
    second.stop();
    post(&ada, id, "By way of two mirrors");
    go_offline(&mut ada, id);
    second.start();
    until("the post on the second mirror", || {
        count_items(&second, id) == 1
    });
    drop(first);
    bob.start();
    show(&[&bob], id, &["By way of two mirrors"]);
}

#[test]
fn a_follower_of_the_founder_finds_the_mirror_that_replaces_the_only_one() {
    let [mut old, new] = [mirror(), mirror()];
    let ada = member_of(&old, "Ada");
    let bob = person("Bob");
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    post(&ada, id, "Before");
    show(&[&bob], id, &["Before"]);
    old.stop();
    ada.shell.run(&["host", "add", &code(&new.shell)]).ok();
    post(&ada, id, "After");
    bob.follow(&ada.account, &new);
    show(&[&bob], id, &["Before", "After"]);
}

#[test]
fn an_author_without_a_mirror_learns_that_a_subscriber_has_the_post() {
    let [ada, bob] = ["Ada", "Bob"].map(person);
    let id = &public::found(&ada);
    join(&bob, &link(&ada, id));
    reaches(&ada, id, "unsent", &json!(0));
    signal(&bob, "-STOP");
    post(&ada, id, "Pushed");
    // A frame in the socket's buffer is no acknowledgment. The node's upkeep may add entries to the post.
    std::thread::sleep(Duration::from_secs(1));
    assert!(community(&ada, &["show", id])["unsent"].as_u64() > Some(0));
    signal(&bob, "-CONT");
    reaches(&ada, id, "unsent", &json!(0));
    show(&[&bob], id, &["Pushed"]);
}

#[test]
fn a_member_who_has_revoked_a_device_still_gets_what_is_pushed() {
    let mirror = mirror();
    let [ada, bob] = ["Ada", "Bob"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    let phone = second_device(&bob);
    reaches(&phone, id, "state", &json!("member"));
    bob.shell
        .run(&["device", "revoke", &device(&phone.shell)])
        .ok();
    until("the revocation", || {
        let all = entries(&ada.shell, id);
        all.iter()
            .any(|one| matches!(one.content.body, Body::RevokeDevices { .. }))
    });
    let all = ["One", "Two", "Three"];
    for count in 1..=all.len() {
        post(&ada, id, all[count - 1]);
        show(&[&bob], id, &all[..count]);
    }
    assert_eq!(count_items(&phone, id), 0);
}
