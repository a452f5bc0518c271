//! GitTorrent in network namespaces, with a DHT of libtorrent nodes, and beside the other transports.

use std::{
    fs,
    net::{SocketAddr, UdpSocket},
    ops::Range,
    sync::Arc,
    time::{Duration, UNIX_EPOCH},
};

use ourspace_testkit::{
    lab::{Host, Lab, Nat, TorNetwork, Weather},
    peers::MainlineNodes,
};
use ourspace_torrent::keys;

use crate::{
    chain::text,
    gittorrent::{
        catches_up, clone, command, has_media, history, import, magnet, post_photo, recording,
        seeder,
    },
    messages::direct::without_tox,
    nodes::{Node, within},
    served::Guest,
    support::{Done, Shell},
    tor::{self, arrives, host, link, online, soon},
};

/// A host has only one, because the client picks one of the nodes that share an IP address. A reader could
/// otherwise ask another node than the seeder has announced to.
fn dht_node(host: Host) -> MainlineNodes {
    MainlineNodes::start_with(host, 1).unwrap()
}

/// A home on a host whose node knows only the lab's Mainline DHT.
fn shell_on(host: Host, dht: &MainlineNodes) -> Shell {
    let mut shell = Shell::new();
    shell.host = Some(Arc::new(host));
    let options = [
        "--no-ipfs",
        "--no-mdns",
        "--no-upnp",
        "--no-well-known-hosts",
        "--dht-node",
    ];
    shell.run_options = options.map(str::to_owned).to_vec();
    shell.run_options.push(dht.bootstrap());
    shell
}

/// Replaces a host's firewall rules, which apply in both directions.
fn firewall(shell: &Shell, rules: &[&str]) {
    let chain = |hook| {
        format!(
            "chain {hook} {{ type filter hook {hook} priority 0; {}; }}",
            rules.join("; ")
        )
    };
    let script = format!(
        "flush ruleset; table inet test {{ {}; {}; }}",
        chain("input"),
        chain("output")
    );
    Done::of(&host(shell).command("nft").arg(script).output().unwrap()).ok();
}

/// Lets a host reach only one port of a node's host, after some other rules.
fn only_port(shell: &Shell, of: &Node, port: u16, first: &[&str]) {
    let ip = host(&of.shell).address();
    let to = format!("ip daddr {ip} th dport != {port} drop");
    let from = format!("ip saddr {ip} th sport != {port} drop");
    firewall(shell, &[first, &[&to, &from]].concat());
}

const NO_LIBP2P: [&str; 2] = ["th sport 4011 drop", "th dport 4011 drop"];

/// What the Network page says has come.
fn downloaded(node: &Node) -> String {
    let page = host(&node.shell).within(|| Guest::enter(&node.app).page("/network"));
    let page = page.unwrap();
    let line = page
        .lines()
        .find(|line| line.contains("Downloaded this session"));
    line.unwrap_or_default().to_owned()
}

/// Announces ports at which nothing answers under an account's key, at every DHT node (BEP 5).
/// Returns once every node also lists the real seeder.
fn announce_junk(from: &Host, nodes: &[String], seeder: &Node, ports: Range<u16>) {
    let now = UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
    let key = keys::of_seeders(seeder.account.parse().unwrap(), keys::week(now));
    let socket = from
        .within(|| UdpSocket::bind("0.0.0.0:0"))
        .unwrap()
        .unwrap();
    socket
        .set_read_timeout(Some(Duration::from_secs(10)))
        .unwrap();
    let ask = |node: SocketAddr, method: &str, more: &[u8]| {
        let tail = format!("e1:q{}:{method}1:t2:aa1:y1:qe", method.len());
        let query = [
            b"d1:ad2:id20:",
            &[7; 20][..],
            b"9:info_hash20:",
            &key,
            more,
            tail.as_bytes(),
        ];
        socket.send_to(&query.concat(), node).unwrap();
        loop {
            let mut reply = vec![0; 2_000];
            let length = socket.recv(&mut reply).unwrap();
            // Nodes also send queries of their own.
            if !reply[..length].ends_with(b"1:y1:qe") {
                assert!(
                    reply[..length].ends_with(b"1:y1:re"),
                    "{}",
                    String::from_utf8_lossy(&reply)
                );
                return reply;
            }
        }
    };
    let nodes = nodes.iter().map(|node| node.parse().unwrap());
    for node in nodes.clone() {
        let reply = ask(node, "get_peers", b"");
        let token = &reply[memchr::memmem::find(&reply, b"5:token4:").unwrap()..][..13];
        for port in ports.clone() {
            ask(
                node,
                "announce_peer",
                &[format!("4:porti{port}e").as_bytes(), token].concat(),
            );
        }
    }
    let entry = [
        &host(&seeder.shell).address().octets()[..],
        &4012_u16.to_be_bytes(),
    ]
    .concat();
    for node in nodes {
        soon("the seeder's announcement", || {
            memchr::memmem::find(&ask(node, "get_peers", b""), &entry).is_some()
        });
    }
}

