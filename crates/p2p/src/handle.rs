//! The cheaply cloneable handle to a node.

use std::{net::SocketAddr, sync::Arc};

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    contact::DhtKey,
    heads::Heads,
    link::{self, Address},
    message::Mail,
    onion::Onion,
    record::SignedRecord,
    seams::{
        BoxFuture, Candidate, ContactLookup, Member, Presence, Privacy, Push, Session, Stream,
        Transport,
    },
    time::Millis,
    verify::Verified,
};
use tokio::{
    runtime::Handle,
    sync::{
        mpsc::{self, error::TrySendError},
        oneshot, watch,
    },
};

use crate::{
    NodeError, bitswap,
    internet::{Connectivity, Searched},
    ranges,
    status::Status,
    tor_transport::Inbound,
};

/// Capacity of a lookup's result channel.
pub(crate) const FOUND: usize = 64;

/// The source that a lookup queries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LookupSource {
    /// The DHT.
    Dht,
    /// Connected peers that follow the account.
    Swarm,
}

/// Parameters for joining an account's swarm.
#[derive(Debug)]
pub(crate) struct Join {
    pub(crate) heads: Heads,
    pub(crate) own: bool,
    /// Whether the node announces itself as a provider.
    pub(crate) provide: bool,
    pub(crate) is_guarded: bool,
}

/// A request to the event loop.
#[derive(Debug)]
pub(crate) enum Command {
    Join(Account, Join),
    Leave(Account),
    Publish(Arc<Announcement>),
    Learnt(Arc<Announcement>),
    Older(Account, Box<Option<Verified<SignedRecord>>>),
    Acknowledge(Account, Vec<Verified<SignedRecord>>),
    Privacy(Box<Privacy>),
    Count(&'static str),
    Put(Account, oneshot::Sender<Stored>),
    Resolve(Account, LookupSource, mpsc::Sender<Candidate>),
    Providers(u64, Option<Account>),
    /// Dials an address from an untrusted record.
    Meet(String),
    Dial(String, oneshot::Sender<Result<(), NodeError>>),
    HangUp(String),
    Resume,
    Status(oneshot::Sender<Status>),
    Connectivity(oneshot::Sender<Connectivity>),
    Presence(oneshot::Sender<Presence>),
    SearchIpfs(Option<Account>, oneshot::Sender<Option<Searched>>),
    LimitedMirrors(Account, oneshot::Sender<Vec<PeerId>>),
    Range(PeerId, ranges::Request, oneshot::Sender<ranges::Response>),
    Post(Post),
    Tor(TorCommand),
    Host(HostCommand),
    GitTorrent(GitTorrentCommand),
    Contact(ContactCommand),
    Successions(Vec<Vec<u8>>, oneshot::Sender<Vec<Vec<u8>>>),
    Time(oneshot::Sender<Option<Millis>>),
}

/// A request to an always-on mirror: the sender's peer ID, the message, and where to respond.
pub(crate) type HostRequest = (String, Vec<u8>, oneshot::Sender<Vec<u8>>);

/// A peer ID, its subscription, and where to push frames.
pub(crate) type Subscriber = (String, Vec<u8>, mpsc::Sender<Vec<u8>>);

/// Commands for always-on mirrors. [`crate::host_handle`] describes them.
#[derive(Debug)]
pub(crate) enum HostCommand {
    Serve(mpsc::Sender<HostRequest>),
    ServeSubscribers(mpsc::Sender<Subscriber>),
    Subscribe {
        holder: PeerId,
        trusted: Vec<String>,
        reported: Vec<String>,
        request: Vec<u8>,
        frames: mpsc::Sender<Vec<u8>>,
    },
    Offer(PeerId, Vec<Account>),
    ExpectMirror(bool),
    Ask(PeerId, Account, mpsc::Sender<Candidate>),
    Send {
        mirror: PeerId,
        trusted: Vec<String>,
        reported: Vec<String>,
        request: Vec<u8>,
        response: oneshot::Sender<Vec<u8>>,
    },
}

/// A query of the contact DHT.
#[derive(Debug)]
pub(crate) enum ContactCommand {
    Get(DhtKey, oneshot::Sender<ContactLookup>),
    Put(DhtKey, Vec<u8>, oneshot::Sender<usize>),
}

/// What a node is asked to do for GitTorrent.
#[derive(Debug)]
pub(crate) enum GitTorrentCommand {
    SetPort(u16),
    Find(Account, mpsc::Sender<SocketAddr>),
}

/// What a node is asked to do with Tor.
#[derive(Debug)]
pub(crate) enum TorCommand {
    SetOnion(Option<Onion>),
    Accept(Inbound),
    /// Connects to the node behind an onion service, and says whether that worked.
    Connect(Onion, Option<oneshot::Sender<bool>>),
}

/// Commands for notice delivery.
#[derive(Debug)]
pub(crate) enum Post {
    Members(Account, oneshot::Sender<Vec<Member>>),
    Recipients(Account, oneshot::Sender<Vec<Member>>),
    Holders(Account, Vec<String>, oneshot::Sender<Vec<Member>>),
    Mirrors(oneshot::Sender<Vec<Member>>),
    RequestThread(PeerId, Vec<u8>, oneshot::Sender<Vec<u8>>),
    ServeThreads(mpsc::Sender<HostRequest>),
    SeekMembers(Account),
    SeekSenders(Account),
    Word(Account, bool),
    Send(String, Mail),
    Fault(String, &'static str),
}

/// The result of storing a DHT entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stored {
    /// Nodes that now store it.
    pub holders: usize,
    /// Nodes that were asked to store it.
    pub asked: usize,
}

/// An event emitted by a node.
#[derive(Clone, Debug)]
pub enum Event {
    /// An announcement of a joined account, verified but not applied. It has no delta if its source
    /// carries none.
    News {
        /// The announcement.
        news: Arc<Announcement>,
        /// The sender's peer ID.
        from: String,
    },
    /// A peer has the tree of this record of the user's.
    Acknowledged(Box<Verified<SignedRecord>>),
    /// An unverified mailbox message.
    Mail {
        /// The sender's peer ID.
        from: String,
        /// An opaque ID of the sender's IP prefix.
        origin: u64,
        /// The message.
        mail: Mail,
    },
    /// A peer holds the mailboxes of accounts that this node follows publicly, or whose swarm
    /// members it is looking up.
    Met {
        /// The peer ID.
        peer: String,
        /// The owners of the mailboxes.
        accounts: Vec<Account>,
    },
}

/// A handle to a running node.
#[derive(Clone, Debug)]
pub struct Node {
    commands: mpsc::Sender<Command>,
    bitswap: bitswap::Handle,
    changes: watch::Receiver<()>,
    pub(crate) own: Arc<str>,
}

impl Node {
    pub(crate) fn new(
        commands: mpsc::Sender<Command>,
        bitswap: bitswap::Handle,
        changes: watch::Receiver<()>,
        own: &PeerId,
    ) -> Self {
        Self {
            commands,
            bitswap,
            changes,
            own: own.to_string().into(),
        }
    }

