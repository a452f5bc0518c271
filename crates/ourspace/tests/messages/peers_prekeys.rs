//! Forward secrecy: what stolen keys can open of a recorded outbox. The clocks are set with libfaketime.

use std::fs;

use ourspace_e2ee::{Key, chat, envelope, pair, post::PostId, prekey};
use ourspace_node::Home;
use ourspace_protocol::carrier::Carrier;
use ourspace_store::CarrierState;
use serde_json::Value;

use super::chats::{restore, show};
use crate::{
    nodes::{Node, until},
    owner::{self, set_clock},
    support::Shell,
    tox::{follow_each_other, last, send},
};

/// The carriers of a node's feed, as any follower can record them.
pub(crate) fn record(node: &Node) -> Vec<(PostId, Vec<u8>)> {
    use CarrierState::{Chat, Done, Due, Ignored, Locked, OtherReaders};
    let home = Home::open_reader(&node.shell.home()).unwrap();
    let own = home.account().unwrap();
    let reader = home.store().read().unwrap();
    let private = reader.private().unwrap();
    let ids = [Chat, Done, Due, Ignored, Locked, OtherReaders]
        .into_iter()
        .flat_map(|state| private.carriers_of(own, state).unwrap());
    ids.filter_map(|id| {
        Some((
            (own, id),
            Carrier::read(&private.carrier((own, id)).unwrap()?)?.payload,
        ))
    })
    .collect()
}

fn key_file(shell: &Shell) -> Value {
    serde_json::from_slice(&fs::read(shell.home().join("keys/chat.json")).unwrap_or_default())
        .unwrap_or_default()
}

/// Every key in a JSON value.
fn keys_in(value: &Value) -> Vec<Key> {
    value
        .to_string()
        .split('"')
        .filter_map(|text| serde_json::from_value(text.into()).ok())
        .collect()
}

/// Whether any key of a data directory, used in any way, opens a recorded envelope with this text.
pub(crate) fn opens(shell: &Shell, recorded: &[(PostId, Vec<u8>)], text: &str) -> bool {
    let home = Home::open_reader(&shell.home()).unwrap();
    let own = home.account().unwrap();
    let reader = home.store().read().unwrap();
    let author = recorded[0].0.0;
    let private = reader.private().unwrap();
    let stored = keys_in(&private.settings_under::<Value>("chat.").unwrap().into());
    let mut pairs = [private.pair_keys(author).unwrap(), stored].concat();
    for secret in [keys_in(&key_file(shell)), private.secret_keys().unwrap()].concat() {
        for (_, payload) in recorded {
            pairs.extend(prekey::open_pairs(payload, author, own, &secret).unwrap_or_default());
            pairs.extend(
                pair::open(payload, author, own, std::slice::from_ref(&secret)).unwrap_or_default(),
            );
        }
    }
    let envelopes = recorded.iter().flat_map(|(id, payload)| {
        chat::unpack(payload)
            .unwrap_or_default()
            .into_iter()
            .map(move |one| (*id, one))
    });
    envelopes
        .filter_map(|(id, one)| envelope::open(one, &pairs, id).unwrap())
        .any(|(message, _)| {
            let mut entries = message.more.groups.iter().flat_map(|one| &one.entries);
            message
                .chat
                .unwrap()
                .messages
                .iter()
                .any(|one| one.text == text)
                || entries.any(|one| String::from_utf8_lossy(&one.0).contains(text))
        })
}

fn rotate(node: &mut Node, offset: &str) {
    node.kill();
    let seed = key_file(&node.shell)["seed"].clone();
    set_clock(&mut node.shell, offset);
    node.start();
    until("the rotation", || key_file(&node.shell)["seed"] != seed);
}

#[test]
fn neither_a_backup_nor_keys_copied_22_days_later_open_a_recorded_outbox() {
    let [mut ada, mut bea] = [(); 2].map(|()| owner::node());
    follow_each_other(&ada, &bea);
    send(&bea, &ada.account, "Hello");
    show(&[&ada], &bea.account, &["Hello"]);
    bea.stop();
    send(&ada, &bea.account, "Secret");
    until("the outbox", || {
        last(&ada, &bea.account)["status"] == "sent"
    });
    let recorded = record(&ada);
    bea.start();
    bea.dial(&ada);
    until("the receipt", || {
        last(&ada, &bea.account)["status"] == "delivered"
    });
    assert!(!opens(&restore(&bea), &recorded, "Secret"));

    // This one is encrypted to the same prekey, which is erased before it arrives.
    bea.stop();
    send(&ada, &bea.account, "Late");
    until("the outbox", || {
        last(&ada, &bea.account)["status"] == "sent"
    });
    ada.stop();
    for offset in ["+169h", "+338h", "+507h"] {
        assert!(opens(&bea.shell, &recorded, "Secret"), "{offset}");
        rotate(&mut bea, offset);
    }
    assert!(!opens(&bea.shell, &recorded, "Secret"));
    rotate(&mut ada, "+507h");
    ada.dial(&bea);
    show(&[&bea], &ada.account, &["Hello", "Secret", "Late"]);

    // A lost key file only delays messages.
    bea.stop();
    send(&ada, &bea.account, "Again");
    fs::remove_file(bea.shell.home().join("keys/chat.json")).unwrap();
    bea.start();
    bea.dial(&ada);
    show(&[&bea], &ada.account, &["Hello", "Secret", "Late", "Again"]);
}
