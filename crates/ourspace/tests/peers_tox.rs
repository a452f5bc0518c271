//! Direct messages over real Tox: between nodes, with toxic, and in Chromium.

use serde_json::json;

use crate::{
    nodes::until,
    support::{browse, peers},
    tox::{Network, contact, contacts, conversation, follow_each_other, send, wait},
};

#[test]
fn mutual_follows_connect_and_no_crash_loses_or_doubles_a_message() {
    let network = Network::start();
    let (mut ada, mut bea) = (network.node("Ada"), network.node("Bea"));
    follow_each_other(&ada, &bea);
    wait("presence", || {
        contact(&ada, "online") == true && contact(&bea, "online") == true
    });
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
    let state = || bea.place.json(&["message", "status"])["state"].clone();
    wait("the network", || state() == "online");
    bea.signal_helper("-STOP");
    until("the restart", || state() == "connecting");
    wait("presence", || contact(&bea, "online") == true);
    send(&bea, &ada.account, "back");
    until("the answer", || {
        conversation(&ada, &bea.account, "text").len() == 18
    });
}

#[test]
fn toxic_exchanges_requests_and_text_with_a_node() {
    let network = Network::start();
    let (ada, toxic) = (network.node("Ada"), network.toxic());
    let published = || ada.place.json(&["profile"]).to_string();
    let status = || ada.place.json(&["message", "status"]);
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
        std::thread::sleep(std::time::Duration::from_millis(300));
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
}

#[test]
fn a_stranger_is_accepted_chats_in_a_browser_and_is_blocked() {
    let network = Network::start();
    let (ada, bea) = (network.node("Ada"), network.node("Bea"));
    let report = browse(
        include_str!("peers/messages.mjs"),
        &json!({
            "modules": peers().join("node/node_modules"), "ada": ada.app, "bea": bea.app,
            "invite": ada.place.json(&["whoami"])["link"], "shots": std::env::var("OURSPACE_SHOTS").ok(),
        }),
    );
    assert_eq!(report["complaints"], json!([]), "{report:#}");
    assert_eq!(conversation(&bea, &ada.account, "via")[1..], ["tox"; 2]);

    ada.place.run(&["purge", &bea.account]).ok();
    wait("the disconnection", || contact(&bea, "online") == false);
    send(&bea, &ada.account, "after the block");
    until("the outbox", || {
        conversation(&bea, &ada.account, "status").last().unwrap() == "sent"
    });
    assert!(contacts(&ada).is_empty());
    assert_eq!(ada.place.json(&["message", "search", "block"]), json!([]));
}
