//! Names, with dnsmasq, an HTTPS server and the ENS contracts on anvil.

use std::{
    fs,
    process::Command,
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use ourspace_protocol::seams::{Endpoint, Ethereum as _};
use ourspace_testkit::{
    loopback::Loopback,
    peers::{Dnsmasq, Lines},
};
use serde_json::{Value, json};

use crate::{
    chain::{Chain, STRANGER, account, list, pay, text},
    nodes::{Node, until},
    owner::set_clock,
    schema,
    served::{Guest, Program},
    support::Shell,
};

fn txt(name: &str, account: &str) -> String {
    format!("txt-record=_ourspace.{name},v=1; a=eip155:1:{account}")
}

fn shell(dns: &Dnsmasq) -> Shell {
    let mut shell = Shell::new();
    shell.env.push(("OURSPACE_DNS", dns.address.to_string()));
    shell
}

fn check(shell: &Shell, name: &str) -> Value {
    let check = shell.json(&["name", "check", name]);
    schema::holds("name", &check);
    check
}

/// Each step as `source outcome`.
fn steps(check: &Value) -> Vec<String> {
    let step = |step: &Value| format!("{} {}", text(&step["source"]), text(&step["outcome"]));
    list(&check["steps"]).iter().map(step).collect()
}

fn timeline(node: &Node) -> String {
    node.shell.run(&["timeline"]).ok().to_owned()
}

/// Ada, whose verified name is `ada.example`, and Bea. `fan.example` only points to Ada.
fn ada_with_a_name() -> (Dnsmasq, Node, Node) {
    let mut dns = Dnsmasq::start(&[]).unwrap();
    let ada = Node::of(shell(&dns));
    let bea = Node::of(shell(&dns));
    let advice = ada.shell.run(&["name", "claim", "Ada.Example"]);
    assert!(advice.ok().contains(&format!(
        "_ourspace.ada.example  TXT  \"v=1; a=eip155:1:{}\"",
        ada.account
    )));
    dns.replace(&[
        txt("ada.example", &ada.account),
        txt("fan.example", &ada.account),
    ])
    .unwrap();
    assert_eq!(check(&ada.shell, "ada.example")["verified"], true);
    (dns, ada, bea)
}

#[test]
fn a_name_is_verified_only_in_both_directions() {
    let (_dns, ada, bea) = ada_with_a_name();
    assert_eq!(ada.shell.json(&["invite"])["name"], "ada.example");
    let one_way = check(&ada.shell, "fan.example");
    assert_eq!(
        (&one_way["account"], &one_way["verified"]),
        (&json!(ada.account), &json!(false))
    );
    bea.shell.run(&["name", "claim", "ada.example"]).ok();
    assert!(bea.shell.json(&["profile"])["verified_name"].is_null());
    ada.shell.run(&["name", "remove", "ada.example"]).ok();
    assert!(ada.shell.json(&["profile"])["verified_name"].is_null());
}

#[test]
fn a_name_works_wherever_an_address_does() {
    let (_dns, ada, bea) = ada_with_a_name();
    ada.post(&["Hello by name"]);
    let invite = format!("ourspace:ada.example?peer={}", ada.listen);
    assert_eq!(bea.shell.json(&["follow", &invite])["account"], ada.account);
    until("the verified name", || {
        timeline(&bea).contains("@ada.example")
    });
    assert!(!timeline(&bea).contains(&ada.account));
    assert_eq!(bea.texts("ada.example"), ["Hello by name"]);
    let id = bea.post(&["Thanks, @ada.example. And @nobody.example"]);
    until("the mention", || {
        ada.unread().iter().any(|one| one["reason"] == "mention")
    });
    bea.shell.run(&["edit", &id, "Thanks, everyone"]).ok();
    assert_eq!(bea.shell.json(&["show", &id])[0]["mentions"], json!([]));

    let guest = Guest::enter(&bea.app);
    assert!(
        guest
            .page("/search?q=fan.example")
            .contains(&format!("/at/{}", ada.account))
    );
    let program = Program::new(&guest, &[("name", "test")]);
    assert_eq!(
        program.json("GET /api/v1/accounts/ada.example", "", "")["verified_name"],
        "ada.example"
    );
    assert_eq!(
        program.json("GET /api/v1/search?q=ada.example", "", "")["account"],
        ada.account
    );
    assert_eq!(
        program.json("GET /api/v1/names/ada.example", "", "")["verified"],
        true
    );
}

/// Makes a stored name's next check due.
fn make_due(shell: &Shell, name: &str) {
    let store = ourspace_store::Store::open(&shell.home()).unwrap();
    let key = format!("name/{name}");
    let mut entry: Value = store.read().unwrap().setting(&key).unwrap().unwrap();
    let next = Duration::from_millis(entry["next_check"].as_u64().unwrap());
    let wait = next - SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    assert_eq!(wait.as_secs().div_ceil(3_600), 24);
    entry["next_check"] = json!(0);
    store
        .write(|writer| writer.put_setting(&key, &entry))
        .unwrap();
}

/// Serves Ada's exported site and some home pages over HTTPS, and puts their records in DNS.
fn websites(dns: &mut Dnsmasq, ada: &Shell) -> Lines {
    // Port 443 of a loopback address that no other test run uses.
    let [.., high, low] = std::process::id().to_be_bytes();
    let ip = format!("127.77.{high}.{low}");
    let own = account(ada);
    let root = ada.folder();
    ada.run(&["profile", "--claim-name", "site.example"]).ok();
    ada.run(&["post", "From my site"]).ok();
    ada.run(&["export", "site.example"]).ok();
    let hosts = ["site", "page", "both", "parked", "blog"].map(|host| format!("{host}.example"));
    for (host, page) in hosts.iter().skip(1).zip([&own, STRANGER, "", "nobody"]) {
        fs::create_dir(root.join(host)).unwrap();
        fs::write(
            root.join(host).join("index.html"),
            format!("<a href='ethereum:{page}@1'>Donate</a>"),
        )
        .unwrap();
    }
    let certified = rcgen::generate_simple_self_signed(hosts.clone()).unwrap();
    fs::write(root.join("cert.pem"), certified.cert.pem()).unwrap();
    fs::write(root.join("key.pem"), certified.key_pair.serialize_pem()).unwrap();
    let mut server = Command::new(crate::support::peers().join("node22/bin/node"));
    server
        .args([
            "--input-type=module",
            "--eval",
            include_str!("../peers/https.mjs"),
            "--",
            &ip,
        ])
        .current_dir(root);
    let mut server = Lines::start(server).unwrap();
    server.next(Duration::from_secs(60)).unwrap();
    let mut records = hosts
        .map(|host| format!("host-record={host},{ip}"))
        .to_vec();
    records.extend([
        txt("both.example", &own),
        txt("twice.example", &own),
        txt("twice.example", STRANGER),
    ]);
    records.push(txt(
        "typo.example",
        "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAeD",
    ));
    dns.replace(&records).unwrap();
    server
}

#[test]
fn a_website_names_an_account_and_sources_must_agree() {
    let mut dns = Dnsmasq::start(&[]).unwrap();
    let ada = shell(&dns);
    let mut bea = shell(&dns);
    let _server = websites(&mut dns, &ada);
    let own = account(&ada);
    let root = ada.folder();
    assert!(
        check(&bea, "site.example")["account"].is_null(),
        "the certificate is not trusted yet"
    );
    bea.env
        .push(("SSL_CERT_FILE", root.join("cert.pem").display().to_string()));
    let site = check(&bea, "site.example");
    assert_eq!(
        steps(&site),
        [
            "dns absent",
            "site found",
            "page found",
            "profile unreachable"
        ]
    );
    assert_eq!(
        [&site["account"], &check(&bea, "page.example")["account"]],
        [&own, &own]
    );
    assert!(
        check(&bea, "parked.example")["account"].is_null(),
        "it redirects to another domain"
    );
    assert!(text(&check(&bea, "typo.example")["error"]).contains("checksum"));
    let mut chain = Chain::start(&[]);
    chain.join(&bea);
    for name in ["both.example", "twice.example"] {
        assert!(
            bea.run(&["pay", name, "1", "--yes"])
                .refused(1)
                .contains("disagree")
        );
        assert!(bea.run(&["follow", name]).refused(1).contains("disagree"));
    }
    assert!(chain.received(&own).is_empty() && chain.received(STRANGER).is_empty());
    assert_eq!(
        bea.json(&["follow", "blog.example"])["url"],
        "https://blog.example"
    );

    // No peer has the feed: it comes from the site.
    let bea = Node::of(bea);
    bea.shell.run(&["follow", "site.example"]).ok();
    until("the site's post", || {
        timeline(&bea).contains("@site.example")
    });
}

#[test]
fn ens_names_resolve_on_chain_and_through_gateways() {
    let mut chain = Chain::start(&[]);
    let ada = Shell::new();
    let own = chain.join(&ada);
    let registry = chain.call("register", json!(["ada-l.eth", own]));
    chain.call("register", json!(["🚀.eth", STRANGER]));
    ada.run(&["chain", "set", "local", "--ens-registry", text(&registry)])
        .ok();
    let claimed = ada.json(&["name", "claim", "Ada-L.eth"]);
    assert_eq!(steps(&claimed), ["ens found", "profile found"]);
    assert_eq!(ada.json(&["profile"])["verified_name"], "ada-l.eth");
    assert_eq!(pay(&ada, &["🚀\u{fe0f}.eth", "1"])["to"], STRANGER);
    assert_eq!(chain.received(STRANGER), ["1 ETH"]);
    assert!(
        ada.run(&["follow", "nobody.eth"])
            .refused(1)
            .contains("does not point to an account")
    );
    assert!(text(&check(&ada, "\u{430}da.eth")["error"]).contains("confusable"));

    let http = ourspace_http::client::Client::new(Arc::new(Loopback), &[]).unwrap();
    let client = ourspace_chain::Client::new(Arc::new(http));
    let url = chain.0.url.clone();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let endpoint = Endpoint {
        url,
        chain_id: 31337,
    };
    let resolve =
        |name: &str| runtime.block_on(client.resolve_ens(&endpoint, None, &name.parse().unwrap()));
    assert!(
        resolve("bea.base.eth")
            .unwrap_err()
            .to_string()
            .contains("no ENS registry")
    );
    chain.call(
        "registerOffchain",
        json!(["bea.base.eth", STRANGER, "/gateway/{sender}/{data}"]),
    );
    assert_eq!(
        resolve("bea.base.eth").unwrap().unwrap().to_string(),
        STRANGER
    );
    assert_eq!(resolve("nobody.base.eth"), Ok(None));
    // A contract cannot make the program call a host on a private network.
    let other = Shell::new().json(&["name", "check", "bea.base.eth", "--rpc", &endpoint.url]);
    assert!(
        text(&other["error"]).contains("gateway did not answer"),
        "{other}"
    );
    chain.call("failGateways", json!([]));
    let outage = resolve("bea.base.eth").unwrap_err();
    assert!(outage.to_string().contains("gateway did not answer"));
}

mod slow {
    use super::*;

    #[test]
    fn names_are_paid_and_shown_and_dns_may_be_down() {
        let (mut dns, ada, bea) = ada_with_a_name();
        ada.post(&["Hello"]);
        bea.follow("ada.example", &ada);
        until("the verified name", || {
            timeline(&bea).contains("@ada.example")
        });
        let guest = Guest::enter(&bea.app);
        // Testing again asks the website again, however often it has failed.
        for _ in 0..5 {
            assert!(
                guest
                    .page("/settings/name?name=ada.example")
                    .contains("could not resolve")
            );
        }
        let mut chain = Chain::start(&[]);
        chain.join(&bea.shell);
        assert_eq!(
            pay(&bea.shell, &["ada.example", "1"])["warnings"],
            json!([])
        );
        assert_eq!(
            pay(&bea.shell, &["fan.example", "2"])["warnings"][0]["kind"],
            "unverified_name"
        );

        // ENS also holds DNS names.
        let registry = chain.call("register", json!(["shop.example", STRANGER]));
        bea.shell
            .run(&["chain", "set", "local", "--ens-registry", text(&registry)])
            .ok();
        assert_eq!(pay(&bea.shell, &["shop.example", "1"])["to"], STRANGER);

        // Reading asks nobody.
        let before = (dns.queries().unwrap(), chain.call("proxy", json!([])));
        let page = guest.page("/");
        assert!(
            page.contains("@ada.example") && !page.contains(&format!("{}…", &ada.account[..6]))
        );
        timeline(&bea);
        assert_eq!(
            (dns.queries().unwrap(), chain.call("proxy", json!([]))),
            before
        );

        // Without DNS, only a payment by name is refused.
        dns.stop();
        assert!(
            bea.shell
                .run(&["pay", "ada.example", "1", "--yes"])
                .refused(1)
                .contains("could not look up")
        );
        assert!(timeline(&bea).contains("@ada.example"));
        pay(&bea.shell, &[&ada.account, "3"]);
        assert_eq!(chain.received(&ada.account), ["1 ETH", "2 ETH", "3 ETH"]);
        assert_eq!(
            bea.shell.json(&["unfollow", "ada.example"])["whom"],
            ada.account
        );
    }

    #[test]
    fn look_alikes_and_names_that_move_raise_warnings() {
        let mut dns = Dnsmasq::start(&[]).unwrap();
        let ada = Node::of(shell(&dns));
        let mut bea = Node::of(shell(&dns));
        dns.replace(&[
            txt("william.example", &ada.account),
            txt("wi11iam.example", STRANGER),
        ])
        .unwrap();
        ada.shell.run(&["name", "claim", "william.example"]).ok();
        ada.post(&["The real one"]);
        // Followed by address: the node verifies the claim by itself.
        bea.follow(&ada.account, &ada);
        until("the verified name", || {
            timeline(&bea).contains("@william.example")
        });
        let mut chain = Chain::start(&[]);
        chain.join(&bea.shell);
        let refused = |name: &str| {
            bea.shell
                .run(&["pay", name, "1", "--yes"])
                .refused(1)
                .to_owned()
        };
        assert!(refused("wi11iam.example").contains("looks like william.example"));
        let followed = bea.shell.json(&["follow", "wi11iam.example"]);
        schema::holds("follow", &followed);
        assert_eq!(followed["warnings"][0]["kind"], "look_alike");
        assert!(
            Guest::enter(&bea.app)
                .page(&format!("/at/{STRANGER}"))
                .contains("looks like william.example")
        );
        assert_eq!(check(&bea.shell, "william.example")["warnings"], json!([]));
        bea.shell.run(&["unfollow", "wi11iam.example"]).ok();

        bea.stop();
        dns.replace(&[txt("william.example", STRANGER)]).unwrap();
        make_due(&bea.shell, "william.example");
        set_clock(&mut bea.shell, "+3600");
        bea.start();
        // No request in the background names a follow.
        std::thread::sleep(Duration::from_secs(5));
        assert!(timeline(&bea).contains("@william.example"));
        Guest::enter(&bea.app).visit(&format!("/at/{}", ada.account));
        until("the check", || timeline(&bea).contains(&ada.account));
        assert!(
            bea.shell
                .run(&["follows"])
                .ok()
                .contains("used to point to")
        );
        let again = bea.shell.json(&["follow", "william.example"]);
        assert_eq!(
            [&again["account"], &again["warnings"][0]["kind"]],
            [&ada.account, "name_moved"]
        );
        assert!(
            bea.shell
                .run(&["pay", "william.example", "1", "--yes"])
                .refused(1)
                .contains("used to point to")
        );
        assert!(chain.received(STRANGER).is_empty());
    }
}