#[test]
fn a_node_follows_and_seeds_over_bittorrent_alone_and_stock_programs_need_only_the_dht() {
    let mut lab = Lab::new(Weather::FINE).unwrap();
    let dht = dht_node(lab.host(Nat::Open).unwrap());
    let [ada, bea, cat] = [Nat::Open, Nat::Open, Nat::Symmetric].map(|nat| {
        let shell = shell_on(lab.host(nat).unwrap(), &dht);
        firewall(&shell, &NO_LIBP2P);
        shell
    });
    import(&ada, 150);
    let mut ada = seeder(ada);
    let bea = seeder(bea);
    let first = ada.post(&[
        "A recording",
        "--media",
        recording(&ada.shell, 5 << 20).to_str().unwrap(),
    ]);
    ada.shell.run(&["edit", &first, "An edited recording"]).ok();
    bea.shell.run(&["follow", &ada.account]).ok();
    arrives(&bea, &ada.account, "An edited recording");
    soon("the recording", || has_media(&bea, &ada.account));
    post_photo(&ada, "A photo");
    arrives(&bea, &ada.account, "A photo");
    soon("the photo", || has_media(&bea, &ada.account));
    catches_up(&bea, &ada);
    assert_eq!(bea.shell.json(&["verify"])["valid"], true);
    let way = downloaded(&bea);
    assert!(
        way.contains("over GitTorrent") && !way.contains("IPFS"),
        "{way}"
    );
    let mut link = magnet(&bea, &[&format!("ourspace:{}/{first}", ada.account)]);
    link["link"] = text(&link["link"]).split("&x.pe").next().into();

    // With the author off, Cat follows from behind NAT, without turning GitTorrent on.
    ada.stop();
    let cat = without_tox(cat);
    cat.shell.run(&["follow", &ada.account]).ok();
    arrives(&cat, &ada.account, "A photo");
    soon("the media", || has_media(&cat, &ada.account));
    assert_eq!(history(&cat, &ada.account)["seeding"], false);

    let mut stranger = Shell::empty();
    stranger.host = Some(Arc::new(lab.host(Nat::PortRestricted).unwrap()));
    stranger.env.push(("OURSPACE_DHT_NODES", dht.bootstrap()));
    assert!(clone(&stranger, &ada.account, "clone").contains("Imported 149"));
    let mut aria2 = command(&stranger, "aria2c");
    aria2.args([
        "--seed-time=0",
        "--bt-stop-timeout=120",
        "--disable-ipv6",
        "--dht-entry-point",
    ]);
    Done::of(
        &aria2
            .args([&dht.bootstrap(), text(&link["link"])])
            .output()
            .unwrap(),
    )
    .ok();
    let downloaded = fs::read(stranger.folder().join(text(&link["name"]))).unwrap();
    assert!(downloaded == fs::read(recording(&stranger, 5 << 20)).unwrap());
}

mod slow {
    use super::*;

    #[test]
    fn a_seeder_is_found_among_hundreds_of_junk_announcers() {
        let mut lab = Lab::new(Weather::FINE).unwrap();
        // Each reply is a random quarter of the addresses, so a lookup needs all eight nodes.
        let dht = [(); 8].map(|()| dht_node(lab.host(Nat::Open).unwrap()));
        let nodes = dht.each_ref().map(MainlineNodes::bootstrap);
        let [mut ada, junk] = [(); 2].map(|()| shell_on(lab.host(Nat::Open).unwrap(), &dht[0]));
        ada.run_options
            .extend(nodes[1..].iter().map(|node| format!("--dht-node={node}")));
        let ada = seeder(ada);
        ada.post(&["Among the junk"]);
        firewall(&junk, &["tcp dport 20000-30000 drop"]);
        announce_junk(host(&junk), &nodes, &ada, 20_000..20_400);
        let mut reader = Shell::empty();
        reader.host = Some(Arc::new(lab.host(Nat::Open).unwrap()));
        reader.env.push(("OURSPACE_DHT_NODES", nodes.join(",")));
        assert!(clone(&reader, &ada.account, "clone").contains("Among the junk"));
        // The DHT lookup puts off addresses that share a host. These come before the seeder.
        let peer = |port| format!("peer={}:{port}&", host(&junk).address());
        let peers: String = (20_000..20_300).map(peer).collect();
        let url = format!(
            "{}?{peers}peer={}:4012",
            ada.account,
            host(&ada.shell).address()
        );
        assert!(clone(&reader, &url, "last").contains("Among the junk"));
    }

