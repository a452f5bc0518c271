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

/// So many records are remembered: about a kilobyte each.
const RECORDS: usize = 1_024;

/// When a record was stored it was not from the future, and its epoch not superseded.
const STORED: Context = Context {
    now: MAX_MILLIS,
    highest_epoch: 0,
};

/// What was checked lately.
#[derive(Debug, Default)]
pub(crate) struct Known {
    pub(crate) grants: KnownGrants,
    /// By the SHA-256 of their encoding.
    records: HashMap<[u8; 32], Verified<SignedRecord>>,
    order: VecDeque<[u8; 32]>,
}

impl Known {
    /// Verifies a record that was stored, or knows its bytes.
    pub(crate) fn record(&mut self, bytes: &[u8]) -> Result<Verified<SignedRecord>, Refusal> {
        let key = sha256(bytes);
        if let Some(record) = self.records.get(&key) {
            return Ok(record.clone());
        }
        let record = verify(bytes, STORED, &mut self.grants)?;
        self.remember(key, &record);
        Ok(record)
    }

    /// Remembers a record that is stored in these bytes now.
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
