//! DHT queries in progress: lookups and puts of DHT entries.

mod crowds;
mod puts;

use std::collections::{BTreeMap, HashMap};

use libp2p::{
    PeerId,
    kad::{self, GetRecordOk, QueryId, RecordKey},
};
use ourspace_protocol::{
    account::Account,
    heads::Heads,
    machine::{density::Density, lookup::Lookup, rng::Rng, rows},
    record::SignedRecord,
    seams::Candidate,
    time::Millis,
    verify::{KnownGrants, Verified},
};
use tokio::sync::mpsc;

use self::puts::{PendingPut, ReplyTo};
use super::regions::{Region, Regions};
use crate::dht::Guarded;

/// The purpose of a provider lookup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ProviderPurpose {
    /// To count an account's mirrors and connect to them.
    Upkeep(Account),
    /// For a session that fetches blocks.
    Session(u64),
    /// To deliver or fetch notices.
    Mail,
}

/// An entry lookup, for a caller or for maintenance.
#[derive(Debug)]
struct PendingLookup {
    machine: Lookup<PeerId>,
    found: Option<mpsc::Sender<Candidate>>,
    /// Whether the query has been asked to finish.
    ending: bool,
}

/// Query results for the event loop to act on.
#[derive(Debug)]
pub(super) enum QueryEvent {
    /// A record that is new to the lookup, and its sender.
    Record(Box<Verified<SignedRecord>>, PeerId),
    /// A peer returned an invalid entry for the account.
    Fault(PeerId, &'static str),
    /// A maintenance lookup found the newest entry on this many nodes.
    Looked(Account, usize),
    /// Peers to query for an entry whose closest nodes form a Sybil cluster, and the result
    /// channel.
    Region(Account, Vec<PeerId>, Option<mpsc::Sender<Candidate>>),
    /// Providers found, and the lookup's purpose.
    Providers(Vec<PeerId>, ProviderPurpose),
    /// Providers of an account's feed, and the channel for their records.
    AccountProviders(Vec<PeerId>, Account, mpsc::Sender<Candidate>),
    /// A session's provider lookup finished.
    SearchOver(u64),
}

/// Why a region is searched.
#[derive(Debug)]
enum Purpose {
    /// To store an entry.
    Put(PendingPut),
    /// To read an account's entry, for a caller or for maintenance.
    Read(Account, Option<mpsc::Sender<Candidate>>),
}

/// The purpose of a closest-peers lookup.
#[derive(Debug)]
enum Finding {
    /// To store an entry.
    Put(PendingPut),
    /// To cover part of a region.
    Part(u64),
    /// To estimate network density.
    Probe([u8; 32]),
}

/// All DHT queries in progress.
#[derive(Debug)]
pub(super) struct Queries {
    looking: HashMap<QueryId, PendingLookup>,
    finding: HashMap<QueryId, Finding>,
    putting: HashMap<QueryId, PendingPut>,
    /// Each provider lookup's purpose, and whether it has found any.
    providers: HashMap<QueryId, (ProviderPurpose, bool)>,
    /// Provider lookups that resolve an account, with their result channels.
    seeking: HashMap<QueryId, (Account, mpsc::Sender<Candidate>)>,
    known: KnownGrants,
    regions: Regions<Purpose>,
    density: Density,
    rng: Rng,
    /// The replication factor.
    pub(super) replicas: usize,
}

impl Queries {
    pub(super) fn new(replicas: usize, rng: Rng) -> Self {
        Self {
            looking: HashMap::new(),
            finding: HashMap::new(),
            putting: HashMap::new(),
            providers: HashMap::new(),
            seeking: HashMap::new(),
            known: KnownGrants::new(),
            regions: Regions::default(),
            density: Density::new(replicas),
            rng,
            replicas,
        }
    }

    /// Looks up an account's entry and sends the records to `found`.
    pub(super) fn look(
        &mut self,
        rows: &mut Guarded,
        account: Account,
        found: mpsc::Sender<Candidate>,
    ) {
        self.look_with(rows, Lookup::new(account), Some(found));
    }

    /// Checks whether enough nodes store `heads`, the account's newest records.
    pub(super) fn look_after(&mut self, rows: &mut Guarded, account: Account, heads: Heads) {
        let machine = match heads.is_empty() {
            true => Lookup::new(account),
            false => Lookup::knowing(account, heads, self.replicas),
        };
        self.look_with(rows, machine, None);
    }

