//! Writes a feed to a folder, keeping the site consistent at every step.
//!
//! Every block of the current record is always available, in its file or in `blocks/`. New blocks
//! are written first, and a file's old content is copied to `blocks/` before it is replaced. The
//! record is written last, and only then are obsolete files removed.

use std::{io, ops::ControlFlow};

use ourspace_protocol::{
    account::Account,
    dag::{Cid, Codec, DagError, FileDag, Link, load, pb::PbNode},
    feed::{all, read::rendered},
    limits,
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};
use ourspace_store::{Feed, Reader};

use super::{
    ABSOLUTE, FOLDER, NO_JEKYLL, RECORD, RECORD_JSON, SUCCESSION, block_path,
    blocks::{Part, build, each_part},
    error::{BaseUrl, ExportError},
    folder::{Folder, Found},
    list::Lists,
    podcast::{self, Channel, Cover, Show},
    previous::Previous,
    record::record_json,
    sums::Sums,
};

/// Maximum bytes of an old page to load in order to preserve its blocks.
const MAX_PAGE_BYTES: u64 = 2 * limits::JSON_BYTES as u64;

/// The result of an export.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exported {
    /// The feed's account.
    pub account: Account,
    /// Root of its tree.
    pub root: Cid,
    /// When the record was signed.
    pub timestamp: Millis,
    /// The number of files in the tree.
    pub files: u64,
    /// Their total size in bytes.
    pub bytes: u64,
    /// Files written, including blocks and records.
    pub written: u64,
    /// Files removed.
    pub removed: u64,
}

/// A progress event of an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step<'a> {
    /// The number of posts, likes, tombstones and media files to process.
    Total(u64),
    /// One of them is done.
    Done,
    /// A file is about to be written.
    Write(&'a str),
    /// A file is about to be removed.
    Remove(&'a str),
}

/// Progress callback. Returning [`ControlFlow::Break`] stops the export before the reported step.
pub type Watch<'w> = dyn FnMut(Step<'_>) -> ControlFlow<()> + 'w;

pub(super) struct Export<'e, 'w> {
    pub(super) folder: &'e Folder,
    pub(super) reader: &'e Reader<'e>,
    pub(super) lists: Lists<'e>,
    pub(super) watch: &'e mut Watch<'w>,
    pub(super) sums: Sums,
    pub(super) previous: Option<&'e Previous>,
    pub(super) seen: Seen,
    /// The encoded succession statement.
    pub(super) succession: Option<Vec<u8>>,
    pub(super) done: Exported,
}

/// What the walk through the tree has found.
#[derive(Debug, Default)]
pub(super) struct Seen {
    /// The posts and pages that the previous export does not have.
    changed: Vec<String>,
    /// The size of the largest media file.
    pub(super) largest: u64,
    pub(super) has_episodes: bool,
}

impl Export<'_, '_> {
    pub(super) fn run(
        &mut self,
        record: &Verified<SignedRecord>,
        podcast: Option<(&BaseUrl, &Show)>,
    ) -> Result<(), ExportError> {
        let account = self.done.account;
        if self.previous.is_none() {
            self.tell(Step::Total(self.reader.counts(account)?.posts))?;
        }
        self.directories()?;
        self.detached()?;
        let feed = self.reader.feed(account)?;
        match self.previous {
            Some(_) => self.changed(&feed)?,
            None => all::each_file(&feed, account, &mut |files| self.files(&files))?,
        }
        let live = all::live(&feed, account)?;
        for (_, bytes) in &live {
            self.live_blocks(bytes)?;
        }
        for (path, bytes) in &live {
            let FileDag { cid, tsize, .. } = self.page(path, bytes)?;
            self.sums.made(&[(path, Link { cid, tsize })])?;
        }
        if let Some((base, show)) = podcast {
            self.podcast(&feed, base, show)?;
        }
        if matches!(self.folder.find(NO_JEKYLL)?, Found::Nothing) {
            self.begin_write(NO_JEKYLL)?;
            self.folder.put(NO_JEKYLL, &[])?;
        }
        if !self.sums.agree() {
            return Err(ExportError::Disagree);
        }
        self.folder.sync()?;
        if let Some(statement) = self.succession.take() {
            self.put(SUCCESSION, &statement)?;
        }
        self.put(RECORD_JSON, &record_json(record))?;
        self.put(RECORD, &record.get().to_bytes())?;
        self.folder.sync()?;
        self.lists.flush()?;
        self.sweep()
    }

