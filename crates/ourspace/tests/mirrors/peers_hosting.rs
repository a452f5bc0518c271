//! An always-on mirror in a browser, and in the NAT lab.

use ourspace_testkit::{
    internet::Internet,
    lab::{Dns, Host, Lab, Nat, Weather},
    peers::PublicKubo,
};
use serde_json::json;

use super::{
    club::{certified, options},
    hosting::{close_laptop, code, mirror, mirror_with},
    peers_push::Service,
};
use crate::{
    chain::text,
    homes::{Home, until},
    messages::chats::{agree, chat},
    nodes::Node,
    owner::{node, reads},
    support::{Shell, browse, peers},
    tox::{follow_each_other, last, send},
};

#[test]
fn a_mirror_relays_for_a_user_behind_a_symmetric_nat() {
    let mut net = Internet::start(0, &[]).unwrap();
    let mut shell = Shell::empty();
    let alone = ["--no-ipfs", "--no-rendezvous"];
    shell.host = Some(net.host(Nat::Open).unwrap().into());
    shell.run_options = alone.map(str::to_owned).into();
    let mirror = mirror_with(shell);
    let [mut ann, bob] = [(); 2].map(|()| Home::start(net.host(Nat::Symmetric).unwrap(), &alone));
    ann.shell.run(&["host", "add", &code(&mirror.shell)]).ok();
    until("the mirror as a relay", || {
        ann.invite()["reach"] == "relayed"
    });
    ann.post_photo("asleep");
    ann.shell.run(&["host", "wait"]).ok();
    ann.kill();
    let invite = ann.invite();
    assert_eq!(invite["works_outside_lan"], true);
    bob.shell
        .run(&["follow", invite["link"].as_str().unwrap()])
        .ok();
    bob.receives(&ann, "asleep");
    until("the photo", || bob.followed(&ann)["media_bytes"] != 0);
}

const ALONE: &str = "--no-ipfs --no-rendezvous --no-tox";

/// A lab with a mirror at `club.lab`.
struct Club {
    mirror: Node,
    dns: Dns,
    lab: Lab,
}

impl Club {
    fn start() -> Self {
        let mut lab = Lab::new(Weather::FINE).unwrap();
        let host = lab.host(Nat::Open).unwrap();
        let dns = Dns::start(
            lab.host(Nat::Open).unwrap(),
            &[format!("host-record=club.lab,{}", host.address())],
        )
        .unwrap();
        let mut shell = certified("club.lab");
        shell.host = Some(host.into());
        shell.run_options = options(&format!(
            "{ALONE} --domain club.lab --tls-cert cert.pem --tls-key key.pem"
        ));
        Self {
            mirror: mirror_with(shell),
            dns,
            lab,
        }
    }

    fn host(&mut self) -> Host {
        let host = self.lab.host(Nat::Open).unwrap();
        self.dns.serve(&host).unwrap();
        host
    }

    /// A host that reaches nothing but DNS and HTTPS.
    fn office(&mut self) -> Host {
        let host = self.host();
        let rules = "add table inet office; add chain inet office out { type filter hook output priority 0; policy drop; }; \
            add rule inet office out oif lo accept; add rule inet office out tcp dport 443 accept; add rule inet office out udp dport 53 accept";
        assert!(host.command("nft").arg(rules).status().unwrap().success());
        host
    }

    fn node(&mut self, host: fn(&mut Self) -> Host) -> Node {
        let mut shell = Shell::new();
        shell.host = Some(host(self).into());
        shell.env.clone_from(&self.mirror.shell.env);
        shell.run_options = options(ALONE);
        Node::of(shell)
    }

    /// A user behind the firewall.
    fn user(&mut self, handle: &str) -> Node {
        let user = self.node(Self::office);
        user.shell
            .run(&["host", "add", &code(&self.mirror.shell), "--handle", handle])
            .ok();
        user
    }
}

fn accept(guest: &Node, inviter: &Node, options: &[&str]) {
    let new = inviter
        .shell
        .json(&[&["invite", "create"], options].concat());
    guest
        .shell
        .run(&["invite", "accept", text(&new["link"])])
        .ok();
}

#[test]
fn a_day_behind_a_firewall_that_allows_only_https() {
    let mut club = Club::start();
    let ada = club.user("ada");
    let [bea, cy] = [(); 2].map(|()| club.node(Club::host));
    let post = bea.post(&["A stranger's post"]);
    let preview = ada
        .shell
        .json(&["preview", text(&bea.shell.json(&["invite"])["link"])]);
    assert_eq!(preview["items"][0]["content_text"], "A stranger's post");
    ada.shell.run(&["follow", "--quiet", &bea.account]).ok();
    until("the quiet follow", || {
        reads(&ada, &bea.account, "A stranger's post")
    });
    ada.shell.run(&["reply", &post, "From the office"]).ok();
    until("the reply", || bea.answers(&post) == ["From the office"]);
    ada.post(&["Found"]);
    bea.shell.run(&["follow", &ada.account]).ok();
    until("her post", || reads(&bea, &ada.account, "Found"));

    accept(&ada, &cy, &[]);
    until("the friendship", || {
        ada.shell.json(&["friend"])[0]["state"] == "friends"
    });
    cy.post(&["--audience", "friends", "Secret"]);
    until("the friends-only post", || {
        reads(&ada, &cy.account, "Secret")
    });
    let group = chat(&bea, &["create", "Choir"]);
    accept(&ada, &bea, &["--group", "Choir"]);
    agree(&[&bea, &ada]);
    send(&ada, text(&group["id"]), "Hello all");
    until("the group message", || {
        last(&bea, text(&group["id"]))["text"] == "Hello all"
    });
}

