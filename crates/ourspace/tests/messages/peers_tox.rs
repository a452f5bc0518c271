//! Direct messages over real Tox: between nodes, with toxic, and in Chromium.

use std::{fs, process::Command, sync::mpsc, time::Duration};

use ourspace_protocol::seams::ToxEvent;
use ourspace_testkit::peers::BARE_TOX;
use ourspace_tox::{Config, Supervisor};
use serde_json::json;

use crate::{
    nodes::{Node, until},
    support::{browse, peers},
    tox::{
        CallSocket, Network, Toxic, contact, contacts, conversation, follow_each_other, last,
        noise, online, received, send, send_file, wait,
    },
};

#[test]
fn mutual_follows_connect_and_no_crash_loses_or_doubles_a_message() {
    let network = Network::start();
    let mut ada = network.node("Ada");
    let mut bea = network.node("Bea");
    follow_each_other(&ada, &bea);
    online(&[&ada, &bea]);
    let mut texts = vec!["\"ü\"".repeat(2_000)];
    send(&ada, &bea.account, &texts[0]);
    until("the receipt", || {
        conversation(&ada, &bea.account, "status") == ["delivered"]
    });
    assert_eq!(conversation(&bea, &ada.account, "via"), ["tox"]);

    for round in 0..16 {
        texts.push(format!("message {round}"));
        send(&ada, &bea.account, &texts[round + 1]);
        match round {
            2 => bea.signal_helper("-KILL"),
            5 => bea.kill(),
            8 => ada.kill(),
            10 => [&mut ada, &mut bea]
                .into_iter()
                .for_each(|node| node.start()),
            11 => ada.dial(&bea),
            _ => {}
        }
    }
    until("the receipts", || {
        conversation(&ada, &bea.account, "status") == ["delivered"; 17]
    });
    assert!(conversation(&bea, &ada.account, "text") == texts);

    // The watchdog replaces a helper that hangs.
    let state = || bea.shell.json(&["message", "status"])["state"].clone();
    wait("the network", || state() == "online");
    bea.signal_helper("-STOP");
    until("the restart", || state() == "connecting");
    wait("presence", || contact(&bea, "online") == true);
    send(&bea, &ada.account, "back");
    until("the answer", || {
        conversation(&ada, &bea.account, "text").len() == 18
    });
}

fn files_with_toxic(network: &Network, toxic: &Toxic<'_>, ada: &Node, key: &str) {
    let folder = network.0.folder.path();
    let bytes = noise(3_000_000);
    fs::write(folder.join("from-tom.bin"), &bytes).unwrap();
    toxic.enter("/sendfile from-tom.bin");
    assert!(received(ada, key, "from-tom.bin") == bytes);
    for (name, command, status) in [
        ("unwanted.bin", "/cancel in", "declined"),
        ("from-ada.bin", "/savefile", "delivered"),
    ] {
        send_file(ada, key, name, &bytes);
        toxic.shows(name);
        let screen = toxic.screen();
        toxic.enter(&format!(
            "{command} {}",
            &screen.rsplit_once("/savefile ").unwrap().1[..1]
        ));
        wait(status, || last(ada, key)["status"] == status);
    }
    until("toxic's copy", || {
        fs::read(folder.join("from-ada.bin")).unwrap() == bytes
    });
}

fn calls_with_toxic(toxic: &Toxic<'_>, ada: &Node, key: &str) {
    let mut socket = CallSocket::open(ada);
    socket.act("call", key);
    toxic.shows("Incoming audio call");
    toxic.enter("/answer");
    socket.reports("active");
    toxic.shows("Call started");
    toxic.enter("/hangup");
    socket.reports("completed");
    toxic.enter("/call");
    socket.reports("ringing");
    socket.act("answer", "");
    socket.reports("active");
    // A call ends with its client.
    drop(socket);
    until("the record", || {
        conversation(ada, key, "text").ends_with(&["Call".to_owned(), "Call".to_owned()])
    });
}

#[test]
fn a_corrupt_profile_is_ignored_and_the_tox_id_stays() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("tox.profile");
    let start = || {
        let config = Config {
            secret: [7; 32],
            profile: Some(path.clone()),
            nodes: Vec::new(),
            local: true,
        };
        let (report, events) = mpsc::channel();
        let _helper = Supervisor::start(
            env!("CARGO_BIN_EXE_ourspace").into(),
            config,
            move |event| drop(report.send(event)),
        );
        [(); 2].map(|()| events.recv_timeout(Duration::from_secs(60)).unwrap())
    };
    let fresh = start();
    assert!(matches!(fresh[1], ToxEvent::Started(_)));
    for damaged in [Vec::new(), noise(4_000)] {
        fs::write(&path, damaged).unwrap();
        assert_eq!(start(), fresh);
    }
}

mod slow {
    use super::*;

