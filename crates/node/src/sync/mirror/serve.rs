//! Serves the blocks of stored feeds by CID: directories, media, and rendered files, which are
//! regenerated on demand.
//!
//! It serves the user's feed and public mirrors. The store's index of digest prefixes (about 14
//! bytes per post) says which file to regenerate, and the result is served only if it matches the
//! CID.

use std::{
    collections::{BTreeSet, HashMap, VecDeque},
    convert::Infallible,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
};

use ourspace_protocol::{
    account::Account,
    dag::{
        Block, BlockSink, BlockSource, Cid, Codec, DagError, FileBuilder, Leaf, Link, SourceError,
        update_tree,
    },
    feed::{
        all,
        error::TreeError,
        model::ItemId,
        read::rendered,
        render::{UnknownRenderer, asset_files},
        state::FeedState as _,
    },
};
use ourspace_store::{Feed, Place, Reader, StoreError};

use super::{guarded::Directories, past::Past};
use crate::home::{Home, HomeError};

/// Size of the rendered block cache, in bytes. Peers usually request adjacent blocks.
const CACHE_BYTES: usize = 8 << 20;

/// Serves the user's feed and all public mirrors to any peer, and a guarded feed to a caller that names it.
/// Never serves deny-listed blocks.
///
/// Rendered blocks are checked against their CID, so pages that do not match their sources are not
/// served. Earlier versions of the user's feed stay available for some minutes, for fetches in
/// progress.
#[derive(Debug)]
pub struct Served {
    home: Arc<Home>,
    own: Account,
    held: Mutex<BlockCache>,
    past: Mutex<Past>,
    directories: Directories,
}

/// Cache of recently rendered blocks.
#[derive(Debug, Default)]
struct BlockCache {
    /// Each feed's root and tombstone count at the last check.
    seen: HashMap<Account, (Option<Cid>, u64)>,
    blocks: HashMap<Cid, (Account, Arc<[u8]>)>,
    order: VecDeque<Cid>,
    bytes: usize,
}

impl BlockCache {
    fn forget(&mut self, account: Account) {
        self.blocks.retain(|_, (whose, _)| *whose != account);
        self.order.retain(|cid| self.blocks.contains_key(cid));
        self.bytes = self.blocks.values().map(|(_, bytes)| bytes.len()).sum();
    }

    fn insert(&mut self, cid: Cid, account: Account, bytes: &[u8]) {
        if self.blocks.insert(cid, (account, bytes.into())).is_none() {
            self.order.push_back(cid);
            self.bytes += bytes.len();
        }
        while self.bytes > CACHE_BYTES
            && let Some(oldest) = self.order.pop_front()
        {
            let gone = self.blocks.remove(&oldest);
            self.bytes -= gone.map_or(0, |(_, bytes)| bytes.len());
        }
    }
}

