//! Onion services, on a private network of Debian's tor.

use std::{collections::BTreeSet, fs, sync::Arc};

use ourspace_testkit::lab::{Dns, Host, TorNetwork};
use serde_json::json;

use super::{
    NOBODY, Web, arrives, curl, host, link, locations, on, online, ordinary, soon, status, tor_only,
};
use crate::{
    chain::text,
    nodes::{Node, sound},
    support::{Done, Shell},
};

#[test]
fn stock_tor_reads_our_feed_across_restarts_and_we_read_a_stock_onion() {
    let network = TorNetwork::start().unwrap();
    let dns = Dns::start(network.host().unwrap(), &[]).unwrap();
    let stock = network.host().unwrap();
    let service = [
        "HiddenServicePort 80 127.0.0.1:8080",
        "HiddenServiceExportCircuitID haproxy",
    ];
    let tor = network.stock_client(&stock, &service).unwrap();
    let mut ada = ordinary(&network, &["--tor"]);
    ada.post(&["Hello from an onion"]);
    ada.shell.run(&["backup", "ada.backup"]).ok();
    let url = online(&ada);
    soon("the location", || locations(&ada) == json!([url]));
    let page = curl(&stock, &url);
    assert!(page.ok().contains("Hello from an onion"));
    assert!(newsboat(&stock, &ada.shell, &url).contains("1 unread"));

    // The helper's death does not end the node, and the service comes back.
    ada.signal_helper("-KILL");
    soon("the failure", || status(&ada.shell)["problem"] == "stopped");
    ada.post(&["Still here"]);
    assert_eq!(online(&ada), url);
    dns.serve(host(&ada.shell)).unwrap();
    // Some of these restarts fall into the second of the last descriptor upload.
    for round in 0..7 {
        ada.kill();
        if round == 5 {
            ada.shell.run(&["encryption", "on"]).ok();
        }
        ada.start();
        assert_eq!(online(&ada), url);
    }
    assert!(first_visit(&network, &url).contains("Still here"));
    assert!(!ada.shell.home().join("tor/state/keystore").exists());

    follow_stock_onion(&ada, &mut Web::start(&stock, ""), &tor.onion().unwrap());
    ada.shell.run(&["name", "check", "control.example"]);
    let requested = dns.queries(host(&ada.shell)).unwrap().join(" ");
    assert!(
        requested.contains("control.example") && !requested.contains("onion"),
        "{requested}"
    );

    ada.shell.run(&["tor", "off"]).ok();
    soon("the location's removal", || {
        locations(&ada).get(0).is_none()
    });
    assert!(!link(&ada).contains("onion"));
    let mut restored = on(Shell::empty(), &network, &Arc::new(network.host().unwrap()));
    let backup = ada.shell.folder().join("ada.backup");
    restored.run(&["restore", backup.to_str().unwrap()]).ok();
    restored.run_options = ada.shell.run_options.clone();
    let restored = Node::of(restored);
    assert_eq!(online(&restored), url);
    assert!(first_visit(&network, &url).contains("Hello from an onion"));
}

/// The page as a new stock client gets it. An earlier one has cached the last run's descriptor.
fn first_visit(network: &TorNetwork, url: &str) -> String {
    let reader = network.host().unwrap();
    let _tor = network.stock_client(&reader, &[]).unwrap();
    curl(&reader, url).ok().to_owned()
}

/// What newsboat says of a feed that it loads through tor.
fn newsboat(host: &Host, shell: &Shell, url: &str) -> String {
    let config = "use-proxy yes\nproxy-type socks5h\nproxy 127.0.0.1:9050\n";
    fs::write(shell.folder().join("config"), config).unwrap();
    fs::write(shell.folder().join("urls"), format!("{url}feed.xml\n")).unwrap();
    let mut reader = host.command("newsboat");
    reader.args([
        "-C",
        "config",
        "-u",
        "urls",
        "-c",
        "cache",
        "-x",
        "reload",
        "print-unread",
    ]);
    reader
        .current_dir(shell.folder())
        .env("HOME", shell.folder());
    Done::of(&reader.output().unwrap()).ok().to_owned()
}

/// Follows one stock service under two host names, and one that does not exist.
fn follow_stock_onion(node: &Node, web: &mut Web, onion: &str) {
    for name in [onion.to_uppercase(), format!("www.{onion}")] {
        let followed = node.shell.json(&["follow", &format!("{name}/feed.xml")]);
        arrives(node, text(&followed["account"]), "From the blog");
    }
    let requests = web.requests();
    let circuits: BTreeSet<&str> = requests.iter().map(|one| text(&one["from"])).collect();
    assert_eq!(circuits.len(), 2, "each host has its own: {requests:?}");
    node.shell.run(&["follow", NOBODY]).ok();
    soon("the error", || {
        let follows = node.shell.run(&["follows"]);
        follows
            .ok()
            .contains("the onion service is offline or does not exist")
    });
}

#[test]
fn nodes_follow_resolve_push_notify_and_mirror_through_onion_addresses() {
    let network = TorNetwork::start().unwrap();
    let [mut ada, bea, cat] = [(); 3].map(|()| Node::of(tor_only(&network)));
    fs::write(ada.shell.folder().join("a.wav"), sound(1)).unwrap();
    let first = ada.post(&["With sound", "--media", "a.wav"]);
    let url = online(&ada);
    online(&bea);
    assert_eq!(status(&bea.shell)["waiting"], true);
    bea.shell.run(&["follow", &link(&ada)]).ok();
    arrives(&bea, &ada.account, "With sound");
    soon("the media", || {
        bea.shell.json(&["mirror"])["accounts"][0]["media_files_here"] == 1
    });
    soon("a peer", || status(&bea.shell)["waiting"] == false);
    ada.post(&["Pushed"]);
    arrives(&bea, &ada.account, "Pushed");

    let target = format!("ourspace:{}/{first}", ada.account);
    bea.post(&["A reply", "--reply-to", &target]);
    soon("the notice", || {
        ada.unread().iter().any(|one| one["reason"] == "reply")
    });

    // Cat knows only Bea, and finds Ada's record and feed while Ada is off.
    bea.wait_for_feed(&ada);
    ada.stop();
    cat.shell.run(&["peers", "--dial", &bea.listen]).ok();
    let resolved = cat.shell.json(&["resolve", &ada.account]);
    assert_eq!(resolved["locations"], json!([url]));
    cat.shell.run(&["follow", &ada.account]).ok();
    arrives(&cat, &ada.account, "With sound");

    ada.start();
    ada.post(&["Back again"]);
    for node in [&bea, &cat] {
        arrives(node, &ada.account, "Back again");
        let peers = node.shell.json(&["peers"]);
        assert!(
            peers.to_string().contains("/onion3/") && !peers.to_string().contains("/ip"),
            "{peers}"
        );
    }
    for node in [&ada, &bea, &cat] {
        assert_eq!(host(&node.shell).leaked().unwrap(), 0);
    }
}
