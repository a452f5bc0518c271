//! The Bitswap client: batches the wants of all sessions into one message per peer, and routes
//! responses to the sessions that want them.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    hash::Hash,
};

use ourspace_protocol::{
    dag::{Block, Cid},
    seams::Arrival,
};

use super::{
    limits::Limits,
    message::{Ask, Entry, Name},
    sent_wants::SentWants,
    session::{self, Figures, Session, Time},
};

/// A session ID.
pub(super) type Id = u64;

/// Input events for the client.
#[derive(Debug)]
pub(super) enum Input<P> {
    /// A new session.
    Open(Id),
    /// A session fetches media, so it does not use peers behind limited circuits.
    Bulk(Id),
    /// Whether all connections to a peer are limited circuits; said before [`Input::Up`].
    Limited(P, bool),
    /// A session ended.
    Close(Id),
    /// Adds wants, at the front of the queue if the flag is set.
    Want(Id, Vec<Cid>, bool),
    /// Cancels wants.
    Cancel(Id, Vec<Cid>),
    /// More providers.
    Providers(Id, Vec<P>),
    /// The provider lookup finished.
    SearchOver(Id),
    /// A peer is connected.
    Up(P),
    /// A peer disconnected.
    Down(P),
    /// A connection with data in flight closed, but the peer has another.
    Moved(P),
    /// A peer cannot be dialed or does not support Bitswap.
    Unusable(P),
    /// A message from a peer.
    Received(P, Received),
    /// A peer is in the middle of sending something.
    Heard(P),
    /// A timer tick.
    Tick,
}

/// The responses in a message, with blocks hashed.
#[derive(Debug, Default)]
pub(super) struct Received {
    /// Blocks with their computed CIDs.
    pub(super) blocks: Vec<Block>,
    /// Number of unsupported blocks, which cannot have been requested.
    pub(super) foreign: usize,
    /// Whether the peer has each block.
    pub(super) presences: Vec<(Cid, bool)>,
}

/// Actions for the caller to perform.
#[derive(Debug)]
pub(super) enum Effect<P> {
    /// Send these wants; the flag marks a full wantlist.
    Send(P, Vec<Entry>, bool),
    /// Give this to the session's owner.
    Deliver(Id, Arrival),
    /// A session needs more providers.
    Search(Id),
    /// Connect to the peer.
    Dial(P),
    /// The peer sent this many unsolicited bytes; the flag is set if other blocks were requested.
    Unasked(P, usize, bool),
    /// The peer never answered a session.
    Silent(P),
    /// Whether the connection to the peer is needed.
    Need(P, bool),
}

#[derive(Debug, Default)]
struct Remote {
    up: bool,
    limited: bool,
    /// Whether the peer has our full wantlist. Until then it may hold wants from a previous run.
    told: bool,
    needed: bool,
    asked: SentWants,
}

/// The state of all sessions.
#[derive(Debug)]
pub(super) struct Client<P> {
    limits: Limits,
    sessions: BTreeMap<Id, Session<P>>,
    bulk: HashSet<Id>,
    peers: HashMap<P, Remote>,
    /// Per-peer entries batched during one `handle` call.
    out: BTreeMap<P, Vec<Entry>>,
}