    /// Renders what differs from the previous export: posts first, because pages link to them.
    fn changed(&mut self, feed: &Feed<'_>) -> Result<(), ExportError> {
        let mut changed = std::mem::take(&mut self.seen.changed);
        let is_post = |path: &String| path.starts_with("posts/");
        changed.sort_by_cached_key(|path| (!is_post(path), path.clone()));
        self.tell(Step::Total(changed.partition_point(is_post) as u64))?;
        for entry in changed {
            let paths = match is_post(&entry) {
                true => vec![
                    format!("{entry}/index.html"),
                    format!("{entry}/history.json"),
                ],
                false => vec![entry],
            };
            let mut files = Vec::new();
            for path in paths {
                files.extend(rendered(feed, self.done.account, &path)?.map(|bytes| (path, bytes)));
            }
            self.files(&files)?;
        }
        Ok(())
    }

    /// Keeps an entry of the tree that is in place, or notes that it has to be rendered.
    fn entry(&mut self, path: &str, link: Link) -> Result<(), ExportError> {
        if let Some(previous) = self.previous.filter(|_| path.contains('/')) {
            if let Some(files) = previous.files_of(path, link) {
                for file in files {
                    self.lists.want(&file)?;
                    if !file.starts_with(FOLDER) {
                        self.count(previous.size(&file).unwrap_or(0));
                    }
                }
                return Ok(());
            }
            self.seen.changed.push(path.to_owned());
        }
        self.sums.named(path, link.cid);
        Ok(())
    }

    fn podcast(&mut self, feed: &Feed<'_>, base: &BaseUrl, show: &Show) -> Result<(), ExportError> {
        let episodes = match self.seen.has_episodes {
            true => podcast::episodes(feed)?,
            false => Vec::new(),
        };
        let cover = Cover::of(self.reader, feed)?;
        if let Some(Cover { path, jpeg }) = &cover {
            self.put(path, jpeg)?;
        }
        let cover = cover.as_ref().map(|cover| cover.path.as_str());
        let channel = Channel { base, show, cover };
        self.put(
            ABSOLUTE,
            &channel.render(feed, self.done.account, &episodes)?,
        )
    }

    fn tell(&mut self, step: Step<'_>) -> Result<(), ExportError> {
        match (self.watch)(step) {
            ControlFlow::Continue(()) => Ok(()),
            ControlFlow::Break(()) => Err(ExportError::Stopped),
        }
    }

    /// Writes the directory blocks and all media.
    fn directories(&mut self) -> Result<(), ExportError> {
        let reader = self.reader;
        each_part(reader, self.done.root, &mut |part| match part {
            Part::Block(block) => self.block(block.cid(), block.bytes()),
            Part::Entry(path, link) => {
                if path.starts_with("media/") {
                    return self.media(path, link.cid);
                }
                self.entry(path, link)
            }
        })
    }

    /// The ciphertext of encrypted media. It is not in the tree, so it is written as blocks.
    fn detached(&mut self) -> Result<(), ExportError> {
        let reader = self.reader;
        let carriers = reader
            .private()?
            .detached_files(self.done.account, None, usize::MAX)?;
        for file in carriers.iter().flat_map(|(_, files)| files) {
            // A file that has not synced from another device must not block the public site.
            let mut stack = Vec::from_iter(reader.has_file(file.cid)?.then_some(file.cid));
            while let Some(cid) = stack.pop() {
                let block = load(reader, cid)?;
                if cid.codec() == Codec::DagPb {
                    let node = PbNode::decode(block.bytes())
                        .map_err(|error| DagError::Node { cid, error })?;
                    stack.extend(node.links.iter().map(|link| link.cid));
                }
                self.block(cid, block.bytes())?;
            }
        }
        Ok(())
    }

    /// Writes a media file and its inner nodes.
    fn media(&mut self, path: &str, cid: Cid) -> Result<(), ExportError> {
        let missing = || ExportError::Missing(path.to_owned());
        let mut stack = vec![cid];
        while let Some(node) = stack.pop().filter(|_| cid.codec() == Codec::DagPb) {
            let block = load(self.reader, node)?;
            let links = PbNode::decode(block.bytes());
            let links = links.map_err(|error| DagError::Node { cid: node, error })?;
            let inner = links.links.iter().map(|link| link.cid);
            stack.extend(inner.filter(|cid| cid.codec() == Codec::DagPb));
            self.block(node, block.bytes())?;
        }
        let mut kept = self.reader.file(cid)?.ok_or_else(missing)?;
        self.count(kept.size());
        self.seen.largest = self.seen.largest.max(kept.size());
        self.seen.has_episodes |= podcast::is_episode_path(path);
        self.lists.want(path)?;
        // The path is content-addressed and writes are atomic, so checking the size is enough.
        let there = matches!(self.folder.find(path)?, Found::File(_, size) if size == kept.size());
        if !there {
            self.begin_write(path)?;
            self.folder
                .write(path, &mut |file| io::copy(&mut kept, file).map(|_| ()))?;
        }
        Ok(())
    }

