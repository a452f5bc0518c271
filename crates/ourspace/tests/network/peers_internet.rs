//! People behind home routers find each other through stock IPFS and BitTorrent nodes, in a closed
//! lab that has no other OurSpace node.
//!
//! Needs root, dnsmasq, libtorrent and Kubo: `cargo xtask test` installs them.

#![expect(
    clippy::print_stderr,
    reason = "a test's helpers fail by panicking, and say which Kubo ran"
)]

use std::{fs, io::ErrorKind, net::TcpListener, thread, time::Duration};

use crate::homes::{Home, until};
use ourspace_testkit::{
    internet::Internet,
    lab::Nat,
    peers::{MainlineNodes, PublicKubo},
    random::Random,
};

/// The lab's IPFS network, and no Mainline DHT.
pub(super) const IPFS: [&str; 3] = ["--ipfs-peer", Internet::BOOTSTRAP, "--no-rendezvous"];

fn internet(kubos: usize, records: &[&str]) -> Internet {
    eprintln!("Kubo {}", PublicKubo::version().unwrap());
    Internet::start(kubos, records).unwrap()
}

fn home(net: &mut Internet, nat: Nat) -> Home {
    Home::start(net.host(nat).unwrap(), &IPFS)
}

#[test]
fn a_kubo_that_shares_only_the_dht_fetches_the_feed() {
    let mut net = internet(3, &[]);
    let mut ann = home(&mut net, Nat::PortRestricted);
    ann.post_photo("for any gateway");
    // A new root would otherwise wait for a minute after the first one.
    ann.stop();
    ann.restart(&IPFS);
    ann.is_announced();
    let mut gateway = PublicKubo::client(net.host(Nat::Open).unwrap()).unwrap();
    gateway.connect(&net.kubos[1].addresses[0]).unwrap();
    let root = ann.shell.json(&["whoami"])["root"].clone();
    let folder = ann.shell.folder().join("fetched");
    gateway.fetch(root.as_str().unwrap(), &folder).unwrap();
    let feed = fs::read_to_string(folder.join("feed.json")).unwrap();
    assert!(feed.contains("for any gateway"), "{feed}");
    let photo = ann.posts(&ann)[0]["attachments"][0].clone();
    let fetched = fs::metadata(folder.join(photo["url"].as_str().unwrap()));
    assert_eq!(fetched.unwrap().len(), photo["size_in_bytes"]);
}

#[test]
fn an_invite_link_works_through_its_relay_without_any_dht() {
    let mut net = internet(2, &[]);
    let ann = home(&mut net, Nat::PortRestricted);
    ann.post("invited");
    until("a relay", || ann.invite()["works_outside_lan"] == true);
    let invite = ann.invite();
    assert_eq!(invite["reach"], "relayed");
    assert!(ann.page("/invite").contains("through a relay"));
    let host = net.host(Nat::PortRestricted).unwrap();
    let bob = Home::start(host, &["--no-ipfs", "--no-rendezvous"]);
    let link = invite["link"].as_str().unwrap();
    bob.shell.run(&["follow", link]).ok();
    bob.receives(&ann, "invited");

    ann.is_announced();
    let page = ann.page("/network");
    for what in ["reach", "ipfs", "mainline"] {
        let (ok, text) = ann.doctor(what);
        let start = text.split(['\'', '(']).next().unwrap();
        assert!(ok && page.contains(start), "{text}");
    }
    for said in [page, ann.shell.run(&["doctor"]).out] {
        assert!(said.contains("(bootstrap.lab) learn your IP address"));
        assert!(!said.contains("Mainline DHT nodes learn"), "{said}");
    }
}

mod slow {
    use super::*;

    #[test]
    fn two_homes_exchange_photos_also_after_a_new_ip_address() {
        let mut net = internet(3, &[]);
        let mut ann = home(&mut net, Nat::PortRestricted);
        let bob = home(&mut net, Nat::PortRestricted);
        ann.follow(&bob);
        bob.follow(&ann);
        let exchange = |ann: &Home, round: &str| {
            for (from, to, name) in [(ann, &bob, "Ann"), (&bob, ann, "Bob")] {
                let text = format!("{name} {round}");
                from.post_photo(&text);
                to.receives(from, &text);
                until("the photo", || to.has_photo(from));
            }
        };
        exchange(&ann, "at first");
        assert_eq!(bob.peers()[0]["relayed"], false);
        net.lab.readdress(&mut ann.host).unwrap();
        exchange(&ann, "after the change");
        let address = bob.peers()[0]["address"].to_string();
        let direct = format!("\"/ip4/{}/", ann.host.address());
        assert!(address.starts_with(&direct), "{address}");
    }

