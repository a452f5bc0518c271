//! The blocks available during a fetch, and helpers to request more from a session.

use std::{
    cell::RefCell,
    collections::{HashMap, HashSet},
};

use ourspace_protocol::{
    account::Account,
    dag::{Block, BlockSource, Cid, SourceError, pb::PbNode, unixfs::UnixFs},
    seams::{Arrival, Session, Want},
};
use ourspace_store::Reader;

use super::{error::MirrorError, serve::made_again};
use crate::home::Home;

/// Maximum outstanding block requests: a few megabytes of directories.
const MAX_REQUESTS: usize = 128;

/// A block source over newly fetched blocks, earlier fetches and the stored feed.
pub(super) struct Pool<'h> {
    home: &'h Home,
    account: Account,
    fresh: HashMap<Cid, Block>,
    /// Blocks read from the stored feed, if it is being replaced.
    copied: Option<RefCell<HashMap<Cid, Block>>>,
    /// Released before every await, to keep snapshots short-lived.
    reader: RefCell<Option<Reader<'h>>>,
}

impl std::fmt::Debug for Pool<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Pool")
            .field("account", &self.account)
            .field("fresh", &self.fresh.len())
            .finish_non_exhaustive()
    }
}

impl<'h> Pool<'h> {
    pub(super) fn new(home: &'h Home, account: Account) -> Self {
        Self {
            home,
            account,
            fresh: HashMap::new(),
            copied: None,
            reader: RefCell::new(None),
        }
    }

    /// Creates a pool that copies the blocks it reads from a feed that is being replaced.
    pub(super) fn copying(home: &'h Home, account: Account) -> Self {
        Self {
            copied: Some(RefCell::default()),
            ..Self::new(home, account)
        }
    }

    /// Whether the stored feed is being replaced.
    pub(super) fn is_copying(&self) -> bool {
        self.copied.is_some()
    }

    /// Drains the copied blocks.
    pub(super) fn take_copied(&mut self) -> Vec<Block> {
        let copied = self.copied.as_mut().map(|copied| copied.take());
        copied.unwrap_or_default().into_values().collect()
    }

    pub(super) fn home(&self) -> &'h Home {
        self.home
    }

    /// Runs `work` on the snapshot, opening one if needed.
    pub(super) fn with<T, E: From<ourspace_store::StoreError>>(
        &self,
        work: impl FnOnce(&Reader<'h>) -> Result<T, E>,
    ) -> Result<T, E> {
        let mut held = self.reader.borrow_mut();
        let reader = match held.take() {
            Some(reader) => reader,
            None => self.home.store().read()?,
        };
        work(held.insert(reader))
    }

    /// Checks `wants` against the deny-list, and releases the snapshot before they are awaited.
    ///
    /// # Errors
    /// [`MirrorError::Denied`].
    pub(super) fn admit(&self, wants: &[Want]) -> Result<(), MirrorError> {
        for want in wants {
            if self.with(|reader| reader.denies(&want.cid))? {
                return Err(MirrorError::Denied(want.cid));
            }
        }
        self.refresh();
        Ok(())
    }

    /// Releases the snapshot.
    pub(super) fn refresh(&self) {
        self.reader.replace(None);
    }

    pub(super) fn insert(&mut self, block: Block) {
        self.fresh.insert(block.cid(), block);
    }

    pub(super) fn has(&self, cid: &Cid) -> Result<bool, MirrorError> {
        let found = self.get(cid);
        let failed = |error| MirrorError::Store(ourspace_store::StoreError::Dag(error));
        found
            .map(|found| found.is_some())
            .map_err(|error| failed(error.into()))
    }

    /// Drops the fetched blocks once they are committed or saved elsewhere.
    pub(super) fn clear(&mut self) {
        self.fresh.clear();
        self.refresh();
    }
}

impl BlockSource for Pool<'_> {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        if let Some(block) = self.fresh.get(cid) {
            return Ok(Some(block.bytes().to_vec()));
        }
        self.with(|reader| {
            if let Some(bytes) = reader.fetched(self.account, cid)? {
                return Ok(Some(bytes));
            }
            let Some(copied) = &self.copied else {
                return reader.get(cid);
            };
            if let Some(block) = copied.borrow().get(cid) {
                return Ok(Some(block.bytes().to_vec()));
            }
            let found = match reader.get(cid)? {
                None => reader.signed_block(self.account, cid)?,
                found => found,
            };
            let found = match found {
                None => made_again(reader, self.account, cid)?,
                found => found,
            };
            let block = found.and_then(|bytes| Block::check(*cid, bytes).ok());
            Ok(block.map(|block| {
                let bytes = block.bytes().to_vec();
                copied.borrow_mut().insert(*cid, block);
                bytes
            }))
        })
    }
}

/// The blocks received for a set of wants, and the first unavailable one.
pub(super) struct Received {
    pub(super) blocks: Vec<Block>,
    missing: Option<Cid>,
}

impl Received {
    /// Fails if a block was missing. Call this after saving the received blocks.
    ///
    /// # Errors
    /// [`MirrorError::Missing`].
    pub(super) fn complete(&self) -> Result<(), MirrorError> {
        self.missing
            .map_or(Ok(()), |cid| Err(MirrorError::Missing(cid)))
    }
}

/// Requests blocks until all arrive or one is missing, which cancels the rest.
pub(super) async fn ask(session: &mut dyn Session, wants: Vec<Want>) -> Received {
    let mut came = Received {
        blocks: Vec::with_capacity(wants.len()),
        missing: None,
    };
    let mut wants = wants.into_iter().peekable();
    let mut open = HashSet::new();
    loop {
        let mut next = Vec::new();
        while open.len() < MAX_REQUESTS
            && let Some(want) = wants.next()
        {
            if open.insert(want.cid) {
                next.push(want);
            }
        }
        if !next.is_empty() {
            session.want(next);
        }
        if open.is_empty() {
            return came;
        }
        match session.next().await {
            Arrival::Block(block) => {
                if open.remove(&block.cid()) {
                    came.blocks.push(block);
                }
            }
            Arrival::Missing(cid) if open.remove(&cid) => {
                let rest: Vec<Cid> = open.into_iter().collect();
                session.cancel(&rest);
                came.missing = Some(cid);
                return came;
            }
            Arrival::Missing(_) => {}
        }
    }
}

/// Returns which blocks are available, requesting them concurrently.
pub(super) async fn there(session: &mut dyn Session, cids: &[Cid]) -> HashSet<Cid> {
    let mut there = HashSet::new();
    for some in cids.chunks(MAX_REQUESTS) {
        let mut open: HashSet<Cid> = some.iter().copied().collect();
        session.want(open.iter().copied().map(Want::block).collect());
        while !open.is_empty() {
            match session.next().await {
                Arrival::Block(block) => {
                    open.remove(&block.cid());
                    there.insert(block.cid());
                }
                Arrival::Missing(cid) => {
                    open.remove(&cid);
                }
            }
        }
    }
    there
}

/// Returns the children of a file's inner node with their sizes, or `None` for other blocks.
pub(super) fn parts(bytes: &[u8]) -> Option<Vec<(Cid, u64)>> {
    let node = PbNode::decode(bytes).ok()?;
    let UnixFs::File(file) = UnixFs::decode(node.data).ok()? else {
        return None;
    };
    let sizes = file.blocks.into_iter();
    Some(node.links.iter().map(|link| link.cid).zip(sizes).collect())
}