/// A block lookup failed.
#[derive(Debug, thiserror::Error)]
enum ServeError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Tree(#[from] TreeError),
    #[error(transparent)]
    Dag(#[from] DagError),
    #[error(transparent)]
    Source(#[from] SourceError),
}

impl From<ourspace_protocol::feed::state::StateError> for ServeError {
    fn from(error: ourspace_protocol::feed::state::StateError) -> Self {
        Self::Tree(error.into())
    }
}

impl Served {
    /// Creates a block server for a data directory.
    ///
    /// # Errors
    /// [`HomeError::NoAccount`].
    pub fn new(home: Arc<Home>) -> Result<Self, HomeError> {
        let own = home.account()?;
        Ok(Self {
            home,
            own,
            held: Mutex::default(),
            past: Mutex::default(),
            directories: Directories::default(),
        })
    }

    fn find(&self, cid: &Cid) -> Result<Option<Vec<u8>>, ServeError> {
        let reader = self.home.store().read()?;
        if reader.denies(cid)? {
            return Ok(None);
        }
        // The store already verifies media blocks, which are nearly all of the traffic.
        if cid.codec() == Codec::Raw
            && reader.is_open_file(self.own, cid)?
            && let Some(bytes) = reader.get(cid)?
        {
            return Ok(Some(bytes));
        }
        let found = self.of_feed(reader, cid)?;
        Ok(found.filter(|bytes| cid.matches(bytes)))
    }

    /// Calls `read` if the block is a piece of a media file that may be served.
    pub(super) fn with_media<T>(
        &self,
        cid: &Cid,
        read: impl FnOnce(&Reader<'_>) -> Result<Option<T>, StoreError>,
    ) -> Result<Option<T>, StoreError> {
        let reader = self.home.store().read()?;
        let is_media = cid.codec() == Codec::Raw && reader.is_open_file(self.own, cid)?;
        match is_media && !reader.denies(cid)? {
            true => read(&reader),
            false => Ok(None),
        }
    }

    /// Looks up a directory, inner node or page, without verifying it.
    fn of_feed(&self, reader: Reader<'_>, cid: &Cid) -> Result<Option<Vec<u8>>, ServeError> {
        if let Some(bytes) = assets().get(cid) {
            return Ok(Some(bytes.clone()));
        }
        if let Some(bytes) = self.kept(&reader, cid)? {
            if cid.codec() == Codec::DagPb {
                self.past().note(&self.home, self.own, reader, cid)?;
            }
            return Ok(Some(bytes));
        }
        if let Some((account, bytes)) = self.held(cid)
            && reader.is_open(self.own, account)?
            && self.is_held_rightly(&reader, account)?
        {
            return Ok(Some(bytes.to_vec()));
        }
        if let Some(bytes) = self.made(&reader, cid, |account| reader.is_open(self.own, account))? {
            return Ok(Some(bytes));
        }
        self.past().find(&self.home, self.own, &reader, |before| {
            match before.open_node(cid)? {
                Some(bytes) => Ok(Some(bytes)),
                None => self.made(before, cid, |account| Ok(account == self.own)),
            }
        })
    }

    /// Looks up a block of some guarded feeds, without verifying it.
    fn of_guarded(
        &self,
        cid: &Cid,
        feeds: &BTreeSet<Account>,
    ) -> Result<Option<Vec<u8>>, ServeError> {
        let reader = self.home.store().read()?;
        if reader.denies(cid)? {
            return Ok(None);
        }
        if let Some(bytes) = assets().get(cid) {
            return Ok(Some(bytes.clone()));
        }
        if let Some(bytes) = self.directories.stored_block(&reader, cid, feeds)? {
            return Ok(Some(bytes));
        }
        if let Some((account, bytes)) = self.held(cid)
            && feeds.contains(&account)
            && self.is_held_rightly(&reader, account)?
        {
            return Ok(Some(bytes.to_vec()));
        }
        self.made(&reader, cid, |account| Ok(feeds.contains(&account)))
    }

    /// Regenerates a block from the feeds of the accounts that `of` accepts.
    fn made(
        &self,
        reader: &Reader<'_>,
        cid: &Cid,
        of: impl Fn(Account) -> Result<bool, StoreError>,
    ) -> Result<Option<Vec<u8>>, ServeError> {
        for (account, place) in reader.candidates(cid)? {
            if !of(account)? {
                continue;
            }
            self.is_held_rightly(reader, account)?;
            for (path, bytes) in render(reader, account, &place, cid)? {
                self.hold(account, &path, &bytes);
            }
            if let Some((whose, bytes)) = self.held(cid)
                && of(whose)?
            {
                return Ok(Some(bytes.to_vec()));
            }
        }
        Ok(None)
    }

    fn past(&self) -> MutexGuard<'_, Past> {
        self.past.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Drops expired snapshots. Call this periodically.
    pub fn tidy(&self) {
        self.past().tidy(&self.home);
    }

    /// Drops all snapshots.
    pub fn forget_past(&self) {
        self.past().clear();
    }

    fn held(&self, cid: &Cid) -> Option<(Account, Arc<[u8]>)> {
        let held = self.held.lock().unwrap_or_else(PoisonError::into_inner);
        held.blocks.get(cid).cloned()
    }

    /// Whether a feed's cached blocks are still valid. Drops them if an item was deleted since they
    /// were rendered. Must also be called before rendering.
    fn is_held_rightly(&self, reader: &Reader<'_>, account: Account) -> Result<bool, StoreError> {
        let root = reader.root(account)?.map(|root| root.cid);
        let mut held = self.held.lock().unwrap_or_else(PoisonError::into_inner);
        let seen = held.seen.get(&account).copied();
        if seen.is_some_and(|(seen, _)| seen == root) {
            return Ok(true);
        }
        let deleted = reader.counts(account)?.tombstones;
        held.seen.insert(account, (root, deleted));
        if seen.is_some_and(|(_, before)| before == deleted) {
            return Ok(true);
        }
        held.forget(account);
        Ok(false)
    }

    /// Looks up a block that is stored verbatim.
    fn kept(&self, reader: &Reader<'_>, cid: &Cid) -> Result<Option<Vec<u8>>, ServeError> {
        if let Some(bytes) = reader.open_node(cid)? {
            return Ok(Some(bytes));
        }
        if cid.codec() == Codec::DagPb && reader.is_open_file(self.own, cid)? {
            return Ok(reader.get(cid)?);
        }
        if let Some((account, bytes)) = reader.late_block(cid)?
            && reader.is_open(self.own, account)?
        {
            return Ok(Some(bytes));
        }
        Ok(reader.foreign_block(self.own, cid)?)
    }

    fn hold(&self, account: Account, path: &str, bytes: &[u8]) {
        let mut held = self.held.lock().unwrap_or_else(PoisonError::into_inner);
        if path.is_empty() {
            held.insert(Cid::of(Codec::DagPb, bytes), account, bytes);
            return;
        }
        each_block(bytes, &mut |cid, bytes| held.insert(cid, account, bytes));
    }
}

impl BlockSource for Served {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        self.find(cid).map_err(SourceError::new)
    }

    fn get_guarded(
        &self,
        cid: &Cid,
        feeds: &BTreeSet<Account>,
    ) -> Result<Option<Vec<u8>>, SourceError> {
        let found = self.of_guarded(cid, feeds).map_err(SourceError::new)?;
        Ok(found.filter(|bytes| cid.matches(bytes)))
    }
}

/// Regenerates a block of a rendered file from a feed's items.
///
/// # Errors
/// [`SourceError`] if the store fails.
pub(super) fn made_again(
    reader: &Reader<'_>,
    account: Account,
    cid: &Cid,
) -> Result<Option<Vec<u8>>, SourceError> {
    let candidates = reader.candidates(cid).map_err(SourceError::new)?;
    let mut found = None;
    for (_, place) in candidates.iter().filter(|(whose, _)| *whose == account) {
        for (path, bytes) in render(reader, account, place, cid).map_err(SourceError::new)? {
            if !path.is_empty() {
                each_block(&bytes, &mut |made, bytes| {
                    if made == *cid {
                        found = Some(bytes.to_vec());
                    }
                });
            }
        }
        if found.is_some() {
            break;
        }
    }
    Ok(found)
}

/// Any block of one feed's tree, stored or rendered, whether or not it may be served.
pub(crate) fn feed_block(
    reader: &Reader<'_>,
    account: Account,
    cid: Cid,
) -> Result<Option<Block>, DagError> {
    let mut bytes = reader.get(&cid)?;
    if bytes.is_none() {
        bytes = made_again(reader, account, &cid)?;
    }
    if let Some(bytes) = bytes {
        return Block::check(cid, bytes).map(Some);
    }
    Ok(post_block(reader, account, cid)?)
}

/// Regenerates a block of one of a feed's posts, such as its directory, which is not stored.
pub(crate) fn post_block(
    reader: &Reader<'_>,
    account: Account,
    cid: Cid,
) -> Result<Option<Block>, SourceError> {
    let feed = reader.feed(account).map_err(SourceError::new)?;
    for (_, place) in reader.candidates(&cid).map_err(SourceError::new)? {
        if let Place::Post(id) = place
            && let Some(block) = post_blocks(&feed, account, id)?
                .into_iter()
                .find(|it| it.cid() == cid)
        {
            return Ok(Some(block));
        }
    }
    Ok(None)
}

/// Renders a post's directory and file blocks from the current state.
pub(super) fn post_blocks(
    feed: &Feed<'_>,
    account: Account,
    id: ItemId,
) -> Result<Vec<Block>, SourceError> {
    let mut blocks = Vec::new();
    for (path, bytes) in post(feed, account, id, Codec::DagPb).map_err(SourceError::new)? {
        match path.is_empty() {
            true => blocks.push(Block::new(Codec::DagPb, bytes)),
            false => each_block(&bytes, &mut |cid, bytes| {
                blocks.extend(Block::check(cid, bytes.to_vec()));
            }),
        }
    }
    Ok(blocks)
}

/// Renders the files at `place`, with their paths. A directory has an empty path.
fn render(
    reader: &Reader<'_>,
    account: Account,
    place: &Place,
    cid: &Cid,
) -> Result<Vec<(String, Vec<u8>)>, ServeError> {
    let feed = reader.feed(account)?;
    let files = match place {
        Place::Live(_) => all::live(&feed, account),
        Place::Page(..) => {
            let path = place.path();
            let bytes = rendered(&feed, account, &path);
            bytes.map(|bytes| bytes.map(|bytes| (path, bytes)).into_iter().collect())
        }
        Place::Post(id) => return post(&feed, account, *id, cid.codec()),
    };
    known(files)
}

/// The files of a post and its directory.
fn post(
    feed: &Feed<'_>,
    account: Account,
    id: ItemId,
    wanted: Codec,
) -> Result<Vec<(String, Vec<u8>)>, ServeError> {
    let versions = feed.versions(id)?;
    let mut files = Vec::new();
    // Sorted by name.
    for name in ["history.json", "index.html"] {
        if versions.len() > 1 || name == "index.html" {
            let path = format!("posts/{id}/{name}");
            let bytes = known(rendered(feed, account, &path).map(Option::into_iter))?;
            files.extend(bytes.into_iter().map(|bytes| (path.clone(), bytes)));
        }
    }
    if wanted == Codec::DagPb {
        let links: Vec<(&str, Option<Link>)> = files
            .iter()
            .map(|(path, bytes)| {
                let name = path.rsplit('/').next().unwrap_or(path);
                (name, Some(ourspace_protocol::feed::tree::link_of(bytes)))
            })
            .collect();
        let mut directory = None;
        update_tree(&HashMap::new(), None, &links, &mut |block: Block| {
            directory = Some(block.into_bytes());
        })?;
        files.extend(directory.map(|bytes| (String::new(), bytes)));
    }
    Ok(files)
}

/// Treats files from an unknown renderer as absent, since they cannot be regenerated.
fn known<T>(
    rendered: Result<impl IntoIterator<Item = T>, TreeError>,
) -> Result<Vec<T>, ServeError> {
    match rendered {
        Ok(files) => Ok(files.into_iter().collect()),
        Err(TreeError::Renderer(UnknownRenderer(_))) => Ok(Vec::new()),
        Err(error) => Err(error.into()),
    }
}

/// Calls `each` with every block of a file.
pub(super) fn each_block(bytes: &[u8], each: &mut dyn FnMut(Cid, &[u8])) {
    struct Blocks<'e>(&'e mut dyn FnMut(Cid, &[u8]));
    impl BlockSink for Blocks<'_> {
        type Error = Infallible;
        fn leaf(&mut self, leaf: Leaf<'_>) -> Result<(), Infallible> {
            (self.0)(leaf.cid, leaf.bytes);
            Ok(())
        }
        fn node(&mut self, block: Block) -> Result<(), Infallible> {
            (self.0)(block.cid(), block.bytes());
            Ok(())
        }
    }
    let mut blocks = Blocks(each);
    let mut builder = FileBuilder::new();
    let Ok(()) = builder.push(bytes, &mut blocks);
    let Ok(_) = builder.finish(&mut blocks);
}

/// The files that are the same in every feed.
fn assets() -> &'static HashMap<Cid, Vec<u8>> {
    static ASSETS: OnceLock<HashMap<Cid, Vec<u8>>> = OnceLock::new();
    ASSETS.get_or_init(|| {
        let mut blocks = HashMap::new();
        for (_, bytes) in asset_files(1).unwrap_or_default() {
            each_block(&bytes, &mut |cid, bytes| {
                blocks.insert(cid, bytes.to_vec());
            });
        }
        blocks
    })
}
