//! Fetching blocks in [ranges](crate::ranges), across circuits that come and go.

use std::{collections::VecDeque, time::Duration};

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid},
    seams::{Arrival, BoxFuture, Session, Transport, Want},
};

use crate::{Node, ranges::Request};

/// Pause after a failed request, while the peer is redialled, and failures in a row that end a block.
const RETRY: Duration = Duration::from_secs(1);
const RETRIES: u32 = 15;

impl Node {
    /// The transport for text blocks that are too large for a stock relay's circuit.
    #[must_use]
    pub fn ranges(&self) -> impl Transport + use<> {
        Ranges(self.clone())
    }
}

/// The transport that fetches ranges from mirrors behind limited circuits.
struct Ranges(Node);

impl Transport for Ranges {
    fn name(&self) -> &'static str {
        "ipfs"
    }

    fn open(&self, account: Option<Account>, _: &[String]) -> Box<dyn Session> {
        Box::new(RangeSession {
            node: self.0.clone(),
            account,
            queue: VecDeque::new(),
            current: None,
        })
    }

    /// Media never goes through a limited circuit.
    fn open_media(&self, _: Option<Account>, locations: &[String]) -> Box<dyn Session> {
        self.open(None, locations)
    }
}

/// Fetches one block at a time.
struct RangeSession {
    node: Node,
    account: Option<Account>,
    queue: VecDeque<Cid>,
    current: Option<(Cid, BoxFuture<'static, Option<Block>>)>,
}

impl Session for RangeSession {
    fn want(&mut self, wants: Vec<Want>) {
        self.queue.extend(wants.into_iter().map(|want| want.cid));
    }

    fn hurry(&mut self, wants: Vec<Want>) {
        for want in wants.into_iter().rev() {
            self.queue.push_front(want.cid);
        }
    }

    fn cancel(&mut self, cids: &[Cid]) {
        self.queue.retain(|cid| !cids.contains(cid));
        self.current.take_if(|(cid, _)| cids.contains(cid));
    }

    fn next(&mut self) -> BoxFuture<'_, Arrival> {
        Box::pin(async {
            if self.current.is_none()
                && let Some(cid) = self.queue.pop_front()
            {
                let block = fetch(self.node.clone(), self.account, cid);
                self.current = Some((cid, Box::pin(block)));
            }
            let Some((cid, block)) = &mut self.current else {
                return std::future::pending().await;
            };
            let arrival = block.await.map_or(Arrival::Missing(*cid), Arrival::Block);
            self.current = None;
            arrival
        })
    }
}

async fn fetch(node: Node, account: Option<Account>, cid: Cid) -> Option<Block> {
    for peer in node.limited_mirrors(account?).await {
        if let Some(block) = fetch_from(&node, peer, cid).await {
            return Some(block);
        }
    }
    None
}

async fn fetch_from(node: &Node, peer: PeerId, cid: Cid) -> Option<Block> {
    let mut bytes = Vec::new();
    let mut failures = 0;
    while failures < RETRIES {
        let offset = u32::try_from(bytes.len()).ok()?;
        let Some(response) = node.range(peer, Request { cid, offset }).await else {
            failures += 1;
            tokio::time::sleep(RETRY).await;
            continue;
        };
        failures = 0;
        if response.append_to(&mut bytes)? {
            return Block::check(cid, bytes).ok();
        }
    }
    None
}
