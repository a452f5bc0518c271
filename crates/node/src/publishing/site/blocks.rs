//! The structural blocks of a feed's tree: directories, shards and inner nodes of large files.

use ourspace_protocol::dag::{
    Block, BlockSink, BlockSource, Cid, Codec, DagError, FileBuilder, FileDag, Leaf, Link, load,
    pb::PbNode, unixfs::UnixFs,
};

use super::error::ExportError;

/// An element visited during a tree walk.
#[derive(Debug)]
pub enum Part<'a> {
    /// A directory or shard.
    Block(&'a Block),
    /// A file or post directory, with its path. Its children are not visited.
    Entry(&'a str, Link),
}

/// Walks a feed's directories from the root, except post directories (`posts/ID`), which are
/// derived from their files and never stored.
///
/// Only for locally built trees. Read untrusted ones with `protocol::dag::entries`, which validates
/// much more.
///
/// # Errors
/// [`DagError`] for a bad block, or any error from `visit`.
pub fn each_part<E: From<DagError>>(
    source: &dyn BlockSource,
    root: Cid,
    visit: &mut dyn FnMut(Part<'_>) -> Result<(), E>,
) -> Result<(), E> {
    let mut walk = Walk {
        source,
        visit,
        path: String::new(),
        skipped: "",
    };
    walk.directory(root)
}

/// Visits the files of a tree that are not below `posts`, whose directories are most of a tree.
pub(super) fn each_entry_outside_posts(
    source: &dyn BlockSource,
    root: Cid,
    visit: &mut dyn FnMut(&str, Cid),
) -> Result<(), DagError> {
    let mut walk = Walk {
        source,
        visit: &mut |part| {
            if let Part::Entry(path, link) = part {
                visit(path, link.cid);
            }
            Ok(())
        },
        path: String::new(),
        skipped: "posts",
    };
    walk.directory(root)
}

struct Walk<'w, E> {
    source: &'w dyn BlockSource,
    visit: &'w mut dyn FnMut(Part<'_>) -> Result<(), E>,
    path: String,
    /// A folder that is visited as an entry.
    skipped: &'static str,
}

impl<E: From<DagError>> Walk<'_, E> {
    fn directory(&mut self, cid: Cid) -> Result<(), E> {
        let block = load(self.source, cid)?;
        let unreadable = |error| E::from(DagError::Node { cid, error });
        let node = PbNode::decode(block.bytes()).map_err(unreadable)?;
        let is_shard = match UnixFs::decode(node.data).map_err(unreadable)? {
            UnixFs::Directory => false,
            UnixFs::Shard(_) => true,
            UnixFs::File(_) => return Err(DagError::Kind(cid, "directory").into()),
        };
        (self.visit)(Part::Block(&block))?;
        for link in &node.links {
            let entry = Link {
                cid: link.cid,
                tsize: link.tsize,
            };
            match link.name.get(2..) {
                Some("") if is_shard => self.directory(link.cid)?,
                Some(name) if is_shard => self.entry(name, entry)?,
                _ => self.entry(link.name, entry)?,
            }
        }
        Ok(())
    }

    fn entry(&mut self, name: &str, link: Link) -> Result<(), E> {
        let length = self.path.len();
        if length > 0 {
            self.path.push('/');
        }
        self.path.push_str(name);
        if link.cid.codec() == Codec::DagPb && is_folder(&self.path) && self.path != self.skipped {
            self.directory(link.cid)?;
        } else {
            (self.visit)(Part::Entry(&self.path, link))?;
        }
        self.path.truncate(length);
        Ok(())
    }
}

/// Whether a path is a collection directory, which the walk descends into.
fn is_folder(path: &str) -> bool {
    let depth = path.split('/').count();
    match path.split('/').next() {
        Some("media") => depth <= 3,
        Some("archive" | "posts" | "reactions" | "tombstones") => depth == 1,
        _ => false,
    }
}

/// Passes each block of a file to `take`.
pub(super) fn build(bytes: &[u8], take: &mut Take<'_>) -> Result<FileDag, ExportError> {
    let mut sink = CallbackSink(take);
    let mut builder = FileBuilder::new();
    builder.push(bytes, &mut sink)?;
    builder.finish(&mut sink)
}

type Take<'t> = dyn FnMut(Cid, &[u8]) -> Result<(), ExportError> + 't;

struct CallbackSink<'t, 'f>(&'t mut Take<'f>);

impl BlockSink for CallbackSink<'_, '_> {
    type Error = ExportError;

    fn leaf(&mut self, leaf: Leaf<'_>) -> Result<(), ExportError> {
        (self.0)(leaf.cid, leaf.bytes)
    }

    fn node(&mut self, block: Block) -> Result<(), ExportError> {
        (self.0)(block.cid(), block.bytes())
    }
}
