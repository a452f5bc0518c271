//! Hostile peers against a Bitswap server: floods, huge wantlists, garbage, too many streams and
//! stalled reads. Other peers must keep their throughput.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use crate::bitswap_support::{
    LIMIT, Node, Way, fetch,
    stranger::{Stranger, put, take},
    tree,
};
use futures::AsyncWriteExt as _;
use ourspace_p2p::bitswap::{
    Event, Limits, Misbehaviour, Wrong,
    message::{Ask, Entry, Message, MessageError, Name, Payload},
};
use ourspace_protocol::dag::{Cid, Codec};

const V1_2: &str = "/ipfs/bitswap/1.2.0";

fn want(cids: impl IntoIterator<Item = Cid>, v0: bool) -> Message {
    let entry = |cid| Entry {
        name: Name::Known { cid, v0 },
        priority: 1,
        ask: Ask::Block,
        send_dont_have: true,
    };
    Message {
        entries: cids.into_iter().map(entry).collect(),
        ..Message::default()
    }
}

/// Waits until the node reports a matching violation.
async fn wait_for_violation(node: &Node, what: impl Fn(&Wrong) -> bool) {
    let start = Instant::now();
    let is_it = |event: &Event| matches!(event, Event::Misbehaved { what: Misbehaviour::Connection(wrong), .. } if what(wrong));
    while !node.events().iter().any(is_it) {
        assert!(start.elapsed() < LIMIT, "{:?}", node.events());
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stalled_reader_is_reported_and_its_queue_dropped() {
    let (blocks, _) = tree::build(&tree::files(32 << 20, 0));
    let limits = Limits {
        slow_reader: Duration::from_millis(500),
        ..Limits::default()
    };
    let node = Node::start(Way::Tcp, Arc::new(blocks.clone()), limits).await;
    let mut stranger = Stranger::dial(&node.address).await;
    let mut stream = stranger.open(V1_2).await;
    put(&mut stream, &want(blocks.keys().copied(), false))
        .await
        .unwrap();
    // Accept the response stream but never read from it.
    let _answers = stranger.accept(V1_2).await;
    wait_for_violation(&node, |wrong| *wrong == Wrong::Slow).await;
    let served = node.handle.served().bytes;
    assert!(served < 8 << 20, "{served} bytes were read for it");
}

/// Asserts the minimum time that the rate limit allows, so a slow machine cannot fail it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unsolicited_blocks_are_throttled() {
    let node = Node::empty(Way::Tcp).await;
    let mut stranger = Stranger::dial(&node.address).await;
    let mut stream = stranger.open(V1_2).await;
    let block = Payload {
        codec: Codec::Raw,
        v0: false,
        data: vec![7; 1_000_000].into(),
    };
    let message = Message {
        blocks: vec![block],
        ..Message::default()
    };
    let start = Instant::now();
    for sent in 1..=8 {
        put(&mut stream, &message).await.unwrap();
        while node.events().len() < sent {
            assert!(start.elapsed() < LIMIT, "{:?}", node.events());
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
    assert!(start.elapsed() > Duration::from_secs(3));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn malformed_messages_and_excess_streams_are_reported() {
    let node = Node::empty(Way::Tcp).await;
    let mut stranger = Stranger::dial(&node.address).await;
    let mut stream = stranger.open(V1_2).await;
    stream.write_all(&[3, 0xff, 0xff, 0xff]).await.unwrap();
    stream.flush().await.unwrap();
    wait_for_violation(&node, |wrong| {
        *wrong == Wrong::Message(MessageError::Malformed)
    })
    .await;
    let mut stream = stranger.open(V1_2).await;
    stream.write_all(&[0xff, 0xff, 0xff, 0x7f]).await.unwrap();
    stream.flush().await.unwrap();
    wait_for_violation(&node, |wrong| {
        matches!(wrong, Wrong::Message(MessageError::TooLong(_)))
    })
    .await;
    let mut streams = Vec::new();
    for _ in 0..Limits::default().streams + 8 {
        streams.push(stranger.open(V1_2).await);
    }
    wait_for_violation(&node, |wrong| *wrong == Wrong::Streams).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn older_protocol_versions_are_served() {
    let bytes = b"an old block".to_vec();
    let cid = Cid::of(Codec::DagPb, &bytes);
    let absent = Cid::of(Codec::DagPb, b"absent");
    let node = Node::with(Way::Tcp, &tree::Blocks::from([(cid, bytes.clone())])).await;
    for version in ["/ipfs/bitswap/1.0.0", "/ipfs/bitswap/1.1.0", V1_2] {
        let mut stranger = Stranger::dial(&node.address).await;
        let mut stream = stranger.open(version).await;
        put(&mut stream, &want([absent, cid], true)).await.unwrap();
        let mut answers = stranger.accept(version).await;
        let message = take(&mut answers).await;
        assert_eq!(message.blocks[0].data.as_ref(), bytes, "{version}");
        assert!(message.blocks[0].v0, "{version}");
        assert_eq!(message.presences.len(), usize::from(version == V1_2));
    }
}

mod slow {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn floods_and_slow_readers_do_not_slow_other_peers() {
        let (blocks, root) = tree::build(&tree::files(48 << 20, 500));
        let node = Node::with(Way::Tcp, &blocks).await;
        let time = async |node: &Node| {
            let to = Node::empty(Way::Tcp).await;
            let mut session = to.handle.open(std::slice::from_ref(&node.address));
            let start = Instant::now();
            let got = fetch(&mut session, root).await;
            assert_eq!(got.len(), blocks.len());
            start.elapsed()
        };
        let alone = time(&node).await;
        // Four attackers repeatedly request everything and read nothing; a fifth requests tens of
        // thousands of nonexistent blocks at a time.
        let mut strangers = Vec::new();
        for n in 0..5usize {
            let mut stranger = Stranger::dial(&node.address).await;
            let mut stream = stranger.open(V1_2).await;
            let message = match n {
                4 => want(
                    (0..20_000usize).map(|n| Cid::of(Codec::Raw, &n.to_le_bytes())),
                    false,
                ),
                _ => want(blocks.keys().copied(), false),
            };
            strangers.push(tokio::spawn(async move {
                while put(&mut stream, &message).await.is_ok() {
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
                drop(stranger);
            }));
        }
        let start = Instant::now();
        while node.handle.served().left_out == 0 {
            assert!(start.elapsed() < LIMIT, "{:?}", node.handle.served());
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        let beside = time(&node).await;
        strangers.iter().for_each(|task| task.abort());
        let alone = alone.max(time(&node).await);
        // The attackers share our cores, so this only checks that they block no one. The server's unit
        // tests check exact fairness.
        let most = alone * 8 + Duration::from_secs(2);
        assert!(beside < most, "{beside:?}, alone {alone:?}");
        // A peer that does not read gets no more than the per-peer in-flight limit.
        let own: usize = blocks.values().map(Vec::len).sum();
        let strangers = node.handle.served().bytes - 3 * own as u64;
        assert!(
            strangers <= 4 * (7 << 20),
            "{strangers} bytes for the strangers"
        );
    }
}
