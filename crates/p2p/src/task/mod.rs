//! The node's event loop, which owns the swarm and all related state.
//!
//! Commands and network events go in; responses and [`Event`]s come out. The protocol's state
//! machines make the decisions, and this loop executes them.

mod asks;
mod conn_limit;
mod contacts;
mod external;
mod gittorrent;
mod gossip;
mod hosts;
mod ipfs;
mod links;
mod maintenance;
mod notices;
mod observed;
mod onion;
mod peer_exchange;
mod peers;
mod privacy;
mod provide;
mod providers;
mod queries;
mod ranges;
mod reachability;
mod reconnect;
mod referrals;
mod relays;
mod report;
mod retry;
mod routes;
mod setup;
mod subscriptions;
mod successions;
mod swarm;
mod threads;
mod upnp;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};

use libp2p::{Multiaddr, PeerId, Swarm, multiaddr::Protocol};
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    machine::{rows, upkeep::Upkeep},
    seams::{Candidate, DhtStore},
    time::{MAX_MILLIS, Millis},
};
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;

use self::{
    asks::Unasked,
    gossip::{Action, Gossip},
    ipfs::Waiter,
    peers::Peers,
    queries::{Purpose, Queries},
    ranges::Ranges,
    reachability::Reach,
};
use crate::{
    NodeError,
    address::parse,
    behaviour::Behaviour,
    config::Clock,
    handle::{Command, Event, LookupSource},
    metering::Meter,
};

/// Swarm members queried concurrently for an account.
const QUERY_FANOUT: usize = 4;
/// The minimum sleep, and the longest that other events may delay a due timer.
const MIN_SLEEP: Duration = Duration::from_millis(1);
const MAX_TIMER_LAG: Duration = Duration::from_millis(10);

/// A node's event loop and state.
pub struct Task {
    swarm: Box<Swarm<Behaviour>>,
    commands: mpsc::Receiver<Command>,
    events: mpsc::Sender<Event>,
    clock: Clock,
    gossip: Gossip,
    queries: Queries,
    peers: Peers,
    upkeep: Upkeep,
    /// Whether `upkeep` waits for the first peer in the routing table.
    upkeep_paused: bool,
    /// Since when a hidden node has had peers, but no mirror among them.
    mirror_missing_since: Option<Millis>,
    /// On a hidden node, when each account was joined or got its last head.
    last_heads: BTreeMap<Account, Millis>,
    /// The accounts that were searched for while no peer was connected.
    searched_offline: BTreeSet<Account>,
    changes: watch::Sender<()>,
    ipfs: ipfs::IpfsDht,
    reconnect: reconnect::Reconnect,
    upnp: upnp::Upnp,
    ranges: Ranges,
    gittorrent: gittorrent::Ports,
    contacts: contacts::Queries,
    successions: successions::Claims,
    hosts: hosts::Hosts,
    threads: threads::Threads,
    swarms: referrals::Swarms,
    peer_requests: peer_exchange::Requests,
    counts: BTreeMap<&'static str, u64>,
    /// Accounts whose announcements did not fit in the event channel.
    deferred: Vec<Account>,
    reach: Reach,
    /// Time of the next maintenance tick.
    next_maintenance: Millis,
    /// The account that each session is fetching.
    sessions: BTreeMap<u64, Option<Account>>,
    /// Sessions that requested providers before their account was known.
    early_sessions: BTreeSet<u64>,
    /// Sessions that get their feed's other mirrors when they need them, or at the next tick.
    narrow_sessions: BTreeMap<u64, Account>,
    /// Providers to query once they open the peer protocol.
    unasked: Vec<Unasked>,
    leases: conn_limit::Leases,
    /// Traffic on in-memory connections.
    memory: Meter,
}

impl std::fmt::Debug for Task {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Task")
            .field("peer", self.swarm.local_peer_id())
            .finish_non_exhaustive()
    }
}

impl Task {
    /// Its peer id.
    #[must_use]
    pub fn peer(&self) -> String {
        self.swarm.local_peer_id().to_string()
    }

    /// Keeps the contact entries that this node stores for others across restarts.
    pub fn persist_contact_entries(&mut self, disk: Arc<dyn DhtStore>) {
        self.contact_dht().store_mut().persist_in(disk);
    }

    /// Runs until `stop` is canceled or all handles are dropped.
    pub async fn run(self, stop: CancellationToken) {
        self.boxed_loop(stop).await;
    }

