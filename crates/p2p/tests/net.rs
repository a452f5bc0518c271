//! DHT entries and announcements among two dozen real nodes. Benchmarks cover 50 and 200.

use std::time::{Duration, Instant};

use crate::support::{
    Running, config, heads, net, news, next_news, now, quiet, signed, start, until,
};
use ourspace_p2p::Task;
use ourspace_protocol::{
    heads::Heads,
    seams::{Push as _, Resolver as _},
};
use ourspace_testkit::signing::TestKey;
use tokio_util::sync::CancellationToken;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dht_put_does_not_wait_for_an_unresponsive_node() {
    let nodes = net(3, 8).await;
    // This node's task is not polled after it joins, so it stays connected but never responds.
    let mut config = config(9, 8);
    config.peers = vec![nodes[0].address.clone()];
    let (_frozen, _events, task) = Task::new(&config).unwrap();
    let mut running = Box::pin(task.run(CancellationToken::new()));
    let status = async |at: usize| nodes[at].node.status().await.unwrap();
    tokio::select! {
        () = &mut running => unreachable!(),
        () = until("all are known", async || status(0).await.routing == 3) => {}
    }
    let author = TestKey::named("author");
    nodes[0]
        .node
        .join(author.address(), heads(&author, now()), false)
        .await;
    nodes[0].node.publish(news(&author, now() + 1)).await;
    until("the row", async || status(1).await.rows == 1).await;
    let looked_up = status(0).await.counts.get("queries_to_put_rows").copied();
    assert_eq!(looked_up, None, "the lookup has ended before");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn announcements_flow_after_a_restart_despite_a_stale_connection() {
    let author = TestKey::named("author");
    let account = author.address();
    let at = now();
    let first = start(config(1, 8)).await;
    let mut follower = start(config(2, 8)).await;
    first.node.join(account, heads(&author, at), true).await;
    follower.node.join(account, Heads::new(), false).await;
    follower.node.dial(first.address.clone()).await.unwrap();
    assert_eq!(next_news(&mut follower).await, at);
    // Start a second instance while the follower is still connected to the first.
    let second = start(config(1, 8)).await;
    second.node.join(account, heads(&author, at), true).await;
    second.node.dial(follower.address.clone()).await.unwrap();
    until("the old connection is ended", async || {
        first.node.status().await.unwrap().peers.is_empty()
    })
    .await;
    until("the follower is a member", async || {
        use ourspace_protocol::seams::Mailer as _;
        !second.node.members(account).await.is_empty()
    })
    .await;
    second.node.publish(news(&author, at + 1)).await;
    assert_eq!(next_news(&mut follower).await, at + 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_changes_thousands_of_follows_is_not_banned() {
    let author = TestKey::named("author");
    let at = now();
    let busy = start(config(1, 8)).await;
    let mut follower = start(config(2, 8)).await;
    let account = author.address();
    busy.node.join(account, heads(&author, at), true).await;
    follower.node.join(account, Heads::new(), false).await;
    follower.node.dial(busy.address.clone()).await.unwrap();
    assert_eq!(next_news(&mut follower).await, at);
    let other = TestKey::named("other").address();
    // Each leave sends a frame.
    for _ in 0..2_700 {
        busy.node.subscribe(other, Heads::new(), false).await;
        busy.node.leave(other).await;
    }
    busy.node.publish(news(&author, at + 1)).await;
    assert_eq!(next_news(&mut follower).await, at + 1);
    let counts = follower.node.status().await.unwrap().counts;
    assert!(!counts.contains_key("frames_too_many"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unfollowing_stops_providing_the_feed() {
    let nodes = net(2, 8).await;
    let node = &nodes[0].node;
    let account = TestKey::named("author").address();
    let provided = async || node.status().await.unwrap().counts["keys_provided"];
    node.join(account, Heads::new(), false).await;
    until("it is said", async || provided().await == 1).await;
    node.leave(account).await;
    assert_eq!(provided().await, 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_over_its_memory_limit_denies_inbound_connections() {
    let by_tcp = |number, memory| {
        let mut config = config(number, 8);
        config.listen = vec!["/ip4/127.0.0.1/tcp/0".to_owned()];
        config.budget.memory = memory;
        start(config)
    };
    let full = by_tcp(1, 1 << 20).await;
    let other = by_tcp(2, usize::MAX).await;
    other.node.dial(full.address.clone()).await.unwrap();
    let status = async || full.node.status().await.unwrap();
    let denied = async || status().await.counts.contains_key("connections_denied");
    until("it is denied", denied).await;
    assert!(status().await.peers.is_empty());
}

mod slow {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn published_dht_entry_is_found_by_other_nodes() {
        let nodes = net(24, 8).await;
        quiet(&nodes).await;
        let author = TestKey::named("author");
        let at = now();
        nodes[3]
            .node
            .join(author.address(), heads(&author, at), true)
            .await;
        let begin = Instant::now();
        let stored = nodes[3].node.put(author.address()).await.unwrap();
        println!("{stored:?} in {:?}", begin.elapsed());
        assert!(stored.holders >= 7, "{stored:?}");
        let mut times = Vec::new();
        for reader in &nodes[10..] {
            let begin = Instant::now();
            let mut lookup = reader.node.dht().resolve(author.address(), &[]);
            let found = lookup.next().await.expect("it is found");
            times.push(begin.elapsed());
            assert_eq!(found.bytes, signed(&author, at).to_bytes());
        }
        times.sort_unstable();
        println!(
            "first valid record: median {:?}, slowest {:?}",
            times[7], times[13]
        );
        // A lookup for an unpublished account ends with no result.
        let stranger = TestKey::named("stranger");
        let mut lookup = nodes[9].node.dht().resolve(stranger.address(), &[]);
        let nothing = tokio::time::timeout(Duration::from_secs(20), lookup.next()).await;
        assert_eq!(nothing.expect("the lookup ends"), None);
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn announcements_reach_only_followers() {
        let mut nodes = net(16, 8).await;
        quiet(&nodes).await;
        let author = TestKey::named("author");
        let account = author.address();
        let at = now();
        nodes[0].node.join(account, heads(&author, at), true).await;
        for follower in &mut nodes[1..10] {
            follower.node.join(account, Heads::new(), false).await;
        }
        // The followers discover each other as providers and sync the existing record.
        for follower in &mut nodes[1..10] {
            assert_eq!(next_news(follower).await, at);
        }
        let begin = Instant::now();
        nodes[0].node.publish(news(&author, at + 1)).await;
        for follower in &mut nodes[1..10] {
            assert_eq!(next_news(follower).await, at + 1);
        }
        println!("all after {:?}", begin.elapsed());
        for bystander in &mut nodes[10..] {
            assert!(bystander.events.try_recv().is_err());
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn announcements_arrive_when_follows_exceed_the_connection_limit() {
        let mut few = config(200, 8);
        // With leases, this allows four connections.
        few.budget.connections = 1;
        let mut hub = start(few).await;
        let mut friends = Vec::new();
        let at = now();
        for number in 0..5 {
            let author = TestKey::named(&format!("author {number}"));
            let friend = start(config(number, 8)).await;
            let heads = heads(&author, at);
            friend.node.join(author.address(), heads, true).await;
            hub.node.join(author.address(), Heads::new(), false).await;
            hub.node.dial(friend.address.clone()).await.unwrap();
            assert_eq!(next_news(&mut hub).await, at);
            friends.push((author, friend));
        }
        let node = hub.node.clone();
        let status = async || node.status().await.unwrap();
        let searches = async || status().await.counts.get("upkeep_searches").copied();
        // They do not all fit, so some are disconnected and reconnect later.
        let parted = tokio::time::timeout(Duration::from_secs(90), async {
            while status().await.peers.len() == friends.len() {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        });
        parted.await.expect("it parts from those who are too many");
        let before = searches().await;
        for (author, friend) in &friends {
            friend.node.publish(news(author, at + 1)).await;
        }
        for _ in &friends {
            assert_eq!(next_news(&mut hub).await, at + 1);
        }
        assert_eq!(searches().await, before, "nobody is searched for");
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn forwarding_peers_survive_pruning_and_pruned_peers_do_not_redial() {
        let mut nodes: Vec<Running> = Vec::new();
        for number in 0..16 {
            let mut config = config(number, 8);
            config.budget.connections = if number == 0 { 2 } else { 16 };
            let node = start(config).await;
            // Before they connect: on a slow machine, the hub prunes while the last nodes still start.
            if (1..6).contains(&number) {
                let author = TestKey::named(&node.peer);
                node.node
                    .join(author.address(), heads(&author, now()), false)
                    .await;
                nodes[0]
                    .node
                    .join(author.address(), Heads::new(), false)
                    .await;
            }
            for other in &nodes {
                other.node.dial(node.address.clone()).await.unwrap();
            }
            nodes.push(node);
        }
        let hub = &nodes[0].node;
        let friends = &nodes[1..6];
        // Lookups dial peers as needed; pruned peers that redialed would be back within three seconds.
        let at_rest = async {
            let mut looks = 0;
            while looks < 50 {
                let peers = hub.status().await.unwrap().peers;
                let there = |friend: &Running| peers.iter().any(|one| one.peer == friend.peer);
                let right = peers.len() == friends.len() + 2 && friends.iter().all(there);
                looks = if right { looks + 1 } else { 0 };
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        };
        let rested = tokio::time::timeout(Duration::from_secs(150), at_rest).await;
        rested.expect("it comes to rest with its friends");
    }
}