    fn look_with(
        &mut self,
        rows: &mut Guarded,
        machine: Lookup<PeerId>,
        found: Option<mpsc::Sender<Candidate>>,
    ) {
        let account = machine.account();
        let key = RecordKey::new(&rows::key_of(account));
        let query = rows.get_record(key);
        let looking = PendingLookup {
            machine,
            found,
            ending: false,
        };
        self.looking.insert(query, looking);
    }

    /// Looks up providers of an account's feed, to request its records from them.
    pub(super) fn seek(
        &mut self,
        rows: &mut Guarded,
        account: Account,
        key: RecordKey,
        found: mpsc::Sender<Candidate>,
    ) {
        let query = rows.get_providers(key);
        self.seeking.insert(query, (account, found));
    }

    /// Looks up providers of an account's feed (by its entry key) or notices (by its inbox key).
    pub(super) fn find_providers(
        &mut self,
        rows: &mut Guarded,
        key: RecordKey,
        why: ProviderPurpose,
    ) {
        let query = rows.get_providers(key);
        self.providers.insert(query, (why, false));
    }

    /// When a lookup settles next.
    pub(super) fn wake(&self) -> Option<Millis> {
        let lookups = self.looking.values().filter(|one| !one.ending);
        lookups.filter_map(|one| one.machine.settles_at()).min()
    }

    /// Finishes lookups that have enough responses. Their results arrive with their final event.
    pub(super) fn settle(&mut self, rows: &mut Guarded, now: Millis) -> Vec<QueryEvent> {
        let settled: Vec<QueryId> = self
            .looking
            .iter()
            .filter(|(_, one)| !one.ending && (one.machine.is_settled(now) || one.is_unwanted()))
            .map(|(query, _)| *query)
            .collect();
        let mut heard = Vec::new();
        for query in settled {
            heard.extend(self.finish(rows, query));
        }
        heard
    }

    fn finish(&mut self, rows: &mut Guarded, query: QueryId) -> Vec<QueryEvent> {
        match (rows.query_mut(&query), self.looking.get_mut(&query)) {
            (Some(mut running), Some(looking)) => {
                running.finish();
                looking.ending = true;
                Vec::new()
            }
            _ => self.end_lookup(rows, query, Vec::new()),
        }
    }

    /// Handles a query progress event.
    pub(super) fn progress(
        &mut self,
        rows: &mut Guarded,
        query: QueryId,
        last: bool,
        result: kad::QueryResult,
        now: Millis,
    ) -> Vec<QueryEvent> {
        match result {
            kad::QueryResult::GetRecord(result) => self.looked(rows, query, last, result, now),
            kad::QueryResult::GetClosestPeers(result) => {
                let peers = match result {
                    Ok(found) => found.peers,
                    Err(kad::GetClosestPeersError::Timeout { peers, .. }) => peers,
                };
                let peers = peers.into_iter().map(|peer| peer.peer_id).collect();
                match last {
                    true => self.found_nearest(rows, query, peers),
                    false => Vec::new(),
                }
            }
            kad::QueryResult::PutRecord(result) => {
                self.stored(query, result);
                Vec::new()
            }
            kad::QueryResult::GetProviders(result) => self.kept_by(query, last, result),
            _ => Vec::new(),
        }
    }

    fn looked(
        &mut self,
        rows: &mut Guarded,
        query: QueryId,
        last: bool,
        result: kad::GetRecordResult,
        now: Millis,
    ) -> Vec<QueryEvent> {
        let Some(looking) = self.looking.get_mut(&query) else {
            return Vec::new();
        };
        let mut heard = Vec::new();
        let mut empty = Vec::new();
        match result {
            Ok(GetRecordOk::FoundRecord(found)) => {
                let value = &found.record.value;
                let new = looking
                    .machine
                    .found(found.peer, value, now, &mut self.known);
                match (new, found.peer) {
                    (Ok(new), peer) => looking.pass_on(new, peer, &mut heard),
                    (Err(why), Some(peer)) if why.is_fault() => {
                        heard.push(QueryEvent::Fault(peer, "rows_refused"));
                    }
                    (Err(_), _) => {}
                }
            }
            Ok(GetRecordOk::FinishedWithNoAdditionalRecord { cache_candidates }) => {
                empty = cache_candidates.into_values().collect();
            }
            Err(kad::GetRecordError::NotFound { closest_peers, .. }) => empty = closest_peers,
            Err(kad::GetRecordError::Timeout { .. }) => {}
        }
        let settled = !looking.ending && looking.machine.is_settled(now);
        match (last, settled) {
            (true, _) => heard.extend(self.end_lookup(rows, query, empty)),
            (false, true) => heard.extend(self.finish(rows, query)),
            (false, false) => {}
        }
        heard
    }

