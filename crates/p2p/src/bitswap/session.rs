//! A Bitswap session: an ordered wantlist, and the assignment of wants to providers.
//!
//! A pure state machine: `handle` takes an event and the time, and returns actions. Each want goes
//! to one provider at a time, in FIFO order, and faster providers get more. If a provider is
//! unresponsive, slow or lacks the block, the request is cancelled and sent to another. Duplicate
//! requests have a budget, which keeps duplicate blocks rare.

mod assign;
mod provider;

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use ourspace_protocol::dag::Cid;

use self::provider::{Link, Provider};
use super::limits::Limits;

/// Time since an arbitrary origin.
pub(super) type Time = Duration;

/// Maximum active providers per session.
const PROVIDERS: usize = 64;
/// Tick interval while wants are pending.
pub(super) const TICK: Duration = Duration::from_millis(100);
/// Redials of a disconnected provider; reset when it delivers a block.
const MAX_REDIALS: u8 = 1;

/// Input events for a session.
#[derive(Debug)]
pub(super) enum Input<P> {
    /// Adds wants at the back of the queue.
    Want(Vec<Cid>),
    /// Puts wants at the front of the queue.
    Hurry(Vec<Cid>),
    /// Cancels wants.
    Cancel(Vec<Cid>),
    /// New providers, and whether each is connected.
    Providers(Vec<(P, bool)>),
    /// The provider lookup finished.
    SearchOver,
    /// A provider connected.
    Up(P),
    /// It has a connection without a data limit now: it may send blocks that it refused before.
    Upgraded(P),
    /// A provider disconnected.
    Down(P),
    /// One of its connections closed, losing the wants sent on it.
    Moved(P),
    /// It is unreachable or does not support Bitswap.
    Unusable(P),
    /// It sent data other than the requested blocks.
    Lied(P),
    /// It sent these blocks, with their sizes in bytes.
    Blocks(P, Vec<(Cid, usize)>),
    /// It reported whether it has these blocks.
    Presences(P, Vec<(Cid, bool)>),
    /// It is sending something.
    Heard(P),
    /// A timer tick.
    Tick,
}

/// Actions for the caller to perform.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Effect<P> {
    /// Request the block from the peer, at high priority if the flag is set.
    Ask(P, Cid, bool),
    /// Cancel a request.
    TakeBack(P, Cid),
    /// A wanted block arrived.
    Got(Cid),
    /// No provider has the block; the want is dropped.
    Missing(Cid),
    /// Some blocks have no known provider: look up more.
    Search,
    /// Connect to the peer.
    Dial(P),
    /// The peer was dropped from this session for not responding.
    Silent(P),
}

/// Session statistics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Figures {
    /// Wanted blocks received.
    pub blocks: u64,
    /// Bytes of wanted blocks.
    pub bytes: u64,
    /// Blocks received when no longer wanted.
    pub duplicates: u64,
    /// Bytes of duplicate blocks.
    pub duplicate_bytes: u64,
    /// Blocks that no provider had.
    pub missing: u64,
}

#[derive(Debug)]
struct Want<P> {
    order: i64,
    hurried: bool,
    /// Whether it has timed out once at an otherwise responsive provider.
    overdue: bool,
    asked: Vec<P>,
    refused: Vec<P>,
    /// Providers that sent `HAVE` after declining, which is trusted only once.
    again: Vec<P>,
}

#[derive(Debug)]
pub(super) struct Session<P> {
    limits: Limits,
    wants: HashMap<Cid, Want<P>>,
    /// Wants awaiting assignment.
    queue: BTreeMap<i64, Cid>,
    /// Wants that no known provider can serve.
    lost: BTreeMap<i64, Cid>,
    providers: BTreeMap<P, (Provider, u8)>,
    /// The lowest and highest `order` assigned so far.
    ends: (i64, i64),
    searching_since: Option<Time>,
    /// Average block size in bytes.
    typical: usize,
    /// Number of duplicate requests made.
    asked_twice: u64,
    figures: Figures,
}

