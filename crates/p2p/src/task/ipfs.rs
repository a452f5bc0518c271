//! The IPFS DHT: bootstrap, announcing locally stored feeds, and finding providers, both OurSpace
//! nodes and stock IPFS nodes that only speak Bitswap.

mod announce;
mod bootstrap;
mod search;

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use libp2p::{
    Multiaddr, PeerId, identify,
    kad::{self, QueryId},
    swarm::{ConnectionId, FromSwarm, NetworkBehaviour as _, behaviour::ExternalAddrConfirmed},
};
use ourspace_platform::task::spawn_blocking_in;
use ourspace_protocol::{account::Account, dag::Cid, machine::rng::Rng, time::Millis};
use tokio::task::{JoinError, JoinSet};

use self::{
    announce::{Announcements, Subject},
    search::Searches,
};
pub(super) use self::{
    bootstrap::{Bootstrap, cause, root_cause},
    search::Waiter,
};
use super::{Task, provide::Offers, routes::route};
use crate::{
    address::{is_outside, is_supported},
    bitswap::Blocks,
    config::{Config, Ipfs},
    dht, dial_filter,
    dial_filter::is_relayed,
    internet::{IpfsState, IpfsStatus},
};

/// An unused connection to a DHT server is closed after this; during a query, after the second.
/// Kubo would keep it open and broadcast its wants on it.
const IDLE: Millis = 20_000;
const IDLE_IN_QUERY: Millis = 150_000;
/// Addresses of a DHT server that are kept in the routing table.
const ADDRESSES: usize = 4;

/// A root, and whether it is stored locally.
type Checked = ((Account, Cid), bool);

/// The node's state in the IPFS DHT.
pub(super) struct IpfsDht {
    which: Ipfs,
    blocks: Blocks,
    pub(super) offers: Offers,
    pub(super) checks: JoinSet<Checked>,
    /// Lookups of a root's providers: for which session, and since when.
    lookups: HashMap<QueryId, (u64, Millis)>,
    /// Pending lookups per session, across the IPFS and OurSpace DHTs.
    open: BTreeMap<u64, u32>,
    pub(super) bootstrap: Bootstrap,
    announcements: Announcements,
    pub(super) searches: Searches,
}

impl IpfsDht {
    pub(super) fn new(config: &Config, bootstrap: Bootstrap, rng: Rng) -> Self {
        Self {
            which: config.switches.ipfs,
            blocks: Arc::clone(&config.blocks),
            offers: Offers::new(rng),
            checks: JoinSet::new(),
            lookups: HashMap::new(),
            open: BTreeMap::new(),
            bootstrap,
            announcements: Announcements::default(),
            searches: Searches::default(),
        }
    }

    /// Whether accounts are announced and searched for. Among nodes on one machine that would only
    /// repeat the OurSpace DHT, unless the user has named an IPFS peer.
    fn finds_accounts(&self) -> bool {
        match self.which {
            Ipfs::Off => false,
            Ipfs::Public => true,
            Ipfs::Lan => self.bootstrap.has_named_peers(),
        }
    }

    pub(super) fn is_public(&self) -> bool {
        self.which == Ipfs::Public
    }

    pub(super) fn is_searchable(&self) -> bool {
        self.finds_accounts() && self.bootstrap.joined
    }

    /// Whether an address from the DHT may be dialled.
    fn may_dial(&self, address: &Multiaddr) -> bool {
        let private = dial_filter::ip(address).is_some() && !is_outside(address);
        is_supported(address) && !(private && self.which == Ipfs::Public)
    }

    pub(super) fn status(&self) -> IpfsStatus {
        IpfsStatus {
            state: match self.finds_accounts() {
                true => self.bootstrap.state(),
                false => IpfsState::Off,
            },
            errors: self.bootstrap.errors(),
            announced: self.announcements.own_account_announced(),
            peers: self.bootstrap.remembered(),
        }
    }

    /// Adds a public follow; `own` marks the user's account.
    pub(super) fn join(&mut self, account: Account, own: bool) {
        self.offers.join(account, own);
        if own {
            self.announce_account(account, true);
        }
    }