    #[test]
    fn each_of_the_four_transports_alone_carries_a_feed_and_a_new_photo() {
        let network = TorNetwork::start().unwrap();
        let dht = dht_node(network.host().unwrap());
        let shell = || {
            let shell = shell_on(network.host().unwrap(), &dht);
            let host = Arc::clone(shell.host.as_ref().unwrap());
            tor::on(shell, &network, &host)
        };
        let mut ada = shell();
        ada.run_options.push("--tor".to_owned());
        let ada = seeder(ada);
        let public = "The first post";
        ada.post(&[public]);
        let ip = host(&ada.shell).address();
        let share = || Guest::enter(&ada.app).send("/network/public", &[("on", "1")]);
        assert_eq!(host(&ada.shell).within(share).unwrap().status, 303);
        let site = format!("http://{ip}:7880/");
        let onion = online(&ada);
        for (shown, port, target) in [
            ("from peers (IPFS)", 4011, vec![link(&ada)]),
            (
                "from websites",
                7880,
                vec![ada.account.clone(), "--at".into(), site],
            ),
            (
                "through Tor",
                1,
                vec![ada.account.clone(), "--at".into(), onion],
            ),
            ("over GitTorrent", 4012, vec![ada.account.clone()]),
        ] {
            let mut reader = shell();
            only_port(&reader, &ada, port, &[]);
            reader
                .run_options
                .extend((port == 1).then(|| "--tor".to_owned()));
            let reader = without_tox(reader);
            let target = target.iter().map(String::as_str);
            reader
                .shell
                .run(&["follow"].into_iter().chain(target).collect::<Vec<_>>())
                .ok();
            arrives(&reader, &ada.account, public);
            post_photo(&ada, shown);
            if port == 7880 {
                // A web host cannot push, and is polled every quarter of an hour.
                reader.shell.run(&["resolve", &ada.account]).ok();
            }
            arrives(&reader, &ada.account, shown);
            soon(shown, || has_media(&reader, &ada.account));
            let ways = downloaded(&reader);
            let named = ["(IPFS)", "websites", "Tor<", "Tor,", "GitTorrent"]
                .iter()
                .filter(|it| ways.contains(**it));
            assert!(
                ways.contains(shown) && named.count() == 1,
                "{shown}: {ways}"
            );
        }
    }

    #[test]
    fn a_transport_that_dies_halfway_through_a_large_file_hands_over() {
        const SIZE: u64 = 200_000_000;
        let mut lab = Lab::new(Weather::FINE).unwrap();
        let dht = dht_node(lab.host(Nat::Open).unwrap());
        let ada = seeder(shell_on(lab.host(Nat::Open).unwrap(), &dht));
        ada.post(&[
            "Large",
            "--media",
            recording(&ada.shell, SIZE as usize).to_str().unwrap(),
        ]);
        for dying in [4011, 4012] {
            let reader = shell_on(lab.host(Nat::Open).unwrap(), &dht);
            let dies = format!("th sport {dying} quota over {} bytes drop", SIZE / 2);
            only_port(&reader, &ada, dying, &[&dies]);
            let reader = without_tox(reader);
            let bytes = || host(&reader.shell).bytes().unwrap();
            reader.shell.run(&["follow", &ada.account]).ok();
            soon("half of the file", || bytes() > SIZE / 2);
            firewall(&reader.shell, &[&format!("th sport {dying} drop")]);
            reader.shell.run(&["peers", "--dial", &ada.listen]).ok();
            within(Duration::from_secs(120), "the rest", || {
                has_media(&reader, &ada.account)
            });
            let ways = downloaded(&reader);
            assert!(
                ways.contains("MB from peers") && ways.contains("MB over GitTorrent"),
                "{ways}"
            );
            assert!(bytes() < SIZE * 14 / 10, "{} bytes: {ways}", bytes());
        }
    }
}