    /// Signals that the peers, their subscriptions or the node's addresses may have changed.
    #[must_use]
    pub fn changes(&self) -> watch::Receiver<()> {
        self.changes.clone()
    }

    /// Reports that the computer has slept for longer than connections survive. The node redials its
    /// peers and searches for a UPnP gateway.
    pub async fn resume(&self) {
        // A stopped node has no connections.
        drop(self.ask(Command::Resume).await);
    }

    pub(crate) async fn ask(&self, command: Command) -> Result<(), NodeError> {
        let sent = self.commands.send(command).await;
        sent.map_err(|_| NodeError::Stopped)
    }

    /// Sends a command and waits for its answer.
    pub(crate) async fn call<T>(
        &self,
        command: impl FnOnce(oneshot::Sender<T>) -> Command,
    ) -> Result<T, NodeError> {
        let (tell, told) = oneshot::channel();
        self.ask(command(tell)).await?;
        told.await.map_err(|_| NodeError::Stopped)
    }

    /// Sends a command, dropping it if the node has stopped.
    pub(crate) fn quietly(&self, command: Command) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            if self.ask(command).await.is_err() {
                tracing::debug!("the node has stopped");
            }
        })
    }

    /// Stores a joined account's newest records in the DHT. Waits for the slowest node contacted.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn put(&self, account: Account) -> Result<Stored, NodeError> {
        self.call(|tell| Command::Put(account, tell)).await
    }

    /// Connects to a node.
    ///
    /// # Errors
    /// [`NodeError::Address`], [`NodeError::Stopped`].
    pub async fn dial(&self, address: String) -> Result<(), NodeError> {
        self.call(|tell| Command::Dial(address, tell)).await?
    }

    /// Listens on and advertises an onion address, and dials those of others. `None` ends that.
    /// It has no effect without [`Internet::tor`](crate::Internet::tor).
    pub async fn set_onion(&self, onion: Option<Onion>) {
        self.quietly(Command::Tor(TorCommand::SetOnion(onion)))
            .await;
    }

    /// Sets the GitTorrent port that peers are told; zero for none.
    pub async fn set_gittorrent_port(&self, port: u16) {
        self.quietly(Command::GitTorrent(GitTorrentCommand::SetPort(port)))
            .await;
    }

    /// Asks an account's directly connected mirrors for their GitTorrent addresses.
    pub async fn find_gittorrent(&self, account: Account, found: mpsc::Sender<SocketAddr>) {
        self.quietly(Command::GitTorrent(GitTorrentCommand::Find(account, found)))
            .await;
    }

    /// Takes a stream that came to the peer port of the onion service.
    pub async fn accept_onion(&self, stream: Box<dyn Stream>) {
        self.quietly(Command::Tor(TorCommand::Accept(Inbound(stream))))
            .await;
    }

    /// Connects to the node behind an onion service, unless it is connected, and says whether it is.
    pub async fn connect_onion(&self, onion: Onion) -> bool {
        let connected = self.call(|tell| Command::Tor(TorCommand::Connect(onion, Some(tell))));
        connected.await.unwrap_or(false)
    }

    /// Sets the succession claims that peers are told, and returns the unverified ones that connected
    /// peers have told.
    pub async fn exchange_successions(&self, own: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
        self.call(|tell| Command::Successions(own, tell))
            .await
            .unwrap_or_default()
    }

    /// The time according to the peers, if one has been connected in the last minute.
    pub async fn peer_time(&self) -> Option<Millis> {
        self.call(Command::Time).await.ok().flatten()
    }

    /// Disconnects a peer without penalty; it may reconnect.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn hang_up(&self, peer: String) -> Result<(), NodeError> {
        self.ask(Command::HangUp(peer)).await
    }

    /// Returns the node's status.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn status(&self) -> Result<Status, NodeError> {
        self.call(Command::Status).await
    }

    /// Reports the node's reachability and whether it has joined IPFS.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn connectivity(&self) -> Result<Connectivity, NodeError> {
        self.call(Command::Connectivity).await
    }

    /// Which OurSpace peers are connected, and which accounts they mirror.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn presence(&self) -> Result<Presence, NodeError> {
        self.call(Command::Presence).await
    }

    /// Searches the IPFS DHT for providers of an account's feed, or for any OurSpace nodes, and
    /// connects to them. Takes up to a minute. Returns `None` until the node has joined that DHT.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn search_ipfs(
        &self,
        account: Option<Account>,
    ) -> Result<Option<Searched>, NodeError> {
        self.call(|tell| Command::SearchIpfs(account, tell)).await
    }

    /// The mirrors of an account that are connected through limited circuits only.
    pub(crate) async fn limited_mirrors(&self, account: Account) -> Vec<PeerId> {
        let mirrors = self.call(|tell| Command::LimitedMirrors(account, tell));
        mirrors.await.unwrap_or_default()
    }

    /// Requests a range of a block; none if the connection failed.
    pub(crate) async fn range(
        &self,
        peer: PeerId,
        request: ranges::Request,
    ) -> Option<ranges::Response> {
        let response = self.call(|tell| Command::Range(peer, request, tell));
        response.await.ok()
    }

    /// Opens a bitswap session. The peers that follow the account are asked, and nodes among the
    /// locations; where these do not have all, those that the DHT names.
    fn session(&self, account: Option<Account>, at: &[String], bulk: bool) -> Box<dyn Session> {
        let session = self.bitswap.open_session(&nodes(at), bulk);
        let command = Command::Providers(session.id(), account);
        // If the command queue is full, send from a background task.
        if let Err(TrySendError::Full(command)) = self.commands.try_send(command)
            && let Ok(runtime) = Handle::try_current()
        {
            let commands = self.commands.clone();
            runtime.spawn(async move { commands.send(command).await });
        }
        Box::new(session)
    }
}

