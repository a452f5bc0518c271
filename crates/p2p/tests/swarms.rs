//! How the nodes of a large network choose whom to dial, and over what.

use std::sync::Arc;

use ourspace_p2p::Config;
use ourspace_protocol::{
    heads::Heads,
    machine::referrals::LINKS,
    seams::{Mailer as _, Push as _},
};
use ourspace_testkit::signing::TestKey;

use crate::support::{Running, config, now, start, until};

/// A node on loopback that knows `peers`. Its clock stands still, so it sends no DHT request on its own.
async fn frozen(number: u8, listen: &[&str], peers: &[&Running]) -> Running {
    let time = now();
    start(Config {
        listen: listen.iter().map(|one| (*one).to_owned()).collect(),
        peers: peers.iter().map(|one| one.address.clone()).collect(),
        clock: Arc::new(move || time),
        ..config(number, 20)
    })
    .await
}

const TCP: &str = "/ip4/127.0.0.1/tcp/0";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn public_followers_refer_each_other_and_quiet_ones_are_never_named() {
    let account = TestKey::named("star").address();
    let provider = frozen(0, &[TCP], &[]).await;
    provider.node.join(account, Heads::new(), true).await;
    let links = async |one: &Running| one.node.members(account).await.len();
    let mut quiet = Vec::new();
    for number in 1..=LINKS as u8 {
        let one = frozen(number, &[TCP], &[&provider]).await;
        one.node.subscribe(account, Heads::new(), false).await;
        quiet.push(one);
    }
    until("a crowded provider", async || {
        links(&provider).await == LINKS
    })
    .await;
    let mut public = Vec::new();
    for number in 20..44 {
        let one = frozen(number, &[TCP], &[&provider]).await;
        one.node.join(account, Heads::new(), false).await;
        until("the first link", async || links(&one).await > 0).await;
        public.push(one);
    }
    until("eight links for most", async || {
        let mut linked = 0;
        for one in &public {
            linked += usize::from(links(one).await >= LINKS);
        }
        linked >= public.len() * 2 / 3
    })
    .await;
    for one in &quiet {
        assert_eq!(links(one).await, 1);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_a_large_routing_table_uses_tcp_for_its_upkeep() {
    let both = [TCP, "/ip4/127.0.0.1/udp/0/quic-v1"];
    let mut others = Vec::new();
    for number in 0..22 {
        others.push(frozen(number, &both, &[]).await);
    }
    let hub = start(Config {
        listen: both.map(str::to_owned).into(),
        peers: others.iter().map(|one| one.address.clone()).collect(),
        ..config(100, 20)
    })
    .await;
    let connected = async || {
        let peers = hub.node.status().await.unwrap().peers;
        Vec::from_iter(peers.into_iter().filter(|one| !one.agent.is_empty()))
    };
    until("all are identified", async || {
        connected().await.len() == others.len()
    })
    .await;
    for one in &others[..10] {
        hub.node.hang_up(one.peer.clone()).await.unwrap();
    }
    let lost = async || {
        let mut peers = connected().await;
        peers.retain(|peer| others[..10].iter().any(|one| one.peer == peer.peer));
        peers
    };
    until("they are gone", async || lost().await.len() < 10).await;
    until("they are dialed again", async || lost().await.len() == 10).await;
    assert!(
        lost().await.iter().all(|one| one.address.contains("/tcp/")),
        "{:?}",
        lost().await
    );
}