impl<P: Copy + Ord + Hash> Client<P> {
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            limits,
            sessions: BTreeMap::new(),
            bulk: HashSet::new(),
            peers: HashMap::new(),
            out: BTreeMap::new(),
        }
    }

    pub(super) fn figures(&self, id: Id) -> Option<Figures> {
        self.sessions.get(&id).map(Session::figures)
    }

    /// Whether the peer is a provider in any session.
    pub(super) fn uses(&self, peer: &P) -> bool {
        self.sessions.values().any(|session| session.uses(peer))
    }

    /// Whether a session has no providers.
    pub(super) fn is_alone(&self, session: Id) -> bool {
        self.sessions.get(&session).is_some_and(Session::is_alone)
    }

    /// Whether the client needs ticks.
    pub(super) fn is_waiting(&self) -> bool {
        self.sessions.values().any(Session::is_waiting)
    }

    pub(super) fn handle(&mut self, input: Input<P>, now: Time) -> Vec<Effect<P>> {
        let mut effects = Vec::new();
        let changes_needs = !matches!(input, Input::Want(..) | Input::Heard(_));
        match input {
            Input::Open(id) => {
                self.sessions.insert(id, Session::new(self.limits));
            }
            Input::Bulk(id) => drop(self.bulk.insert(id)),
            Input::Limited(peer, limited) => self.limit(peer, limited, now, &mut effects),
            Input::Close(id) => self.close(id),
            Input::Want(id, cids, false) => {
                self.tell(id, session::Input::Want(cids), now, &mut effects);
            }
            Input::Want(id, cids, true) => {
                self.tell(id, session::Input::Hurry(cids), now, &mut effects);
            }
            Input::Cancel(id, cids) => {
                self.tell(id, session::Input::Cancel(cids), now, &mut effects);
            }
            Input::Providers(id, peers) => {
                let peers = peers.into_iter().map(|peer| (peer, self.is_up(id, &peer)));
                let providers = session::Input::Providers(peers.collect());
                self.tell(id, providers, now, &mut effects);
            }
            Input::SearchOver(id) => {
                self.tell(id, session::Input::SearchOver, now, &mut effects);
            }
            Input::Up(peer) => self.up(peer, now, &mut effects),
            Input::Down(peer) => {
                self.peers.remove(&peer);
                self.tell_all(now, &mut effects, || session::Input::Down(peer));
            }
            Input::Moved(peer) => {
                if let Some(remote) = self.peers.get_mut(&peer) {
                    remote.told = false;
                    remote.asked.close_all();
                }
                self.tell_all(now, &mut effects, || session::Input::Moved(peer));
            }
            Input::Unusable(peer) => {
                self.tell_all(now, &mut effects, || session::Input::Unusable(peer));
            }
            Input::Heard(peer) => {
                self.tell_all(now, &mut effects, || session::Input::Heard(peer));
            }
            Input::Received(peer, received) => {
                self.received(peer, received, now, &mut effects);
            }
            Input::Tick => self.tell_all(now, &mut effects, || session::Input::Tick),
        }
        if changes_needs {
            self.review_needs(&mut effects);
        }
        for (peer, list) in std::mem::take(&mut self.out) {
            let remote = self.peers.get_mut(&peer);
            let told = remote.is_none_or(|remote| std::mem::replace(&mut remote.told, true));
            effects.push(Effect::Send(peer, list, !told));
        }
        effects
    }

    /// Whether a session can ask a peer.
    fn is_up(&self, id: Id, peer: &P) -> bool {
        let remote = self.peers.get(peer);
        remote.is_some_and(|remote| remote.up && !(remote.limited && self.bulk.contains(&id)))
    }

    fn up(&mut self, peer: P, now: Time, effects: &mut Vec<Effect<P>>) {
        self.peers.entry(peer).or_default().up = true;
        let ids = self.sessions.keys().copied();
        let ids: Vec<Id> = ids.filter(|id| self.is_up(*id, &peer)).collect();
        for id in ids {
            self.tell(id, session::Input::Up(peer), now, effects);
        }
    }

    fn limit(&mut self, peer: P, limited: bool, now: Time, effects: &mut Vec<Effect<P>>) {
        let remote = self.peers.entry(peer).or_default();
        if std::mem::replace(&mut remote.limited, limited) == limited || !remote.up {
            return;
        }
        if !limited {
            return self.tell_all(now, effects, || session::Input::Upgraded(peer));
        }
        for id in self.bulk.clone() {
            self.tell(id, session::Input::Down(peer), now, effects);
        }
    }

    fn close(&mut self, id: Id) {
        self.bulk.remove(&id);
        if let Some(session) = self.sessions.remove(&id) {
            let open: Vec<(P, Cid)> = session.open().collect();
            open.into_iter()
                .for_each(|(peer, cid)| self.take_back(peer, cid));
        }
    }

    fn tell(&mut self, id: Id, input: session::Input<P>, now: Time, effects: &mut Vec<Effect<P>>) {
        self.tell_with(id, input, now, &mut HashMap::new(), effects);
    }

    fn tell_all(
        &mut self,
        now: Time,
        effects: &mut Vec<Effect<P>>,
        input: impl Fn() -> session::Input<P>,
    ) {
        let ids: Vec<Id> = self.sessions.keys().copied().collect();
        for id in ids {
            self.tell(id, input(), now, effects);
        }
    }

    /// Feeds an input to a session and applies its effects. `blocks` holds the received blocks,
    /// each with the number of sessions still waiting for it.
    fn tell_with(
        &mut self,
        id: Id,
        input: session::Input<P>,
        now: Time,
        blocks: &mut HashMap<Cid, (Block, usize)>,
        effects: &mut Vec<Effect<P>>,
    ) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        // A cancel followed by a want for the same peer means that the want was lost: resend it.
        let mut lost = HashSet::new();
        for effect in session.handle(input, now) {
            match effect {
                session::Effect::Ask(peer, cid, urgent) => {
                    let again = lost.contains(&(peer, cid));
                    self.ask(id, peer, cid, urgent, again);
                }
                session::Effect::TakeBack(peer, cid) => {
                    lost.insert((peer, cid));
                    self.take_back(peer, cid);
                }
                session::Effect::Got(cid) => {
                    if let Some(block) = take(blocks, &cid) {
                        effects.push(Effect::Deliver(id, Arrival::Block(block)));
                    }
                }
                session::Effect::Missing(cid) => {
                    effects.push(Effect::Deliver(id, Arrival::Missing(cid)));
                }
                session::Effect::Search => effects.push(Effect::Search(id)),
                session::Effect::Dial(peer) => effects.push(Effect::Dial(peer)),
                session::Effect::Silent(peer) => effects.push(Effect::Silent(peer)),
            }
        }
    }

    fn ask(&mut self, id: Id, peer: P, cid: Cid, urgent: bool, again: bool) {
        let Some(remote) = self.peers.get_mut(&peer) else {
            return;
        };
        // Another session has already requested it.
        if remote.asked.is_open(&cid) && !urgent && !again {
            return;
        }
        remote.asked.ask(cid, id);
        self.out.entry(peer).or_default().push(Entry {
            name: Name::new(cid),
            priority: 1 + i32::from(urgent),
            ask: Ask::Block,
            send_dont_have: true,
        });
    }

    fn take_back(&mut self, peer: P, cid: Cid) {
        let others = self.sessions.values();
        if others.into_iter().any(|session| session.asks(&peer, &cid)) {
            return;
        }
        let Some(remote) = self.peers.get_mut(&peer) else {
            return;
        };
        remote.asked.close(&cid);
        self.out.entry(peer).or_default().push(Entry {
            name: Name::new(cid),
            priority: 0,
            ask: Ask::Cancel,
            send_dont_have: false,
        });
    }

    fn received(&mut self, peer: P, received: Received, now: Time, effects: &mut Vec<Effect<P>>) {
        let mut unasked = (received.foreign > 0).then_some(0);
        let mut blocks: HashMap<Cid, (Block, usize)> = HashMap::new();
        let mut wanted: BTreeMap<Id, Vec<(Cid, usize)>> = BTreeMap::new();
        for block in received.blocks {
            let cid = block.cid();
            let size = block.bytes().len();
            let remote = self.peers.get_mut(&peer);
            let asker = remote.and_then(|remote| remote.asked.got(&cid));
            let wanting = self.sessions.iter().filter(|(_, one)| one.wants(&cid));
            let wanting: Vec<Id> = wanting.map(|(id, _)| *id).collect();
            if !wanting.is_empty() && !blocks.contains_key(&cid) {
                for id in &wanting {
                    wanted.entry(*id).or_default().push((cid, size));
                }
                blocks.insert(cid, (block, wanting.len()));
            } else if let Some(session) = asker {
                if let Some(session) = self.sessions.get_mut(&session) {
                    session.count_duplicate(size);
                }
            } else {
                *unasked.get_or_insert(0) += size;
            }
        }
        for (id, list) in wanted {
            let input = session::Input::Blocks(peer, list);
            self.tell_with(id, input, now, &mut blocks, effects);
        }
        if !received.presences.is_empty() {
            if let Some(remote) = self.peers.get_mut(&peer) {
                let refused = received.presences.iter().filter(|(_, here)| !here);
                refused.for_each(|(cid, _)| remote.asked.close(cid));
            }
            let list = || session::Input::Presences(peer, received.presences.clone());
            self.tell_all(now, effects, list);
        }
        if let Some(bytes) = unasked {
            effects.push(Effect::Unasked(peer, bytes, self.uses(&peer)));
            self.tell_all(now, effects, || session::Input::Lied(peer));
        }
    }

    fn review_needs(&mut self, effects: &mut Vec<Effect<P>>) {
        for (peer, remote) in &mut self.peers {
            let mut sessions = self.sessions.values();
            let needed = sessions.any(|session| session.uses(peer));
            if needed != remote.needed {
                remote.needed = needed;
                effects.push(Effect::Need(*peer, needed));
            }
        }
    }
}

/// Takes a block for one session, cloning it for all but the last.
fn take(blocks: &mut HashMap<Cid, (Block, usize)>, cid: &Cid) -> Option<Block> {
    let (block, left) = blocks.get_mut(cid)?;
    *left -= 1;
    if *left > 0 {
        return Some(block.clone());
    }
    blocks.remove(cid).map(|(block, _)| block)
}

#[cfg(test)]
mod tests;
