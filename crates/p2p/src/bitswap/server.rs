//! The Bitswap server: schedules which peer to serve next, and how much to send.
//!
//! Peers are served round-robin. Each has limits on wants, bytes in flight and concurrent reads, so
//! a peer that floods, sends endless wants or reads slowly has a bounded cost and cannot block
//! others. Blocks are not hashed before sending; the receiver verifies them.

use std::{
    collections::{HashMap, HashSet, VecDeque},
    hash::Hash,
};

use ourspace_protocol::dag::{BlockSource, Cid};

use super::{
    ledger::{Ledger, Wanted},
    limits::Limits,
    message::{Entry, Message, Name, Payload},
};
use crate::circuits::LARGEST_BLOCK;

/// A want-have for a block up to this size gets the block itself, as in Kubo: asking for it would
/// cost as much as sending it.
const SMALL_BLOCK_BYTES: usize = 1024;
/// Maximum wants per read job.
const WANTS_PER_READ: usize = 512;
/// Bytes after which a read stops and a message is sent.
const BATCH_BYTES: usize = 1024 * 1024;
/// Concurrent reads per peer, so that one batch is read while another is sent.
const READS_PER_PEER: usize = 2;

/// Input events for the server.
#[derive(Debug)]
pub(super) enum Input<P> {
    /// A wantlist update from a peer.
    Wants(P, Vec<Entry>, bool),
    /// A read is done.
    Read(Done<P>),
    /// This many block bytes were sent to the peer.
    Sent(P, usize),
    /// Whether all connections to the peer are limited circuits. It then gets one block in each
    /// message, and no large ones: a message that the relay cuts off is lost whole.
    Limited(P, bool),
    /// The peer disconnected.
    Gone(P),
}

/// A batch of wants to look up on a blocking thread.
#[derive(Debug)]
pub(super) struct Job<P> {
    pub(super) peer: P,
    /// The peer's generation, since it may reconnect while the job runs.
    visit: u64,
    wants: Vec<Wanted>,
    /// The job stops after reading this many bytes.
    fill: usize,
    /// Bytes of the largest block that is sent.
    largest: usize,
}

/// The result of a job.
#[derive(Debug)]
pub(super) struct Done<P> {
    peer: P,
    visit: u64,
    answer: Message,
    bytes: usize,
    wants: Vec<Wanted>,
    looked_up: usize,
    absent: usize,
    failures: u64,
}

impl<P> Job<P> {
    /// Looks up wants until the message is full. A read error counts as an absent block.
    pub(super) fn run(self, source: &dyn BlockSource) -> Done<P> {
        let mut done = Done {
            peer: self.peer,
            visit: self.visit,
            answer: Message::default(),
            bytes: 0,
            wants: self.wants,
            looked_up: 0,
            absent: 0,
            failures: 0,
        };
        for wanted in &done.wants {
            if done.bytes >= self.fill {
                break;
            }
            done.looked_up += 1;
            let found = find(source, wanted).unwrap_or_else(|_| {
                done.failures += 1;
                Found::Absent
            });
            let found = match found {
                Found::Bytes(data) if data.len() > self.largest => Found::Absent,
                found => found,
            };
            done.absent += usize::from(matches!(found, Found::Absent));
            let name = wanted.name.clone();
            match (found, &name) {
                (Found::Bytes(data), Name::Known { cid, v0 }) => {
                    done.bytes += data.len();
                    done.answer.blocks.push(Payload {
                        codec: cid.codec(),
                        v0: *v0,
                        data: data.into(),
                    });
                }
                (Found::Here, _) => done.answer.presences.push((name, true)),
                (Found::Absent, _) if wanted.say_no => {
                    done.answer.presences.push((name, false));
                }
                _ => {}
            }
        }
        done
    }
}

enum Found {
    Bytes(Vec<u8>),
    Here,
    Absent,
}

fn find(
    source: &dyn BlockSource,
    wanted: &Wanted,
) -> Result<Found, ourspace_protocol::dag::SourceError> {
    let Name::Known { cid, .. } = &wanted.name else {
        return Ok(Found::Absent);
    };
    let bytes = |cid: &Cid| Ok(source.get(cid)?.map_or(Found::Absent, Found::Bytes));
    if wanted.bytes {
        return bytes(cid);
    }
    match source.length(cid)? {
        None => Ok(Found::Absent),
        Some(length) if length <= SMALL_BLOCK_BYTES => bytes(cid),
        Some(_) => Ok(Found::Here),
    }
}

/// Actions for the caller to perform.
#[derive(Debug)]
pub(super) enum Effect<P> {
    /// Run this job and report its result.
    Read(Job<P>),
    /// Send this message, and report its block bytes once sent.
    Send(P, Message, usize),
    /// This many of a peer's wants were for absent blocks.
    Absent(P, usize),
}

/// Server statistics for node operators.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Served {
    /// Blocks sent.
    pub blocks: u64,
    /// Bytes of blocks sent.
    pub bytes: u64,
    /// Wants dropped for exceeding the per-peer limit.
    pub left_out: u64,
    /// Failed reads from the block source.
    pub failures: u64,
}

#[derive(Debug, Default)]
struct Peer {
    ledger: Ledger,
    /// Bytes read or reserved to be read, and not yet sent.
    under_way: usize,
    reads: usize,
    /// Whether the peer is in the round-robin queue.
    in_line: bool,
    visit: u64,
    /// Estimated number of wants that fill a message.
    wants_of_a_read: usize,
}