#[test]
fn a_user_behind_the_firewall_befriends_an_outsider_who_is_never_online_with_her() {
    let mut club = Club::start();
    let mut ada = club.user("ada");
    let invitation = ada.shell.json(&["invite", "create"]);
    close_laptop(&mut ada);
    let mut bea = club.node(Club::host);
    bea.shell
        .run(&["invite", "accept", text(&invitation["link"])])
        .ok();
    until("the delivery", || {
        bea.shell.json(&["friend"])[0]["waiting"] == false
    });
    bea.stop();

    ada.start();
    until("the friendship", || {
        ada.shell.json(&["friend"])[0]["state"] == "friends"
    });
    send(&ada, &bea.account, "Welcome");
    close_laptop(&mut ada);
    club.mirror.kill();
    club.mirror.start();
    bea.start();
    until("the message", || {
        last(&bea, &ada.account)["text"] == "Welcome"
    });
    send(&bea, &ada.account, "Thanks");
    until("the outbox", || {
        last(&bea, &ada.account)["status"] == "sent"
    });
    club.mirror.wait_for_feed(&bea);
    bea.stop();
    ada.start();
    until("the answer", || {
        last(&ada, &bea.account)["text"] == "Thanks"
    });
}

#[test]
fn a_mirror_refuses_a_push_endpoint_on_its_own_loopback() {
    let mut club = Club::start();
    let [mut ada, bea] = [(); 2].map(|()| club.node(Club::host));
    for user in [&ada, &bea] {
        user.shell
            .run(&["host", "add", &code(&club.mirror.shell)])
            .ok();
    }
    follow_each_other(&ada, &bea);
    for user in [&bea, &ada] {
        user.shell.run(&["host", "wait"]).ok();
    }
    let host = club.mirror.shell.host.as_ref().unwrap();
    let service = Service::start(host.command(peers().join("node22/bin/node")), &ada, "201");
    ada.shell.run(&["host", "wait"]).ok();
    ada.stop();
    send(&bea, &ada.account, "Are you there?");
    bea.shell.run(&["host", "wait"]).ok();
    // The mirror drops the alert of a user who is connected, so Ada stays away until it has tried.
    until("the attempt", || {
        let home = ourspace_node::Home::open_reader(&club.mirror.shell.home()).unwrap();
        let key = format!("host.user/{}", ada.account);
        let user = home
            .store()
            .read()
            .unwrap()
            .setting::<serde_json::Value>(&key);
        user.unwrap().unwrap().to_string().contains("private")
    });
    ada.start();
    let problem = || ada.shell.json(&["phone", "alerts"])["mirror_problem"].clone();
    until("the refusal", || problem().is_string());
    assert!(text(&problem()).contains("private"), "{}", problem());
    service.stays_silent();
}

mod slow {
    use super::*;

    #[test]
    fn a_browser_pairs_with_a_mirror_and_can_install_the_app() {
        let mirror = mirror();
        let user = node();
        let job = json!({
            "modules": peers().join("node/node_modules"),
            "mirror": mirror.app,
            "user": user.app,
            "folder": user.shell.folder(),
            "shots": std::env::var("OURSPACE_SHOTS").ok(),
        });
        let report = browse(include_str!("../peers/hosting.mjs"), &job);
        assert_eq!(report["complaints"], json!([]), "{report:#}");
    }

    #[test]
    fn kubo_fetches_a_feed_over_the_websocket_and_a_websites_url_leads_to_its_account() {
        let mut club = Club::start();
        let mut ada = club.user("ada");
        ada.post(&["Hello"]);
        close_laptop(&mut ada);
        let mut kubo = PublicKubo::client(club.office()).unwrap();
        kubo.peer_with(
            club.mirror.listen.rsplit('/').next().unwrap(),
            "/dns/club.lab/tcp/443/tls/ws",
            &club.mirror.shell.folder().join("authority.pem"),
        )
        .unwrap();
        let copy = ada.shell.folder().join("copy");
        kubo.fetch(text(&ada.shell.json(&["status"])["root"]), &copy)
            .unwrap();
        assert!(
            std::fs::read_to_string(copy.join("feed.xml"))
                .unwrap()
                .contains("Hello")
        );

        for url in [
            "https://club.lab/@ada/",
            &format!("https://club.lab/@ada/follow/#ourspace:{}", ada.account),
        ] {
            let reader = club.node(Club::office);
            reader.shell.run(&["follow", url]).ok();
            until(url, || reads(&reader, &ada.account, "Hello"));
        }
    }

    #[test]
    fn two_users_behind_the_firewall_hold_a_group_chat_without_being_online_together() {
        let mut club = Club::start();
        let mut ada = club.user("ada");
        let group = text(&chat(&ada, &["create", "Choir"])["id"]).to_owned();
        let invitation = ada.shell.json(&["invite", "create", "--group", "Choir"]);
        close_laptop(&mut ada);
        let mut bea = club.user("bea");
        bea.shell
            .run(&["invite", "accept", text(&invitation["link"])])
            .ok();
        close_laptop(&mut bea);
        ada.start();
        until("the request", || {
            crate::messages::chats::group(&ada)
                .to_string()
                .contains(&bea.account)
        });
        send(&ada, &group, "Welcome");
        close_laptop(&mut ada);
        bea.start();
        until("the group", || {
            crate::messages::chats::group(&bea)["state"] == "joined"
        });
        until("the message", || {
            crate::tox::conversation(&bea, &group, "text").contains(&"Welcome".to_owned())
        });
        send(&bea, &group, "Thanks");
        close_laptop(&mut bea);
        ada.start();
        until("the answer", || last(&ada, &group)["text"] == "Thanks");
    }
}
