//! Imports the ciphertext of encrypted media from the blocks of an exported site.

use std::io::{self, Read};

use ourspace_import::{report::Tally, vault::Vault};
use ourspace_protocol::{
    carrier::{self, Detached},
    dag::{Cid, Codec, pb::PbNode},
    feed::model::Item,
    limits,
};
use ourspace_store::{Stage, StoreError};

use super::ImportError;
use crate::publishing::{attach::AttachError, site::BLOCKS};

/// Stages the detached files of an item, if it is a carrier.
pub(super) fn keep(
    stage: &mut Stage<'_>,
    vault: &Vault,
    item: &Item,
    tally: &mut Tally,
) -> Result<(), ImportError> {
    for file in carrier::files(item) {
        match stage.add(&mut Blocks::new(vault, file).take(file.size)) {
            Ok(dag) if dag.cid == file.cid => tally.media += 1,
            Ok(_) | Err(StoreError::Input(_)) => tally.lost_media += 1,
            Err(error) => return Err(AttachError::from(error).into()),
        }
    }
    Ok(())
}

/// Reads the leaves of a file in order.
struct Blocks<'v> {
    vault: &'v Vault,
    stack: Vec<Cid>,
    /// The number of blocks that a file of its size can still have.
    budget: u64,
    leaf: io::Cursor<Vec<u8>>,
}

impl<'v> Blocks<'v> {
    fn new(vault: &'v Vault, file: Detached) -> Self {
        Self {
            vault,
            stack: vec![file.cid],
            budget: 2 * file.size.div_ceil(limits::CHUNK_BYTES as u64),
            leaf: io::Cursor::default(),
        }
    }

    fn block(&mut self, cid: Cid) -> io::Result<Vec<u8>> {
        self.budget = self
            .budget
            .checked_sub(1)
            .ok_or(io::ErrorKind::InvalidData)?;
        let file = self.vault.open(&format!("{BLOCKS}/{cid}")).ok().flatten();
        let mut bytes = Vec::new();
        let file = file.ok_or(io::ErrorKind::NotFound)?;
        file.take(limits::BLOCK_BYTES as u64)
            .read_to_end(&mut bytes)?;
        match cid.matches(&bytes) {
            true => Ok(bytes),
            false => Err(io::ErrorKind::InvalidData.into()),
        }
    }
}

impl Read for Blocks<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.leaf.position() >= self.leaf.get_ref().len() as u64
            && let Some(cid) = self.stack.pop()
        {
            let bytes = self.block(cid)?;
            if cid.codec() == Codec::Raw {
                self.leaf = io::Cursor::new(bytes);
            } else {
                let node = PbNode::decode(&bytes).map_err(io::Error::other)?;
                self.stack
                    .extend(node.links.iter().rev().map(|link| link.cid));
            }
        }
        self.leaf.read(out)
    }
}