/// The serving state of all peers.
#[derive(Debug)]
pub(super) struct Server<P> {
    limits: Limits,
    peers: HashMap<P, Peer>,
    limited: HashSet<P>,
    line: VecDeque<P>,
    reads: usize,
    under_way: usize,
    visits: u64,
    served: Served,
}

impl<P: Copy + Eq + Hash> Server<P> {
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            limits,
            peers: HashMap::new(),
            limited: HashSet::new(),
            line: VecDeque::new(),
            reads: 0,
            under_way: 0,
            visits: 0,
            served: Served::default(),
        }
    }

    pub(super) fn served(&self) -> Served {
        self.served
    }

    /// Counts wants that were dropped before reaching the server.
    pub(super) fn count_left_out(&mut self, wants: usize) {
        self.served.left_out += wants as u64;
    }

    pub(super) fn handle(&mut self, input: Input<P>) -> Vec<Effect<P>> {
        let mut effects = Vec::new();
        match input {
            Input::Wants(peer, entries, full) => {
                let most = self.limits.wants_of_a_peer;
                let visits = &mut self.visits;
                let state = self.peers.entry(peer).or_insert_with(|| {
                    *visits += 1;
                    Peer {
                        visit: *visits,
                        wants_of_a_read: 16,
                        ..Peer::default()
                    }
                });
                self.served.left_out += state.ledger.take_in(entries, full, most);
                self.line_up(peer);
            }
            Input::Read(done) => self.read(done, &mut effects),
            Input::Sent(peer, bytes) => self.sent(peer, bytes),
            Input::Limited(peer, true) => drop(self.limited.insert(peer)),
            Input::Limited(peer, false) => drop(self.limited.remove(&peer)),
            Input::Gone(peer) => {
                self.limited.remove(&peer);
                if let Some(gone) = self.peers.remove(&peer) {
                    self.under_way -= gone.under_way;
                }
            }
        }
        self.start_reads(&mut effects);
        effects
    }

    fn read(&mut self, done: Done<P>, effects: &mut Vec<Effect<P>>) {
        self.reads -= 1;
        self.served.failures += done.failures;
        let there = self.peers.get_mut(&done.peer);
        let Some(peer) = there.filter(|peer| peer.visit == done.visit) else {
            return;
        };
        peer.reads -= 1;
        let reserved = BATCH_BYTES;
        peer.under_way = peer.under_way + done.bytes - reserved;
        self.under_way = self.under_way + done.bytes - reserved;
        let fill = BATCH_BYTES.saturating_mul(done.looked_up);
        if let Some(wants) = fill.checked_div(done.bytes) {
            peer.wants_of_a_read = wants.clamp(1, WANTS_PER_READ);
        }
        peer.ledger.give_back(done.wants, done.looked_up);
        self.served.blocks += done.answer.blocks.len() as u64;
        self.served.bytes += done.bytes as u64;
        if done.absent > 0 {
            effects.push(Effect::Absent(done.peer, done.absent));
        }
        if !done.answer.is_empty() {
            effects.push(Effect::Send(done.peer, done.answer, done.bytes));
        }
        self.line_up(done.peer);
    }

    fn sent(&mut self, peer: P, bytes: usize) {
        if let Some(state) = self.peers.get_mut(&peer) {
            // Bytes reserved for reads cannot have been sent yet.
            let left = state.under_way.saturating_sub(state.reads * BATCH_BYTES);
            let bytes = bytes.min(left);
            state.under_way -= bytes;
            self.under_way -= bytes;
            self.line_up(peer);
        }
    }

    /// Enqueues a peer that has wants and is within its limits.
    fn line_up(&mut self, peer: P) {
        let Some(state) = self.peers.get_mut(&peer) else {
            return;
        };
        if state.ledger.is_empty() && state.reads == 0 && state.under_way == 0 {
            self.peers.remove(&peer);
            return;
        }
        let may = state.reads < READS_PER_PEER && state.under_way < self.limits.bytes_to_a_peer;
        if may && !state.in_line && !state.ledger.is_empty() {
            state.in_line = true;
            self.line.push_back(peer);
        }
    }

    fn start_reads(&mut self, effects: &mut Vec<Effect<P>>) {
        let mut passed_over = 0;
        while self.reads < self.limits.reads && passed_over < self.line.len() {
            let Some(peer) = self.line.pop_front() else {
                return;
            };
            let Some(state) = self.peers.get_mut(&peer) else {
                continue;
            };
            // At the global limit, peers with nothing in flight are still served.
            let full = self.under_way >= self.limits.bytes_to_all;
            if full && state.under_way > 0 {
                self.line.push_back(peer);
                passed_over += 1;
                continue;
            }
            state.in_line = false;
            let wants = state.ledger.take_out(state.wants_of_a_read);
            if wants.is_empty() {
                continue;
            }
            state.reads += 1;
            state.under_way += BATCH_BYTES;
            self.reads += 1;
            self.under_way += BATCH_BYTES;
            let limited = self.limited.contains(&peer);
            let fill = if full || limited { 1 } else { BATCH_BYTES };
            effects.push(Effect::Read(Job {
                peer,
                visit: state.visit,
                wants,
                fill,
                largest: if limited { LARGEST_BLOCK } else { usize::MAX },
            }));
            self.line_up(peer);
        }
    }
}

#[cfg(test)]
mod tests;
