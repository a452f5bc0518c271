//! Finding OurSpace nodes through provider records in the IPFS DHT.
//!
//! Kademlia reports providers by id and knows their addresses only while the query runs, so the
//! addresses are copied at once. They are a stranger's word: only public ones are dialled, a
//! bounded number of times.

use std::collections::BTreeMap;

use libp2p::{
    Multiaddr, PeerId,
    core::Endpoint,
    kad::QueryId,
    swarm::{
        ConnectionId, NetworkBehaviour as _,
        dial_opts::{DialOpts, PeerCondition},
    },
};
use ourspace_protocol::{account::Account, seams::Candidate, time::Millis};
use tokio::sync::{mpsc, oneshot};

use super::super::Task;
use crate::{dht, internet::Searched};

/// How often a running search is advanced.
const TICK: Millis = 100;
/// Timeout of a whole search, including pending dials.
const TIMEOUT: Millis = 50_000;
/// Providers of one search, their addresses, and the dials to one of them.
const PROVIDERS: usize = 24;
const ADDRESSES: usize = 32;
const ATTEMPTS: u8 = 3;
/// Dials in flight for one search, and connected providers that are enough.
const DIALS: usize = 6;
const TARGET_PROVIDERS: usize = 3;
/// Pause after a dial has ended: before the next one, or for the peer to open its stream.
const PAUSE: Millis = 1_500;
/// Walks that nobody asked for: so many at once, then one in three minutes.
const WALKS: Millis = 20;
const WALK_INTERVAL: Millis = 3 * 60_000;
/// Accounts whose providers are remembered.
const MAX_CACHED: usize = 1_024;

/// A consumer of search results.
#[derive(Debug)]
pub(in crate::task) enum Waiter {
    /// A caller of [`Node::search_ipfs`](crate::Node::search_ipfs).
    Report(oneshot::Sender<Option<Searched>>),
    /// A lookup of the account's records.
    Records(mpsc::Sender<Candidate>),
    /// A bitswap session.
    Session(u64),
    /// The mailbox, which only needs connections.
    Mail,
}

#[derive(Debug, Default)]
struct Provider {
    /// Its addresses, those that were dialled last.
    addresses: Vec<Multiaddr>,
    untried: usize,
    dial: Option<ConnectionId>,
    attempts: u8,
    /// Nothing more is done or concluded before this.
    pause: Millis,
    reached: bool,
}

#[derive(Debug)]
struct Search {
    query: Option<QueryId>,
    started: Millis,
    providers: BTreeMap<PeerId, Provider>,
    waiters: Vec<Waiter>,
}

/// The running searches, by account; none stands for the network's key.
#[derive(Debug, Default)]
pub(in crate::task) struct Searches {
    running: BTreeMap<Option<Account>, Search>,
    /// The providers that the last search for an account reached.
    reached: BTreeMap<Account, Vec<PeerId>>,
    tick: Millis,
    /// When the budget of walks is full again.
    refilled: Millis,
}

impl Searches {
    pub(super) fn wake(&self) -> Option<Millis> {
        (!self.running.is_empty()).then_some(self.tick)
    }

    /// Takes one walk from the budget.
    pub(super) fn may_walk(&mut self, now: Millis) -> bool {
        let refilled = self.refilled.max(now) + WALK_INTERVAL;
        let allowed = refilled <= now + WALKS * WALK_INTERVAL;
        if allowed {
            self.refilled = refilled;
        }
        allowed
    }

    fn of_query(&mut self, query: QueryId) -> Option<&mut Search> {
        let mut all = self.running.values_mut();
        all.find(|search| search.query == Some(query))
    }

    pub(super) fn is_query(&mut self, query: QueryId) -> bool {
        self.of_query(query).is_some()
    }

    pub(super) fn query_ended(&mut self, query: QueryId) {
        if let Some(search) = self.of_query(query) {
            search.query = None;
        }
    }

    /// A dial has succeeded or failed.
    pub(in crate::task) fn dial_ended(&mut self, dial: ConnectionId, now: Millis) {
        let all = self.running.values_mut();
        let all = all.flat_map(|search| search.providers.values_mut());
        for provider in all.filter(|provider| provider.dial == Some(dial)) {
            (provider.dial, provider.pause) = (None, now + PAUSE);
        }
    }
}

