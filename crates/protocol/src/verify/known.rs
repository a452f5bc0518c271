//! Signatures that need not be checked again.

use std::collections::{HashMap, HashSet, VecDeque};

use crate::{eip712::TypedData as _, grant::Grant, hash::sha256, limits};

/// A cache of the last 4,096 grants with verified signatures.
#[derive(Debug, Default)]
pub struct KnownGrants {
    /// Maps the SHA-256 of an encoded grant, including its signature, to its digest.
    good: HashMap<[u8; 32], [u8; 32]>,
    order: VecDeque<[u8; 32]>,
    /// The SHA-256 of each encoded record with a verified signature, if records are cached too.
    pub(super) records: Option<HashSet<[u8; 32]>>,
}

/// The result of a grant cache lookup.
#[derive(Clone, Copy, Debug)]
pub(super) struct Recalled {
    key: [u8; 32],
    pub(super) digest: [u8; 32],
    pub(super) good: bool,
}

/// Capacity of the grant cache, at about 100 bytes per entry.
const KNOWN_GRANTS: usize = 4096;
/// Capacity of a cache that also holds records, which is enough for the maximum number of follows.
const KNOWN_RECORDS: usize = 2 * limits::FOLLOWS;

impl KnownGrants {
    /// Creates an empty cache.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// A cache for stored records, which are read again and again.
    pub fn with_records() -> Self {
        Self {
            records: Some(HashSet::new()),
            ..Self::default()
        }
    }

    pub(super) fn remember_record(&mut self, key: Option<[u8; 32]>) {
        if let Some(all) = &mut self.records {
            if all.len() >= KNOWN_RECORDS {
                all.clear();
            }
            all.extend(key);
        }
    }

    pub(super) fn recall(&self, encoded: &[u8], grant: &Grant) -> Recalled {
        let key = sha256(encoded);
        match self.good.get(&key) {
            Some(digest) => Recalled {
                key,
                digest: *digest,
                good: true,
            },
            None => Recalled {
                key,
                digest: grant.digest(),
                good: false,
            },
        }
    }

    pub(super) fn remember(&mut self, Recalled { key, digest, .. }: Recalled) {
        if self.good.insert(key, digest).is_none() {
            self.order.push_back(key);
        }
        if self.order.len()
            > self
                .records
                .as_ref()
                .map_or(KNOWN_GRANTS, |_| KNOWN_RECORDS)
            && let Some(oldest) = self.order.pop_front()
        {
            self.good.remove(&oldest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn grant_cache_is_bounded() {
        let mut known = KnownGrants::new();
        for number in 0..5_000_u64 {
            let key = sha256(&number.to_be_bytes());
            let recalled = Recalled {
                key,
                digest: [1; 32],
                good: false,
            };
            known.remember(recalled);
            known.remember(recalled);
        }
        assert_eq!(
            (known.good.len(), known.order.len()),
            (KNOWN_GRANTS, KNOWN_GRANTS)
        );
        assert!(known.good.contains_key(&sha256(&4_999_u64.to_be_bytes())));
        assert!(!known.good.contains_key(&sha256(&0_u64.to_be_bytes())));
    }

    #[test]
    fn record_cache_holds_two_records_for_each_follow_and_then_starts_again() {
        let mut known = KnownGrants::with_records();
        let count = |known: &KnownGrants| known.records.as_ref().map(HashSet::len);
        for number in 0..2 * limits::FOLLOWS {
            known.remember_record(Some(sha256(&number.to_be_bytes())));
        }
        assert_eq!(count(&known), Some(2 * limits::FOLLOWS));
        known.remember_record(Some([0; 32]));
        assert_eq!(count(&known), Some(1));
    }
}
