//! Optimistic DHT puts: peers close to the key receive the entry as soon as they connect, before
//! the lookup finishes.
//!
//! A lookup waits for all of the closest nodes, which takes ten seconds if one is offline. The
//! author may have closed the laptop by then.

use std::collections::BTreeSet;

use libp2p::{
    PeerId,
    kad::{PutRecordError, PutRecordResult, QueryId, Quorum, Record},
};
use ourspace_protocol::{
    account::Account,
    heads::Heads,
    machine::rows::{self, Key},
};
use tokio::sync::oneshot;

use super::{Finding, Queries};
use crate::{
    dht::{self, Guarded},
    handle::Stored,
};

/// A put in progress.
#[derive(Debug)]
pub(super) struct PendingPut {
    pub(super) key: Key,
    row: Vec<u8>,
    tell: ReplyTo,
    /// The target nodes, once known.
    asked: BTreeSet<PeerId>,
    /// Nodes that acknowledged the entry.
    holders: BTreeSet<PeerId>,
}

/// The recipient of a put's result.
#[derive(Debug)]
pub(super) enum ReplyTo {
    Nobody,
    Caller(oneshot::Sender<Stored>),
    /// The lookup that this optimistic put belongs to.
    Lookup(QueryId),
}

impl PendingPut {
    pub(super) fn new(key: Key, row: Vec<u8>, tell: ReplyTo) -> Self {
        Self {
            key,
            row,
            tell,
            asked: BTreeSet::new(),
            holders: BTreeSet::new(),
        }
    }
}

impl Queries {
    /// Stores an account's newest records on the nodes closest to its key.
    pub(in crate::task) fn put(
        &mut self,
        rows: &mut Guarded,
        account: Account,
        heads: &Heads,
        connected: Vec<PeerId>,
        tell: Option<oneshot::Sender<Stored>>,
    ) {
        let tell = tell.map_or(ReplyTo::Nobody, ReplyTo::Caller);
        let putting = PendingPut::new(rows::key_of(account), rows::encode(heads), tell);
        let query = rows.get_closest_peers(putting.key.to_vec());
        self.finding.insert(query, Finding::Put(putting));
        self.send_ahead(rows, query, connected);
    }

    /// Handles a newly connected DHT peer.
    pub(in crate::task) fn met(&mut self, rows: &mut Guarded, peer: PeerId) {
        for query in self.finding.keys().copied().collect::<Vec<_>>() {
            self.send_ahead(rows, query, vec![peer]);
        }
    }

    /// Sends a pending lookup's entry to the `peers` that are close to its key.
    fn send_ahead(&mut self, rows: &mut Guarded, lookup: QueryId, peers: Vec<PeerId>) {
        let Some(Finding::Put(putting)) = self.finding.get(&lookup) else {
            return;
        };
        let mut peers = self.near(&putting.key, peers);
        let position = dht::key_position(&putting.key);
        peers.sort_by_cached_key(|peer| rows::distance(&dht::position(peer), &position));
        peers.truncate(self.replicas);
        if !peers.is_empty() {
            let copy = PendingPut::new(putting.key, putting.row.clone(), ReplyTo::Lookup(lookup));
            self.send_row(rows, copy, peers);
        }
    }

    /// Sends an entry to the `peers` that have not acknowledged it yet.
    pub(super) fn send_row(
        &mut self,
        rows: &mut Guarded,
        mut putting: PendingPut,
        peers: Vec<PeerId>,
    ) {
        // Store it locally too, if this node is among the closest.
        if let Err(why) = rows.store_mut().take(putting.key, &putting.row) {
            tracing::debug!(%why, "DHT entry not stored locally");
        }
        putting.asked.extend(peers);
        let lacking = &putting.asked - &putting.holders;
        if lacking.is_empty() {
            return self.done(putting);
        }
        let record = Record::new(putting.key.to_vec(), putting.row.clone());
        let query = rows.put_record_to(record, lacking.into_iter(), Quorum::All);
        self.putting.insert(query, putting);
    }

    pub(super) fn stored(&mut self, query: QueryId, result: PutRecordResult) {
        let Some(mut putting) = self.putting.remove(&query) else {
            return;
        };
        match result {
            Ok(_) => putting.holders.extend(&putting.asked),
            Err(
                PutRecordError::QuorumFailed { success, .. }
                | PutRecordError::Timeout { success, .. },
            ) => putting.holders.extend(success),
        }
        self.done(putting);
    }

    fn done(&mut self, putting: PendingPut) {
        match putting.tell {
            ReplyTo::Nobody => {}
            ReplyTo::Caller(caller) => {
                let stored = Stored {
                    holders: putting.asked.intersection(&putting.holders).count(),
                    asked: putting.asked.len(),
                };
                if caller.send(stored).is_err() {
                    tracing::debug!("DHT put was canceled by its caller");
                }
            }
            ReplyTo::Lookup(lookup) => {
                if let Some(Finding::Put(waiting)) = self.finding.get_mut(&lookup) {
                    waiting.holders.extend(putting.holders);
                }
            }
        }
    }
}
