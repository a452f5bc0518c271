//! The messages that wait in a feed: when the outbox is full, and when its device is revoked.

use super::{direct::catches_up, peers_prekeys::record};
use crate::{
    nodes::{Node, until},
    observed::befriend,
    owner::{self, Phrases, beside, set_clock},
    tox::{Network, conversation, send, wait},
};

/// The outbox carriers in a node's feed that can hold a long message.
fn outbox(node: &Node) -> Vec<Vec<u8>> {
    record(node)
        .into_iter()
        .map(|(_, payload)| payload)
        .filter(|payload| payload[0] == 6 && payload.len() > 7_900)
        .collect()
}

fn offline_friend(of: &Node) -> String {
    let friend = owner::node();
    friend.follow(&of.account, of);
    befriend(of, &friend);
    of.wait_for_feed(&friend);
    friend.account.clone()
}

fn count_sent(from: &Node, to: &str) -> usize {
    conversation(from, to, "status")
        .iter()
        .filter(|one| *one == "sent")
        .count()
}

/// Sends long messages, and waits until they are in the feed.
fn send_long(from: &Node, to: &str, count: usize) {
    let before = count_sent(from, to);
    (0..count).for_each(|_| send(from, to, &"x".repeat(7_900)));
    until("the outbox", || count_sent(from, to) == before + count);
}

#[test]
fn a_full_carrier_is_not_rewritten_and_a_displaced_message_waits_again() {
    let ada = owner::node();
    let bea = offline_friend(&ada);
    let cy = offline_friend(&ada);
    send_long(&ada, &bea, 63);
    let before = outbox(&ada);
    send_long(&ada, &bea, 1);
    let mut changed = outbox(&ada);
    changed.retain(|one| !before.contains(one));
    assert!(changed.len() == 1 && changed[0].len() < 14_000);

    send_long(&ada, &cy, 4);
    assert_eq!(
        conversation(&ada, &bea, "status")[60..],
        ["sent", "waiting", "waiting", "waiting"]
    );
}

#[test]
fn a_revoked_devices_tox_id_is_replaced_and_its_outbox_is_emptied_later() {
    let network = Network::start();
    let (phrases, mut shell) = Phrases::create();
    shell.run_options = vec![format!("--tox-node={}", network.0.address())];
    let mut stolen = Node::of(shell);
    let tox_id = |node: &Node| node.shell.json(&["profile"])["tox"].clone();
    wait("the Tox ID", || tox_id(&stolen).is_string());
    let old_id = tox_id(&stolen);
    let device = owner::device(&stolen.shell);
    send_long(&stolen, &offline_friend(&stolen), 1);
    let mut kept = beside(phrases.restore().1, &stolen);
    catches_up(&kept, &stolen, "Synced");
    kept.wait_for_feed(&stolen);
    stolen.kill();
    kept.shell
        .run(&["device", "revoke", "--as-here", &device])
        .ok();
    until("the removal", || tox_id(&kept).is_null());
    assert!(!outbox(&kept).is_empty());

    kept.stop();
    kept.shell.run_options.clone_from(&stolen.shell.run_options);
    kept.start();
    wait("the new Tox ID", || {
        tox_id(&kept).as_str().is_some_and(|id| old_id != id)
    });

    kept.stop();
    set_clock(&mut kept.shell, "+91d");
    kept.start();
    until("the empty outbox", || outbox(&kept).is_empty());
}