impl Push for Node {
    fn join(&self, account: Account, heads: Heads, own: bool) -> BoxFuture<'_, ()> {
        self.quietly(Command::Join(
            account,
            Join {
                heads,
                own,
                provide: true,
                is_guarded: false,
            },
        ))
    }

    fn subscribe(&self, account: Account, heads: Heads, is_guarded: bool) -> BoxFuture<'_, ()> {
        self.quietly(Command::Join(
            account,
            Join {
                heads,
                own: false,
                provide: false,
                is_guarded,
            },
        ))
    }

    fn leave(&self, account: Account) -> BoxFuture<'_, ()> {
        self.quietly(Command::Leave(account))
    }

    fn learnt(&self, announcement: Arc<Announcement>) -> BoxFuture<'_, ()> {
        self.quietly(Command::Learnt(announcement))
    }

    fn publish(&self, announcement: Arc<Announcement>) -> BoxFuture<'_, ()> {
        self.quietly(Command::Publish(announcement))
    }

    fn offer_older(
        &self,
        account: Account,
        record: Option<Verified<SignedRecord>>,
    ) -> BoxFuture<'_, ()> {
        self.quietly(Command::Older(account, Box::new(record)))
    }

    fn acknowledge(
        &self,
        account: Account,
        records: Vec<Verified<SignedRecord>>,
    ) -> BoxFuture<'_, ()> {
        self.quietly(Command::Acknowledge(account, records))
    }

    fn count(&self, what: &'static str) -> BoxFuture<'_, ()> {
        self.quietly(Command::Count(what))
    }
}

impl Transport for Node {
    fn name(&self) -> &'static str {
        "ipfs"
    }

    fn open(&self, account: Option<Account>, locations: &[String]) -> Box<dyn Session> {
        self.session(account, locations, false)
    }

    fn open_media(&self, account: Option<Account>, locations: &[String]) -> Box<dyn Session> {
        self.session(account, locations, true)
    }
}

/// The first few locations that are multiaddrs ending in a peer ID.
pub(crate) fn nodes(locations: &[String]) -> Vec<String> {
    let nodes = locations
        .iter()
        .filter(|one| one.parse::<Address>().is_ok());
    nodes.take(link::PEERS).cloned().collect()
}
