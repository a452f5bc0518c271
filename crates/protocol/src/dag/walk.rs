//! Tree traversal, used to export, mirror, measure or delete a tree.

use core::ops::ControlFlow;

use super::block::{Block, BlockSource, DagError, Link};
use super::cid::{Cid, Codec};
use super::entries::{Directory, ShardPos, load_node};
use super::read::{FILE_DEPTH, Part};
use crate::limits::PATH_DEPTH;

/// Resource limits for walking one tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WalkLimits {
    /// Maximum number of files and directories.
    pub entries: u64,
    /// Maximum number of blocks loaded: directories, shards and inner file nodes.
    pub nodes: u64,
}

impl Default for WalkLimits {
    /// 16 million of each, enough for a feed with millions of posts.
    fn default() -> Self {
        Self {
            entries: 1 << 24,
            nodes: 1 << 24,
        }
    }
}

/// A traversal event. A file's chunks immediately follow the file.
#[derive(Clone, Copy, Debug)]
pub enum Visit<'a> {
    /// A file. For a raw block, `size` is the unverified size from its link.
    File {
        /// Path in the tree; empty if the root itself is a file.
        path: &'a str,
        /// Its root block.
        link: Link,
        /// File size in bytes.
        size: u64,
    },
    /// A verified dag-pb block: a directory, shard or inner file node.
    Node(&'a Block),
    /// A raw block (a file or chunk), which is not loaded.
    Leaf {
        /// The block's CID.
        cid: Cid,
        /// Size in bytes, as declared by its parent.
        size: u64,
    },
}

/// Visits every block of a tree once per link, in link order, until `visit` returns
/// [`ControlFlow::Break`]. Loads all dag-pb blocks but no raw blocks.
///
/// # Errors
/// [`DagError::Limit`] if a limit is exceeded or directories nest more than 16 deep, or any error
/// from reading a block.
pub fn walk(
    source: &dyn BlockSource,
    root: Link,
    limits: WalkLimits,
    visit: &mut dyn FnMut(Visit<'_>) -> ControlFlow<()>,
) -> Result<(), DagError> {
    let mut walker = Walker {
        source,
        limits,
        visit,
        path: String::new(),
    };
    match walker.entry(root, 0) {
        Ok(()) | Err(Halt::Stopped) => Ok(()),
        Err(Halt::Failed(error)) => Err(error),
    }
}

/// The reason a walk stopped early.
enum Halt {
    Stopped,
    Failed(DagError),
}

impl From<DagError> for Halt {
    fn from(error: DagError) -> Self {
        Self::Failed(error)
    }
}

struct Walker<'s, 'v> {
    source: &'s dyn BlockSource,
    limits: WalkLimits,
    visit: &'v mut dyn FnMut(Visit<'_>) -> ControlFlow<()>,
    path: String,
}

impl Walker<'_, '_> {
    fn tell(&mut self, visit: Visit<'_>) -> Result<(), Halt> {
        match (self.visit)(visit) {
            ControlFlow::Continue(()) => Ok(()),
            ControlFlow::Break(()) => Err(Halt::Stopped),
        }
    }

    fn tell_file(&mut self, link: Link, size: u64) -> Result<(), Halt> {
        let path = core::mem::take(&mut self.path);
        let told = self.tell(Visit::File {
            path: &path,
            link,
            size,
        });
        self.path = path;
        told
    }

    fn load(&mut self, cid: Cid) -> Result<Block, Halt> {
        spend(&mut self.limits.nodes, cid, "block count")?;
        Ok(load_node(self.source, cid)?)
    }

    fn entry(&mut self, link: Link, depth: usize) -> Result<(), Halt> {
        spend(&mut self.limits.entries, link.cid, "entry count")?;
        if link.cid.codec() == Codec::Raw {
            let cid = link.cid;
            let size = link.tsize;
            self.tell_file(link, size)?;
            return self.tell(Visit::Leaf { cid, size });
        }
        let block = self.load(link.cid)?;
        match Directory::decode(&block, ShardPos::ROOT) {
            Ok(directory) if depth == PATH_DEPTH => {
                drop(directory);
                Err(DagError::Limit(link.cid, "depth").into())
            }
            Ok(directory) => self.directory(&block, &directory, ShardPos::ROOT, depth),
            Err(DagError::Kind(..)) => self.file(link, block),
            Err(error) => Err(error.into()),
        }
    }

    fn directory(
        &mut self,
        block: &Block,
        directory: &Directory<'_>,
        place: ShardPos,
        depth: usize,
    ) -> Result<(), Halt> {
        self.tell(Visit::Node(block))?;
        match directory {
            Directory::Basic(entries) => {
                for entry in entries {
                    self.named(entry.name, entry.link, depth)?;
                }
            }
            Directory::Shard(slots) => {
                for slot in slots {
                    let Some(below) = slot.below(place) else {
                        self.named(slot.name, slot.link, depth)?;
                        continue;
                    };
                    let block = self.load(slot.link.cid)?;
                    let shard = Directory::decode(&block, below)?;
                    self.directory(&block, &shard, below, depth)?;
                }
            }
        }
        Ok(())
    }

    fn named(&mut self, name: &str, link: Link, depth: usize) -> Result<(), Halt> {
        let len = self.path.len();
        if depth > 0 {
            self.path.push('/');
        }
        self.path.push_str(name);
        self.entry(link, depth + 1)?;
        self.path.truncate(len);
        Ok(())
    }

    fn file(&mut self, link: Link, block: Block) -> Result<(), Halt> {
        let copy = block.clone();
        let part = Part::read(block)?;
        self.tell_file(link, part.size())?;
        self.tell(Visit::Node(&copy))?;
        self.parts(part, 1)
    }

    fn parts(&mut self, part: Part, depth: usize) -> Result<(), Halt> {
        let Part::Node { parts, .. } = part else {
            return Ok(());
        };
        for (cid, size) in parts {
            if cid.codec() == Codec::Raw {
                self.tell(Visit::Leaf { cid, size })?;
                continue;
            }
            if depth == FILE_DEPTH {
                return Err(DagError::Limit(cid, "depth").into());
            }
            let block = self.load(cid)?;
            self.tell(Visit::Node(&block))?;
            let part = Part::read(block)?;
            if part.size() != size {
                let what = "a file chunk's size does not match the size in its parent";
                return Err(DagError::Shape { cid, what }.into());
            }
            self.parts(part, depth + 1)?;
        }
        Ok(())
    }
}

fn spend(budget: &mut u64, cid: Cid, what: &'static str) -> Result<(), DagError> {
    *budget = budget.checked_sub(1).ok_or(DagError::Limit(cid, what))?;
    Ok(())
}