    fn announce_account(&mut self, account: Account, own: bool) {
        if self.finds_accounts() {
            let key = dht::ipfs::account_key(account);
            self.announcements.add(Subject::Account(account), key, own);
        }
    }

    /// Only nodes that others can dial directly are entry points to the network.
    pub(super) fn set_reachable(&mut self, reachable: bool) {
        if reachable && self.finds_accounts() {
            let key = dht::ipfs::network_key();
            self.announcements.add(Subject::Network, key, true);
        } else {
            self.announcements.remove(Subject::Network);
        }
    }

    /// The node has a new external address.
    pub(super) fn address_added(&mut self, address: &Multiaddr, now: Millis) {
        if self.which == Ipfs::Public && self.may_dial(address) {
            self.announcements.address_added(now);
        }
    }

    /// Counts a new lookup for a session.
    pub(super) fn begins(&mut self, session: u64) {
        *self.open.entry(session).or_default() += 1;
    }

    /// Counts a finished lookup and returns whether it was the session's last.
    pub(super) fn ends(&mut self, session: u64) -> bool {
        let Some(open) = self.open.get_mut(&session) else {
            return true;
        };
        *open -= 1;
        let last = *open == 0;
        if last {
            self.open.remove(&session);
        }
        last
    }
}

impl Task {
    /// Applies an account's newest head: who may learn of its feed, and what is announced.
    pub(super) fn note_newest(&mut self, account: Account, now: Millis) {
        if self.is_left_to_mirror(account) {
            self.last_heads.insert(account, now);
        }
        let out = self.gossip.review_author(account, now);
        self.execute(out);
        if let Some(newest) = self.gossip.heads(account).and_then(|heads| heads.newest())
            && self.ipfs.offers.newest(account, newest.record().root, now)
        {
            let own = self.ipfs.offers.is_own(account);
            self.ipfs.announce_account(account, own);
            if self.gossip.access.privacy.is_mirror {
                self.upkeep.published(account, now);
            }
        }
    }

    /// The next timer deadline. Announcements have none while they cannot be made.
    pub(super) fn ipfs_deadline(&self) -> Option<Millis> {
        let ipfs = &self.ipfs;
        let announce = [ipfs.offers.wake(), ipfs.announcements.wake()]
            .into_iter()
            .flatten()
            .min();
        let all = [
            announce.filter(|_| self.can_announce()),
            ipfs.bootstrap.wake(),
            ipfs.searches.wake(),
        ];
        all.into_iter()
            .flatten()
            .min()
            .filter(|_| ipfs.which != Ipfs::Off)
    }

    /// Does what is due.
    pub(super) fn tick_ipfs(&mut self, now: Millis) {
        if self.ipfs_deadline().is_none_or(|at| at > now) {
            return;
        }
        self.bootstrap_ipfs(now);
        self.advance_searches(now);
        if !self.can_announce() {
            return;
        }
        if let Some((account, root)) = self.ipfs.offers.due(now) {
            let blocks = Arc::clone(&self.ipfs.blocks);
            // Disk I/O runs on a blocking thread.
            spawn_blocking_in(&mut self.ipfs.checks, move || {
                let held = blocks.length(&root);
                ((account, root), matches!(held, Ok(Some(_))))
            });
        }
        if let Some(ipfs) = self.swarm.behaviour_mut().ipfs.as_mut() {
            let provide = |key| ipfs.start_providing(key).ok();
            self.ipfs.announcements.start(now, provide);
        }
    }

    /// Whether there is a DHT to announce to, and an address to announce.
    fn can_announce(&self) -> bool {
        let mut addresses = self.swarm.external_addresses();
        let reachable =
            self.ipfs.which == Ipfs::Lan || addresses.any(|address| self.ipfs.may_dial(address));
        reachable && self.ipfs.bootstrap.joined
    }

