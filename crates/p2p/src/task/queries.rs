//! Starts DHT queries, and hands their results to what they are for.

use std::collections::{BTreeMap, HashMap};

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    machine::{
        dht::{Effort, Kind, Outcome, QueryId},
        rows::{self, Key},
    },
    seams::Candidate,
};
use tokio::sync::{mpsc, oneshot};

use super::{QUERY_FANOUT, Task};
use crate::{dht::Event, handle::Stored};

/// What a query is for.
#[derive(Debug)]
pub(super) enum Purpose {
    /// A caller's lookup, with the channel for its records.
    Resolve(mpsc::Sender<Candidate>),
    /// A check of a followed account's entry.
    Check(Account),
    /// A put, for which a caller may wait.
    Put(Option<oneshot::Sender<Stored>>),
    /// A search for an account's mirrors, to count them and connect to them.
    Swarm(Account),
    /// The same, to request the account's records from them for a caller.
    Ask(Account, mpsc::Sender<Candidate>),
    /// The same, for a session that fetches blocks.
    Session(u64),
    /// A search for nodes to deliver notices to, or to fetch them from.
    Mail,
}

impl Purpose {
    /// Whether somebody waits for the result.
    fn is_urgent(&self) -> bool {
        matches!(
            self,
            Self::Resolve(_) | Self::Put(Some(_)) | Self::Ask(..) | Self::Session(_)
        )
    }
}

/// The purposes of the open queries.
#[derive(Debug, Default)]
pub(super) struct Queries(HashMap<QueryId, Purpose>);

impl Queries {
    /// Query counts by kind.
    pub(super) fn counts(&self) -> BTreeMap<&'static str, u64> {
        let count =
            |is_counted: fn(&&Purpose) -> bool| self.0.values().filter(is_counted).count() as u64;
        BTreeMap::from([
            (
                "lookups_open",
                count(|one| matches!(one, Purpose::Resolve(_) | Purpose::Check(_))),
            ),
            ("puts_open", count(|one| matches!(one, Purpose::Put(_)))),
        ])
    }
}

impl Task {
    /// Looks up an account's entry.
    pub(super) fn look_up(&mut self, account: Account, purpose: Purpose) {
        let now = self.now();
        let heads = matches!(purpose, Purpose::Check(_))
            .then(|| self.gossip.heads(account).cloned().unwrap_or_default());
        let dht = self.rows();
        let stored = dht.store.row(&rows::key_of(account));
        let query = dht.client.look_up(account, heads, stored, now);
        self.track(query, purpose);
    }

    fn track(&mut self, query: QueryId, purpose: Purpose) {
        if purpose.is_urgent() {
            self.rows().urgent.insert(query);
        }
        self.queries.0.insert(query, purpose);
    }

    /// Stores an account's newest records on the nodes closest to its key.
    pub(super) fn put_row(&mut self, account: Account, caller: Option<oneshot::Sender<Stored>>) {
        let Some(entry) = self.gossip.heads(account).map(rows::encode) else {
            return;
        };
        let effort = match caller {
            Some(_) => Effort::Thorough,
            None => Effort::Routine,
        };
        let query = self.rows().put(rows::key_of(account), entry, effort);
        self.track(query, Purpose::Put(caller));
    }

    /// Searches for an account's mirrors.
    pub(super) fn search_mirrors(&mut self, account: Account, purpose: Purpose) {
        let effort = match purpose {
            Purpose::Swarm(_) => Effort::Routine,
            _ => Effort::Thorough,
        };
        self.search_key(rows::key_of(account), effort, purpose);
    }

    pub(super) fn search_key(&mut self, key: Key, effort: Effort, purpose: Purpose) {
        let now = self.now();
        let stored = self.rows().stored_providers(&key);
        let query = self.rows().client.search(key, effort, stored, now);
        self.track(query, purpose);
    }

    /// Searches for the nodes that hold notices under an inbox key.
    pub(super) fn poll_inbox(&mut self, key: Key, is_own: bool) {
        let now = self.now();
        let stored = self.rows().stored_providers(&key);
        let query = self.rows().client.poll(key, is_own, stored, now);
        self.track(query, Purpose::Mail);
    }

    pub(super) fn provide(&mut self, key: Key, effort: Effort) {
        let now = self.now();
        self.rows().client.provide(key, effort, now);
    }

