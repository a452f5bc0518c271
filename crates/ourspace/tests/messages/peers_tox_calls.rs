//! Calls and files between two nodes, in Chromium with fake devices.

use std::fs;

use ourspace_protocol::call::{Format, Frame};
use ourspace_testkit::peers::CALL_PAGES;
use serde_json::json;
use tungstenite::Message;

use super::{direct::second_device, files::photo};
use crate::{
    nodes::until,
    schema,
    support::{browse, peers},
    tox::{
        CallSocket, Network, contact, conversation, follow_each_other, last, noise, online,
        received, send, send_file, wait,
    },
};

#[test]
fn a_second_caller_is_missed_and_blocking_ends_calls() {
    let network = Network::start();
    let [ada, bea, cem] = ["Ada", "Bea", "Cem"].map(|name| network.node(name));
    follow_each_other(&ada, &bea);
    follow_each_other(&cem, &ada);
    online(&[&bea, &cem]);
    // A delivered message proves that the devices have greeted each other.
    for caller in [&bea, &cem] {
        send(caller, &ada.account, "hello");
        until("the receipt", || {
            last(caller, &ada.account)["status"] == "delivered"
        });
    }
    let [mut at_ada, mut at_bea, mut at_cem] = [&ada, &bea, &cem].map(CallSocket::open);
    assert_eq!(at_bea.plan(&ada.account)["webrtc"], true);
    at_bea.act("call", &ada.account);
    at_ada.reports("ringing");
    at_ada.act("answer", "");
    at_bea.reports("active");
    at_cem.act("call", &ada.account);
    at_cem.reports("declined");
    until("the missed call", || {
        last(&ada, &cem.account)["call"]["outcome"] == "missed"
    });
    let current = ada.shell.json(&["message", "call"]);
    schema::holds("call", &current);
    assert_eq!(
        [&current["call"]["state"], &current["call"]["display_name"]],
        ["active", "Bea"]
    );

    ada.shell.run(&["purge", &bea.account]).ok();
    at_bea.reports("ended");
    until("the disconnection", || contact(&bea, "online") == false);
    at_bea.act("call", &ada.account);
    at_bea.reports("offline");
    at_cem.act("call", &ada.account);
    at_ada.reports("ringing");
    ada.shell.run(&["message", "call", "--hang-up"]).ok();
    at_cem.reports("declined");
}

mod slow {
    use super::*;

    #[test]
    fn a_tone_a_moving_picture_and_a_photo_reach_the_other_browser() {
        let network = Network::start();
        let ada = network.node("Ada");
        let bea = network.node("Bea");
        follow_each_other(&ada, &bea);
        online(&[&ada, &bea]);
        let path = ada.shell.folder().join("<b>.jpg");
        fs::write(&path, photo("")).unwrap();
        let report = browse(
            include_str!("../peers/calls.mjs"),
            &json!({
                "modules": peers().join("node/node_modules"), "pages": CALL_PAGES, "photo": path,
                "ada": { "app": ada.app, "account": ada.account },
                "bea": { "app": bea.app, "account": bea.account, "pid": bea.pid() },
                "shots": std::env::var("OURSPACE_SHOTS").ok(),
            }),
        );
        assert_eq!(report["complaints"], json!([]), "{report:#}");
        assert_eq!(
            conversation(&bea, &ada.account, "text"),
            [
                "Missed call",
                "Declined call",
                "Call",
                "<b>.jpg",
                "Interrupted call"
            ]
        );
        until("the new helper", || {
            bea.shell.json(&["message", "status"])["state"] == "online"
        });
    }

    #[test]
    fn all_devices_ring_and_get_files_and_too_much_video_steps_down() {
        let network = Network::start();
        let ada = network.node("Ada");
        let bea = network.node("Bea");
        follow_each_other(&ada, &bea);
        let laptop = second_device(&ada);
        laptop.dial(&bea);
        // A device gets a file of this size only from one that it is connected to.
        let bytes = vec![7; 17 << 20];
        send_file(&bea, &ada.account, "large.bin", &bytes);
        for device in [&ada, &laptop] {
            wait("the offer", || {
                last(device, &bea.account)["file"]["state"] == "offered"
            });
            let id = conversation(device, &bea.account, "id").remove(0);
            device
                .shell
                .run(&["message", "download", &bea.account, &id])
                .ok();
            assert!(received(device, &bea.account, "large.bin") == bytes);
        }
        online(&[&ada, &laptop]);

        let [mut at_ada, mut at_laptop, mut at_bea] = [&ada, &laptop, &bea].map(CallSocket::open);
        // A hang-up that is left over from one call would end the next.
        let declined = std::iter::repeat_n(("hang_up", "declined"), 200);
        for (action, result) in declined.chain([("answer", "active")]) {
            at_bea.act("call", &ada.account);
            at_ada.reports("ringing");
            at_laptop.reports("ringing");
            at_laptop.act(action, "");
            at_ada.reports("elsewhere");
            at_bea.reports(result);
        }

        at_bea.act("update", "");
        let format = Format::Video {
            width: 1_920,
            height: 1_080,
        };
        let picture = Message::binary(
            Frame {
                format,
                data: noise(3_110_400),
            }
            .to_bytes(),
        );
        let format = Format::Audio {
            channels: 1,
            rate: 48_000,
        };
        let sound = Message::binary(
            Frame {
                format,
                data: noise(1_920),
            }
            .to_bytes(),
        );
        wait("the step down", || {
            for frame in [&picture, &sound].repeat(10) {
                at_bea.0.send(frame.clone()).unwrap();
            }
            bea.shell.json(&["message", "call"])["call"]["quality"]["size"] != 640
        });
        while !matches!(at_laptop.0.read().unwrap(), Message::Binary(frame) if frame[0] == 1) {}
    }
}
