//! Checks that a tree's directories and a feed's items describe the same files, without holding
//! either in memory.

use std::collections::HashMap;

use ourspace_protocol::{
    dag::{Block, Cid, DagError, Link, update_tree},
    hash::sha256,
};

/// Order-independent checksums of the files listed in directories and of the rendered files. They
/// are equal if both sets match.
#[derive(Debug, Default)]
pub(crate) struct Sums {
    named: [u8; 32],
    made: [u8; 32],
}

impl Sums {
    /// Adds a directory entry: a file or a post's directory.
    pub(crate) fn named(&mut self, path: &str, cid: Cid) {
        add(&mut self.named, path, cid);
    }

    /// Adds the rendered files of a page, or all files of one post (`posts/ID/…`). For a post,
    /// returns the blocks of its directory.
    ///
    /// # Errors
    /// [`DagError`] for an invalid name.
    pub(crate) fn made(&mut self, files: &[(&str, Link)]) -> Result<Vec<Block>, DagError> {
        let Some((post, skip)) = files.first().and_then(|(path, _)| post_of(path)) else {
            for (path, link) in files {
                add(&mut self.made, path, link.cid);
            }
            return Ok(Vec::new());
        };
        let mut changes: Vec<_> = files
            .iter()
            .map(|(path, link)| (&path[skip..], Some(*link)))
            .collect();
        changes.sort_unstable_by_key(|(name, _)| *name);
        let nothing: HashMap<Cid, Vec<u8>> = HashMap::new();
        let mut blocks = Vec::new();
        let link = update_tree(&nothing, None, &changes, &mut |block| blocks.push(block))?;
        add(&mut self.made, post, link.cid);
        Ok(blocks)
    }

    /// Whether the checksums match.
    pub(crate) fn agree(&self) -> bool {
        self.named == self.made
    }
}

fn add(sum: &mut [u8; 32], path: &str, cid: Cid) {
    let hash = sha256(format!("{cid} {path}").as_bytes());
    sum.iter_mut()
        .zip(hash)
        .for_each(|(sum, byte)| *sum ^= byte);
}

/// Splits `posts/ID/FILE` into `posts/ID` and the offset of `FILE`.
fn post_of(path: &str) -> Option<(&str, usize)> {
    let rest = path.strip_prefix("posts/")?;
    let end = path.len() - rest.len() + rest.find('/')?;
    Some((&path[..end], end + 1))
}
