//! Tests of a node over its connection limit, with a manually advanced clock.

use std::{
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use crate::support::{Running, config, now, start, until};
use ourspace_p2p::Config;
use ourspace_protocol::{
    dag::{Block, Codec},
    heads::Heads,
    seams::{Arrival, Mailer as _, Push as _, Transport as _, Want},
    time::Millis,
};
use ourspace_testkit::signing::TestKey;

struct Hub {
    running: Running,
    time: Arc<AtomicU64>,
}

impl Hub {
    async fn keeping(connections: u32, mut config: Config) -> Self {
        let time = Arc::new(AtomicU64::new(now()));
        let read = Arc::clone(&time);
        config.clock = Arc::new(move || read.load(Ordering::Relaxed));
        config.budget.connections = connections;
        Self {
            running: start(config).await,
            time,
        }
    }

    fn wait(&self, millis: Millis) {
        self.time.fetch_add(millis, Ordering::Relaxed);
    }

    async fn has(&self, other: &Running) -> bool {
        let peers = self.running.node.status().await.unwrap().peers;
        peers.iter().any(|one| one.peer == other.peer && one.speaks)
    }

    /// Connects a new, youngest peer. Its clock is frozen, so it never redials.
    async fn visitor(&self, mut config: Config) -> Running {
        self.wait(1);
        config.peers = vec![self.running.address.clone()];
        let visitor = Self::keeping(150, config).await.running;
        until("it is let in", async || self.has(&visitor).await).await;
        visitor
    }

    /// With a limit of two, one busy peer and three newer idle ones, only one idle peer is pruned.
    async fn spares(&self, busy: &Running, config: fn(u8) -> Config) {
        let mut idle = Vec::new();
        for number in 50..53 {
            idle.push(self.visitor(config(number)).await);
        }
        self.wait(21_000);
        assert_eq!(self.ended().await, 1);
        assert!(self.has(busy).await);
    }

    async fn ended(&self) -> u64 {
        let counts = async || self.running.node.status().await.unwrap().counts;
        until("room", async || {
            counts().await.contains_key("connections_surplus")
        })
        .await;
        counts().await["connections_surplus"]
    }
}

fn plain(number: u8) -> Config {
    let mut config = config(number, 8);
    config.switches.relay = false;
    config
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_at_inbound_limit_can_dial_and_soon_frees_slots() {
    let hub = Hub::keeping(0, plain(100)).await;
    let mut others = Vec::new();
    for number in 0..12 {
        let mut config = plain(number);
        config.peers = vec![hub.running.address.clone()];
        others.push(start(config).await);
    }
    let status = async || hub.running.node.status().await.unwrap();
    until("there is no room for more", async || {
        status().await.peers.len() >= 8
    })
    .await;
    let stranger = start(plain(101)).await;
    hub.running
        .node
        .dial(stranger.address.clone())
        .await
        .unwrap();
    until("the stranger is met", async || hub.has(&stranger).await).await;
    hub.wait(2_000);
    assert!(hub.ended().await > 8);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fetching_peer_survives_connection_pruning() {
    let block = Block::new(Codec::Raw, b"a part of a film".to_vec());
    let blocks = Arc::new(HashMap::from([(block.cid(), block.bytes().to_vec())]));
    let hub = Hub::keeping(
        2,
        Config {
            blocks,
            ..plain(100)
        },
    )
    .await;
    let receiver = hub.visitor(plain(1)).await;
    let account = TestKey::named("author").address();
    hub.running.node.join(account, Heads::new(), false).await;
    until("the keeper is known", async || {
        !receiver.node.members(account).await.is_empty()
    })
    .await;
    let mut session = receiver.node.open(Some(account), &[]);
    session.want(vec![Want::block(block.cid())]);
    assert!(matches!(session.next().await, Arrival::Block(_)));
    hub.spares(&receiver, plain).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn relay_client_survives_connection_pruning() {
    let by_tcp = |number| Config {
        listen: vec!["/ip4/127.0.0.1/tcp/0".to_owned()],
        ..plain(number)
    };
    let mut relay = by_tcp(100);
    let witness = start(by_tcp(1)).await;
    (relay.switches.relay, relay.peers) = (true, vec![witness.address.clone()]);
    let hub = Hub::keeping(2, relay).await;
    let status = async || hub.running.node.status().await.unwrap();
    until("it is a relay", async || {
        !status().await.confirmed.is_empty()
    })
    .await;
    drop(witness);
    until("it is alone", async || status().await.peers.is_empty()).await;
    let through = format!("{}/p2p-circuit", hub.running.address);
    let guest = start(Config {
        listen: vec![through],
        ..plain(2)
    })
    .await;
    hub.spares(&guest, by_tcp).await;
}
