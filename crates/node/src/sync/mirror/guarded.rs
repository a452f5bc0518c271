//! Finds the stored blocks of guarded feeds (spec 8.14).
//!
//! Trees share their directory blocks, so the store does not know whose a block is. An index in memory does.

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    sync::{Mutex, PoisonError},
};

use ourspace_protocol::{
    account::Account,
    dag::{BlockSource as _, Cid, Codec, SourceError},
};
use ourspace_store::{Reader, StoreError};

/// The most digests in the index, which take about 16 MB. Beyond that it starts afresh.
const MAX_DIGESTS: usize = 250_000;

/// The digests of the directory blocks of each feed that a peer has asked for.
#[derive(Debug, Default)]
pub(super) struct Directories(Mutex<HashMap<Account, HashSet<[u8; 32]>>>);

impl Directories {
    /// A directory block, or a block of a stored file, of one of these feeds.
    pub(super) fn stored_block(
        &self,
        reader: &Reader<'_>,
        cid: &Cid,
        feeds: &BTreeSet<Account>,
    ) -> Result<Option<Vec<u8>>, SourceError> {
        if cid.codec() == Codec::DagPb
            && let Some(bytes) = reader.directory_block(cid).map_err(SourceError::new)?
            && self
                .contains(reader, cid, feeds)
                .map_err(SourceError::new)?
        {
            return Ok(Some(bytes));
        }
        let late = reader.late_block(cid).map_err(SourceError::new)?;
        if let Some((_, bytes)) = late.filter(|(account, _)| feeds.contains(account)) {
            return Ok(Some(bytes));
        }
        let mut users = reader
            .feeds_with_file_block(cid)
            .map_err(SourceError::new)?
            .into_iter();
        let Some(account) = users.find(|account| feeds.contains(account)) else {
            return Ok(None);
        };
        match reader
            .signed_block(account, cid)
            .map_err(SourceError::new)?
        {
            Some(bytes) => Ok(Some(bytes)),
            None => reader.get(cid),
        }
    }

    fn contains(
        &self,
        reader: &Reader<'_>,
        cid: &Cid,
        feeds: &BTreeSet<Account>,
    ) -> Result<bool, StoreError> {
        let mut index = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if feeds
            .iter()
            .filter_map(|account| index.get(account))
            .any(|known| known.contains(cid.digest()))
        {
            return Ok(true);
        }
        if index.values().map(HashSet::len).sum::<usize>() > MAX_DIGESTS {
            index.clear();
        }
        for account in feeds {
            // A failed walk would leave parents without their children.
            let mut known = index.remove(account).unwrap_or_default();
            reader.collect_directories(*account, &mut known)?;
            if index
                .entry(*account)
                .or_insert(known)
                .contains(cid.digest())
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
