//! Lookups and puts in the contact DHT ([`crate::dht::contacts`]).

use std::collections::{BTreeMap, BTreeSet, HashMap};

use libp2p::kad::{self, GetRecordOk, PutRecordError, QueryId, QueryResult, Quorum, Record};
use ourspace_protocol::{
    contact::{ENTRIES_PER_KEY, ENTRY_BYTES},
    seams::ContactLookup,
    time::Millis,
};
use tokio::sync::oneshot;

use super::Task;
use crate::{
    dht::contacts::{Behaviour, REPLICAS},
    handle::ContactCommand,
};

/// A query that has had responses ends after this long without another. Otherwise one offline node
/// would delay every lookup until its dial times out.
const STALL_TIMEOUT: Millis = 1_500;
const TOR_STALL_TIMEOUT: Millis = 15_000;
/// How often queries are checked for that.
const STALL_CHECK_INTERVAL: Millis = 100;
/// The most different entries that a lookup collects.
const MAX_COLLECTED: usize = 20 * ENTRIES_PER_KEY;

/// The queries in progress.
#[derive(Debug, Default)]
pub(super) struct Queries {
    open: HashMap<QueryId, Query>,
    next_check: Millis,
}

#[derive(Debug)]
struct Query {
    reply: Reply,
    /// The numbers of requests and responses at the last check, and when they last changed.
    progress: (u32, u32),
    changed: Millis,
}

#[derive(Debug)]
enum Reply {
    Get(BTreeMap<Vec<u8>, usize>, oneshot::Sender<ContactLookup>),
    Put(oneshot::Sender<usize>),
}

impl Queries {
    pub(super) fn wake(&self) -> Option<Millis> {
        (!self.open.is_empty()).then_some(self.next_check)
    }
}

impl Task {
    pub(super) fn contact_dht(&mut self) -> &mut Behaviour {
        &mut self.swarm.behaviour_mut().contacts
    }

    pub(super) fn contact_command(&mut self, command: ContactCommand) {
        let dht = self.contact_dht();
        let (id, reply) = match command {
            ContactCommand::Get(key, tell) => (
                dht.get_record(key.to_vec().into()),
                Reply::Get(BTreeMap::new(), tell),
            ),
            ContactCommand::Put(key, entry, tell) => {
                let Ok(id) = dht.put_record(Record::new(key.to_vec(), entry), Quorum::All) else {
                    return;
                };
                (id, Reply::Put(tell))
            }
        };
        let query = Query {
            reply,
            progress: (0, 0),
            changed: self.now(),
        };
        self.contacts.open.insert(id, query);
    }

    pub(super) fn contact_event(&mut self, event: kad::Event) {
        let kad::Event::OutboundQueryProgressed {
            id,
            result,
            stats,
            step,
        } = event
        else {
            return;
        };
        let open = &mut self.contacts.open;
        if let QueryResult::GetRecord(Ok(GetRecordOk::FoundRecord(found))) = &result
            && let Some(Reply::Get(entries, _)) = open.get_mut(&id).map(|query| &mut query.reply)
        {
            let sent = found
                .record
                .value
                .chunks_exact(ENTRY_BYTES)
                .take(ENTRIES_PER_KEY);
            for entry in sent.collect::<BTreeSet<_>>() {
                if entries.len() < MAX_COLLECTED || entries.contains_key(entry) {
                    *entries.entry(entry.to_vec()).or_default() +=
                        usize::from(found.peer.is_some());
                }
            }
        }
        let Some(query) = step.last.then(|| open.remove(&id)).flatten() else {
            return;
        };
        // The caller may have gone.
        match query.reply {
            Reply::Get(entries, tell) => drop(tell.send(ContactLookup {
                entries: entries.into_iter().collect(),
                responses: stats.num_successes() as usize,
            })),
            Reply::Put(tell) => tell.send(holders(&result)).unwrap_or(()),
        }
    }

    /// Ends the queries that only wait for unresponsive nodes.
    pub(super) fn end_stalled_contact_queries(&mut self, now: Millis) {
        let timeout = match self.reach.onions.transport.only {
            true => TOR_STALL_TIMEOUT,
            false => STALL_TIMEOUT,
        };
        let queries = &mut self.contacts;
        queries.next_check = now + STALL_CHECK_INTERVAL;
        for (id, query) in &mut queries.open {
            let Some(mut running) = self.swarm.behaviour_mut().contacts.query_mut(id) else {
                continue;
            };
            let progress = (
                running.stats().num_requests(),
                running.stats().num_successes(),
            );
            if progress != query.progress {
                (query.progress, query.changed) = (progress, now);
            } else if progress.1 > 0 && now >= query.changed + timeout {
                query.changed = now;
                running.finish();
            }
        }
    }
}

/// The number of nodes that have acknowledged a put.
fn holders(result: &QueryResult) -> usize {
    match result {
        QueryResult::PutRecord(Ok(_)) => REPLICAS.get(),
        QueryResult::PutRecord(Err(
            PutRecordError::QuorumFailed { success, .. } | PutRecordError::Timeout { success, .. },
        )) => success.len(),
        _ => 0,
    }
}
