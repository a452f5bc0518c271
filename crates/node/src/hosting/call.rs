//! What mirrors and alerts need from the running node.

use std::{fmt, time::Duration};

use ourspace_protocol::{account::Account, host::Blob};
use serde::{Deserialize, Serialize};

/// A request to the daemon. Each names the type of its JSON response.
#[derive(Clone, Serialize, Deserialize)]
pub enum HostCall {
    /// Returns [`NodeAddresses`].
    Addresses,
    /// Sends a request to a mirror, and returns its response or null.
    Send {
        /// The mirror's peer ID.
        peer: String,
        /// The addresses in its pairing code.
        trusted: Vec<String>,
        /// Those in its last response.
        reported: Vec<String>,
        /// The signed request.
        request: Vec<u8>,
    },
    /// Posts [`ALERT_TEXT`](super::ALERT_TEXT), and returns null or the cause of the failure.
    Alert {
        /// The topic's URL.
        url: String,
        /// Whether the host may be on a private network.
        private: bool,
    },
    /// Returns [`HttpsCheck`](super::view::HttpsCheck).
    CheckHttps,
    /// Returns what the TURN server does, as a `Result` of two texts, or null if there is none.
    CheckTurn,
    /// Posts a Web Push message, and returns a [`PushResponse`] or the cause of the failure, as a `Result`.
    Push {
        url: String,
        private: bool,
        authorization: String,
        body: Vec<u8>,
    },
    /// Hides a node that is about to pair with its first mirror, or ends that. Returns null.
    ExpectMirror(bool),
    /// Looks for more peers that keep an account's feed, and returns the IDs of those that are connected.
    Providers(Account),
    /// Returns the peer ID of the mirror at an HTTPS origin.
    PeerAt(String),
    /// Tells a peer that the mirror subscribes to these accounts, and returns null.
    Offer(String, Vec<Account>),
    /// Asks the peers within reach for the user's records, and has the node fetch what is new. Returns whether
    /// one of the witnesses has answered, or null if it has not asked.
    OwnRecords(Witnesses),
    /// Sends an encoded call to a mirror, and returns its reply or null.
    Call {
        mirror: MirrorAddress,
        request: Blob,
        timeout: Duration,
    },
    /// Sends encoded calls about a community to several holders at once, and returns each one's response or null. Once
    /// one that has the community has replied, each of the others gets only the time beside it.
    CallHolders {
        holders: Vec<(MirrorAddress, Blob, Duration)>,
        timeout: Duration,
    },
    /// Returns the small file at a URL that the user has supplied, as a `Blob`.
    Fetch(String),
}

/// What a push service has answered.
#[derive(Debug, Serialize, Deserialize)]
pub struct PushResponse {
    /// The HTTP status.
    pub status: u16,
    /// Its `Retry-After` header.
    pub retry_after: Option<Duration>,
    /// Its body, which may name the cause of a failure.
    pub text: String,
}

/// The nodes that would know of a change by another device of the user's.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Witnesses {
    /// The user's mirrors.
    pub mirrors: Vec<MirrorAddress>,
    /// The peer IDs of the other devices.
    pub devices: Vec<String>,
    /// Whether to ask only if the node has just started.
    pub only_at_startup: bool,
    /// The peer IDs of the devices that are being revoked, whose answers do not count.
    pub excluded: Vec<String>,
}

/// The best source that has answered [`HostCall::OwnRecords`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answered {
    Nobody,
    Follower,
    /// One of the user's mirrors or devices.
    Witness,
}

/// Where a mirror is, as in [`HostCall::Send`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MirrorAddress {
    /// Its peer ID.
    pub peer: String,
    /// The addresses in its pairing code.
    pub trusted: Vec<String>,
    /// Those in its last response.
    pub reported: Vec<String>,
}

impl fmt::Debug for HostCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HostCall").finish_non_exhaustive()
    }
}

/// Where a node is, and who is connected to it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NodeAddresses {
    /// Its peer ID.
    pub peer: String,
    /// Its multiaddrs, the best first.
    pub addresses: Vec<String>,
    /// The IDs of the connected peers.
    pub connected: Vec<String>,
    /// Whether all its direct connections beyond the local network are WebSockets.
    #[serde(default)]
    pub websocket_only: bool,
    /// Its computer's address in a private network.
    #[serde(default)]
    pub lan_address: Option<std::net::IpAddr>,
    /// Its HTTPS server.
    pub https: Option<super::view::HttpsStatus>,
}