    /// Handles the result of checking whether a root is stored locally.
    pub(super) fn checked(&mut self, checked: Result<Checked, JoinError>) {
        let now = self.now();
        let (due, held) = match checked {
            Ok(checked) => checked,
            Err(error) => {
                tracing::warn!(%error, "could not check whether a feed is mirrored");
                return;
            }
        };
        let Some(said) = self.ipfs.offers.held(due, held, now) else {
            return;
        };
        let account = due.0;
        let own = self.ipfs.offers.is_own(due.0);
        if let (Some(before), Some(ipfs)) = (said.before, self.swarm.behaviour_mut().ipfs.as_mut())
        {
            ipfs.stop_providing(&dht::ipfs::key(&before));
        }
        let key = dht::ipfs::key(&said.root);
        self.ipfs
            .announcements
            .add(Subject::Root(account), key, own);
    }

    /// Of an account that is not followed any more, nothing is announced again.
    pub(super) fn offer_no_more(&mut self, account: Account) {
        self.ipfs.offers.leave(account);
        for subject in [Subject::Root(account), Subject::Account(account)] {
            let key = self.ipfs.announcements.remove(subject);
            if let (Some(key), Some(ipfs)) = (key, self.swarm.behaviour_mut().ipfs.as_mut()) {
                ipfs.stop_providing(&key);
            }
        }
    }

    /// Looks for providers of an account and of its newest root, for a session.
    pub(super) fn look_in_ipfs(&mut self, session: u64, account: Account) {
        self.search_ipfs(Some(account), Waiter::Session(session));
        let now = self.now();
        let newest = self.gossip.heads(account).and_then(|heads| heads.newest());
        let root = newest.map(|head| head.record().root);
        let side = &mut self.ipfs;
        if let (Some(root), Some(ipfs)) = (root, self.swarm.behaviour_mut().ipfs.as_mut())
            && (side.which == Ipfs::Lan || side.bootstrap.joined && side.searches.may_walk(now))
        {
            let query = ipfs.get_providers(dht::ipfs::key(&root));
            side.lookups.insert(query, (session, now));
            side.begins(session);
        }
    }

    /// A hidden node only asks in a private network's DHT, as every node does in the public one.
    pub(super) fn set_ipfs_mode(&mut self) {
        let serves = self.ipfs.which == Ipfs::Lan && !self.is_hidden();
        if let Some(ipfs) = self.swarm.behaviour_mut().ipfs.as_mut() {
            ipfs.set_mode(Some(if serves {
                kad::Mode::Server
            } else {
                kad::Mode::Client
            }));
        }
    }

    /// Walks the DHT to a random key, to meet peers that may be relays.
    pub(super) fn explore_ipfs(&mut self) -> bool {
        let joined = self.ipfs.which == Ipfs::Public && self.ipfs.bootstrap.joined;
        let ipfs = self.swarm.behaviour_mut().ipfs.as_mut();
        let idle = ipfs.filter(|ipfs| joined && ipfs.iter_queries().next().is_none());
        idle.map(|ipfs| ipfs.get_closest_peers(PeerId::random()))
            .is_some()
    }

    fn end_late_lookup(&mut self, query: QueryId, age: Millis) {
        if Duration::from_millis(age) >= dht::ipfs::LOOKUP_TIMEOUT {
            self.finish_ipfs_query(query);
        }
    }

    fn finish_ipfs_query(&mut self, query: QueryId) {
        let ipfs = self.swarm.behaviour_mut().ipfs.as_mut();
        if let Some(mut query) = ipfs.and_then(|ipfs| ipfs.query_mut(&query)) {
            query.finish();
        }
    }

    /// Handles an IPFS DHT event.
    pub(super) fn ipfs_event(&mut self, event: kad::Event) {
        let kad::Event::OutboundQueryProgressed {
            id,
            result,
            step,
            stats,
        } = event
        else {
            return;
        };
        let answered = stats.num_successes() > 0;
        if step.last && !matches!(result, kad::QueryResult::Bootstrap(_)) {
            self.ipfs.bootstrap.query_ended(answered);
        }
        match result {
            // After the lookup of its own id Kademlia walks once for each bucket, which costs
            // megabytes in the public DHT, and finds nobody new in a private network's.
            kad::QueryResult::Bootstrap(_) => self.finish_ipfs_query(id),
            // Kademlia also reports success when it has reached nobody.
            kad::QueryResult::StartProviding(result) => {
                let stored = result.is_ok() && answered;
                let now = self.now();
                self.ipfs.announcements.ended(id, stored, now);
                let outcome = if stored {
                    "ipfs_provided"
                } else {
                    "ipfs_provide_failed"
                };
                self.count(outcome, 1);
            }
            kad::QueryResult::GetProviders(result) => self.providers_event(id, result, step.last),
            _ => {}
        }
    }

