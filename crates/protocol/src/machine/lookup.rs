//! The state of a DHT lookup for an account's records.
//!
//! Responses are verified on arrival, and new records are returned without waiting for a quorum. A
//! lookup that only confirms known records ends once half of the replicas have them. Other lookups
//! continue, because the first peers to agree may be colluding on stale data. Finally, read repair
//! sends the newest entry to nodes that had an older one or none.

use std::collections::BTreeMap;

use super::rows::{self, RowRefusal};
use crate::{
    account::Account,
    heads::{Heads, Insert},
    message::Short,
    record::SignedRecord,
    time::Millis,
    verify::{Context, KnownGrants, Verified, verify},
};

/// How long to wait for more responses after the latest. Malicious peers respond quickly, while an
/// honest one may need dialing first.
const SETTLE: Millis = 2_000;
/// Maximum wait after the first record.
const MAX_WAIT: Millis = 12_000;

/// A lookup in progress. `P` is the peer identifier.
#[derive(Debug)]
pub struct Lookup<P> {
    account: Account,
    heads: Heads,
    /// Digest of the heads that each peer returned.
    answers: BTreeMap<P, Short>,
    first: Option<Millis>,
    /// Time of the latest response.
    last: Millis,
    /// Number of up-to-date peers that ends the lookup early.
    enough: Option<usize>,
}

impl<P: Copy + Ord> Lookup<P> {
    /// Starts a lookup for an account with no known records.
    #[must_use]
    pub fn new(account: Account) -> Self {
        Self {
            account,
            heads: Heads::new(),
            answers: BTreeMap::new(),
            first: None,
            last: 0,
            enough: None,
        }
    }

    /// Starts a lookup that checks whether half of the `replicas` nodes have `heads`, the newest
    /// known records.
    #[must_use]
    pub fn knowing(account: Account, heads: Heads, replicas: usize) -> Self {
        Self {
            heads,
            enough: Some(replicas.div_ceil(2)),
            ..Self::new(account)
        }
    }

    /// Processes a DHT entry from `peer` (`None` if local) and returns its new records. Invalid
    /// records are skipped individually, so that adding one cannot hide a valid record.
    ///
    /// # Errors
    /// [`RowRefusal`] if part of the entry is invalid and nothing is new.
    pub fn found(
        &mut self,
        peer: Option<P>,
        value: &[u8],
        now: Millis,
        known: &mut KnownGrants,
    ) -> Result<Vec<Verified<SignedRecord>>, RowRefusal> {
        let mut theirs = Heads::new();
        let mut new = Vec::new();
        let mut refused = None;
        for bytes in rows::decode(value)? {
            // Most peers return the same record; verify it only once.
            let here = self
                .heads
                .iter()
                .find(|head| head.get().to_bytes() == bytes);
            if let Some(here) = here {
                theirs.insert(here.clone());
                continue;
            }
            let context = Context {
                now,
                highest_epoch: 0,
            };
            let record = match verify(bytes, context, known) {
                Ok(record) if record.record().account == self.account => record,
                Ok(_) => {
                    refused = Some(RowRefusal::AnotherAccount);
                    continue;
                }
                Err(why) => {
                    refused = Some(why.into());
                    continue;
                }
            };
            theirs.insert(record.clone());
            if self.heads.insert(record.clone()) == Insert::New {
                new.push(record);
            }
        }
        match (refused, peer) {
            (Some(why), _) if new.is_empty() => return Err(why),
            (None, Some(peer)) => drop(self.answers.insert(peer, Short::of_heads(&theirs))),
            _ => {}
        }
        if !new.is_empty() {
            self.first.get_or_insert(now);
        }
        self.last = self.last.max(now);
        Ok(new)
    }

    /// Whether the lookup can end.
    #[must_use]
    pub fn is_settled(&self, now: Millis) -> bool {
        let enough = self.enough.is_some_and(|enough| self.holders() >= enough);
        enough || self.settles_at().is_some_and(|at| now >= at)
    }

    /// When the lookup ends if no further response arrives.
    #[must_use]
    pub fn settles_at(&self) -> Option<Millis> {
        let longest = self.first?.saturating_add(MAX_WAIT);
        Some(self.last.saturating_add(SETTLE).min(longest))
    }

    /// The peers that returned an entry.
    pub fn answered(&self) -> impl Iterator<Item = P> {
        self.answers.keys().copied()
    }

    /// Number of peers that returned the newest entry.
    #[must_use]
    pub fn holders(&self) -> usize {
        let newest = Short::of_heads(&self.heads);
        self.answers.values().filter(|had| **had == newest).count()
    }

    /// Returns the newest entry and the peers that need it: those with a stale entry, plus `empty`,
    /// which had none.
    #[must_use]
    pub fn repair(&self, empty: Vec<P>) -> Option<(Vec<u8>, Vec<P>)> {
        self.heads.newest()?;
        let newest = Short::of_heads(&self.heads);
        let stale = self.answers.iter().filter(|(_, had)| **had != newest);
        let mut peers: Vec<P> = stale.map(|(peer, _)| *peer).chain(empty).collect();
        peers.sort_unstable();
        peers.dedup();
        (!peers.is_empty()).then(|| (rows::encode(&self.heads), peers))
    }
}