    /// Drops the lookups whose callers have gone.
    pub(super) fn cancel_unwanted_lookups(&mut self) {
        let is_unwanted =
            |_: &_, one: &mut Purpose| matches!(one, Purpose::Resolve(found) if found.is_closed());
        for (query, _) in self.queries.0.extract_if(is_unwanted) {
            let dht = &mut self.swarm.behaviour_mut().rows;
            dht.urgent.remove(&query);
            dht.client.cancel(query);
        }
    }

    pub(super) fn dht_event(&mut self, event: Event) {
        match event {
            Event::Record(query, record, from) => {
                if let Some(Purpose::Resolve(found)) = self.queries.0.get(&query) {
                    // A caller that has stopped reading needs no more results.
                    drop(found.try_send(Candidate {
                        bytes: record.get().to_bytes(),
                        from: from.map_or_else(|| "here".to_owned(), |peer| peer.to_string()),
                    }));
                }
                if let Some(peer) = from {
                    let out = self.gossip.learnt(&record, peer, self.now());
                    self.execute(out);
                }
            }
            Event::Providers(query, peers) => self.found_providers(query, peers),
            Event::Done(query, outcome) => self.query_ended(query, outcome),
            Event::Fault(peer, what) => self.fault(peer, what),
            Event::Count(what) => self.count(what, 1),
        }
    }

    fn found_providers(&mut self, query: QueryId, mut peers: Vec<PeerId>) {
        match self.queries.0.get(&query) {
            Some(Purpose::Ask(account, found)) => {
                peers.truncate(QUERY_FANOUT);
                self.ask_providers(*account, peers, &found.clone());
            }
            Some(&Purpose::Swarm(account)) if self.needs_outsiders(account) => {
                peers.truncate(QUERY_FANOUT);
                self.ask_providers(account, peers, &mpsc::channel(1).0);
            }
            Some(&Purpose::Session(session)) => self.add_session_providers(session, peers),
            _ => self.meet(peers, false),
        }
    }

    pub(super) fn add_session_providers(&mut self, session: u64, mut peers: Vec<PeerId>) {
        peers.retain(|peer| peer != self.swarm.local_peer_id());
        let all = Vec::from_iter(peers.iter().map(PeerId::to_string));
        // Dial now, while their addresses are known.
        self.meet(peers, true);
        let bitswap = self.swarm.behaviour().bitswap.handle();
        bitswap.add_providers(session, &all);
    }

    /// Tells a session when the last of its searches has ended.
    pub(super) fn session_search_ended(&mut self, session: u64) {
        if self.ipfs.ends(session) {
            let bitswap = self.swarm.behaviour().bitswap.handle();
            bitswap.search_is_over(session);
        }
    }

    /// Connects to some of a key's providers.
    fn meet(&mut self, peers: Vec<PeerId>, is_urgent: bool) {
        for peer in peers.into_iter().take(QUERY_FANOUT) {
            let dial = match is_urgent {
                true => peer.into(),
                false => self.rows().background_dial(peer, Vec::new()),
            };
            if !self.swarm.is_connected(&peer)
                && let Err(error) = self.swarm.dial(dial)
            {
                tracing::debug!(%peer, %error, "could not dial peer");
            }
        }
    }

    fn query_ended(&mut self, query: QueryId, outcome: Outcome) {
        let Outcome { found, asked, .. } = outcome;
        self.rows().urgent.remove(&query);
        self.count("queries", 1);
        self.count(counter(outcome.kind), 1);
        self.count("queries_requests", outcome.requests.into());
        self.count("queries_failures", outcome.failures.into());
        self.count("regions_searched", outcome.searched_region.into());
        match self.queries.0.remove(&query) {
            // Without a record there is nothing to put.
            Some(Purpose::Check(account))
                if self
                    .gossip
                    .heads(account)
                    .is_some_and(|heads| !heads.is_empty()) =>
            {
                let members = self.gossip.members(account).len();
                self.upkeep
                    .looked(account, (found, asked), members, self.now());
            }
            Some(Purpose::Put(Some(caller))) => {
                let holders = found;
                // The caller may have dropped the receiver.
                caller.send(Stored { holders, asked }).unwrap_or(());
            }
            Some(Purpose::Swarm(account)) => self.upkeep.kept_by(account, found),
            Some(Purpose::Session(session)) => self.session_search_ended(session),
            _ => {}
        }
    }
}

/// The counter name for a query.
fn counter(kind: Kind) -> &'static str {
    match kind {
        Kind::Lookup => "queries_for_rows",
        Kind::Put => "queries_to_put_rows",
        Kind::Probe => "queries_for_nodes",
        Kind::Search => "queries_for_keepers",
        Kind::Provide => "queries_to_announce",
        Kind::Refresh => "queries_for_the_table",
    }
}