    #[test]
    fn text_passes_a_symmetric_nat_and_the_app_says_why_media_waits() {
        let mut net = internet(3, &[]);
        let ann = home(&mut net, Nat::Symmetric);
        let bob = home(&mut net, Nat::PortRestricted);
        // Together they fill several circuits, and their page is larger than one.
        let mut random = Random::new(1);
        for _ in 0..8 {
            let words: Vec<String> = (0..2_000)
                .map(|_| format!("{:x}", random.number()))
                .collect();
            ann.post(&words.join(" "));
        }
        ann.post_photo("from Ann");
        bob.post("from Bob");
        ann.follow(&bob);
        bob.follow(&ann);
        ann.receives(&bob, "from Bob");
        bob.receives(&ann, "from Ann");
        assert_eq!(bob.posts(&ann).len(), 9);
        until("the reason", || bob.followed(&ann)["media_waiting"] == true);
        until("the reason in the app", || {
            bob.page("/").contains("Media is waiting for a direct")
        });
        assert!(!bob.has_photo(&ann));
        assert!(bob.peers().iter().all(|peer| peer["relayed"] == true));
        ann.post("later");
        bob.receives(&ann, "later");
    }

    #[test]
    fn mainline_alone_leads_to_a_forwarded_port_also_after_a_new_ip_address() {
        let mut net = Internet::start(0, &[]).unwrap();
        let dht = MainlineNodes::start(net.host(Nat::Open).unwrap()).unwrap();
        let bootstrap = dht.bootstrap();
        let options = [
            "--no-ipfs",
            "--no-well-known-hosts",
            "--dht-node",
            &bootstrap,
        ];
        let forwarded = net.host(Nat::PortRestricted).unwrap();
        forwarded.forward(4011).unwrap();
        let mut ann = Home::start(forwarded, &options);
        ann.post("through Mainline");
        until("the announcement", || {
            ann.doctor("mainline").1.contains("announced your account")
        });
        let bob = Home::start(net.host(Nat::PortRestricted).unwrap(), &options);
        assert_eq!(bob.invite()["works_outside_lan"], false);
        bob.follow(&ann);
        bob.receives(&ann, "through Mainline");
        until("the forwarded port", || ann.invite()["reach"] == "direct");
        until("Ann as a relay", || bob.invite()["reach"] == "relayed");
        // A QUIC connection would survive the change, and nobody would have to search.
        ann.stop();
        net.lab.readdress(&mut ann.host).unwrap();
        ann.restart(&options);
        ann.post("from a new address");
        bob.receives(&ann, "from a new address");
    }

    #[test]
    fn a_forwarded_port_is_detected() {
        let mut net = internet(3, &[]);
        let host = net.host(Nat::PortRestricted).unwrap();
        host.forward(4011).unwrap();
        let ann = Home::start(host, &IPFS);
        ann.post("direct");
        // Kubo 0.22 cannot probe, so there the first follower shows that the port is open.
        let bob = home(&mut net, Nat::Symmetric);
        if PublicKubo::is_current() {
            until("a probe", || ann.invite()["reach"] == "direct");
        }
        ann.post_photo("with a photo");
        bob.follow(&ann);
        bob.receives(&ann, "with a photo");
        until("the photo", || bob.has_photo(&ann));
    }

    #[test]
    fn an_external_host_name_leads_to_a_working_invite_link() {
        // The DNS server is the first host of the lab, and Ann the second.
        let mut net = Internet::start(0, &["host-record=ann.lab,11.2.0.1"]).unwrap();
        let host = net.host(Nat::PortRestricted).unwrap();
        host.forward(5000).unwrap();
        let alone = ["--no-ipfs", "--no-rendezvous"];
        let external = ["--external-address", "ann.lab", "--node-port", "5000"];
        let ann = Home::start(host, &[&alone[..], &external].concat());
        ann.post_photo("forwarded");
        until("the lookup", || ann.invite()["reach"] == "direct");
        let invite = ann.invite();
        let bob = Home::start(net.host(Nat::Symmetric).unwrap(), &alone);
        let link = invite["link"].as_str().unwrap();
        bob.shell.run(&["follow", link]).ok();
        bob.receives(&ann, "forwarded");
        until("the photo", || bob.has_photo(&ann));

        let has_ipv6 = ann.host.within(|| TcpListener::bind("[::1]:0").is_ok());
        let listen = ann.shell.json(&["status"])["listen"].to_string();
        for transport in ["/ip6/::1/tcp/5000", "/ip6/::1/udp/5000/quic-v1"] {
            assert_eq!(listen.contains(transport), *has_ipv6.as_ref().unwrap());
        }
    }