    #[test]
    fn toxic_exchanges_requests_text_files_and_calls_with_a_node() {
        let network = Network::start();
        let ada = network.node("Ada");
        let toxic = network.toxic();
        let published = || ada.shell.json(&["profile"]).to_string();
        let status = || ada.shell.json(&["message", "status"]);
        wait("the Tox ID", || {
            status()["tox_id"]
                .as_str()
                .is_some_and(|id| published().contains(id))
        });
        toxic.enter("/nick Tom");
        toxic.enter(&format!(
            "/add {} \"Hello\"",
            status()["tox_id"].as_str().unwrap()
        ));
        wait("the request", || contact(&ada, "state") == "incoming");
        let key = contact(&ada, "id").as_str().unwrap().to_owned();

        // This accepts the request. The text needs two Tox messages.
        send(&ada, &key, &format!("{} the end", "ü ".repeat(500)));
        wait("the receipt", || {
            conversation(&ada, &key, "status") == ["delivered"]
        });
        until("the name", || contact(&ada, "display_name") == "Tom");
        until("the chat window", || {
            toxic.tmux(&["send-keys", "C-p"]);
            std::thread::sleep(Duration::from_millis(300));
            toxic.screen().contains("the end")
        });
        assert!(toxic.screen().contains("Ada"));
        toxic.enter("Grüße from toxic");
        until("the answer", || {
            conversation(&ada, &key, "text").last().unwrap() == "Grüße from toxic"
        });
        assert_eq!(
            conversation(&ada, &key, "from"),
            [ada.account.as_str(), &key]
        );
        files_with_toxic(&network, &toxic, &ada, &key);
        calls_with_toxic(&toxic, &ada, &key);
    }

    #[test]
    fn a_large_file_waits_for_consent_and_resumes_after_kill_9() {
        let network = Network::start();
        let ada = network.node("Ada");
        let mut bea = network.node("Bea");
        let bytes = noise(60_000_000);
        follow_each_other(&ada, &bea);
        online(&[&ada, &bea]);
        send_file(&ada, &bea.account, "large.bin", &bytes);
        until("the offer", || {
            last(&bea, &ada.account)["file"]["state"] == "offered"
        });
        let id = conversation(&bea, &ada.account, "id").remove(0);
        assert!(
            bea.shell
                .run(&["message", "save", &ada.account, &id])
                .refused(1)
                .contains("not on this device")
        );
        bea.shell
            .run(&["message", "download", &ada.account, &id])
            .ok();
        let transferred =
            |node: &Node, with: &str| last(node, with)["file"]["transferred"].as_u64();
        until("progress", || {
            transferred(&ada, &bea.account) > Some(0)
                && transferred(&bea, &ada.account) > Some(2_000_000)
        });
        let before = transferred(&bea, &ada.account);
        bea.kill();
        assert_eq!(last(&bea, &ada.account)["file"]["state"], "downloading");
        bea.start();
        let mut first = None;
        wait("the transfer", || {
            first = transferred(&bea, &ada.account);
            first.is_some()
        });
        assert!(first >= before, "{first:?} {before:?}");
        assert!(received(&bea, &ada.account, "large.bin") == bytes);
        until("the cleanup", || {
            fs::read_dir(bea.shell.home().join("downloads"))
                .unwrap()
                .count()
                == 0
        });
    }

    #[test]
    fn bad_text_packets_and_files_from_a_contact_are_cleaned_or_refused() {
        let network = Network::start();
        let ada = network.node("Ada");
        let id = || ada.shell.json(&["message", "status"])["tox_id"].clone();
        until("the Tox ID", || id().is_string());
        let mut client = Command::new("python3");
        client.args([
            "-B",
            "-c",
            include_str!("../peers/rude_tox.py"),
            &network.0.address(),
            id().as_str().unwrap(),
        ]);
        let mut client = client.env("PYTHONPATH", BARE_TOX).spawn().unwrap();
        wait("the request", || contact(&ada, "state") == "incoming");
        let key = contact(&ada, "id").as_str().unwrap().to_owned();
        ada.shell.run(&["message", "accept", &key]).ok();
        assert_eq!(received(&ada, &key, "authorized_keys"), b"x".repeat(5_000));
        send(&ada, &key, "done");
        assert!(client.wait().unwrap().success());
        assert_eq!(
            conversation(&ada, &key, "text"),
            ["a\u{fffd}b", "authorized_keys", "done"]
        );
    }

    #[test]
    fn a_stranger_is_accepted_chats_in_a_browser_and_is_blocked() {
        let network = Network::start();
        let ada = network.node("Ada");
        let bea = network.node("Bea");
        let report = browse(
            include_str!("../peers/messages.mjs"),
            &json!({
                "modules": peers().join("node/node_modules"), "ada": ada.app, "bea": bea.app,
                "invite": ada.shell.json(&["whoami"])["link"], "shots": std::env::var("OURSPACE_SHOTS").ok(),
            }),
        );
        assert_eq!(report["complaints"], json!([]), "{report:#}");
        assert_eq!(conversation(&bea, &ada.account, "via")[1..], ["tox"; 2]);

        ada.shell.run(&["purge", &bea.account]).ok();
        wait("the disconnection", || contact(&bea, "online") == false);
        send(&bea, &ada.account, "after the block");
        until("the outbox", || {
            conversation(&bea, &ada.account, "status").last().unwrap() == "sent"
        });
        assert!(contacts(&ada).is_empty());
        assert_eq!(ada.shell.json(&["message", "search", "block"]), json!([]));
    }
}
