//! Indexes the entries of all directory blocks in a site, to distinguish files of another version
//! from unknown files.
//!
//! This only classifies a site that has already failed verification. A collision gains an attacker
//! nothing, so short hashes suffice.

use std::{
    hash::{DefaultHasher, Hasher as _},
    str::FromStr as _,
};

use ourspace_protocol::{
    dag::{Cid, Codec, pb::PbNode, unixfs::UnixFs},
    limits,
};

use crate::publishing::site::{
    BLOCKS,
    folder::{FileError, Folder},
};

/// Maximum links indexed, at 16 bytes each. Further files count as unknown.
const MAX_LINKS: usize = 4_000_000;

/// All directory entries, keyed by name and size, then by CID.
#[derive(Debug, Default)]
pub(super) struct Named {
    links: Vec<(u64, u64)>,
}

impl Named {
    /// Indexes the site's directory blocks, skipping invalid ones.
    ///
    /// # Errors
    /// [`FileError`] on an I/O error.
    pub(super) fn collect(folder: &Folder) -> Result<Self, FileError> {
        let mut links = Vec::new();
        folder.names::<FileError>(BLOCKS, &mut |name, _| {
            let cid = Cid::from_str(name).ok();
            let Some(cid) = cid.filter(|cid| cid.codec() == Codec::DagPb) else {
                return Ok(());
            };
            if links.len() >= MAX_LINKS {
                return Ok(());
            }
            let path = format!("{BLOCKS}/{name}");
            if let Some(bytes) = folder.read(&path, limits::BLOCK_BYTES as u64)?
                && cid.matches(&bytes)
            {
                add_links(&bytes, &mut links);
            }
            Ok(())
        })?;
        links.sort_unstable();
        links.dedup();
        Ok(Self { links })
    }

    /// Whether any entry has this name and [`tsize`](ourspace_protocol::dag::file::tsize_of).
    pub(super) fn may_be(&self, name: &str, tsize: u64) -> bool {
        let key = hash(&(name, tsize));
        let at = self.links.partition_point(|link| link.0 < key);
        self.links.get(at).is_some_and(|link| link.0 == key)
    }

    /// Whether an entry matches exactly.
    pub(super) fn has(&self, name: &str, tsize: u64, cid: Cid) -> bool {
        let link = (hash(&(name, tsize)), hash(&cid.to_bytes()));
        self.links.binary_search(&link).is_ok()
    }
}

fn add_links(bytes: &[u8], links: &mut Vec<(u64, u64)>) {
    let Ok(node) = PbNode::decode(bytes) else {
        return;
    };
    let is_shard = match UnixFs::decode(node.data) {
        Ok(UnixFs::Directory) => false,
        Ok(UnixFs::Shard(_)) => true,
        _ => return,
    };
    for link in node
        .links
        .iter()
        .take(MAX_LINKS.saturating_sub(links.len()))
    {
        // Names in a shard have a two-character prefix.
        let name = match is_shard {
            true => link.name.get(2..).unwrap_or_default(),
            false => link.name,
        };
        links.push((hash(&(name, link.tsize)), hash(&link.cid.to_bytes())));
    }
}

fn hash<T: std::hash::Hash>(value: &T) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