    #[test]
    fn wrong_external_addresses_are_reported_and_withdrawn() {
        let mut net = internet(2, &[]);
        let mut wrong = vec!["typo.lab"];
        // Kubo 0.22 cannot probe.
        wrong.extend(PublicKubo::is_current().then_some("11.250.0.1"));
        let options = wrong.iter().flat_map(|one| ["--external-address", one]);
        let options: Vec<&str> = IPFS.into_iter().chain(options).collect();
        let ann = Home::start(net.host(Nat::PortRestricted).unwrap(), &options);
        until("the verdict", || {
            let output = ann.shell.run(&["doctor"]).out;
            let line = output.lines().find(|line| line.starts_with("external"));
            let named = line.is_some_and(|line| wrong.iter().all(|one| line.contains(one)));
            named && ann.invite()["reach"] == "relayed"
        });
        assert!(!ann.invite()["link"].to_string().contains("11.250.0.1"));
    }

    #[test]
    fn a_mirror_is_found_while_the_author_is_offline_unless_it_follows_quietly() {
        let mut net = internet(3, &[]);
        let [mut public, mut quiet, mirror] = [(); 3].map(|()| home(&mut net, Nat::PortRestricted));
        for (author, options) in [(&quiet, &["--quiet"][..]), (&public, &[])] {
            author.post("mirrored");
            let follow = [&["follow", author.account.as_str()], options].concat();
            mirror.shell.run(&follow).ok();
            mirror.receives(author, "mirrored");
        }
        public.kill();
        quiet.kill();
        let reader = home(&mut net, Nat::PortRestricted);
        reader.follow(&public);
        reader.receives(&public, "mirrored");
        reader.follow(&quiet);
        until("a search that finds only the author", || {
            reader.search_outcome(&quiet, "ipfs") == "unreachable"
        });
        assert_eq!(reader.posts(&quiet).len(), 0);
    }

    #[test]
    fn another_relay_replaces_one_that_disappears() {
        let mut net = internet(4, &[]);
        let ann = home(&mut net, Nat::PortRestricted);
        ann.post("still reachable");
        ann.is_announced();
        let uses = |kubo: &PublicKubo| {
            let listen = ann.shell.json(&["status"])["listen"].to_string();
            listen.contains(&format!("{}/p2p-circuit", kubo.id))
        };
        let count = |kubos: &[PublicKubo]| kubos.iter().filter(|kubo| uses(kubo)).count();
        until("two relays", || count(&net.kubos) == 2);
        net.kubos.retain(|kubo| !uses(kubo));
        until("two other relays", || count(&net.kubos) == 2);
        let options = [
            "--no-rendezvous",
            "--ipfs-peer",
            &net.kubos[0].addresses[0].clone(),
        ];
        let bob = Home::start(net.host(Nat::PortRestricted).unwrap(), &options);
        bob.follow(&ann);
        bob.receives(&ann, "still reachable");
    }

    #[test]
    fn broken_bootstrap_peers_are_retried_with_backoff_and_named() {
        let looping = "txt-record=_dnsaddr.loop.lab,dnsaddr=/dnsaddr/loop.lab";
        let mut net = Internet::start(0, &[looping]).unwrap();
        let mut options = vec!["--no-well-known-hosts", "--dht-node", "11.250.0.1:6881"];
        let dead = "/ip4/11.250.0.1/udp/4001/quic-v1";
        for peer in ["/dnsaddr/loop.lab", "/dnsaddr/missing.lab", dead] {
            options.extend(["--ipfs-peer", peer]);
        }
        let ann = Home::start(net.host(Nat::PortRestricted).unwrap(), &options);
        until("the failure", || !ann.doctor("ipfs").0);
        let (_, text) = ann.doctor("ipfs");
        eprintln!("{text}");
        for cause in ["loop.lab", "missing.lab", "11.250.0.1"] {
            assert!(text.contains(cause), "{text}");
        }
        until("Mainline's failure", || !ann.doctor("mainline").0);
        assert!(ann.doctor("mainline").1.contains("11.250.0.1:6881"));
        assert!(ann.doctor("reach").1.contains("no internet connection"));
        let retries = || {
            let queries = net.dns.queries(&ann.host).unwrap();
            queries
                .iter()
                .filter(|name| name.contains("missing"))
                .count()
        };
        until("a retry", || retries() > 1);
        let all = net.dns.queries(&ann.host).unwrap();
        assert!(all.len() < 30, "{all:?}");
    }

