//! What the previous export has left in a folder, so that the next one renders only what changed.
//!
//! It is trusted only if it was completed and none of its files was touched afterwards. Otherwise
//! every file is rendered and compared, which repairs the folder.

use std::{
    collections::{HashMap, HashSet},
    hash::{BuildHasher as _, RandomState},
};

use ourspace_protocol::{
    dag::{BlockSource, Cid, Codec, DagError, Link, SourceError},
    limits,
    record::SignedRecord,
};

use super::{
    LIST, MAX_RECORD_BYTES, RECORD, block_path,
    blocks::each_entry_outside_posts,
    folder::{FileError, Folder},
    list,
};

/// An intact export.
#[derive(Debug)]
pub(super) struct Previous {
    /// The size of each file, by a keyed hash of its path.
    sizes: HashMap<u64, u64>,
    hasher: RandomState,
    /// The archive, reaction and tombstone files that the new version has unchanged.
    pages: HashSet<String>,
}

impl Previous {
    /// Compares the export in a folder with the tree at `root`; `None` if there is no intact one.
    pub(super) fn of(
        folder: &Folder,
        blocks: &dyn BlockSource,
        root: Cid,
    ) -> Result<Option<Self>, FileError> {
        let record = folder.read(RECORD, MAX_RECORD_BYTES)?;
        let record = record.and_then(|bytes| SignedRecord::from_bytes(&bytes).ok());
        let (Some(record), Some(finished)) = (record, folder.stat(LIST)) else {
            return Ok(None);
        };
        let hasher = RandomState::new();
        let mut sizes = HashMap::new();
        let mut intact = !list::is_unfinished(folder)?;
        list::each_path(folder, &mut |path| {
            let found = intact.then(|| folder.stat(path)).flatten();
            match found.filter(|found| found.changed < finished.modified) {
                Some(found) => drop(sizes.insert(hasher.hash_one(path), found.size)),
                None => intact = false,
            }
        })?;
        if !intact || !sizes.contains_key(&hasher.hash_one(RECORD)) {
            return Ok(None);
        }
        let pages = same_pages((&Blocks(folder), record.record.root), (blocks, root));
        Ok(pages.ok().map(|pages| Self {
            sizes,
            hasher,
            pages,
        }))
    }

    /// The size of a file that it wrote.
    pub(super) fn size(&self, path: &str) -> Option<u64> {
        self.sizes.get(&self.hasher.hash_one(path)).copied()
    }

    pub(super) fn has_page(&self, path: &str) -> bool {
        self.pages.contains(path)
    }

    /// The files of an entry of the new tree, if they are in place. Entries with a file of several
    /// blocks are rare, and count as changed.
    pub(super) fn files_of(&self, path: &str, link: Link) -> Option<Vec<String>> {
        if !path.starts_with("posts/") {
            return self.has_page(path).then(|| vec![path.to_owned()]);
        }
        // A post's page contains its id, so no other post has this directory.
        let directory = block_path(&link.cid);
        self.size(&directory)
            .filter(|_| link.tsize <= limits::CHUNK_BYTES as u64)?;
        let files = ["index.html", "history.json"].map(|name| format!("{path}/{name}"));
        let files = files.into_iter().filter(|file| self.size(file).is_some());
        Some(files.chain([directory]).collect())
    }
}

type Tree<'t> = (&'t dyn BlockSource, Cid);

fn same_pages(old: Tree<'_>, new: Tree<'_>) -> Result<HashSet<String>, DagError> {
    let is_page = |path: &str, cid: Cid| {
        cid.codec() == Codec::Raw && path.contains('/') && !path.starts_with("media/")
    };
    let mut before = HashMap::new();
    let mut same = HashSet::new();
    each_entry_outside_posts(old.0, old.1, &mut |path, cid| {
        before.extend(is_page(path, cid).then(|| (path.to_owned(), cid)));
    })?;
    each_entry_outside_posts(new.0, new.1, &mut |path, cid| {
        same.extend((before.get(path) == Some(&cid)).then(|| path.to_owned()));
    })?;
    Ok(same)
}

struct Blocks<'f>(&'f Folder);

impl BlockSource for Blocks<'_> {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        let block = self.0.read(&block_path(cid), limits::BLOCK_BYTES as u64);
        block.map_err(SourceError::new)
    }
}
