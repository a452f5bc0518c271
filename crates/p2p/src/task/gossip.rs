//! Gossip: sends and handles peer messages about records.
//!
//! Holds the push state machine, the newest records of publicly followed accounts, and pending
//! requests. It does no I/O: frames go in and actions come out.

mod access;
mod acks;
mod answers;
mod interests;
mod returns;

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{BuildHasher as _, RandomState},
    sync::Arc,
};

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    heads::{Heads, Insert},
    limits,
    machine::{
        push::{Effect, Input, Push},
        rng::Rng,
    },
    message::{
        Mail, Message, MessageError, Short, Topic, ack, proof,
        referral::{self, Referral},
        returned,
    },
    record::SignedRecord,
    seams::Candidate,
    time::Millis,
    verify::{Context, KnownGrants, Verified},
};
use tokio::sync::mpsc;

use crate::{behaviour::AGENT, dht::RowStore, handle::Event};

/// Maximum pending requests; the oldest is evicted.
const MAX_PENDING: usize = 512;

/// Actions for the event loop.
#[derive(Debug)]
pub(super) enum Action {
    /// Send a frame.
    Send(PeerId, Arc<[u8]>),
    /// Emit an event.
    Tell(Event),
    /// Report that a peer's clock or subscriptions have changed.
    PeerChanged,
    /// Update the feeds whose blocks a peer gets.
    Scope(PeerId),
    /// Handle a mailbox message.
    Mail(PeerId, Mail),
    /// Search for an account whose author is said to be back online.
    Returned(Account),
    /// Handle a request for other followers, or its response.
    Referral(PeerId, Referral),
    /// Record a protocol violation.
    Fault(PeerId, &'static str),
    /// Increment a counter.
    Count(&'static str),
    /// Record a peer's clock reading.
    Clock(PeerId, Millis),
    /// End all connections to a peer but the newest.
    EndOlder(PeerId),
}

/// A pending request.
#[derive(Debug)]
struct PendingRequest {
    peer: PeerId,
    accounts: BTreeSet<Account>,
    /// Receives every returned record. Without it, only followed accounts' records are used.
    found: Option<mpsc::Sender<Candidate>>,
}

/// Gossip state: the push state machine and the data that it needs.
#[derive(Debug)]
pub(super) struct Gossip {
    push: Push<PeerId>,
    pub(super) heads: BTreeMap<Account, Heads>,
    /// Records of older, locally stored trees, for accounts whose head trees are not stored.
    older: BTreeMap<Account, Verified<SignedRecord>>,
    /// Followed accounts, and accounts whose topic members are being looked up.
    watched: BTreeMap<Topic, Account>,
    /// Joined accounts for which this node is not a provider.
    pub(super) unlisted: BTreeSet<Account>,
    pub(super) access: access::Access,
    known: KnownGrants,
    questions: BTreeMap<u64, PendingRequest>,
    next: u64,
    /// Each peer's run ID, which changes when it restarts.
    runs: BTreeMap<PeerId, u64>,
    acks: acks::Acks,
    returns: returns::Returns,
    unannounced: interests::Unannounced,
    /// This node's run ID.
    run: u64,
}

impl Gossip {
    pub(super) fn new(node: PeerId, mut rng: Rng) -> Self {
        Self {
            push: Push::new(rng.roll()),
            heads: BTreeMap::new(),
            older: BTreeMap::new(),
            watched: BTreeMap::new(),
            unlisted: BTreeSet::new(),
            access: access::Access::new(node),
            known: KnownGrants::new(),
            questions: BTreeMap::new(),
            next: rng.roll() >> 32,
            runs: BTreeMap::new(),
            acks: acks::Acks::default(),
            returns: returns::Returns::default(),
            unannounced: interests::Unannounced::default(),
            run: RandomState::new().hash_one(()),
        }
    }

    /// The next timer deadline.
    pub(super) fn wake(&self) -> Option<Millis> {
        self.push
            .wake()
            .into_iter()
            .chain(self.unannounced.wake())
            .min()
    }

    /// The known heads of a followed account.
    pub(super) fn heads(&self, account: Account) -> Option<&Heads> {
        self.heads.get(&account)
    }

    /// The joined accounts that a peer follows too.
    pub(super) fn shared_accounts(&self, peer: PeerId) -> Vec<Account> {
        self.push.shared_accounts(peer)
    }

    /// The connected peers that follow an account too.
    pub(super) fn members(&self, account: Account) -> Vec<PeerId> {
        self.push.members(account)
    }

    /// Number of follows in common with a peer.
    pub(super) fn overlap(&self, peer: PeerId) -> usize {
        self.push.overlap(peer)
    }

    /// Peers that receive announcements by eager push.
    pub(super) fn branches(&self) -> BTreeSet<PeerId> {
        self.push.branches()
    }

    /// Handles a peer opening the protocol.
    pub(super) fn opened(&mut self, peer: PeerId, now: Millis) -> Vec<Action> {
        let mut out = self.input(Input::Connected(peer), now);
        out.extend(self.screen(peer, &Vec::from_iter(self.heads.keys().copied()), now));
        out.extend(self.introduce(peer, now));
        out.extend(self.announce_return(peer, now));
        out
    }

    /// Sends the greeting and this node's topic subscriptions.
    pub(super) fn introduce(&mut self, peer: PeerId, now: Millis) -> Vec<Action> {
        let mut out = vec![self.greet(peer, now)];
        out.extend(self.prove_again(peer));
        let mut topics = self.push.interests();
        topics.retain(|topic| self.concerns(peer, *topic));
        out.extend(interests::subscribe(peer, &topics));
        out
    }

    /// The first message on each connection.
    fn greet(&self, peer: PeerId, now: Millis) -> Action {
        let clock = now;
        let agent = AGENT.to_owned();
        let run = self.run;
        send(peer, &Message::Hello { clock, agent, run })
    }

    /// Handles a greeting. A changed run ID means that the peer restarted, so it has lost its state
    /// and its older connections are dead.
    fn hello(&mut self, peer: PeerId, clock: Millis, run: u64, now: Millis) -> Vec<Action> {
        let mut out = vec![Action::Clock(peer, clock)];
        let before = self.runs.insert(peer, run);
        if before.is_some_and(|before| before != run) {
            out.push(Action::EndOlder(peer));
            out.extend(self.forget(peer, now));
            self.runs.insert(peer, run);
            out.extend(self.opened(peer, now));
        }
        out
    }

    pub(super) fn closed(&mut self, peer: PeerId, now: Millis) -> Vec<Action> {
        self.runs.remove(&peer);
        self.forget(peer, now)
    }

    fn forget(&mut self, peer: PeerId, now: Millis) -> Vec<Action> {
        self.questions.retain(|_, question| question.peer != peer);
        self.returns.heard.remove(&peer);
        self.announce_orphans(peer);
        self.access.forget(peer);
        let mut out = self.input(Input::Gone(peer), now);
        out.push(Action::Scope(peer));
        out
    }

    pub(super) fn publish(&mut self, announcement: Arc<Announcement>, now: Millis) -> Vec<Action> {
        let record = announcement.record();
        if let Some(heads) = self.heads.get_mut(&record.record().account) {
            heads.insert(record.clone());
        }
        self.input(Input::Publish(announcement), now)
    }

    pub(super) fn awake(&mut self, now: Millis) -> Vec<Action> {
        let mut out = self.announce_joins(now);
        out.extend(self.input(Input::Wake, now));
        out
    }

    /// Ingests a record obtained outside the broadcast, if it is new and its account is followed.
    pub(super) fn learnt(
        &mut self,
        record: &Verified<SignedRecord>,
        from: PeerId,
        now: Millis,
    ) -> Vec<Action> {
        let account = record.record().account;
        let Some(heads) = self.heads.get_mut(&account) else {
            return Vec::new();
        };
        if heads.insert(record.clone()) != Insert::New {
            return Vec::new();
        }
        let Ok(announcement) = Announcement::of(record.clone(), None) else {
            return Vec::new();
        };
        let announcement = Arc::new(announcement);
        let mut out = vec![Action::Tell(Event::News {
            news: Arc::clone(&announcement),
            from: from.to_string(),
        })];
        out.extend(self.input(Input::Learnt(announcement), now));
        out
    }

    /// Ingests an announcement that the application obtained elsewhere.
    pub(super) fn take_in(&mut self, announcement: Arc<Announcement>, now: Millis) -> Vec<Action> {
        let account = announcement.record().record().account;
        let heads = self.heads.get_mut(&account);
        let new = heads.map(|heads| heads.insert(announcement.record().clone()));
        match new {
            Some(Insert::New) => self.input(Input::Learnt(announcement), now),
            _ => Vec::new(),
        }
    }

    /// Requests an account's newest records from its followers; `found` receives every record.
    pub(super) fn ask(
        &mut self,
        peers: &[PeerId],
        account: Account,
        found: &mpsc::Sender<Candidate>,
    ) -> Vec<Action> {
        let asks = peers.iter();
        asks.map(|peer| self.send_request(*peer, &[account], Some(found.clone())))
            .collect()
    }

    fn send_request(
        &mut self,
        peer: PeerId,
        accounts: &[Account],
        found: Option<mpsc::Sender<Candidate>>,
    ) -> Action {
        let id = self.next;
        self.next = self.next.wrapping_add(1);
        // A waiting caller needs all records, including known ones.
        let all = found.is_some();
        let known = |account: &Account| match self.heads.get(account) {
            Some(heads) if !all && self.is_visible(peer, *account) => Short::of_heads(heads),
            _ => Short([0; 8]),
        };
        let message = Message::Ask {
            id,
            accounts: accounts.iter().map(|one| (*one, known(one))).collect(),
        };
        let request = PendingRequest {
            peer,
            accounts: accounts.iter().copied().collect(),
            found,
        };
        self.questions.insert(id, request);
        if self.questions.len() > MAX_PENDING {
            self.questions.pop_first();
        }
        send(peer, &message)
    }

    /// Handles a received frame.
    pub(super) fn frame(
        &mut self,
        peer: PeerId,
        frame: &[u8],
        rows: &RowStore,
        now: Millis,
    ) -> Vec<Action> {
        let message = match Message::from_bytes(frame) {
            Ok(message) => message,
            Err(MessageError::Unknown(returned::KIND)) => return self.on_return(peer, frame, now),
            Err(MessageError::Unknown(ack::KIND)) => return self.on_ack(peer, frame, now),
            Err(MessageError::Unknown(proof::KIND)) => return self.on_proof(peer, frame, now),
            Err(MessageError::Unknown(referral::KIND)) => {
                let fault = Action::Fault(peer, "messages_malformed");
                return vec![
                    Referral::from_bytes(frame).map_or(fault, |one| Action::Referral(peer, one)),
                ];
            }
            Err(MessageError::Unknown(_)) => return vec![Action::Count("messages_unknown")],
            Err(_) => return vec![Action::Fault(peer, "messages_malformed")],
        };
        let mut out = self.announce_leaves(peer);
        if matches!(message, Message::Hello { .. } | Message::Interests { .. }) {
            out.push(Action::PeerChanged);
        }
        out.extend(match message {
            Message::Hello { clock, run, .. } => self.hello(peer, clock, run, now),
            Message::Interests { joined, left } => self.on_interests(peer, joined, left, now),
            Message::News { record, delta } => {
                self.on_announce(peer, &record, delta.as_deref(), now)
            }
            Message::Have(mut entries) => {
                entries.retain(|(topic, _)| self.is_topic_visible(peer, *topic));
                self.input(Input::Have { peer, entries }, now)
            }
            Message::Graft(mut entries) => {
                entries.retain(|(topic, _)| self.is_topic_visible(peer, *topic));
                self.input(Input::Graft { peer, entries }, now)
            }
            Message::Prune(topics) => self.input(Input::Prune { peer, topics }, now),
            Message::Sum(sum) => self.input(Input::Sum { peer, sum }, now),
            Message::Ask { id, accounts } => self.answer(peer, id, &accounts, rows),
            Message::Told { id, records, last } => self.on_response(peer, id, &records, last, now),
            Message::Mail(mail) => vec![Action::Mail(peer, mail)],
        });
        out
    }

    fn on_announce(
        &mut self,
        peer: PeerId,
        record: &[u8],
        delta: Option<&[u8]>,
        now: Millis,
    ) -> Vec<Action> {
        let context = Context {
            now,
            highest_epoch: 0,
        };
        let announcement = match Announcement::check(record, delta, context, &mut self.known) {
            Ok(announcement) => Arc::new(announcement),
            Err(error) if error.is_fault() => return vec![Action::Fault(peer, error.name())],
            Err(error) => return vec![Action::Count(error.name())],
        };
        let mut out = vec![Action::Count("news_received")];
        if !self.is_visible(peer, announcement.record().record().account) {
            return out;
        }
        out.extend(self.report_superseded(announcement.record(), peer));
        out.extend(self.input(
            Input::News {
                peer,
                news: announcement,
            },
            now,
        ));
        out
    }

    fn input(&mut self, input: Input<PeerId>, now: Millis) -> Vec<Action> {
        let effects = self.push.handle(input, now);
        let mut frames: BTreeMap<[u8; 32], Arc<[u8]>> = BTreeMap::new();
        let mut out = Vec::new();
        for effect in effects {
            match effect {
                Effect::News(peer, announcement) => {
                    let frame = frames
                        .entry(announcement.record().digest())
                        .or_insert_with(|| {
                            let record = announcement.record().get().to_bytes();
                            let delta = announcement.delta().map(<[u8]>::to_vec);
                            Message::News { record, delta }.to_bytes().into()
                        });
                    out.push(Action::Send(peer, Arc::clone(frame)));
                    out.push(Action::Count("news_sent"));
                }
                Effect::Send(peer, message) => out.push(send(peer, &message)),
                Effect::Deliver(peer, announcement) => {
                    if let Some(heads) = self.heads.get_mut(&announcement.record().record().account)
                    {
                        heads.insert(announcement.record().clone());
                    }
                    let from = peer.to_string();
                    out.push(Action::Tell(Event::News {
                        news: announcement,
                        from,
                    }));
                }
                Effect::Recall(peer, account, short) => {
                    out.extend(self.recall(peer, account, short));
                }
                Effect::Ask(peer, accounts) => {
                    for part in accounts.chunks(limits::ACCOUNTS_AT_ONCE) {
                        out.push(self.send_request(peer, part, None));
                    }
                }
            }
        }
        out
    }
}

fn send(peer: PeerId, message: &Message) -> Action {
    Action::Send(peer, message.to_bytes().into())
}
