//! The running daemon, as the API sees it.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::ItemId,
    link::Address,
    seams::{BoxFuture, social::Social},
    time::Millis,
};

use crate::{
    account::access::Listeners,
    home::{autostart::Autostart, health::ServiceHealth},
    hosting::{HostCall, HostError, MirrorAddress},
    messages::{CallError, ChatStatus, Messenger},
    people::{
        contacts::{ContactError, Identifier, SearchState, Sighting},
        preview::{Depth, Preview, PreviewError, Previews},
    },
    sync::{
        connectivity::Connectivity,
        discovery::Discovery,
        gittorrent::{GitTorrentError, Magnet},
        network::{EventBus, Playing, Transfer},
        services::Services,
        webfeeds::Linked,
    },
};

/// Why the daemon should look at the store again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wake {
    /// Something was published, or a follow changed.
    Changed,
    /// There may be more to download from every followed feed.
    Resync,
    /// Content was purged and must not be served any more.
    Purged,
}

/// The clock and the network behind a [`Node`](crate::handle::Node). The defaults describe a node that is
/// not running. No method blocks, unless it says so.
pub trait Daemon: Send + Sync + 'static {
    /// The current time.
    fn now(&self) -> Millis;

    /// The time according to peers, if one has been connected in the last minute. This method blocks
    /// briefly.
    fn peer_time(&self) -> Option<Millis> {
        None
    }

    /// Sets the succession claims that peers are told, and returns theirs. This method blocks briefly.
    fn exchange_successions(&self, _own: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
        Vec::new()
    }

    /// Reports a change in the store.
    fn wake(&self, _why: Wake) {}

    /// Ends the daemon's long-lived reads, which keep the database's log from being emptied. This
    /// method blocks briefly, and the caller must not hold the write lock.
    fn release_snapshots(&self) {}

    /// Looks up an account's newest records, also at these web hosts, and syncs its feed.
    fn find(&self, _account: Account, _locations: Vec<String>) {}

    /// Fetches the replies to a post that its author's mailbox may lack. This method blocks for at most `wait`, and the fetch goes on.
    fn sync_thread(&self, _account: Account, _post: ItemId, _wait: Duration) {}

    /// Dials those addresses of an invite link that are safe to dial.
    fn dial(&self, _peers: Vec<Address>) {}

    /// Streams a file of a feed that is not stored yet, given its path, CID and size. `None` if
    /// no peer has it.
    fn stream<'a>(
        &'a self,
        _account: Account,
        _path: &'a str,
        _file: (Cid, u64),
    ) -> BoxFuture<'a, Option<Playing>> {
        Box::pin(async { None })
    }

    /// Fetches the title, description and image of a web page.
    fn link_preview<'a>(&'a self, _url: &'a str) -> BoxFuture<'a, Option<Linked>> {
        Box::pin(async { None })
    }

    /// Addresses, peers and transfers.
    fn network(&self) -> BoxFuture<'_, Option<NetworkView>> {
        Box::pin(async { None })
    }

    /// How the node is reached, and which hosts it contacts.
    fn connectivity(&self) -> BoxFuture<'_, Connectivity> {
        Box::pin(async { Connectivity::default() })
    }

    /// The searches for followed accounts.
    fn discovery(&self) -> Option<&Discovery> {
        None
    }

    /// Starts the demo accounts' nodes on loopback and connects to them. The error is for users.
    fn start_demo(&self) -> BoxFuture<'_, Result<Vec<Account>, String>> {
        Box::pin(async { Err("the data directory is read-only".to_owned()) })
    }

    /// Asks a demo account to reply to a post.
    fn request_demo_reply(&self, _account: Account, _post: ItemId) {}

    /// The link that signs in to a demo account's app, on this computer.
    fn demo_link(&self) -> Option<String> {
        None
    }

    /// Stops the demo accounts' nodes.
    fn stop_demo(&self) {}

    /// Starts or stops the public web server, and returns its port. The error is for users.
    fn set_public_server(&self, _on: bool) -> BoxFuture<'_, Result<Option<u16>, String>> {
        Box::pin(async { Ok(None) })
    }

    /// Starts and stops the listeners for phones as the switches say, and describes them. `None`
    /// if the node does not run. This method blocks briefly.
    fn phone_listeners(&self) -> Option<Listeners> {
        None
    }

    /// The service that would start this node at login, with the options that it runs with.
    fn autostart(&self) -> Option<&Autostart> {
        None
    }

    /// The state of each background service. This method blocks briefly.
    fn health(&self) -> Vec<ServiceHealth> {
        Vec::new()
    }

    /// Shuts the node down.
    fn stop(&self) {}

    /// Asks the program to stop the node and start it again.
    fn restart(&self) {}

    /// Starts or stops Tor.
    fn set_tor(&self, _on: bool) {}

    /// Starts or stops seeding over GitTorrent. This method blocks briefly.
    fn set_gittorrent(&self, _on: bool) {}

    /// Magnet links for a feed, or for a post's attachments. This method blocks.
    ///
    /// # Errors
    /// [`GitTorrentError::Off`] if the node does not seed.
    fn magnets(&self, _of: Account, _post: Option<ItemId>) -> Result<Vec<Magnet>, GitTorrentError> {
        Err(GitTorrentError::Off)
    }

    /// The condition of the background search for contacts.
    fn contact_search_state(&self) -> SearchState {
        SearchState::Stopped
    }

    /// Looks up one email address or phone number. This method blocks.
    fn search_contact(&self, _identifier: &Identifier) -> Result<Vec<Sighting>, ContactError> {
        Err(ContactError::NotRunning)
    }

    /// The cache of previews, if it is in this process.
    fn previews(&self) -> Option<&Arc<Previews>> {
        None
    }

    /// Fetches a preview of an account. This method blocks.
    fn preview(&self, _account: Account, _depth: Depth) -> Result<Arc<Preview>, PreviewError> {
        Err(PreviewError::NotRunning)
    }

    /// Fetches the display names of accounts that are not followed. This method blocks briefly.
    fn display_names(&self, _accounts: &[Account]) -> BTreeMap<Account, String> {
        BTreeMap::new()
    }

    /// The port of the public web server, while it runs.
    fn public_port(&self) -> Option<u16> {
        None
    }

    /// The adapters for payments and names.
    fn services(&self) -> Option<&Services> {
        None
    }

    /// The adapter for Bluesky, Mastodon and Nostr.
    fn social(&self) -> Option<&dyn Social> {
        None
    }

    /// The message service, if it runs in this process.
    fn messenger(&self) -> Option<&Messenger> {
        None
    }

    /// The Tox client and the presence of contacts.
    fn chat_status(&self) -> ChatStatus {
        self.messenger().map(Messenger::status).unwrap_or_default()
    }

    /// Declines or ends the current call. This method blocks briefly.
    ///
    /// # Errors
    /// [`CallError::NoCall`] if there is none.
    fn hang_up(&self) -> Result<(), CallError> {
        self.messenger()
            .map_or(Err(CallError::NoCall), Messenger::hang_up)
    }

    /// Handles a request for always-on mirrors or phone alerts. This method blocks.
    ///
    /// # Errors
    /// [`HostError::NotRunning`].
    fn host_call(&self, _call: HostCall) -> Result<serde_json::Value, HostError> {
        Err(HostError::NotRunning)
    }

    /// Opens a holder's stream of frames. The channel closes when that ends or fails.
    fn subscribe(
        &self,
        _holder: MirrorAddress,
        _request: Vec<u8>,
    ) -> BoxFuture<'_, tokio::sync::mpsc::Receiver<Vec<u8>>> {
        Box::pin(async { tokio::sync::mpsc::channel(1).1 })
    }

    /// Sends a request to a mirror from a daemon without threads, which cannot block. Once the future has been polled, the
    /// request is sent even if it is dropped.
    fn host_request(&self, call: HostCall) -> BoxFuture<'_, Result<serde_json::Value, HostError>> {
        Box::pin(async { self.host_call(call) })
    }

    /// The daemon's events.
    fn events(&self) -> Option<&EventBus> {
        None
    }
}

/// The network state of a running node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkView {
    /// The node's multiaddrs, with its peer ID.
    pub listen: Vec<String>,
    /// The invite link.
    pub link: String,
    /// Connected peers.
    pub peers: Vec<PeerView>,
    /// Downloads per account since the node started.
    pub transfers: BTreeMap<Account, Transfer>,
}

/// A connected peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerView {
    /// Its multiaddr.
    pub address: String,
    /// The agent version that it reports.
    pub agent: String,
    /// Whether it speaks the OurSpace protocols, and not only those of IPFS.
    pub ourspace: bool,
    /// Whether the connection goes through a relay.
    pub relayed: bool,
    /// How many accounts both nodes follow publicly.
    pub overlap: usize,
}
