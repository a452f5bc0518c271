//! Tor-only homes: nothing leaves outside Tor, and they still meet ordinary users.

use std::sync::Arc;

use ourspace_testkit::lab::{Dns, TorNetwork};
use serde_json::json;

use super::{Web, arrives, host, link, locations, on, online, ordinary, soon, status, tor_only};
use crate::{
    chain::{Chain, STRANGER, account, pay, text},
    mirrors::{
        club::options,
        hosting::{code, mirror_with},
    },
    nodes::Node,
    owner::Phrases,
    schema,
    served::Guest,
    support::Shell,
};

#[test]
fn a_tor_only_home_sends_nothing_outside_tor() {
    let network = TorNetwork::start().unwrap();
    let server = network.host().unwrap();
    let mut chain = server.within(|| Chain::start(&[])).unwrap();
    let mut web = Web::start(&server, &chain.0.url);
    let mut shell = tor_only(&network);
    let own = account(&shell);
    let at = server.address();
    let records = [
        format!("host-record=blog.example,doh.example,rpc.example,{at}"),
        format!("txt-record=_ourspace.blog.example,v=1; a=eip155:1:{STRANGER}"),
    ];
    let _dns = Dns::start(server, &records).unwrap();
    shell.env.extend([
        ("SSL_CERT_FILE", web.certificate()),
        ("OURSPACE_DOH", "https://doh.example/dns-query".to_owned()),
        ("OURSPACE_DNS", format!("{at}:53")),
        ("TZ", "Asia/Kathmandu".to_owned()),
    ]);
    chain.call("fund", json!([own, "10", "0"]));

    // Commands with their own Tor client, and then with the node's.
    shell
        .run(&[
            "chain",
            "set",
            "Local",
            "--default",
            "--rpc",
            "https://rpc.example/",
        ])
        .ok();
    use_commands(&shell);
    let mut node = Node::of(shell);
    let url = online(&node);
    use_commands(&node.shell);
    assert_eq!(chain.received(STRANGER).len(), 2);
    use_node(&node, &network, &url);
    let requests = web.requests();
    for name in ["blog.example", "doh.example", "rpc.example"] {
        assert!(requests.iter().any(|one| one["host"] == name), "{name}");
    }
    assert!(
        requests
            .iter()
            .all(|one| text(&one["from"]).starts_with("12.")),
        "{requests:?}"
    );

    fails_closed(&mut node);
    let sealed = node.shell.host.as_ref().unwrap();
    assert_eq!(sealed.leaked().unwrap(), 0);
    positive_control(&on(Shell::new(), &network, sealed));
}

fn use_commands(shell: &Shell) {
    let check = shell.json(&["name", "check", "blog.example"]);
    assert_eq!(check["account"], STRANGER, "{check}");
    pay(shell, &[STRANGER, "0.1"]);
    shell
        .run(&["post", "See https://blog.example/page, @blog.example"])
        .ok();
    shell
        .run(&["resolve", STRANGER, "--at", "https://blog.example/"])
        .refused(1);
    assert!(shell.run(&["doctor"]).out.contains("Tor-only"));
}

