//! Cache of records whose signatures this process has verified.
//!
//! Records are verified on every read, so write access to the disk is not enough to forge one, and
//! importing a feed reads its account's records about five times. A cache hit depends on the
//! record's bytes: nothing is trusted because of where it is stored.

use std::collections::{HashMap, VecDeque};

use ourspace_protocol::{
    hash::sha256,
    record::SignedRecord,
    time::MAX_MILLIS,
    verify::{Context, KnownGrants, Refusal, Verified, verify},
};

/// The most parsed records, of about a kilobyte each. Of others, only the hash is kept.
const RECORDS: usize = 256;

/// Skips the clock and epoch checks, which a record passed when it was stored.
const STORED: Context = Context {
    now: MAX_MILLIS,
    highest_epoch: 0,
};

/// Recently verified records and grants.
#[derive(Debug)]
pub(crate) struct VerifiedCache {
    pub(crate) grants: KnownGrants,
    /// Keyed by the SHA-256 of the encoded record.
    records: HashMap<[u8; 32], Verified<SignedRecord>>,
    order: VecDeque<[u8; 32]>,
}

impl Default for VerifiedCache {
    fn default() -> Self {
        Self {
            grants: KnownGrants::with_records(),
            records: HashMap::new(),
            order: VecDeque::new(),
        }
    }
}

impl VerifiedCache {
    /// Verifies a stored record, unless its bytes are cached.
    pub(crate) fn record(&mut self, bytes: &[u8]) -> Result<Verified<SignedRecord>, Refusal> {
        let key = sha256(bytes);
        if let Some(record) = self.records.get(&key) {
            return Ok(record.clone());
        }
        let record = verify(bytes, STORED, &mut self.grants)?;
        self.remember(key, &record);
        Ok(record)
    }

    /// Caches a record that was just stored as `bytes`.
    pub(crate) fn stored(&mut self, bytes: &[u8], record: &Verified<SignedRecord>) {
        self.remember(sha256(bytes), record);
    }

    fn remember(&mut self, key: [u8; 32], record: &Verified<SignedRecord>) {
        if self.records.insert(key, record.clone()).is_none() {
            self.order.push_back(key);
        }
        if self.order.len() > RECORDS
            && let Some(oldest) = self.order.pop_front()
        {
            self.records.remove(&oldest);
        }
    }
}
