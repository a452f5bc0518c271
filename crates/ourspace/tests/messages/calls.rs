//! The signaling of WebRTC calls. The browser app's tests add the media.

use std::fs;

use serde_json::json;

use super::direct::{second_device, without_tox};
use crate::{
    mirrors::hosting::{close_laptop, mirror, user_of},
    nodes::{Node, until},
    owner::set_clock,
    schema,
    support::Shell,
    tox::{CallSocket, conversation, follow_each_other, last, send},
};

/// Makes two accounts contacts that can encrypt for each other.
pub(crate) fn introduce(one: &Node, other: &Node) {
    follow_each_other(one, other);
    for (from, to) in [(one, other), (other, one)] {
        send(from, &to.account, "hello");
        until("the receipt", || {
            last(from, &to.account)["status"] == "delivered"
        });
    }
}

fn pair() -> [Node; 2] {
    let nodes = [(); 2].map(|()| without_tox(Shell::new()));
    introduce(&nodes[0], &nodes[1]);
    nodes
}

/// Waits until a conversation has these records after its two greetings.
fn records(node: &Node, with: &Node, expected: &[&str]) {
    until(&format!("{expected:?}"), || {
        conversation(node, &with.account, "text")[2..] == *expected
    });
}

/// Whether a node's database, or another file beside it, has this text.
fn stores(node: &Node, text: &str) -> bool {
    fs::read_dir(node.shell.home()).unwrap().any(|file| {
        let bytes = fs::read(file.unwrap().path()).unwrap_or_default();
        bytes
            .windows(text.len())
            .any(|part| part == text.as_bytes())
    })
}