    /// Compiles the loop in this crate. Otherwise every crate that awaits it compiles the whole swarm.
    fn boxed_loop(self, stop: CancellationToken) -> futures::future::BoxFuture<'static, ()> {
        Box::pin(self.event_loop(stop))
    }

    async fn event_loop(mut self, stop: CancellationToken) {
        use futures::StreamExt as _;
        let mut awake = Instant::now();
        loop {
            // Each event restarts the sleep below, so constant events would starve the timers.
            if awake.elapsed() >= MAX_TIMER_LAG && self.until_wake() <= MIN_SLEEP {
                self.awake();
                awake = Instant::now();
            }
            let wait = if self.rows().store.is_loading() {
                MIN_SLEEP
            } else {
                self.until_wake()
            };
            tokio::select! {
                () = stop.cancelled() => return,
                command = self.commands.recv() => match command {
                    Some(command) => self.command(command),
                    None => return,
                },
                event = self.swarm.select_next_some() => self.swarm_event(event),
                Some(checked) = self.ipfs.checks.join_next() => self.checked(checked),
                Some(Ok(read)) = self.ranges.reads.join_next() => self.send_range(read),
                Some(Ok(handled)) = self.hosts.handling.join_next() => self.send_host_response(handled),
                Some(Ok(handled)) = self.threads.handling.join_next() => self.send_thread_response(handled),
                Some(Ok(found)) = self.reach.external.lookups.join_next() => {
                    self.names_resolved(&found);
                }
                () = tokio::time::sleep(wait) => self.awake(),
            }
        }
    }

    fn now(&self) -> Millis {
        (self.clock)()
    }

    fn until_wake(&self) -> Duration {
        let wakes = [
            self.gossip.wake(),
            self.swarm.behaviour().rows.client.wake(),
            self.upkeep.wake().filter(|_| !self.upkeep_paused),
            self.ipfs_deadline(),
            self.upnp.deadline,
            self.contacts.wake(),
            Some(self.next_maintenance),
            self.crowded(),
            self.reconnect.wake(),
        ];
        let next = wakes.into_iter().flatten().min().unwrap_or(0);
        Duration::from_millis(next.saturating_sub(self.now())).max(MIN_SLEEP)
    }

    /// Schedules a DHT entry update for a record that this node publishes.
    fn put_soon(&mut self, announcement: &Announcement, now: Millis) {
        let record = announcement.record().record();
        self.upkeep.published(record.account, now);
        let before = self.gossip.heads(record.account);
        if before.is_some_and(|heads| heads.epoch() < record.epoch) {
            self.upkeep.revoked(record.account, now);
        }
    }

    fn leave(&mut self, account: Account, now: Millis) {
        let key = rows::key_of(account);
        self.rows().store.set_followed(key, false);
        self.rows().client.stop_providing(&key);
        self.upkeep.leave(account);
        self.swarms.set(account, false);
        self.offer_no_more(account);
        self.last_heads.remove(&account);
        let out = self.gossip.leave(account, now);
        self.execute(out);
    }

    fn command(&mut self, command: Command) {
        let now = self.now();
        if matches!(command, Command::Join(..) | Command::Leave(_)) {
            self.changes.send_replace(());
        }
        match command {
            Command::Resume => self.resume(now),
            Command::Join(account, join) => self.join(account, join, now),
            Command::Leave(account) => self.leave(account, now),
            Command::Publish(announcement) => {
                let account = announcement.record().record().account;
                self.put_soon(&announcement, now);
                let out = self.gossip.publish(announcement, now);
                self.execute(out);
                self.note_newest(account, now);
            }
            Command::Learnt(announcement) => {
                let account = announcement.record().record().account;
                let out = self.gossip.take_in(announcement, now);
                self.execute(out);
                self.note_newest(account, now);
            }
            Command::Older(account, record) => {
                let out = self.gossip.offer_older(account, *record);
                self.execute(out);
            }
            Command::Acknowledge(account, records) => {
                let out = self.gossip.acknowledge(account, &records);
                self.execute(out);
            }
            Command::Privacy(privacy) => self.set_privacy(*privacy),
            Command::Count(what) => self.count(what, 1),
            Command::Put(account, tell) => self.put_row(account, Some(tell)),
            // The nodes near the key would see who asks.
            Command::Resolve(account, LookupSource::Dht, _) if self.is_left_to_mirror(account) => {}
            Command::Resolve(account, LookupSource::Dht, found) => {
                self.look_up(account, Purpose::Resolve(found));
            }
            Command::Resolve(account, LookupSource::Swarm, found) => {
                self.ask_mirrors(account, found)
            }
            Command::Providers(session, account) => self.provide_for(session, account),
            Command::Meet(address) => self.meet_named(&address),
            // The caller may have dropped the receiver.
            Command::Dial(address, tell) => drop(tell.send(self.dial(&address))),
            Command::HangUp(peer) => {
                if let Ok(peer) = peer.parse() {
                    self.swarm.behaviour_mut().peer_protocol.hang_up(peer);
                }
            }
            Command::Status(tell) => drop(tell.send(self.status())),
            Command::Connectivity(tell) => drop(tell.send(self.connectivity())),
            Command::Presence(tell) => drop(tell.send(self.presence())),
            Command::SearchIpfs(Some(account), tell) if self.gossip.is_concealed(account) => {
                tell.send(Some(Default::default())).unwrap_or(());
            }
            Command::SearchIpfs(account, tell) => self.search_ipfs(account, Waiter::Report(tell)),
            Command::LimitedMirrors(account, tell) => {
                drop(tell.send(self.limited_mirrors(account)))
            }
            Command::Range(peer, request, tell) => self.request_range(peer, request, tell),
            Command::Post(post) => self.post(post),
            Command::GitTorrent(command) => self.gittorrent_command(command),
            Command::Contact(command) => self.contact_command(command),
            Command::Host(command) => self.host_command(command),
            Command::Tor(command) => self.tor_command(command),
            Command::Successions(own, tell) => drop(tell.send(self.exchange_successions(own))),
            Command::Time(tell) => tell.send(self.peers.time()).unwrap_or(()),
        }
    }

    /// Asks the connected mirrors of an account for its records, or else searches for mirrors.
    fn ask_mirrors(&mut self, account: Account, found: mpsc::Sender<Candidate>) {
        let mut members = self.sources(account);
        members.truncate(QUERY_FANOUT);
        if members.is_empty() && !self.is_left_to_mirror(account) {
            self.search_mirrors(account, Purpose::Ask(account, found.clone()));
            return self.search_ipfs(Some(account), Waiter::Records(found));
        }
        let out = self.gossip.ask(&members, account, &found);
        self.execute(out);
    }

    fn rows(&mut self) -> &mut crate::dht::Behaviour {
        &mut self.swarm.behaviour_mut().rows
    }

    fn execute(&mut self, all: Vec<Action>) {
        for one in all {
            match one {
                Action::Send(peer, frame) => {
                    self.count("bytes_talked", frame.len() as u64);
                    self.swarm.behaviour_mut().peer_protocol.send(peer, frame);
                }
                Action::Tell(event) => {
                    if let Event::Met { accounts, .. } = &event {
                        self.review_swarms(accounts);
                        accounts
                            .iter()
                            .for_each(|account| self.poll_outsiders(*account));
                    }
                    self.tell(event);
                }
                Action::Referral(peer, referral) => self.on_referral(peer, referral),
                Action::Scope(peer) => {
                    let scopes = &mut self.swarm.behaviour_mut().bitswap.scopes;
                    match self.gossip.scope(peer) {
                        Some(scope) => scopes.insert(peer, scope),
                        None => scopes.remove(&peer),
                    };
                }
                Action::PeerChanged => self.changes.send_replace(()),
                Action::Mail(peer, mail) => self.mail(peer, mail),
                Action::Returned(account) => {
                    self.upkeep
                        .returned(account, self.gossip.members(account).len(), self.now())
                }
                Action::Fault(peer, what) => self.fault(peer, what),
                Action::Count(what) => self.count(what, 1),
                Action::EndOlder(peer) => self.swarm.behaviour_mut().peer_protocol.end_older(peer),
                Action::Clock(peer, clock) => {
                    if let Some(peer) = self.peers.get_mut(&peer) {
                        peer.clock = Some((clock.min(MAX_MILLIS), Instant::now()));
                    }
                }
            }
        }
    }

    /// Emits an event. If the channel is full, announcements are deferred and coalesced.
    fn tell(&mut self, event: Event) {
        if let Event::News {
            news: announcement,
            from,
        } = &event
            && let Ok(peer) = from.parse()
        {
            let account = announcement.record().record().account;
            self.leases.sources.insert(account, peer);
            self.note_newest(account, self.now());
        }
        let Err(error) = self.events.try_send(event) else {
            return;
        };
        let Event::News {
            news: announcement, ..
        } = error.into_inner()
        else {
            // Safe to drop: mailboxes are synced repeatedly.
            self.count("mail_dropped", 1);
            return;
        };
        let account = announcement.record().record().account;
        if !self.deferred.contains(&account) {
            self.count("events_put_off", 1);
            self.deferred.push(account);
        }
    }

    fn fault(&mut self, peer: PeerId, what: &'static str) {
        tracing::debug!(%peer, what, "peer misbehaved");
        self.count(what, 1);
        let now = self.now();
        if self.peers.fault(&peer, now) {
            self.count("peers_silenced", 1);
            self.swarm.behaviour_mut().peer_protocol.hang_up(peer);
        }
    }

    fn count(&mut self, what: &'static str, by: u64) {
        *self.counts.entry(what).or_default() += by;
    }

    fn dial(&mut self, address: &str) -> Result<(), NodeError> {
        let address = self.reach.onions.dialable(parse(address)?);
        self.reconnect.dialled(&address);
        self.begin_with(address);
        Ok(())
    }

    /// Dials an address from an untrusted record. The dial filter applies, so a record cannot make
    /// the node dial private hosts.
    fn meet_named(&mut self, address: &str) {
        let Ok(address) = address.parse::<Multiaddr>() else {
            return;
        };
        let peer = address.iter().last();
        if matches!(peer, Some(Protocol::P2p(peer)) if self.swarm.is_connected(&peer)) {
            return;
        }
        if let Err(error) = self.swarm.dial(address) {
            tracing::debug!(%error, "could not dial peer");
        }
    }

    /// Dials and trusts a user-specified address.
    fn begin_with(&mut self, address: Multiaddr) {
        self.reach.neighbours.trust(&address);
        if let Some(Protocol::P2p(peer)) = address.iter().last() {
            self.add_route(peer, vec![address.clone()], false);
        }
        if let Err(error) = self.swarm.dial(address) {
            tracing::debug!(%error, "could not dial peer");
        }
    }
}