    fn providers_event(&mut self, query: QueryId, result: kad::GetProvidersResult, last: bool) {
        let peers: Vec<PeerId> = match result {
            Ok(kad::GetProvidersOk::FoundProviders { providers, .. }) => {
                providers.into_iter().collect()
            }
            _ => Vec::new(),
        };
        if self.ipfs.searches.is_query(query) {
            self.providers_named(query, peers.into_iter());
            if last {
                self.ipfs.searches.query_ended(query);
            }
            return;
        }
        let Some((session, _)) = self.ipfs.lookups.get(&query).copied() else {
            return;
        };
        self.count("ipfs_found", peers.len() as u64);
        self.add_session_providers(session, peers);
        if last {
            self.ipfs.lookups.remove(&query);
            self.session_search_ended(session);
        }
    }

    /// A peer has listed its protocols and addresses; `dialled` is where this node reached it.
    pub(super) fn ipfs_identified(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        info: &identify::Info,
        dialled: Option<&Multiaddr>,
    ) {
        let now = self.now();
        let Some(ipfs) = self.swarm.behaviour_mut().ipfs.as_mut() else {
            return;
        };
        let mut names = ipfs.protocol_names().iter();
        if !names.any(|name| info.protocols.contains(name))
            || ipfs.store_mut().concealed.contains(&peer)
        {
            let why = "it responds, but is not an IPFS DHT server";
            return self.ipfs.bootstrap.dial_failed(connection, why, now);
        }
        let listed = info.listen_addrs.iter();
        let listed = listed.filter(|one| self.ipfs.may_dial(one) && !is_relayed(one));
        let listed: Vec<Multiaddr> = listed.take(ADDRESSES).cloned().collect();
        route(ipfs, peer, &listed, dialled);
        let public = dialled
            .into_iter()
            .chain(&listed)
            .find(|one| is_outside(one));
        let public = public.and_then(|address| address.clone().with_p2p(peer).ok());
        self.ipfs.bootstrap.answered(connection, peer, public);
        if let Some(known) = self.peers.get_mut(&peer) {
            known.ipfs_server = true;
        }
    }

    /// Ends lookups that take too long, and connections to DHT servers that nothing needs.
    pub(super) fn tidy_ipfs(&mut self, now: Millis) {
        for (query, (_, since)) in self.ipfs.lookups.clone() {
            self.end_late_lookup(query, now.saturating_sub(since));
        }
        let behaviour = self.swarm.behaviour();
        let Some(ipfs) = behaviour
            .ipfs
            .as_ref()
            .filter(|_| self.ipfs.which == Ipfs::Public)
        else {
            return;
        };
        let idle = match ipfs.iter_queries().next() {
            Some(_) => IDLE_IN_QUERY,
            None => IDLE,
        };
        let relays = self.relays_in_use();
        let again = &self.reconnect;
        let unused = self.peers.iter().filter(|(id, peer)| {
            let fetching = behaviour.bitswap.needs(id) || behaviour.bitswap.serves(id);
            let needed = peer.speaks || fetching || peer.carried > 0 || relays.contains(id);
            peer.ipfs_server && !needed && !again.is_named(id) && peer.since + idle <= now
        });
        for peer in unused.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.swarm.behaviour_mut().peer_protocol.hang_up(peer);
        }
    }

    /// Handles a new listen address. In a private network it is also an external address.
    pub(super) fn listens(&mut self, address: &Multiaddr) {
        if !is_relayed(address) {
            self.ipfs.bootstrap.network_changed();
        }
        if self.ipfs.which == Ipfs::Lan {
            let confirmed = ExternalAddrConfirmed { addr: address };
            let event = FromSwarm::ExternalAddrConfirmed(confirmed);
            self.swarm.behaviour_mut().ipfs.on_swarm_event(event);
        }
    }
}