impl<P: Copy + Ord> Session<P> {
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            limits,
            wants: HashMap::new(),
            queue: BTreeMap::new(),
            lost: BTreeMap::new(),
            providers: BTreeMap::new(),
            ends: (0, 0),
            searching_since: None,
            typical: 256 * 1024,
            asked_twice: 0,
            figures: Figures::default(),
        }
    }

    pub(super) fn figures(&self) -> Figures {
        self.figures
    }

    /// Counts a duplicate of a block that this session requested.
    pub(super) fn count_duplicate(&mut self, bytes: usize) {
        self.figures.duplicates += 1;
        self.figures.duplicate_bytes += bytes as u64;
    }

    pub(super) fn wants(&self, cid: &Cid) -> bool {
        self.wants.contains_key(cid)
    }

    /// Whether a request to `peer` for this block is outstanding.
    pub(super) fn asks(&self, peer: &P, cid: &Cid) -> bool {
        let provider = self.providers.get(peer);
        provider.is_some_and(|(provider, _)| provider.open.contains_key(cid))
    }

    /// Whether the peer is an active provider.
    pub(super) fn uses(&self, peer: &P) -> bool {
        let provider = self.providers.get(peer);
        provider.is_some_and(|(provider, _)| provider.is_in())
    }

    /// Whether the session has no providers.
    pub(super) fn is_alone(&self) -> bool {
        self.providers.is_empty()
    }

    /// All outstanding requests, to cancel when the session ends.
    pub(super) fn open(&self) -> impl Iterator<Item = (P, Cid)> {
        self.providers.iter().flat_map(|(peer, (provider, _))| {
            let cids = provider.open.keys();
            cids.map(move |cid| (*peer, *cid))
        })
    }

    /// Whether the session needs ticks.
    pub(super) fn is_waiting(&self) -> bool {
        !self.wants.is_empty()
    }

    pub(super) fn handle(&mut self, input: Input<P>, now: Time) -> Vec<Effect<P>> {
        let mut effects = Vec::new();
        match input {
            Input::Want(cids) => self.want(cids),
            Input::Hurry(cids) => self.hurry(cids, &mut effects),
            Input::Cancel(cids) => cids
                .iter()
                .for_each(|cid| self.forget(cid, None, &mut effects)),
            Input::Providers(peers) => self.add_providers(peers, now, &mut effects),
            Input::SearchOver => self.give_up(&mut effects),
            Input::Up(peer) => self.link(peer, Link::Up),
            Input::Upgraded(peer) => {
                self.link(peer, Link::Up);
                self.ask_again(peer);
            }
            Input::Down(peer) => self.down(peer, now, &mut effects),
            Input::Moved(peer) => self.moved(peer),
            Input::Unusable(peer) => self.out(peer, Link::Out, &mut effects),
            Input::Lied(peer) => self.out(peer, Link::Barred, &mut effects),
            Input::Blocks(peer, blocks) => {
                for (cid, bytes) in blocks {
                    self.block(peer, cid, bytes, now, &mut effects);
                }
            }
            Input::Presences(peer, presences) => {
                for (cid, here) in presences {
                    self.presence(peer, cid, here, now);
                }
            }
            Input::Heard(peer) => {
                if let Some((provider, _)) = self.providers.get_mut(&peer) {
                    provider.heard(now);
                }
            }
            Input::Tick => self.tick(now, &mut effects),
        }
        self.assign(now, &mut effects);
        if self.lost.is_empty() {
            self.searching_since = None;
        } else if self.searching_since.is_none() {
            self.searching_since = Some(now);
            effects.push(Effect::Search);
        }
        effects
    }

    fn want(&mut self, cids: Vec<Cid>) {
        for cid in cids {
            if !self.wants.contains_key(&cid) {
                self.ends.1 += 1;
                self.insert(cid, self.ends.1, false);
            }
        }
    }

    fn hurry(&mut self, cids: Vec<Cid>, effects: &mut Vec<Effect<P>>) {
        self.ends.0 -= i64::try_from(cids.len()).unwrap_or(0);
        let first = self.ends.0;
        for (cid, order) in cids.into_iter().zip(first..) {
            let Some(want) = self.wants.get_mut(&cid) else {
                self.insert(cid, order, true);
                continue;
            };
            for list in [&mut self.queue, &mut self.lost] {
                if list.remove(&want.order).is_some() {
                    list.insert(order, cid);
                }
            }
            (want.order, want.hurried) = (order, true);
            effects.extend(want.asked.iter().map(|peer| Effect::Ask(*peer, cid, true)));
        }
    }

    fn insert(&mut self, cid: Cid, order: i64, hurried: bool) {
        let want = Want {
            order,
            hurried,
            overdue: false,
            asked: Vec::new(),
            refused: Vec::new(),
            again: Vec::new(),
        };
        self.wants.insert(cid, want);
        self.put_in_line(cid);
    }

    /// Moves an unassigned want to `queue`, or to `lost` if no provider can serve it.
    fn put_in_line(&mut self, cid: Cid) {
        let Some(want) = self.wants.get(&cid) else {
            return;
        };
        if !want.asked.is_empty() {
            return;
        }
        let anybody = self
            .providers
            .iter()
            .any(|(peer, (provider, _))| provider.is_in() && !want.refused.contains(peer));
        let (list, other) = if anybody {
            (&mut self.queue, &mut self.lost)
        } else {
            (&mut self.lost, &mut self.queue)
        };
        other.remove(&want.order);
        list.insert(want.order, cid);
    }

    /// Removes a want. `by` is the peer that delivered the block, if any.
    fn forget(&mut self, cid: &Cid, by: Option<P>, effects: &mut Vec<Effect<P>>) {
        let Some(want) = self.wants.remove(cid) else {
            return;
        };
        self.queue.remove(&want.order);
        self.lost.remove(&want.order);
        for peer in want.asked.iter().chain(&want.refused) {
            if let Some((provider, _)) = self.providers.get_mut(peer) {
                provider.open.remove(cid);
            }
            // Peers that declined may retain the want until they get the block, so cancel there
            // too.
            if Some(*peer) != by {
                effects.push(Effect::TakeBack(*peer, *cid));
            }
        }
    }

    fn block(&mut self, peer: P, cid: Cid, bytes: usize, now: Time, effects: &mut Vec<Effect<P>>) {
        let wanted = self.wants.contains_key(&cid);
        if let Some((provider, chances)) = self.providers.get_mut(&peer) {
            provider.gave(&cid, bytes, now);
            *chances = MAX_REDIALS;
        }
        if !wanted {
            return;
        }
        self.typical = match self.figures.blocks {
            0 => bytes,
            _ => (self.typical * 7 + bytes) / 8,
        };
        self.figures.blocks += 1;
        self.figures.bytes += bytes as u64;
        self.forget(&cid, Some(peer), effects);
        effects.push(Effect::Got(cid));
    }

    fn presence(&mut self, peer: P, cid: Cid, here: bool, now: Time) {
        let Some((provider, _)) = self.providers.get_mut(&peer) else {
            return;
        };
        if here {
            // Only want-block is sent, so this `HAVE` is for a block declined earlier.
            provider.heard(now);
            if let Some(want) = self.wants.get_mut(&cid)
                && want.refused.contains(&peer)
                && !want.again.contains(&peer)
            {
                want.again.push(peer);
                want.refused.retain(|refused| *refused != peer);
                self.put_in_line(cid);
            }
        } else if provider.refused(&cid, now) {
            self.refused(peer, cid);
        }
    }

    /// Records that a peer declined a block, and requeues the want for another.
    fn refused(&mut self, peer: P, cid: Cid) {
        if let Some(want) = self.wants.get_mut(&cid) {
            want.asked.retain(|asked| *asked != peer);
            if !want.refused.contains(&peer) {
                want.refused.push(peer);
            }
            self.put_in_line(cid);
        }
    }
}

#[cfg(test)]
mod searches;
#[cfg(test)]
mod tests;