    #[test]
    fn built_in_hosts_are_the_last_resort_and_can_be_turned_off() {
        let mut net = internet(2, &[]);
        let mut start =
            |options: &[&str]| Home::start(net.host(Nat::PortRestricted).unwrap(), options);
        let silent = [
            start(&["--local"]),
            start(&["--no-well-known-hosts"]),
            start(&["--no-ipfs", "--no-rendezvous"]),
        ];
        let default = start(&[]);
        let mut returning = start(&IPFS);
        returning.is_announced();
        returning.stop();
        returning.restart(&["--no-rendezvous"]);
        returning.is_announced();
        let request = |home: &Home, name: &str| {
            let queries = net.dns.queries(&home.host).unwrap();
            queries.iter().any(|query| query.contains(name))
        };
        until("both lists", || {
            request(&default, "_dnsaddr.bootstrap.libp2p.io")
                && request(&default, "dht.libtorrent.org")
        });
        assert!(!request(&returning, "libp2p.io"));
        for home in &silent {
            assert_eq!(net.dns.queries(&home.host).unwrap(), [""; 0]);
        }
    }

    #[test]
    fn a_provider_record_does_not_lead_into_the_local_network() {
        // A current Kubo drops private IP addresses from records, but not names that resolve to them.
        let mut net = internet(2, &["host-record=trap.lab,192.168.1.2"]);
        let options = [&IPFS[..], &["--external-address", "trap.lab:9100"]].concat();
        let mut stranger = Home::start(net.host(Nat::Symmetric).unwrap(), &options);
        stranger.is_announced();
        stranger.kill();
        let ann = home(&mut net, Nat::PortRestricted);
        let printer = ann.host.within(|| TcpListener::bind("192.168.1.2:9100"));
        let printer = printer.unwrap().unwrap();
        printer.set_nonblocking(true).unwrap();
        ann.follow(&stranger);
        until("a search that finds a dead provider", || {
            ann.search_outcome(&stranger, "ipfs") == "unreachable"
        });
        let queries = net.dns.queries(&ann.host).unwrap();
        let resolved = queries.contains(&"trap.lab".to_owned());
        assert_eq!(resolved, PublicKubo::is_current(), "{queries:?}");
        thread::sleep(Duration::from_millis(500));
        assert_eq!(printer.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
        let page = ann.page("/people");
        assert!(page.contains("listed, but the node did not answer"));
    }

    /// The built-in hosts do not exist in the lab. Only the veteran knows an IPFS peer, and it is no relay.
    #[test]
    fn two_homes_meet_with_every_built_in_ipfs_host_dead() {
        let mut net = internet(3, &[]);
        let dht = MainlineNodes::start(net.host(Nat::Open).unwrap()).unwrap();
        let mainline = ["--dht-node", &dht.bootstrap()];
        let lonely = Home::start(net.host(Nat::PortRestricted).unwrap(), &["--no-rendezvous"]);
        let options = [&mainline, &IPFS[..2], &["--no-relay"]].concat();
        let mut veteran = Home::start(net.host(Nat::Open).unwrap(), &options);
        until("the veteran's announcement", || {
            veteran
                .doctor("mainline")
                .1
                .contains("announced your account")
        });
        let [ann, bob] =
            [(); 2].map(|()| Home::start(net.host(Nat::PortRestricted).unwrap(), &mainline));
        ann.is_announced();
        bob.is_announced();
        let invite = veteran.invite();
        veteran.kill();
        ann.post_photo("without the bootstrap hosts");
        bob.follow(&ann);
        bob.receives(&ann, "without the bootstrap hosts");

        until("the cause", || {
            lonely
                .doctor("reach")
                .1
                .contains("none of its bootstrap hosts responds")
        });
        assert!(lonely.page("/invite").contains("Turn on Tor"));
        // The link's IPFS peers still work, though its owner is offline.
        lonely
            .shell
            .run(&["follow", invite["link"].as_str().unwrap()])
            .ok();
        lonely.is_announced();
        assert!(!lonely.page("/invite").contains("Turn on Tor"));
    }
}
