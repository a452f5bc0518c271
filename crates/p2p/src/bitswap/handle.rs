//! The public Bitswap interface: a cloneable handle and sessions.

use std::{
    collections::{HashMap, HashSet},
    future::pending,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
};

use futures::{
    StreamExt as _,
    channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded},
};
use libp2p::{Multiaddr, PeerId, multiaddr};
use ourspace_protocol::{
    dag::Cid,
    seams::{Arrival, BoxFuture, Session, Want},
};

use super::{client::Id, server::Served, session::Figures};

/// A request from a handle to the `Behaviour`.
#[derive(Debug)]
pub(super) enum Command {
    Open(Id, Owner),
    Bulk(Id),
    Close(Id),
    Want(Id, Vec<Cid>, bool),
    Cancel(Id, Vec<Cid>),
    Providers(Id, Vec<(PeerId, Option<Multiaddr>)>),
    SearchOver(Id),
}

/// The destination of a session's blocks and statistics.
#[derive(Debug)]
pub(super) struct Owner {
    /// Each with whether it came through Tor.
    pub(super) arrivals: UnboundedSender<(Arrival, bool)>,
    pub(super) figures: Arc<Mutex<Figures>>,
}

/// Byte counters for one peer or for all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// Message bytes sent.
    pub sent: u64,
    /// Message bytes received.
    pub received: u64,
}

/// Statistics written by the `Behaviour` and read by handles.
#[derive(Debug, Default)]
pub(super) struct Board {
    pub(super) served: Served,
    pub(super) peers: HashMap<PeerId, Traffic>,
    /// Includes disconnected peers.
    pub(super) all: Traffic,
}

/// Opens sessions and reports statistics. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Handle {
    commands: UnboundedSender<Command>,
    next: Arc<AtomicU64>,
    board: Arc<Mutex<Board>>,
}

impl Handle {
    pub(super) fn new() -> (Self, UnboundedReceiver<Command>, Arc<Mutex<Board>>) {
        let (commands, received) = unbounded();
        let board = Arc::<Mutex<Board>>::default();
        let handle = Self {
            commands,
            next: Arc::default(),
            board: Arc::clone(&board),
        };
        (handle, received, board)
    }

    /// Opens a session with initial providers, each a peer ID or a multiaddr that ends in one.
    /// Invalid entries are ignored.
    #[must_use]
    pub fn open(&self, providers: &[String]) -> BitswapSession {
        self.open_session(providers, false)
    }

    /// The same; a `bulk` session does not use peers behind limited circuits.
    pub(crate) fn open_session(&self, providers: &[String], bulk: bool) -> BitswapSession {
        let id = self.next.fetch_add(1, Ordering::Relaxed);
        let (arrivals, received) = unbounded();
        let figures = Arc::<Mutex<Figures>>::default();
        let owner = Owner {
            arrivals,
            figures: Arc::clone(&figures),
        };
        self.tell(Command::Open(id, owner));
        if bulk {
            self.tell(Command::Bulk(id));
        }
        self.add_providers(id, providers);
        BitswapSession {
            id,
            handle: self.clone(),
            arrivals: received,
            through_tor: false,
            figures,
            wanted: HashSet::new(),
        }
    }

    /// Adds providers to a session and returns how many were valid.
    pub fn add_providers(&self, session: u64, providers: &[String]) -> usize {
        let providers: Vec<_> = providers.iter().filter_map(|text| provider(text)).collect();
        let count = providers.len();
        if count > 0 {
            self.tell(Command::Providers(session, providers));
        }
        count
    }

    /// Ends a session's provider lookup. Blocks without a provider are immediately reported
    /// missing.
    pub fn search_is_over(&self, session: u64) {
        self.tell(Command::SearchOver(session));
    }

    /// Server statistics.
    #[must_use]
    pub fn served(&self) -> Served {
        self.board().served
    }

    /// Traffic of each connected peer, by peer ID.
    #[must_use]
    pub fn traffic(&self) -> Vec<(String, Traffic)> {
        let board = self.board();
        let peers = board.peers.iter();
        peers
            .map(|(peer, traffic)| (peer.to_string(), *traffic))
            .collect()
    }

    /// Total traffic since startup.
    #[must_use]
    pub fn all_traffic(&self) -> Traffic {
        self.board().all
    }

    fn board(&self) -> std::sync::MutexGuard<'_, Board> {
        self.board.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ignores send errors: sessions detect shutdown themselves.
    fn tell(&self, command: Command) {
        drop(self.commands.unbounded_send(command));
    }
}

/// Parses a peer ID, or a multiaddr that ends in one.
fn provider(text: &str) -> Option<(PeerId, Option<Multiaddr>)> {
    if let Ok(peer) = text.parse() {
        return Some((peer, None));
    }
    let address: Multiaddr = text.parse().ok()?;
    match address.iter().last()? {
        multiaddr::Protocol::P2p(peer) => Some((peer, Some(address))),
        _ => None,
    }
}

/// The download of one tree from a set of peers. Dropping it cancels its wants.
#[derive(Debug)]
pub struct BitswapSession {
    id: Id,
    handle: Handle,
    arrivals: UnboundedReceiver<(Arrival, bool)>,
    through_tor: bool,
    figures: Arc<Mutex<Figures>>,
    wanted: HashSet<Cid>,
}

impl BitswapSession {
    /// The ID that identifies this session in events.
    #[must_use]
    pub fn id(&self) -> u64 {
        self.id
    }

    /// Adds providers and returns how many were valid.
    pub fn add_providers(&self, providers: &[String]) -> usize {
        self.handle.add_providers(self.id, providers)
    }

    /// Download statistics so far.
    #[must_use]
    pub fn figures(&self) -> Figures {
        *self.figures.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn ask(&mut self, wants: Vec<Want>, first: bool) {
        let cids: Vec<Cid> = wants.into_iter().map(|want| want.cid).collect();
        self.wanted.extend(&cids);
        self.handle.tell(Command::Want(self.id, cids, first));
    }
}

impl Session for BitswapSession {
    fn came_through_tor(&self) -> bool {
        self.through_tor
    }

    fn want(&mut self, wants: Vec<Want>) {
        self.ask(wants, false);
    }

    fn hurry(&mut self, wants: Vec<Want>) {
        self.ask(wants, true);
    }

    fn cancel(&mut self, cids: &[Cid]) {
        for cid in cids {
            self.wanted.remove(cid);
        }
        self.handle.tell(Command::Cancel(self.id, cids.to_vec()));
    }

    fn next(&mut self) -> BoxFuture<'_, Arrival> {
        Box::pin(async move {
            while let Some((arrival, tor)) = self.arrivals.next().await {
                self.through_tor = tor;
                let cid = match &arrival {
                    Arrival::Block(block) => block.cid(),
                    Arrival::Missing(cid) => *cid,
                };
                // Skip blocks that were canceled while in flight.
                if self.wanted.remove(&cid) {
                    return arrival;
                }
            }
            // The network has shut down, so no more blocks will arrive.
            match self.wanted.iter().next().copied() {
                Some(cid) => {
                    self.wanted.remove(&cid);
                    Arrival::Missing(cid)
                }
                None => pending().await,
            }
        })
    }
}

impl Drop for BitswapSession {
    fn drop(&mut self) {
        self.handle.tell(Command::Close(self.id));
    }
}