impl Provider {
    fn add(&mut self, addresses: impl Iterator<Item = Multiaddr>) {
        for address in addresses {
            if self.addresses.len() < ADDRESSES && !self.addresses.contains(&address) {
                self.addresses.insert(self.untried, address);
                self.untried += 1;
            }
        }
    }

    /// Whether it is worth another dial. A relay that was being dialled for something else fails
    /// the first one, so the same addresses get a second.
    fn is_open(&self) -> bool {
        let most = if self.untried > 0 { ATTEMPTS } else { 2 };
        !self.reached && !self.addresses.is_empty() && self.attempts < most
    }
}

impl Task {
    /// Searches for the providers of an account, or joins the search that is running.
    pub(in crate::task) fn search_ipfs(&mut self, target: Option<Account>, waiter: Waiter) {
        let now = self.now();
        let asked = matches!(waiter, Waiter::Report(_));
        let reached = self.reached_providers(target);
        self.serve(target, &waiter, &reached);
        // A session asks for a search because the connected providers lack something.
        let satisfied = !reached.is_empty() && matches!(waiter, Waiter::Records(_) | Waiter::Mail);
        if !self.ipfs.searches.running.contains_key(&target)
            && self.ipfs.is_searchable()
            && (asked || !satisfied && self.ipfs.searches.may_walk(now))
            && let Some(ipfs) = self.swarm.behaviour_mut().ipfs.as_mut()
        {
            let key = target.map_or_else(dht::ipfs::network_key, dht::ipfs::account_key);
            let search = Search {
                query: Some(ipfs.get_providers(key)),
                started: now,
                providers: BTreeMap::new(),
                waiters: Vec::new(),
            };
            self.ipfs.searches.running.insert(target, search);
            self.count("ipfs_searches", 1);
        }
        match (self.ipfs.searches.running.contains_key(&target), &waiter) {
            (true, Waiter::Session(session)) => self.ipfs.begins(*session),
            (true, _) => {}
            (false, _) => return report(waiter, None),
        }
        if let Some(search) = self.ipfs.searches.running.get_mut(&target) {
            search.waiters.push(waiter);
        }
    }

    /// The providers that earlier searches reached and that are still connected.
    pub(in crate::task) fn reached_providers(&self, target: Option<Account>) -> Vec<PeerId> {
        let reached = target.and_then(|account| self.ipfs.searches.reached.get(&account));
        let reached = reached.into_iter().flatten().copied();
        reached.filter(|peer| self.peers.speaks(peer)).collect()
    }

    /// Hands connected providers to a waiter.
    fn serve(&mut self, target: Option<Account>, waiter: &Waiter, peers: &[PeerId]) {
        match (waiter, target) {
            (Waiter::Records(found), Some(account)) => {
                let out = self.gossip.ask(peers, account, found);
                self.execute(out);
            }
            (Waiter::Session(session), _) => {
                let peers: Vec<String> = peers.iter().map(PeerId::to_string).collect();
                let bitswap = self.swarm.behaviour().bitswap.handle();
                bitswap.add_providers(*session, &peers);
            }
            _ => {}
        }
    }

    /// A DHT server has named providers for a search.
    pub(super) fn providers_named(&mut self, query: QueryId, peers: impl Iterator<Item = PeerId>) {
        let own = *self.swarm.local_peer_id();
        for peer in peers.filter(|peer| *peer != own).take(PROVIDERS) {
            // This is the only way to ask Kademlia for the addresses.
            let addresses = self
                .swarm
                .behaviour_mut()
                .ipfs
                .handle_pending_outbound_connection(
                    ConnectionId::new_unchecked(0),
                    Some(peer),
                    &[],
                    Endpoint::Dialer,
                );
            let mut addresses = addresses.unwrap_or_default();
            addresses.retain(|address| self.ipfs.may_dial(address));
            let Some(search) = self.ipfs.searches.of_query(query) else {
                return;
            };
            if search.providers.len() < PROVIDERS || search.providers.contains_key(&peer) {
                let provider = search.providers.entry(peer).or_default();
                provider.add(addresses.into_iter());
            }
        }
    }