    /// Writes the files of a page or post.
    fn files(&mut self, files: &[(String, Vec<u8>)]) -> Result<(), ExportError> {
        let mut links = Vec::with_capacity(files.len());
        for (path, bytes) in files {
            let FileDag { cid, tsize, .. } = self.page(path, bytes)?;
            links.push((path.as_str(), Link { cid, tsize }));
        }
        let blocks = self.sums.made(&links)?;
        for block in &blocks {
            self.block(block.cid(), block.bytes())?;
        }
        if blocks.is_empty() {
            return Ok(());
        }
        self.tell(Step::Done)
    }

    /// Writes a rendered file, preceded by any inner nodes.
    fn page(&mut self, path: &str, bytes: &[u8]) -> Result<FileDag, ExportError> {
        let dag = build(bytes, &mut |cid, bytes| match cid.codec() {
            Codec::Raw => Ok(()),
            _ => self.block(cid, bytes),
        })?;
        self.count(dag.size);
        self.put(path, bytes)?;
        Ok(dag)
    }

    /// Copies a top-level file's blocks to `blocks/`. These files change with every version, and
    /// this keeps them available in whatever order the site is copied.
    fn live_blocks(&mut self, bytes: &[u8]) -> Result<(), ExportError> {
        build(bytes, &mut |cid, bytes| self.block(cid, bytes))?;
        Ok(())
    }

    /// Writes a file unless it already has this content.
    fn put(&mut self, path: &str, bytes: &[u8]) -> Result<(), ExportError> {
        self.lists.want(path)?;
        match self.folder.find(path)? {
            Found::File(..)
                if self.folder.read(path, bytes.len() as u64)?.as_deref() == Some(bytes) =>
            {
                return Ok(());
            }
            Found::File(_, size) => self.lend(path, size)?,
            _ => {}
        }
        self.begin_write(path)?;
        Ok(self.folder.put(path, bytes)?)
    }

    /// Preserves a file's old content in `blocks/` until the next export. It is needed until the
    /// new record is written, and when the folder is copied to a host that still has the old
    /// record.
    fn lend(&mut self, path: &str, size: u64) -> Result<(), ExportError> {
        // A file larger than any page did not come from an export.
        if path.starts_with(".well-known/") || path == ABSOLUTE || size > MAX_PAGE_BYTES {
            return Ok(());
        }
        let Some(old) = self.folder.read(path, size)? else {
            return Ok(());
        };
        build(&old, &mut |cid, bytes| {
            let path = block_path(&cid);
            if self.is_block(&path, bytes)? {
                return Ok(());
            }
            self.lists.want(&path)?;
            self.begin_write(&path)?;
            Ok(self.folder.put(&path, bytes)?)
        })?;
        Ok(())
    }

    fn block(&mut self, cid: Cid, bytes: &[u8]) -> Result<(), ExportError> {
        let path = block_path(&cid);
        self.lists.want(&path)?;
        if self.is_block(&path, bytes)? {
            return Ok(());
        }
        self.begin_write(&path)?;
        Ok(self.folder.put(&path, bytes)?)
    }

    /// Whether a block exists. Writes are atomic, so its content need not be checked.
    fn is_block(&self, path: &str, bytes: &[u8]) -> Result<bool, ExportError> {
        if self.previous.and_then(|previous| previous.size(path)) == Some(bytes.len() as u64) {
            return Ok(true);
        }
        let found = self.folder.find(path)?;
        Ok(matches!(found, Found::File(_, size) if size == bytes.len() as u64))
    }

    fn begin_write(&mut self, path: &str) -> Result<(), ExportError> {
        self.lists.flush()?;
        self.tell(Step::Write(path))?;
        self.done.written += 1;
        Ok(())
    }

    fn count(&mut self, bytes: u64) {
        self.done.files += 1;
        self.done.bytes += bytes;
    }

    /// Removes files that only older versions use.
    fn sweep(&mut self) -> Result<(), ExportError> {
        let Self {
            folder,
            lists,
            watch,
            done,
            ..
        } = self;
        lists.sweep::<ExportError>(&mut |path| {
            if !matches!(folder.find(path)?, Found::File(..)) {
                return Ok(());
            }
            if watch(Step::Remove(path)).is_break() {
                return Err(ExportError::Stopped);
            }
            done.removed += u64::from(folder.remove(path)?);
            Ok(())
        })?;
        Ok(lists.finish()?)
    }
}
