//! The blocks that peers get. Pieces of large files are not hashed before they are first sent.
//!
//! Hashing is most of a sender's work on processors without SHA instructions, and every receiver
//! checks each block anyway. A piece that is requested again is checked, once, so a damaged one is
//! soon reported as missing and fetched elsewhere.

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_protocol::{
    account::Account,
    dag::{BlockSource, Cid, SourceError},
    limits::CHUNK_BYTES,
};

use super::serve::Served;

/// Pieces that are remembered; beyond this, all are forgotten.
const MAX_CACHED: usize = 16_384;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Piece {
    Sent,
    Verified,
    Damaged,
}

/// [`Served`], for receivers that verify what they get.
#[derive(Debug)]
pub struct PeerBlocks {
    served: Arc<Served>,
    pieces: Mutex<HashMap<Cid, Piece>>,
}

impl PeerBlocks {
    /// Serves what `served` does.
    #[must_use]
    pub fn new(served: Arc<Served>) -> Self {
        let pieces = Mutex::default();
        Self { served, pieces }
    }

    fn pieces(&self) -> MutexGuard<'_, HashMap<Cid, Piece>> {
        self.pieces.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn remember(&self, cid: Cid, state: Piece) {
        let mut pieces = self.pieces();
        if pieces.len() >= MAX_CACHED {
            pieces.clear();
        }
        pieces.insert(cid, state);
    }
}

impl BlockSource for PeerBlocks {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        let state = self.pieces().get(cid).copied();
        if matches!(state, Some(Piece::Sent | Piece::Damaged)) {
            let found = self.served.get(cid);
            let is_intact = matches!(found, Ok(Some(_)));
            self.remember(
                *cid,
                if is_intact {
                    Piece::Verified
                } else {
                    Piece::Damaged
                },
            );
            return found;
        }
        let read = self
            .served
            .with_media(cid, |reader| match reader.block_length(cid)? {
                Some(CHUNK_BYTES) => reader.unverified_block(*cid),
                _ => Ok(None),
            });
        let Some(bytes) = read.map_err(SourceError::new)? else {
            return self.served.get(cid);
        };
        self.remember(*cid, state.unwrap_or(Piece::Sent));
        Ok(Some(bytes))
    }

    fn get_guarded(
        &self,
        cid: &Cid,
        feeds: &BTreeSet<Account>,
    ) -> Result<Option<Vec<u8>>, SourceError> {
        self.served.get_guarded(cid, feeds)
    }

    fn length(&self, cid: &Cid) -> Result<Option<usize>, SourceError> {
        let is_damaged = self.pieces().get(cid) == Some(&Piece::Damaged);
        let length = self
            .served
            .with_media(cid, |reader| reader.block_length(cid));
        match length.map_err(SourceError::new)?.filter(|_| !is_damaged) {
            Some(length) => Ok(Some(length)),
            None => self.served.length(cid),
        }
    }
}
