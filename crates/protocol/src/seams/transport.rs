//! The interface for fetching blocks.

use std::sync::Arc;

use super::BoxFuture;
use crate::{
    account::Account,
    dag::{Block, Cid},
};

/// A source of blocks.
pub trait Transport: Send + Sync {
    /// The transport's name in results and traces: `ipfs`, `http`.
    fn name(&self) -> &'static str;

    /// Opens a session for one tree. `account` is set if the tree is a feed; `locations` come from
    /// its record.
    fn open(&self, account: Option<Account>, locations: &[String]) -> Box<dyn Session>;

    /// The same for media files. A transport may keep these off links that only carry text.
    fn open_media(&self, account: Option<Account>, locations: &[String]) -> Box<dyn Session> {
        self.open(account, locations)
    }
}

/// A request for a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Want {
    /// The block's CID.
    pub cid: Cid,
    /// The file's path and the block's byte offset in it, for file-based transports. `None` for
    /// directory blocks and inner file nodes.
    pub place: Option<(Arc<str>, u64)>,
}

impl Want {
    /// Requests a block by CID only.
    #[must_use]
    pub fn block(cid: Cid) -> Self {
        Self { cid, place: None }
    }
}

/// The download of one tree. Dropping it cancels pending requests.
///
/// Sessions are unbounded: callers limit memory use by limiting their outstanding wants.
pub trait Session: Send {
    /// Queues requests, most urgent first, after all earlier ones. Ignores duplicates.
    fn want(&mut self, wants: Vec<Want>);

    /// Queues requests ahead of all others.
    fn hurry(&mut self, wants: Vec<Want>);

    /// Cancels the requests for these blocks.
    fn cancel(&mut self, cids: &[Cid]);

    /// Waits for the next result. Never completes if there are no outstanding wants.
    fn next(&mut self) -> BoxFuture<'_, Arrival>;

    /// A user-facing description of any notable problem with the providers.
    fn trouble(&self) -> Option<String> {
        None
    }

    /// Whether the last block came from an onion service, or through one.
    fn came_through_tor(&self) -> bool {
        false
    }
}

/// The result of a block request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Arrival {
    /// The verified block.
    Block(Block),
    /// No known provider delivered the block in time. The request has been dropped.
    Missing(Cid),
}
