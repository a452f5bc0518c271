//! What strangers learn of an account that has a mirror, in a closed lab with stock IPFS nodes.

use ourspace_protocol::{
    account::Account,
    dag::{Cid, Codec},
};
use ourspace_testkit::{internet::Internet, lab::Nat};
use serde_json::Value;

use super::peers_internet::IPFS;
use crate::{
    chain::{list, text},
    homes::{Home, until},
    mirrors::hosting::code,
    support::Shell,
};

fn peer_id(home: &Home) -> String {
    public_address(home).rsplit('/').next().unwrap().to_owned()
}

/// The address at which the other hosts reach a node.
fn public_address(home: &Home) -> String {
    let ip = format!("/{}/", home.host.address());
    let mut found = None;
    until("the listening socket", || {
        let listen = home.shell.json(&["status"])["listen"].take();
        found = list(&listen)
            .iter()
            .map(text)
            .find(|one| one.contains(&ip))
            .map(str::to_owned);
        found.is_some()
    });
    found.unwrap()
}

#[test]
fn an_account_leads_strangers_to_its_mirror_and_outlasts_it() {
    let mut net = Internet::start(3, &[]).unwrap();
    let shell = Shell::empty();
    shell.run(&["init", "--mirror-only"]).ok();
    let mut mirror = Home::of(shell, net.host(Nat::Open).unwrap(), &IPFS);
    // Anybody could dial her. She pairs before she has announced anything.
    let mut ada = Home::start(
        net.host(Nat::Open).unwrap(),
        &["--no-ipfs", "--no-rendezvous"],
    );
    ada.post("first");
    ada.shell.run(&["host", "add", &code(&mirror.shell)]).ok();
    ada.shell.run(&["host", "wait"]).ok();
    ada.stop();
    ada.restart(&IPFS);

    let stranger = Home::start(net.host(Nat::PortRestricted).unwrap(), &IPFS);
    stranger.follow(&ada);
    stranger.receives(&ada, "first");
    ada.post_photo("second");
    stranger.receives(&ada, "second");
    let post = format!(
        "ourspace:{}/{}",
        ada.account,
        text(&stranger.posts(&ada)[0]["id"])
    );
    stranger
        .shell
        .run(&["reply", &post, "from a stranger"])
        .ok();
    until("the reply", || {
        ada.shell
            .json(&["notifications"])
            .to_string()
            .contains("from a stranger")
    });
    // Following him back and answering him do not give her away either.
    stranger.post("his own");
    ada.follow(&stranger);
    ada.receives(&stranger, "his own");
    assert!(net.lab.has_sent(&stranger.host, &mirror.host));
    assert!(!net.lab.has_sent(&stranger.host, &ada.host));

    assert_eq!(ada.shell.json(&["host"])["hidden"], true);
    until("the DHT", || {
        ada.doctor("ipfs").1.contains("Your mirror announces")
    });
    let ada_id = peer_id(&ada);
    let mirror_id = text(&ada.shell.json(&["host"])["hosts"][0]["id"]).to_owned();
    let invite = ada.invite().to_string();
    assert!(
        invite.contains(&mirror_id) && !invite.contains(&ada_id),
        "{invite}"
    );

    // A node that she is connected to cannot tell her from any other.
    let neighbor = Home::start(net.host(Nat::Open).unwrap(), &IPFS);
    neighbor.follow(&ada);
    ada.shell
        .run(&["peers", "--dial", &public_address(&neighbor)])
        .ok();
    ada.post("third");
    neighbor.receives(&ada, "third");
    stranger.receives(&ada, "third");
    let overlap = |peer: &str| {
        neighbor
            .peers()
            .into_iter()
            .find(|one| one["peer"] == peer)
            .map(|one| one["overlap"].clone())
    };
    assert_eq!(overlap(&ada_id), Some(Value::from(0)));

    let account: Account = ada.account.parse().unwrap();
    let key = Cid::of(
        Codec::Raw,
        &[b"ourspace/account/1".as_slice(), &account.0].concat(),
    );
    let providers = || net.kubos[0].providers(&key.to_string()).unwrap();
    until("the mirror in the DHT", || providers().contains(&mirror_id));
    assert!(!providers().contains(&ada_id));

    mirror.kill();
    let reader = Home::start(net.host(Nat::PortRestricted).unwrap(), &IPFS);
    reader.follow(&ada);
    reader.receives(&ada, "third");
    ada.post("fourth");
    assert_eq!(ada.shell.json(&["host", "direct", "on"])["hidden"], false);
    reader.receives(&ada, "fourth");
}