/// Follows, previews a link, and looks at what the node publishes about itself.
fn use_node(node: &Node, network: &TorNetwork, url: &str) {
    let feed = node
        .shell
        .json(&["follow", "https://blog.example/feed.xml"]);
    arrives(node, text(&feed["account"]), "From the blog");
    let ada = ordinary(network, &[]);
    ada.post(&["From the open internet"]);
    node.shell.run(&["follow", &link(&ada)]).ok();
    arrives(node, &ada.account, "From the open internet");
    assert_eq!(
        node.shell.json(&["resolve", &ada.account])["account"],
        ada.account
    );
    let browse = || {
        let guest = Guest::enter(&node.app);
        let card = guest.send("/card", &[("url", "https://blog.example/page")]);
        assert!(
            card.text().contains("A page of the blog"),
            "{}",
            card.text()
        );
        assert!(
            guest
                .page("/messages")
                .contains("no calls in Tor-only mode")
        );
        assert_eq!(
            crate::tox::CallSocket::open(node).plan(&ada.account)["webrtc"],
            false
        );
        assert_ne!(guest.send("/network/public", &[("on", "1")]).status, 303);
    };
    host(&node.shell).within(browse).unwrap();

    let onion = url.trim_start_matches("http://").trim_end_matches('/');
    assert_eq!(
        link(node),
        format!("ourspace:{}?onion={onion}", node.account)
    );
    assert_eq!(locations(node), json!([url]));
    node.shell.run(&["export", "site"]).ok();
    for file in ["feed.json", "feed.xml", "index.html"] {
        let text = std::fs::read_to_string(node.shell.folder().join("site").join(file)).unwrap();
        let address = host(&node.shell).address().to_string();
        for secret in [&address, "192.168.", "+05:45", "+0545", "Kathmandu"] {
            assert!(!text.contains(secret), "{secret} in {file}");
        }
    }
    // Its only sockets are the loopback ports of the feed and the app, which listens on both addresses.
    let listening = host(&node.shell)
        .command("ss")
        .arg("-Hltun")
        .output()
        .unwrap();
    let listening = String::from_utf8(listening.stdout).unwrap();
    let is_local = |line: &str| {
        line.starts_with("tcp") && (line.contains(" 127.0.0.1:") || line.contains(" [::1]:"))
    };
    assert!(
        listening.lines().all(is_local) && listening.matches(" 127.0.0.1:").count() == 2,
        "{listening}"
    );
}

/// Without Tor, the node and the commands say so, and try nothing else.
fn fails_closed(node: &mut Node) {
    node.stop();
    let sealed = Arc::clone(node.shell.host.as_ref().unwrap());
    sealed.ip("route replace unreachable 12.0.0.0/8").unwrap();
    let paid = node.shell.run(&["pay", "--yes", STRANGER, "0.1"]);
    assert!(
        paid.refused(1)
            .contains("the Tor network cannot be reached"),
        "{}",
        paid.err
    );
    node.start();
    soon("the problem", || {
        status(&node.shell)["problem"] == "network"
    });
    let check = node.shell.run(&["name", "check", "blog.example"]);
    assert!((check.out + &check.err).contains("Tor is not available"));
    node.stop();
}

/// The same counter sees an ordinary home's command.
fn positive_control(shell: &Shell) {
    shell.run(&["resolve", STRANGER, "--peer", "/ip4/11.9.0.1/tcp/4011"]);
    assert!(host(shell).leaked().unwrap() > 0);
}

/// Its peers have no Tor and cannot dial it, so it must know them from the backup.
fn reconnects_after_a_restore(mut node: Node, network: &TorNetwork) {
    node.stop();
    node.shell.run(&["backup", "backup"]).ok();
    let shell = on(Shell::empty(), network, node.shell.host.as_ref().unwrap());
    shell
        .run(&[
            "restore",
            node.shell.folder().join("backup").to_str().unwrap(),
        ])
        .ok();
    let restored = Node::of(shell);
    soon("a relay after the restore", || {
        status(&restored.shell)["relayed"] == true
    });
    assert_eq!(host(&restored.shell).leaked().unwrap(), 0);
}

/// The author's link leads through the public node's relay, which is reached through an exit.
fn follow_behind_a_firewall(hidden: &Node, network: &TorNetwork, public: &Node) {
    let walled = ordinary(network, &[]);
    let rules = "add table ip wall; add chain ip wall in { type filter hook input priority 0; }; \
                 add rule ip wall in iifname wan ct state new drop";
    assert!(
        host(&walled.shell)
            .command("nft")
            .arg(rules)
            .status()
            .unwrap()
            .success()
    );
    walled.post(&["From behind a firewall"]);
    walled.dial(public);
    soon("a relayed link", || link(&walled).contains("/p2p-circuit/"));
    hidden.shell.run(&["follow", &link(&walled)]).ok();
    arrives(hidden, &walled.account, "From behind a firewall");
}

