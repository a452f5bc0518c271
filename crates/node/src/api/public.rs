//! Feeds as files, for HTTP servers. Pages are rendered from the store on request, and the record
//! and the blocks lie beside them as in an exported site (`spec/07-static-site.md`).

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use ourspace_protocol::{
    account::Account,
    dag::{Block, BlockSource, Cid, Codec, DagError, Link, SourceError, entries, file::tsize_of},
    feed::{
        all, check::forms, error::TreeError, model::ItemId, read::rendered, state::StateError,
        tree::link_of,
    },
    record::SignedRecord,
    verify::Verified,
};
use ourspace_store::{KeptFile, Reader, StoreError};

use crate::{
    home::{Home, HomeError},
    identity::recover,
    publishing::site::{BLOCKS, RECORD, RECORD_JSON, SUCCESSION, record::record_json},
    sync::{
        mirror::{Served, post_block},
        network::Playing,
    },
};

/// Path prefix for a block by CID (<https://specs.ipfs.tech/http-gateways/trustless-gateway/>).
const GATEWAY: &str = "ipfs/";
/// Path prefix for a mirrored feed by account.
const FEEDS: &str = "feeds/";

/// A file exists but cannot be served.
#[derive(Debug, thiserror::Error)]
pub enum FindError {
    #[error(transparent)]
    Home(#[from] HomeError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Tree(#[from] TreeError),
    #[error(transparent)]
    Dag(#[from] DagError),
    #[error(transparent)]
    Source(#[from] SourceError),
}

impl From<StateError> for FindError {
    fn from(error: StateError) -> Self {
        Self::Tree(error.into())
    }
}

/// The result of looking up a path.
#[derive(Debug)]
pub enum Found {
    /// No such file.
    Nothing,
    /// The feed has the file, but it is not downloaded yet: its path, CID and size.
    Coming(String, Cid, u64),
    /// A folder was requested without its trailing slash.
    Folder(String),
    /// A file.
    File(Resource),
}

impl Found {
    /// An in-memory file whose path is mutable.
    #[must_use]
    pub fn in_memory(path: &str, bytes: Bytes) -> Self {
        Self::File(Resource {
            path: path.to_owned(),
            cid: link_of(&bytes).cid,
            immutable: false,
            content: Content::Bytes(bytes),
        })
    }
}

/// A file.
#[derive(Debug)]
pub struct Resource {
    /// Its path; for a folder, that of its index page.
    pub path: String,
    /// The CID of its content, which serves as its entity tag.
    pub cid: Cid,
    /// Whether the content at this path can never change.
    pub immutable: bool,
    /// Its content.
    pub content: Content,
}

/// The content of a file.
#[derive(Debug)]
pub enum Content {
    /// In memory.
    Bytes(Bytes),
    /// In the store.
    Kept(KeptFile),
    /// Downloaded while it is read.
    Playing(Box<Playing>),
    /// Encrypted, in the store.
    Encrypted(KeptFile, crate::people::friends::Cipher),
    /// Encrypted, and downloaded while it is read.
    EncryptedStream(Box<crate::people::friends::DecryptingStream>),
}

/// The rendered top-level files of the tree with this root.
#[derive(Debug)]
struct Live {
    root: Cid,
    files: Vec<(String, Bytes)>,
}

/// The files of the user's feed and of its mirrors.
#[derive(Debug)]
pub struct PublicFiles {
    home: Arc<Home>,
    account: Account,
    live: Mutex<Option<Live>>,
    served: Arc<Served>,
}

impl PublicFiles {
    /// Serves the files of `home`, which may be read-only.
    ///
    /// # Errors
    /// [`HomeError::NoAccount`] if the data directory has no account.
    pub fn new(home: Arc<Home>, served: Arc<Served>) -> Result<Self, HomeError> {
        Ok(Self {
            account: home.account()?,
            home,
            live: Mutex::new(None),
            served,
        })
    }

    /// The data directory.
    #[must_use]
    pub fn home(&self) -> &Arc<Home> {
        &self.home
    }

    /// The user's account.
    #[must_use]
    pub fn account(&self) -> Account {
        self.account
    }

    /// Looks up a path, given without its leading slash. Only the `public` server gets raw blocks
    /// and mirrored feeds: on loopback they would tell every local program who the user follows.
    ///
    /// # Errors
    /// [`FindError`] if the store cannot be read or the file cannot be rendered.
    pub fn find(&self, path: &str, public: bool) -> Result<Found, FindError> {
        if let (true, Some(name)) = (public, path.strip_prefix(GATEWAY)) {
            return match name.parse() {
                Ok(cid) => self.any_block(cid, path),
                Err(_) => Ok(Found::Nothing),
            };
        }
        let reader = self.home.store().read()?;
        let (account, path) = match path.strip_prefix(FEEDS) {
            Some(rest) => {
                let (account, path) = rest.split_once('/').unwrap_or((rest, ""));
                match account.parse() {
                    Ok(account) if self.gives(&reader, account, public)? => (account, path),
                    _ => return Ok(Found::Nothing),
                }
            }
            None => (self.account(), path),
        };
        let find = Find {
            site: self,
            reader: &reader,
            account,
        };
        let found = find.path(path)?;
        let cid = match &found {
            Found::File(resource) => resource.cid,
            Found::Coming(_, cid, _) => *cid,
            _ => return Ok(found),
        };
        // A blocked file is not served from any feed.
        match reader.denies(&cid)? {
            true => Ok(Found::Nothing),
            false => Ok(found),
        }
    }

    /// Whether a feed is served: the user's own, or one that is pinned and followed publicly.
    fn gives(
        &self,
        reader: &Reader<'_>,
        account: Account,
        public: bool,
    ) -> Result<bool, FindError> {
        if account == self.account() {
            return Ok(true);
        }
        let follow = reader.follow(account)?;
        Ok(public && follow.is_some_and(|follow| follow.pinned && !follow.quiet))
    }

    /// Looks up any block that this node also serves over IPFS.
    fn any_block(&self, cid: Cid, path: &str) -> Result<Found, FindError> {
        let bytes = self.served.get(&cid)?;
        Ok(bytes.map_or(Found::Nothing, |bytes| {
            Found::File(Resource {
                path: path.to_owned(),
                cid,
                immutable: true,
                content: Content::Bytes(Bytes::from(bytes)),
            })
        }))
    }

    /// Looks up a media file of any stored feed, for the signed-in user.
    ///
    /// # Errors
    /// [`FindError`] if the store or the feed's tree cannot be read.
    pub fn media(&self, account: Account, path: &str) -> Result<Found, FindError> {
        let reader = self.home.store().read()?;
        let Some(root) = reader.root(account)? else {
            return web_media(&reader, account, path);
        };
        let find = Find {
            site: self,
            reader: &reader,
            account,
        };
        find.media(root, path)
    }
}

/// Looks up a media file of a web feed. Web feeds have no tree, so only stored files are found.
fn web_media(reader: &Reader<'_>, account: Account, path: &str) -> Result<Found, FindError> {
    if !reader.is_placeholder(account)? || forms::media_path(path).is_err() {
        return Ok(Found::Nothing);
    }
    let cid = forms::media_cid(path).and_then(|cid| cid.parse().ok());
    let kept = cid.map(|cid| Ok::<_, FindError>((cid, reader.file(cid)?)));
    Ok(match kept.transpose()? {
        Some((cid, Some(kept))) => kept_file(path, cid, kept),
        _ => Found::Nothing,
    })
}

fn kept_file(path: &str, cid: Cid, kept: KeptFile) -> Found {
    Found::File(Resource {
        path: path.to_owned(),
        cid,
        immutable: true,
        content: Content::Kept(kept),
    })
}

struct Find<'f> {
    site: &'f PublicFiles,
    reader: &'f Reader<'f>,
    account: Account,
}

impl Find<'_> {
    fn path(&self, path: &str) -> Result<Found, FindError> {
        let Some(root) = self.reader.root(self.account)? else {
            return Ok(Found::Nothing);
        };
        let parts: Vec<&str> = path.split('/').collect();
        match parts[..] {
            ["" | "index.html"] => self.live(root.cid, "index.html"),
            [_] => self.live(root.cid, path),
            ["media", ..] => self.media(root, path),
            [".well-known", "ourspace", ..] => self.beside(root.cid, path),
            ["posts", id] if self.has_post(id)? => Ok(Found::Folder(format!("posts/{id}/"))),
            ["posts", id, ""] => self.rendered(&format!("posts/{id}/index.html")),
            _ => self.rendered(path),
        }
    }

    fn live(&self, root: Cid, path: &str) -> Result<Found, FindError> {
        let mut live = self
            .site
            .live
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let fresh = live.as_ref().is_some_and(|live| live.root == root);
        if !fresh {
            let feed = self.reader.feed(self.account)?;
            let files = all::live(&feed, self.account)?.into_iter();
            let files = files.map(|(path, bytes)| (path, Bytes::from(bytes)));
            *live = Some(Live {
                root,
                files: files.collect(),
            });
        }
        let files = live.iter().flat_map(|live| &live.files);
        let mut found = files.filter(|(name, _)| name == path);
        Ok(match found.next() {
            Some((_, bytes)) => Found::in_memory(path, bytes.clone()),
            None => Found::Nothing,
        })
    }

    fn rendered(&self, path: &str) -> Result<Found, FindError> {
        let feed = self.reader.feed(self.account)?;
        Ok(match rendered(&feed, self.account, path)? {
            Some(bytes) => Found::in_memory(path, Bytes::from(bytes)),
            None => Found::Nothing,
        })
    }

    fn has_post(&self, id: &str) -> Result<bool, FindError> {
        let Ok(id) = id.parse::<ItemId>() else {
            return Ok(false);
        };
        let item = self.reader.item(self.account, id)?;
        Ok(item.is_some_and(|item| item.kind.is_post()))
    }

    /// Looks up a media file, if it belongs to the feed.
    fn media(&self, root: Link, path: &str) -> Result<Found, FindError> {
        if forms::media_path(path).is_err() {
            return Ok(Found::Nothing);
        }
        let Some(link) = entries::lookup(self.reader, root, path)? else {
            return Ok(Found::Nothing);
        };
        Ok(match self.reader.file(link.cid)? {
            Some(kept) => kept_file(path, link.cid, kept),
            None => match size_by(link.tsize) {
                Some(size) => Found::Coming(path.to_owned(), link.cid, size),
                None => Found::Nothing,
            },
        })
    }

    /// Serves `.well-known/ourspace`: the record, the succession statement and the blocks.
    fn beside(&self, root: Cid, path: &str) -> Result<Found, FindError> {
        if let Some(name) = path.strip_prefix(BLOCKS) {
            let cid = name.strip_prefix('/').and_then(|name| name.parse().ok());
            return match cid {
                Some(cid) => self.block(root, cid, path),
                None => Ok(Found::Nothing),
            };
        }
        if path == SUCCESSION && self.account == self.site.account() {
            let statement = recover::kept_in(self.reader)?;
            return Ok(statement.map_or(Found::Nothing, |statement| {
                Found::in_memory(path, Bytes::from(statement.to_bytes()))
            }));
        }
        let heads = self.reader.heads(self.account)?;
        let record: Option<&Verified<SignedRecord>> = heads
            .iter()
            .filter(|head| head.record().root == root)
            .max_by_key(|head| head.order());
        let bytes = match (path, record) {
            (RECORD, Some(record)) => record.get().to_bytes(),
            (RECORD_JSON, Some(record)) => record_json(record),
            _ => return Ok(Found::Nothing),
        };
        Ok(Found::in_memory(path, Bytes::from(bytes)))
    }

    fn block(&self, root: Cid, cid: Cid, path: &str) -> Result<Found, FindError> {
        let bytes = match cid.codec() {
            Codec::DagPb => match self.node(&cid)? {
                Some(bytes) => Some(bytes),
                None => post_block(self.reader, self.account, cid)?.map(Block::into_bytes),
            },
            _ => match self.live_block(root, cid)? {
                None => self.media_block(&cid)?,
                found => found,
            },
        };
        Ok(match bytes {
            Some(bytes) if cid.matches(&bytes) => Found::File(Resource {
                path: path.to_owned(),
                cid,
                immutable: true,
                content: Content::Bytes(Bytes::from(bytes)),
            }),
            _ => Found::Nothing,
        })
    }

    /// Returns a directory block or an inner node of a large file, unless it belongs only to a
    /// quietly followed feed.
    fn node(&self, cid: &Cid) -> Result<Option<Vec<u8>>, FindError> {
        if let Some(bytes) = self.reader.open_node(cid)? {
            return Ok(Some(bytes));
        }
        self.media_block(cid)
    }

    /// Returns a block of a media file. Encrypted files have no path, so they are fetched this way.
    fn media_block(&self, cid: &Cid) -> Result<Option<Vec<u8>>, FindError> {
        match self.reader.is_open_file(self.account, cid)? {
            true => Ok(self.reader.get(cid)?),
            false => Ok(None),
        }
    }

    /// Finds the chunk with this CID among the rendered top-level files.
    fn live_block(&self, root: Cid, cid: Cid) -> Result<Option<Vec<u8>>, FindError> {
        self.live(root, "index.html")?;
        let live = self
            .site
            .live
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let mut files = live.iter().flat_map(|live| &live.files);
        let pieces = files.find_map(|(_, bytes)| {
            let mut pieces = bytes.chunks(ourspace_protocol::limits::CHUNK_BYTES);
            pieces.find(|piece| cid.matches(piece))
        });
        Ok(pieces.map(<[u8]>::to_vec))
    }
}

/// Derives a file's size from its cumulative DAG size (`tsize`), which depends only on that size.
fn size_by(tsize: u64) -> Option<u64> {
    let mut least = 0;
    let mut most = tsize;
    while least < most {
        let middle = least + (most - least) / 2;
        match tsize_of(middle) < tsize {
            true => least = middle + 1,
            false => most = middle,
        }
    }
    (tsize_of(least) == tsize).then_some(least)
}
