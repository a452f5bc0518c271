//! Heads: the newest record from each of an account's signers.
//!
//! Devices publish without coordinating. Readers show the union of the heads, so no device's record
//! is lost. The result is independent of arrival order.

use std::{cmp::Ordering, collections::BTreeMap, sync::Arc};

use crate::{account::Account, limits, record::SignedRecord, verify::Verified};

/// The heads of one account.
#[derive(Debug, Clone, Default)]
pub struct Heads {
    /// A map allocates room for eleven values, and most accounts have one.
    by_signer: BTreeMap<Account, Arc<Verified<SignedRecord>>>,
}

/// The result of inserting a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Insert {
    /// The record became a head.
    New,
    /// The record was already a head.
    Known,
    /// A newer record of the same signer, or a higher epoch, is known.
    Older,
    /// Eight other signers have newer records.
    Crowded,
    /// The record belongs to another account and was ignored.
    AnotherAccount,
}

impl Heads {
    /// Creates an empty set.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Whether there are no heads.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.by_signer.is_empty()
    }

    /// The epoch of the heads; 0 when there are none.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.iter()
            .map(|head| head.record().epoch)
            .max()
            .unwrap_or(0)
    }

    /// Inserts a record. The first one determines the account.
    ///
    /// A higher epoch revokes and removes all heads of lower epochs.
    pub fn insert(&mut self, record: Verified<SignedRecord>) -> Insert {
        let account = record.record().account;
        if self.iter().any(|head| head.record().account != account) {
            return Insert::AnotherAccount;
        }
        let epoch = record.record().epoch;
        if epoch < self.epoch() {
            return Insert::Older;
        }
        self.by_signer
            .retain(|_, head| head.record().epoch == epoch);
        if let Some(head) = self.by_signer.get(&record.signer()) {
            match head.order().cmp(&record.order()) {
                Ordering::Equal => return Insert::Known,
                Ordering::Greater => return Insert::Older,
                Ordering::Less => {}
            }
        }
        let signer = record.signer();
        let digest = record.digest();
        self.by_signer.insert(signer, Arc::new(record));
        if self.by_signer.len() > limits::SIGNERS {
            let oldest = self.iter().min_by_key(|head| head.order());
            if let Some(oldest) = oldest.map(Verified::signer) {
                self.by_signer.remove(&oldest);
            }
        }
        let kept = self
            .by_signer
            .get(&signer)
            .is_some_and(|head| head.digest() == digest);
        if kept { Insert::New } else { Insert::Crowded }
    }

    /// Iterates over the heads, ordered by signer.
    pub fn iter(&self) -> impl Iterator<Item = &Verified<SignedRecord>> {
        self.by_signer.values().map(Arc::as_ref)
    }

    /// The newest head.
    #[must_use]
    pub fn newest(&self) -> Option<&Verified<SignedRecord>> {
        self.iter().max_by_key(|head| head.order())
    }

    /// The heads that no other head lists as a parent, newest first. Readers show the union of
    /// their feeds. A merge leaves one.
    #[must_use]
    pub fn frontier(&self) -> Vec<&Verified<SignedRecord>> {
        let merged = |digest: [u8; 32]| {
            self.iter()
                .any(|head| head.record().parents.contains(&digest))
        };
        let mut heads: Vec<_> = self.iter().filter(|head| !merged(head.digest())).collect();
        heads.sort_by_key(|head| std::cmp::Reverse(head.order()));
        heads
    }

    /// Whether a merge record is needed because `signer`'s head is still in the frontier, although
    /// `other` includes all its content. False if `other` has the maximum number of parents: the
    /// head was omitted for that reason and would be again.
    #[must_use]
    pub fn stands_beside(&self, signer: Account, other: &Verified<SignedRecord>) -> bool {
        let full = other.record().parents.len() >= limits::PARENTS;
        let mut frontier = self.frontier().into_iter();
        !full && other.signer() != signer && frontier.any(|head| head.signer() == signer)
    }

    /// The parents for `signer`'s next record, in ascending order: its own head and the `included`
    /// heads, whose content its feed contains. Keeps the newest [`limits::PARENTS`].
    ///
    /// A merged head remains a parent of later records for as long as it is a head. Otherwise it
    /// would reenter the frontier.
    #[must_use]
    pub fn parents(&self, signer: Account, included: &[[u8; 32]]) -> Vec<[u8; 32]> {
        let mut heads: Vec<_> = self
            .iter()
            .filter(|head| head.signer() == signer || included.contains(&head.digest()))
            .collect();
        heads.sort_by_key(|head| std::cmp::Reverse((head.signer() == signer, head.order())));
        let mut parents: Vec<_> = heads
            .iter()
            .take(limits::PARENTS)
            .map(|head| head.digest())
            .collect();
        parents.sort_unstable();
        parents
    }
}