#[test]
fn a_call_is_answered_restarted_and_recorded_and_no_address_is_stored() {
    let [ada, bea] = pair();
    let [mut at_ada, mut at_bea] = [&ada, &bea].map(CallSocket::open);
    assert_eq!(
        at_ada.plan(&bea.account),
        json!({ "webrtc": true, "ice_servers": [] })
    );
    at_ada.describe("call", &bea.account, "sdp-offer");
    assert_eq!(at_bea.reports("ringing")["webrtc"]["sdp"], "sdp-offer");
    let status = bea.shell.json(&["message", "call"]);
    schema::holds("call", &status);
    assert!(!status.to_string().contains("sdp"), "{status}");
    at_bea.describe("answer", "", "sdp-answer");
    assert_eq!(at_ada.reports("active")["webrtc"]["sdp"], "sdp-answer");
    at_bea.act("update", "");
    at_ada.reports(r#""video":true"#);
    at_ada.describe("update", "", "sdp-restart");
    assert_eq!(at_bea.reports("sdp-restart")["webrtc"]["round"], 1);
    at_bea.describe("update", "", "sdp-restarted");
    at_ada.reports("sdp-restarted");
    at_bea.act("hang_up", "");
    at_ada.reports("completed");

    at_ada.describe("call", &bea.account, "sdp-offer");
    at_bea.reports("ringing");
    at_bea.act("hang_up", "");
    at_ada.reports("declined");
    at_ada.describe("call", &bea.account, "sdp-offer");
    at_bea.reports("ringing");
    // An answer without a description leaves the call ringing.
    at_bea.act("answer", "");
    at_bea.reports("needs_webrtc");
    drop(at_ada);
    at_bea.reports("missed");
    records(&ada, &bea, &["Call", "Declined call", "Unanswered call"]);
    until("the receipt", || {
        last(&ada, &bea.account)["status"] == "delivered"
    });
    records(&bea, &ada, &["Call", "Declined call", "Missed call"]);
    assert!(!stores(&ada, "sdp-offer") && !stores(&bea, "sdp-offer"));
}

#[test]
fn crossed_calls_become_one_and_a_third_person_hears_busy() {
    let [ada, bea] = pair();
    let cem = without_tox(Shell::new());
    let mut at_cem = CallSocket::open(&cem);
    at_cem.describe("call", &ada.account, "sdp");
    at_cem.reports("offline");
    introduce(&cem, &ada);
    let mut sockets = [&ada, &bea].map(CallSocket::open);
    // Ada's node finds her own call and Bea's offer at once.
    let signal = |name: &str| {
        assert!(
            std::process::Command::new("kill")
                .args([name, &ada.pid()])
                .status()
                .unwrap()
                .success()
        )
    };
    signal("-STOP");
    sockets[0].describe("call", &bea.account, "from Ada");
    sockets[1].describe("call", &ada.account, "from Bea");
    sockets[1].reports("calling");
    signal("-CONT");
    let state = |node: &Node| node.shell.json(&["message", "call"])["call"]["state"].take();
    let mut callee = None;
    until("one call", || {
        callee = [&ada, &bea]
            .iter()
            .position(|node| state(node) == "ringing");
        callee.is_some()
    });
    let callee = callee.unwrap();
    sockets[callee].reports("ringing");
    sockets[callee].describe("answer", "", "answer");
    sockets[1 - callee].reports("active");

    at_cem.describe("call", &ada.account, "sdp");
    assert_eq!(at_cem.reports("declined")["webrtc"]["reason"], "busy");
    records(&ada, &cem, &["Missed call"]);
    assert_eq!(state(&ada), "active");
    sockets[0].act("hang_up", "");
    records(&ada, &bea, &["Call"]);
    records(&bea, &ada, &["Call"]);
}

#[test]
fn all_devices_ring_until_one_answers_or_the_caller_is_gone() {
    let [ada, mut bea] = pair();
    let laptop = second_device(&ada);
    laptop.dial(&bea);
    send(&laptop, &bea.account, "from the laptop");
    until("the message", || {
        last(&bea, &ada.account)["text"] == "from the laptop"
    });
    let [mut at_ada, mut at_laptop, mut at_bea] = [&ada, &laptop, &bea].map(CallSocket::open);
    for (action, outcome) in [("hang_up", "declined"), ("answer", "active")] {
        at_bea.describe("call", &ada.account, "offer");
        at_ada.reports("ringing");
        at_laptop.reports("ringing");
        at_laptop.describe(action, "", "answer");
        at_bea.reports(outcome);
        at_ada.reports(r#""outcome":"elsewhere""#);
    }
    at_bea.act("hang_up", "");
    at_laptop.reports("completed");
    at_bea.describe("call", &ada.account, "offer");
    let id = at_ada.reports("ringing")["call"]["id"].as_u64().unwrap();
    bea.kill();
    at_ada.reports("missed");
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis();
    assert!(
        now < u128::from(id) + 50_000,
        "it rang for the whole minute"
    );
}

#[test]
fn a_closed_device_shows_a_missed_call_and_never_rings_for_an_old_offer() {
    let mut mirror = mirror();
    let [mut ada, mut bea] = [(); 2].map(|()| user_of(&mirror));
    introduce(&ada, &bea);
    close_laptop(&mut bea);
    let mut at_ada = CallSocket::open(&ada);
    at_ada.describe("call", &bea.account, "offer");
    at_ada.reports("calling");
    at_ada.act("hang_up", "");
    at_ada.reports("unanswered");
    at_ada.describe("call", &bea.account, "a=fingerprint");
    at_ada.reports("calling");
    // The mirror has the offer once it has a later post.
    ada.post(&["later"]);
    close_laptop(&mut ada);
    mirror.stop();
    assert!(!stores(&mirror, "a=fingerprint"));
    for node in [&mut mirror, &mut bea] {
        set_clock(&mut node.shell, "+1d");
        node.start();
    }
    bea.dial(&mirror);
    records(&bea, &ada, &["Missed call", "Missed call"]);
    assert_eq!(last(&bea, &ada.account)["call"]["outcome"], "missed");
    assert_eq!(bea.shell.json(&["message", "call"])["call"], json!(null));
}
