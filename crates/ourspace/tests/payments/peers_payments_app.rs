//! Payments and names in Chromium, on anvil.

use ourspace_testkit::peers::Dnsmasq;
use serde_json::json;

use crate::{
    chain::{Chain, payments, text},
    nodes::{Node, until},
    served::Server,
    support::{PASSWORD, Shell, browse, peers},
};

#[test]
fn every_way_to_pay_works_in_a_browser() {
    let mut chain = Chain::start(&[]);
    let mut dns = Dnsmasq::start(&[]).unwrap();
    let [ada, bea] = [(); 2].map(|()| {
        let mut shell = Shell::new();
        shell.env.push(("OURSPACE_DNS", dns.address.to_string()));
        shell
    });
    let own = chain.join(&ada);
    dns.replace(&[format!(
        "txt-record=_ourspace.ada.example,v=1; a=eip155:1:{own}"
    )])
    .unwrap();
    ada.run(&["profile", "--name", "Ada"]).ok();
    ada.run(&["post", "Worth a tip"]).ok();
    let ada_server = Server::start(&ada, &["run"]);
    let bea = Node::of(bea);
    bea.shell
        .run(&["follow", text(&ada.json(&["invite"])["link"])])
        .ok();
    until("the post", || !bea.texts(&own).is_empty());
    chain.call("fund", json!([bea.account, "10", "100"]));
    let report = browse(
        include_str!("../peers/payments.mjs"),
        &json!({
            "modules": peers().join("node/node_modules"),
            "author": ada_server.app,
            "payer": bea.app,
            "public": format!("http://{}/.well-known/ourspace/reader/", ada_server.host),
            "account": own,
            "password": PASSWORD,
            "rpc": chain.0.direct,
            "token": chain.0.token,
            "shots": std::env::var("OURSPACE_SHOTS").ok(),
        }),
    );
    assert_eq!(report["complaints"], json!([]), "{report:#}");
    let amounts = [
        "0.5 ETH",
        "2 TUSD",
        "0.25 ETH",
        "7 TUSD",
        "0.125 ETH",
        "3 TUSD",
    ];
    assert_eq!(chain.received(&own), amounts);
    let sent = payments(&bea.shell);
    assert!(
        sent.len() == 4 && sent.iter().all(|one| one["status"] == "confirmed"),
        "{sent:#?}"
    );
    // The tip came from the browser wallet's address, with its proof.
    let tips = payments(&ada);
    assert_eq!(
        [&tips[0]["status"], &tips[0]["amount"], &tips[0]["from"]],
        ["confirmed", "2", &bea.account]
    );
}