    /// Dials providers, serves waiters, and ends the searches that are over.
    pub(super) fn advance_searches(&mut self, now: Millis) {
        if self.ipfs.searches.wake().is_none_or(|at| at > now) {
            return;
        }
        self.ipfs.searches.tick = now + TICK;
        for (target, mut search) in std::mem::take(&mut self.ipfs.searches.running) {
            let busy = self.advance(target, &mut search, now);
            let age = now.saturating_sub(search.started);
            if let Some(query) = search.query {
                self.end_late_lookup(query, age);
            }
            if (busy || search.query.is_some()) && age < TIMEOUT {
                self.ipfs.searches.running.insert(target, search);
            } else {
                self.end_search(search);
            }
        }
    }

    /// Says whether a provider is still being dialled.
    fn advance(&mut self, target: Option<Account>, search: &mut Search, now: Millis) -> bool {
        let all = search.providers.values();
        let mut dials = all.clone().filter(|one| one.dial.is_some()).count();
        let enough = all.filter(|one| one.reached).count() >= TARGET_PROVIDERS;
        let mut busy = false;
        for (peer, provider) in search.providers.iter_mut().filter(|(_, one)| !one.reached) {
            if self.peers.speaks(peer) {
                provider.reached = true;
                self.note_reached(target, *peer);
                for waiter in &search.waiters {
                    self.serve(target, waiter, &[*peer]);
                }
                continue;
            }
            let waiting = provider.dial.is_some() || now < provider.pause;
            let open = provider.is_open() && !enough && !self.swarm.is_connected(peer);
            busy |= waiting || open;
            if open && !waiting && dials < DIALS {
                self.dial_provider(*peer, provider, now);
                dials += 1;
            }
        }
        busy
    }

    fn dial_provider(&mut self, peer: PeerId, provider: &mut Provider, now: Millis) {
        let book = &mut self.swarm.behaviour_mut().reach.addresses;
        let addresses = book.set(peer, &provider.addresses);
        // DHT servers keep a provider's old relays too: the next dial takes other addresses.
        let is_dialled = |address: &Multiaddr| {
            let relay = crate::dial_filter::peer(address);
            addresses.contains(address)
                || crate::dial_filter::is_relayed(address)
                    && addresses
                        .iter()
                        .any(|one| crate::dial_filter::peer(one) == relay)
        };
        let untried = provider.addresses.iter().take(provider.untried);
        provider.untried = untried.filter(|address| !is_dialled(address)).count();
        provider.addresses.sort_by_key(is_dialled);
        provider.attempts += 1;
        let dial = DialOpts::peer_id(peer).condition(PeerCondition::Disconnected);
        let dial = dial.addresses(addresses).build();
        let id = dial.connection_id();
        match self.swarm.dial(dial) {
            Ok(()) => provider.dial = Some(id),
            Err(error) => {
                tracing::debug!(%peer, %error, "could not dial provider");
                provider.pause = now + PAUSE;
            }
        }
    }

    fn note_reached(&mut self, target: Option<Account>, peer: PeerId) {
        let Some(account) = target else {
            return;
        };
        let mut peers = self.reached_providers(target);
        peers.retain(|known| *known != peer);
        peers.insert(0, peer);
        peers.truncate(TARGET_PROVIDERS);
        let reached = &mut self.ipfs.searches.reached;
        if reached.len() >= MAX_CACHED {
            reached.pop_first();
        }
        reached.insert(account, peers);
    }

    fn end_search(&mut self, search: Search) {
        let providers = search.providers.values();
        let searched = Searched {
            found: search.providers.len(),
            connected: providers.filter(|provider| provider.reached).count(),
        };
        // A walk that no peer answered says nothing about the account.
        let searched = self.ipfs.bootstrap.joined.then_some(searched);
        for waiter in search.waiters {
            match waiter {
                Waiter::Session(session) => self.session_search_ended(session),
                waiter => report(waiter, searched),
            }
        }
    }
}

fn report(waiter: Waiter, searched: Option<Searched>) {
    if let Waiter::Report(caller) = waiter
        && caller.send(searched).is_err()
    {
        tracing::debug!("search was canceled by its caller");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn background_walks_have_a_budget() {
        let mut searches = Searches::default();
        let start = 1_700_000_000_000;
        let mut allowed = |now| (0..100).filter(|_| searches.may_walk(now)).count();
        assert_eq!(allowed(start), 20);
        assert_eq!(allowed(start + WALK_INTERVAL - 1), 0);
        assert_eq!(allowed(start + WALK_INTERVAL), 1);
    }
}
