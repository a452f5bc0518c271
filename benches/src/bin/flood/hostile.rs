//! Flood generators. Each uses four connections at full speed and reconnects when disconnected.

#[path = "../../../../crates/p2p/tests/bitswap_support/stranger.rs"]
#[expect(
    clippy::unwrap_used,
    clippy::expect_used,
    dead_code,
    reason = "a stranger gives up by panicking"
)]
mod stranger;

use std::time::Duration;

use anyhow::Result;
use futures::AsyncWriteExt as _;
use ourspace_bench::place::Posts;
use ourspace_p2p::bitswap::message::{Ask, Entry, Message as Bitswap, Name, Payload, Version};
use ourspace_protocol::{
    account::Account,
    cbor::Writer,
    dag::{Cid, Codec},
    delta::Delta,
    feed::{model::Tombstone, set::Changes},
    hash::sha256,
    machine::rows,
    message::{Mail, Message},
    record::Record,
};
use ourspace_testkit::{
    random::Random,
    signing::{TestKey, record, sign_record},
};

use self::stranger::Stranger;

/// Flood kinds: connections, wants for missing blocks, forged announcements, forged notices, forged
/// DHT entries, node lookups, unsolicited blocks, requests whose responses are never read, and a
/// followed account's valid announcements with expensive deltas that yield the wrong tree.
pub(crate) const KINDS: [&str; 9] = [
    "connections",
    "wants",
    "news",
    "notices",
    "rows",
    "questions",
    "blocks",
    "slow readers",
    "deltas",
];

/// The control: no flood, but the same load on the flooding core.
pub(crate) const NOTHING: &str = "nothing";

const BITSWAP: &str = "/ipfs/bitswap/1.2.0";
const TASKS: usize = 4;
/// The hostile account that the node follows.
pub(crate) const AUTHOR: &str = "hostile";

/// Floods until killed. `kept` lists blocks that the node has, starting with the root of
/// [`AUTHOR`]'s feed.
pub(crate) fn flood(kind: &str, address: &str, account: Account, kept: &[Cid]) -> Result<()> {
    if kind == NOTHING {
        let mut hash = [0; 32];
        loop {
            hash = sha256(&hash);
        }
    }
    std::panic::set_hook(Box::new(|_| {}));
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let tasks = (0..TASKS).map(|_| {
            let kind = kind.to_owned();
            let address = address.to_owned();
            let kept = kept.to_vec();
            tokio::spawn(async move {
                loop {
                    let one = once(kind.clone(), address.clone(), account, kept.clone());
                    drop(tokio::spawn(one).await);
                    tokio::time::sleep(Duration::from_millis(1)).await;
                }
            })
        });
        futures::future::join_all(tasks).await;
    });
    Ok(())
}

/// Floods over one connection until the node closes it.
async fn once(kind: String, address: String, account: Account, kept: Vec<Cid>) {
    let mut stranger = Stranger::dial(&address).await;
    let (protocol, pieces) = match kind.as_str() {
        "connections" => return,
        "deltas" => return drop(deltas(stranger, kept[0]).await),
        "wants" => (BITSWAP, wants(&absent())),
        "slow readers" => (BITSWAP, wants(&kept)),
        "blocks" => (BITSWAP, blocks()),
        "news" => (
            "/ourspace/peer/1",
            frames(
                |row| Message::News {
                    record: row,
                    delta: Some(vec![7; 2_000]),
                },
                account,
            ),
        ),
        "notices" => (
            "/ourspace/peer/1",
            frames(
                |row| {
                    Message::Mail(Mail::Notice {
                        target: account,
                        record: row,
                        delta: vec![7; 2_000],
                    })
                },
                account,
            ),
        ),
        "rows" => ("/ourspace/kad/1.0.0", rows_of(account)),
        _ => ("/ourspace/kad/1.0.0", questions()),
    };
    let answers = kind == "questions";
    let mut stream = stranger.open(protocol).await;
    let mut at = 0;
    let mut unread = None;
    loop {
        let piece = &pieces[at % pieces.len()];
        at += 1;
        if stream.write_all(piece).await.is_err() || stream.flush().await.is_err() {
            return;
        }
        if kind == "slow readers" && unread.is_none() {
            unread = Some(stranger.accept(BITSWAP).await);
        }
        if answers {
            let mut answer = [0; 4096];
            if !matches!(
                futures::AsyncReadExt::read(&mut stream, &mut answer).await,
                Ok(1..)
            ) {
                return;
            }
        }
    }
}