mod slow {
    use super::*;

    #[test]
    fn tor_only_and_ordinary_users_follow_each_other_through_one_reachable_node() {
        let network = TorNetwork::start().unwrap();
        // The first host of a network has this address. It follows nobody.
        let mut shell = on(Shell::new(), &network, &Arc::new(network.host().unwrap()));
        let options = [
            "--no-tox",
            "--no-well-known-hosts",
            "--external-address",
            "11.1.0.1",
        ];
        shell.run_options = options.map(str::to_owned).into();
        let public = Node::of(shell);
        let hidden = Node::of(tor_only(&network));
        let open = ordinary(&network, &[]);
        let post = hidden.post(&["From Tor"]);
        open.post(&["From the open internet"]);
        online(&hidden);
        let page = || Guest::enter(&hidden.app).page("/network");
        let page = host(&hidden.shell).within(page).unwrap();
        assert!(page.contains("Waiting for another OurSpace node"), "{page}");

        hidden.dial(&public);
        soon("a relay", || status(&hidden.shell)["relayed"] == true);
        open.dial(&public);
        let followed = open.shell.run(&["follow", &link(&hidden)]);
        assert!(followed.ok().contains("on Tor only"), "{}", followed.out);
        arrives(&open, &hidden.account, "From Tor");
        hidden.post(&["Pushed from Tor"]);
        arrives(&open, &hidden.account, "Pushed from Tor");
        schema::holds("follows", &open.shell.json(&["follows"]));
        assert_eq!(status(&open.shell)["state"], "off");
        open.post(&[
            "A reply",
            "--reply-to",
            &format!("ourspace:{}/{post}", hidden.account),
        ]);
        soon("the notice", || {
            hidden.unread().iter().any(|one| one["reason"] == "reply")
        });

        hidden.shell.run(&["follow", &open.account]).ok();
        arrives(&hidden, &open.account, "From the open internet");
        follow_behind_a_firewall(&hidden, &network, &public);
        let address = host(&hidden.shell).address().to_string();
        for node in [&public, &open] {
            let peers = node.shell.json(&["peers"]).to_string();
            assert!(
                peers.contains("/ip4/") && !peers.contains(&address),
                "{peers}"
            );
        }
        assert!(!link(&hidden).contains("/ip4/"));
        assert_eq!(host(&hidden.shell).leaked().unwrap(), 0);
        reconnects_after_a_restore(hidden, &network);
    }

    #[test]
    fn a_tor_only_restore_from_a_mirror_sends_nothing_outside_tor() {
        let network = TorNetwork::start().unwrap();
        let new_host = |shell| on(shell, &network, &Arc::new(network.host().unwrap()));
        let mut shell = new_host(Shell::empty());
        shell.run_options = options("--no-well-known-hosts --external-address 11.1.0.1");
        let mirror = mirror_with(shell);
        let code = &code(&mirror.shell);
        let (phrases, shell) = Phrases::create();
        let mut shell = new_host(shell);
        shell.run_options = options("--no-tox --no-well-known-hosts");
        let user = Node::of(shell);
        user.post(&["Before"]);
        user.shell.run(&["host", "add", code]).ok();
        user.shell.run(&["host", "backup"]).ok();

        let shell = on(
            Shell::empty(),
            &network,
            &Arc::new(network.sealed_host().unwrap()),
        );
        shell
            .run_with(
                &["restore", "--mnemonic", "-", "--tor-only", "--mirror", code],
                &phrases.recovery,
            )
            .ok();
        assert!(shell.run(&["timeline"]).ok().contains("Before"));
        assert_eq!(host(&shell).leaked().unwrap(), 0);
    }
}