    /// Ends a lookup and sends the newest entry to peers with a stale one. If the responders form a
    /// Sybil cluster, also searches the surrounding region.
    fn end_lookup(
        &mut self,
        rows: &mut Guarded,
        query: QueryId,
        empty: Vec<PeerId>,
    ) -> Vec<QueryEvent> {
        let Some(looking) = self.looking.remove(&query) else {
            return Vec::new();
        };
        let account = looking.machine.account();
        let holders = looking.machine.holders();
        let key = rows::key_of(account);
        let mut heard = Vec::new();
        // Skip the put if there is no record, or the first record would be delayed ten minutes.
        if looking.found.is_none() && !looking.machine.heads().is_empty() {
            heard.push(QueryEvent::Looked(account, holders));
        }
        let answered: Vec<PeerId> = looking.machine.answered().chain(empty.clone()).collect();
        if let Some((spacing, far)) = self.crowded(&key, &answered) {
            let purpose = Purpose::Read(account, looking.found);
            heard.extend(self.widen(rows, spacing, far, Region::new(key, answered, purpose)));
        }
        let near = self.near(&key, empty);
        if let Some((row, peers)) = looking.machine.repair(near) {
            self.send_row(rows, PendingPut::new(key, row, ReplyTo::Nobody), peers);
        }
        heard
    }

    fn kept_by(
        &mut self,
        query: QueryId,
        last: bool,
        result: kad::GetProvidersResult,
    ) -> Vec<QueryEvent> {
        if let Some((account, found)) = self.seeking.get(&query) {
            let mut heard = Vec::new();
            if let Ok(kad::GetProvidersOk::FoundProviders { providers, .. }) = result {
                let peers = providers.into_iter().collect();
                heard.push(QueryEvent::AccountProviders(peers, *account, found.clone()));
            }
            if last {
                self.seeking.remove(&query);
            }
            return heard;
        }
        let Some((why, named)) = self.providers.get_mut(&query) else {
            return Vec::new();
        };
        let why = *why;
        let mut heard = Vec::new();
        if let Ok(kad::GetProvidersOk::FoundProviders { providers, .. }) = result {
            *named |= !providers.is_empty();
            let peers = providers.into_iter().collect();
            heard.push(QueryEvent::Providers(peers, why));
        }
        if last {
            match why {
                ProviderPurpose::Session(session) => heard.push(QueryEvent::SearchOver(session)),
                ProviderPurpose::Upkeep(_) if !*named => {
                    heard.push(QueryEvent::Providers(Vec::new(), why))
                }
                ProviderPurpose::Upkeep(_) | ProviderPurpose::Mail => {}
            }
            self.providers.remove(&query);
        }
        heard
    }

    /// Query counts by kind.
    pub(super) fn counts(&self) -> BTreeMap<&'static str, u64> {
        BTreeMap::from([
            ("regions_searched", self.regions.searched()),
            ("lookups_open", self.looking.len() as u64),
            (
                "puts_open",
                (self.finding.len() + self.putting.len()) as u64,
            ),
        ])
    }
}

impl PendingLookup {
    /// Whether the caller has dropped the receiver.
    fn is_unwanted(&self) -> bool {
        self.found.as_ref().is_some_and(mpsc::Sender::is_closed)
    }

    fn pass_on(
        &self,
        new: Vec<Verified<SignedRecord>>,
        peer: Option<PeerId>,
        heard: &mut Vec<QueryEvent>,
    ) {
        for record in new {
            if let Some(found) = &self.found {
                // A caller that has stopped reading needs no more results.
                drop(found.try_send(Candidate {
                    bytes: record.get().to_bytes(),
                    from: peer.map_or_else(|| "here".to_owned(), |peer| peer.to_string()),
                }));
            }
            if let Some(peer) = peer {
                heard.push(QueryEvent::Record(Box::new(record), peer));
            }
        }
    }
}
