//! Bitswap in both directions with stock Kubo and Helia: trees of large and small files, compared
//! byte by byte.
//!
//! `cargo xtask test` installs Kubo and Helia and sets `OURSPACE_PEERS`.

use std::{fs, path::Path, time::Duration};

use crate::bitswap_support::{
    Node, Way, fetch,
    tree::{self, Files},
};
use ourspace_protocol::dag::Cid;
use ourspace_testkit::peers::IpfsNode;

/// A peer that fetches no block for this long has stalled. Kubo resends wants after half of it.
const STALL: Duration = Duration::from_secs(60);

/// One file that spans many messages, and as many small ones as the peer transfers in a few
/// seconds. `cargo xtask soak` uses 512 MiB and 10,000 files for each peer.
fn files(small: usize) -> Files {
    match std::env::var_os("OURSPACE_SOAK_TREES") {
        Some(_) => tree::files(512 << 20, 10_000),
        None => tree::files(64 << 20, small),
    }
}

fn write(folder: &Path, files: &Files) {
    for (name, bytes) in files {
        let path = folder.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }
}

fn read(folder: &Path) -> Files {
    let mut files = Files::new();
    let mut open = vec![folder.to_owned()];
    while let Some(at) = open.pop() {
        for entry in fs::read_dir(at).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                open.push(path);
            } else {
                let name = path.strip_prefix(folder).unwrap();
                files.insert(name.to_str().unwrap().to_owned(), fs::read(path).unwrap());
            }
        }
    }
    files
}

fn cid(text: &str) -> Cid {
    text.parse()
        .or_else(|_| Cid::parse_v0_compat(text))
        .unwrap()
}

/// The peer fetches a tree from us.
async fn from_us(mut peer: IpfsNode, small: usize) {
    let files = files(small);
    let (blocks, root) = tree::build(&files);
    let node = Node::with(Way::Tcp, &blocks).await;
    let address = node.address.clone();
    let got = tokio::task::spawn_blocking(move || {
        let folder = tempfile::tempdir().unwrap();
        let into = folder.path().join("tree");
        peer.connect(&address).unwrap();
        peer.fetch(&root.to_string(), &into).unwrap();
        read(&into)
    });
    let got = tokio::select! {
        got = got => got.unwrap(),
        () = stall(&node, blocks.len() as u64) => panic!(
            "nothing was taken for {STALL:?}: {:?}, {:?}, {:?}",
            node.handle.served(), node.handle.all_traffic(), node.events()
        ),
    };
    assert!(got == files, "other files");
    assert_eq!(node.events(), []);
}

/// Returns when the peer stalls partway through the download.
async fn stall(node: &Node, all: u64) {
    let mut before = 0;
    loop {
        tokio::time::sleep(STALL).await;
        let now = node.handle.served().blocks;
        if now == before && (1..all).contains(&now) {
            return;
        }
        before = now;
    }
}

/// We fetch a tree from the peer.
async fn from_them(mut peer: IpfsNode, small: usize) {
    let files = files(small);
    let folder = tempfile::tempdir().unwrap();
    write(folder.path(), &files);
    let (peer, root) = tokio::task::spawn_blocking(move || {
        let root = peer.add(folder.path()).unwrap();
        (peer, root)
    })
    .await
    .unwrap();
    let node = Node::empty(Way::Tcp).await;
    let mut session = node.handle.open(std::slice::from_ref(&peer.address));
    let blocks = fetch(&mut session, cid(&root)).await;
    assert!(tree::read(&blocks, cid(&root)) == files, "other files");
    let figures = session.figures();
    assert_eq!(figures.blocks, blocks.len() as u64);
    assert!(figures.duplicates * 20 <= figures.blocks, "{figures:?}");
    assert_eq!(node.events(), []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kubo_fetches_a_tree_from_us() {
    from_us(IpfsNode::kubo(false).unwrap(), 10_000).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn we_fetch_a_tree_from_kubo() {
    // Enough files to overflow Kubo's limit of 1,024 wants per peer.
    from_them(IpfsNode::kubo(false).unwrap(), 10_000).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn helia_fetches_a_tree_from_us() {
    from_us(IpfsNode::helia().unwrap(), 2000).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn we_fetch_a_tree_from_helia() {
    from_them(IpfsNode::helia().unwrap(), 2000).await;
}