/// Sends deltas that delete posts throughout the feed, as often as possible without being
/// disconnected.
async fn deltas(mut stranger: Stranger, base: Cid) -> Result<()> {
    let mut posts = Posts::new()?;
    let posts = (0..crate::POSTS).map(|_| posts.next_post());
    let dead = posts.step_by(crate::POSTS / 30).map(|post| Tombstone {
        date: post.date + 1,
        id: post.id,
    });
    let changes = Changes {
        tombstones: dead.collect(),
        ..Changes::default()
    };
    let base = Some(base);
    let delta = Delta { base, changes }.to_bytes()?;
    let key = TestKey::named(AUTHOR);
    let mut stream = stranger.open("/ourspace/peer/1").await;
    loop {
        let draft = Record {
            timestamp: crate::now(),
            delta: sha256(&delta),
            ..record(&key)
        };
        let record = sign_record(draft, None, &key).to_bytes();
        let delta = Some(delta.clone());
        let bytes = Message::News { record, delta }.to_bytes();
        stream
            .write_all(&[length(bytes.len()), bytes].concat())
            .await?;
        stream.flush().await?;
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

fn absent() -> Vec<Cid> {
    let cid = |n: u32| Cid::of(Codec::Raw, &n.to_le_bytes());
    (0..10_000).map(cid).collect()
}

fn wants(cids: &[Cid]) -> Vec<Vec<u8>> {
    let entry = |&cid: &Cid| Entry {
        name: Name::Known { cid, v0: false },
        priority: 1,
        ask: Ask::Block,
        send_dont_have: true,
    };
    let message = |part: &[Cid]| Bitswap {
        entries: part.iter().map(entry).collect(),
        ..Bitswap::default()
    };
    let parts = cids.chunks(500);
    parts
        .map(|part| message(part).encode(Version::V1_2).concat())
        .collect()
}

/// Unsolicited blocks of the largest size that is read. A corrupt block looks the same.
fn blocks() -> Vec<Vec<u8>> {
    let block = Payload {
        codec: Codec::Raw,
        v0: false,
        data: vec![7; 1_000_000].into(),
    };
    let message = Bitswap {
        blocks: vec![block],
        ..Bitswap::default()
    };
    vec![message.encode(Version::V1_2).concat()]
}

/// Distinct records for `account`, signed by an unauthorized key.
fn forged(account: Account) -> Vec<Vec<u8>> {
    let key = TestKey::named("forger");
    let signed = (0..50).map(|n| {
        let draft = Record {
            account,
            timestamp: crate::now() - n,
            ..record(&key)
        };
        sign_record(draft, None, &key).to_bytes()
    });
    signed.collect()
}

fn frames(message: impl Fn(Vec<u8>) -> Message, account: Account) -> Vec<Vec<u8>> {
    let all = forged(account).into_iter().map(|row| {
        let bytes = message(row).to_bytes();
        [length(bytes.len()), bytes].concat()
    });
    all.collect()
}

/// Encodes a length-delimited protobuf field.
fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
    [vec![number << 3 | 2], length(bytes.len()), bytes.to_vec()].concat()
}

fn length(mut length: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while length >= 0x80 {
        bytes.push(u8::try_from(length & 0x7f).unwrap_or(0) | 0x80);
        length >>= 7;
    }
    bytes.push(u8::try_from(length).unwrap_or(0));
    bytes
}

/// libp2p Kademlia PUT_VALUE messages, each with a single-record DHT entry.
fn rows_of(account: Account) -> Vec<Vec<u8>> {
    let key = rows::key_of(account);
    let all = forged(account).into_iter().map(|row| {
        let mut writer = Writer::new();
        writer.array(1);
        writer.bytes(&row);
        let row = writer.finish();
        let inner = [field(1, &key), field(2, &row)].concat();
        let message = [field(2, &key), field(3, &inner)].concat();
        [length(message.len()), message].concat()
    });
    all.collect()
}

/// FIND_NODE requests for random keys.
fn questions() -> Vec<Vec<u8>> {
    let mut random = Random::new(5);
    let request = |key: [u8; 8]| {
        let message = [vec![1 << 3, 4], field(2, &key)].concat();
        [length(message.len()), message].concat()
    };
    (0..200)
        .map(|_| request(random.number().to_le_bytes()))
        .collect()
}
