//! GitTorrent's switches, pages and routes, and a feed's addresses.

use std::net::TcpListener;

use serde_json::{Value, json};

use crate::{
    chain::text,
    gittorrent::{command, history, post_photo, status},
    messages::direct::without_tox,
    nodes::{Node, until},
    schema,
    served::{Guest, Program},
    support::{Done, Shell},
    tor::{NOBODY, locations},
};

const JSON: &str = "Content-Type: application/json\r\n";
const WARNING: &str = "outside seeders and clones may keep it";

#[test]
fn the_switch_warns_publishes_and_lists_the_address_beside_the_others() {
    let mut shell = Shell::new();
    shell.run_options.push("--gittorrent-port=0".to_owned());
    let mut node = without_tox(shell);
    let site = "https://ada.example/";
    let onion = format!("http://{NOBODY}/");
    let profile = ["profile", "--at", &onion, "--at", site];
    node.shell.run(&profile).ok();
    let url = format!("gittorrent://{}", node.account);
    let photo = post_photo(&node, "A photo");
    let account = node.account.clone();
    let guest = Guest::enter(&node.app);
    let form = [("account", &*account), ("post", &photo)];
    assert!(guest.page("/network").contains(WARNING));
    let magnet_page = || guest.send("/magnet", &form).text();
    assert!(magnet_page().contains("Magnet links need GitTorrent"));
    assert!(
        node.shell
            .run(&["gittorrent", "magnet"])
            .refused(1)
            .contains("gittorrent on")
    );

    assert_eq!(
        guest.send("/network/gittorrent", &[("on", "1")]).status,
        303
    );
    until("the location", || {
        locations(&node) == json!([onion, site, url])
    });
    assert!(guest.page("/network").contains(&format!("git clone {url}")));
    assert!(
        guest
            .send("/magnet", &form)
            .text()
            .contains("href=\"magnet:?xt=urn:btih:")
    );
    let resolved = node.shell.json(&["resolve", &account]);
    schema::holds("resolve", &resolved);
    let ipfs = format!("ipfs://{}", text(&resolved["root"]));
    let all = [
        ("ipfs", &*ipfs),
        ("http", site),
        ("tor", &onion),
        ("gittorrent", &url),
    ];
    let listed =
        json!(all.map(|(transport, address)| json!({"transport": transport, "address": address})));
    assert_eq!(resolved["addresses"], listed);
    let profile = guest.page(&format!("/at/{account}"));
    assert!(
        all.iter().all(|(_, address)| profile.contains(address)) && profile.contains("/magnet")
    );

    node.kill();
    node.start();
    api_has_it_and_turns_it_off(&node, &listed);
}

fn api_has_it_and_turns_it_off(node: &Node, listed: &Value) {
    let account = &node.account;
    let mut places = locations(node);
    let url = places.as_array_mut().unwrap().pop().unwrap();
    let guest = Guest::enter(&node.app);
    let program = Program::new(&guest, &[("name", "test"), ("writes", "1")]);
    assert_eq!(
        program.json(&format!("GET /api/v1/accounts/{account}/addresses"), "", ""),
        *listed
    );
    assert!(program.json("GET /api/v1/gittorrent", "", "")["port"].is_u64());
    schema::holds(
        "magnets",
        &program.json("POST /api/v1/gittorrent/magnets", JSON, "{}"),
    );
    let off = program.json("PUT /api/v1/gittorrent", JSON, r#"{"enabled":false}"#);
    assert_eq!(
        (&off["enabled"], &off["port"]),
        (&json!(false), &Value::Null)
    );
    until("the removal", || {
        locations(node) == places && history(node, account).is_null()
    });
    assert!(!node.shell.home().join("gittorrent").join(account).exists());
    assert!(node.shell.run(&["gittorrent", "on"]).err.contains(WARNING));
    assert_eq!(status(node)["url"], url);
}

#[test]
fn a_taken_port_is_named() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let option = format!("--gittorrent-port={}", taken.local_addr().unwrap().port());
    let mut shell = Shell::new();
    let run = shell.run(&["run", "--local", "--port=0", "--gittorrent", &option]);
    assert!(run.refused(1).contains(WARNING) && run.err.contains("cannot listen on port"));
    shell.run_options.push(option);
    let node = without_tox(shell);
    assert!(
        node.shell
            .run(&["gittorrent", "on"])
            .ok()
            .contains("cannot listen on port")
    );
}

#[test]
fn a_tor_only_home_refuses_gittorrent_also_for_git() {
    let shell = Shell::empty();
    let account = shell.json(&["init", "--yes", "--tor-only"])["account"].clone();
    for arguments in [
        &["gittorrent", "on"][..],
        &["gittorrent", "magnet"],
        &["run", "--port=0", "--gittorrent"],
    ] {
        let refused = shell.run(arguments);
        assert!(
            refused.code != 0 && refused.err.contains("Tor-only"),
            "{}",
            refused.err
        );
    }
    let mut git = command(&shell, "git");
    git.args([
        "clone",
        &format!("gittorrent://{}?peer=127.0.0.1:9", text(&account)),
    ]);
    assert!(Done::of(&git.output().unwrap()).err.contains("Tor-only"));
}
