//! The connectivity report behind `doctor`, the Network page and the API.
//!
//! `web::Explain` turns it into text.

use ourspace_protocol::{
    account::Account,
    link::{Address, Link},
    seams::is_public,
    time::Millis,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::sync::{
    discovery::Search, follows::FollowedView, gittorrent::GitTorrentView, tor::TorView,
};

/// How a running node reaches others and is reached.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Connectivity {
    /// How others reach it.
    pub reach: Reach,
    /// Whether it leaves announcing the account to its mirrors.
    #[serde(default)]
    pub hidden: bool,
    /// Why the last relay refused or dropped it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub relay_error: Option<String>,
    /// Configured external addresses at which probes do not reach it.
    pub failed_external_addresses: Vec<String>,
    /// The public IPFS DHT.
    pub ipfs: Dht,
    /// BitTorrent's Mainline DHT.
    pub mainline: Dht,
    /// Tor.
    #[serde(default)]
    pub tor: TorView,
    /// GitTorrent.
    #[serde(default)]
    pub gittorrent: GitTorrentView,
    /// All third parties that the node contacts with its current options.
    pub third_parties: Vec<ThirdParty>,
    /// Followed accounts that are being searched for.
    pub searches: Vec<Search>,
    /// Followed accounts whose only mirrors are behind relays that carry no media.
    pub media_waiting: Vec<Account>,
}

/// How others reach a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Reach {
    /// No node runs.
    #[default]
    Offline,
    /// It listens on loopback only.
    Local,
    /// Through Tor alone.
    Tor,
    /// Anybody can dial it.
    Direct,
    /// Through a public relay, then by hole punching.
    Relayed,
    /// Only over IPv6.
    Ipv6Only,
    /// It has no relay, and nobody has probed it yet.
    Unknown,
    /// It has no relay, and probes have failed.
    Unreachable,
}

impl Reach {
    /// Whether the node needs a relay and has none.
    #[must_use]
    pub fn lacks_relay(self) -> bool {
        matches!(self, Self::Ipv6Only | Self::Unknown | Self::Unreachable)
    }
}

/// Membership in a public DHT.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Dht {
    /// Whether the node has joined.
    pub state: DhtState,
    /// Why bootstrap peers failed.
    pub errors: Vec<String>,
    /// When your account was last announced there (Unix milliseconds).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub announced: Option<Millis>,
}

/// Whether a node has joined a DHT.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum DhtState {
    /// It is switched off.
    #[default]
    Off,
    /// There is no peer to bootstrap from.
    NoPeers,
    /// The first attempt has not ended yet.
    Joining,
    /// Its nodes answer.
    Joined,
    /// No bootstrap peer answered; that is retried with backoff.
    Failed,
}

/// A host or service that a node contacts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ThirdParty {
    /// Their role.
    pub kind: Party,
    /// Their names or addresses, where these are few and known.
    pub hosts: Vec<String>,
}

/// The roles of third parties.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Party {
    /// Bootstrap peers of IPFS.
    IpfsBootstrap,
    /// Servers of the IPFS DHT.
    IpfsDht,
    /// Relays that hold a reservation.
    Relays,
    /// Bootstrap hosts of Mainline.
    MainlineBootstrap,
    /// Nodes of the Mainline DHT.
    MainlineDht,
    /// Other OurSpace nodes.
    Peers,
    /// BitTorrent peers of GitTorrent feeds.
    BittorrentPeers,
    /// Devices in the local network, by mDNS.
    LocalNetwork,
    /// The router, by UPnP.
    Router,
    /// Web hosts of followed feeds and link previews.
    WebHosts,
    /// Tor relays.
    Tor,
    /// Tor exits, and the hosts that a Tor-only node reaches through them.
    TorExits,
    /// DNS over HTTPS resolvers.
    DohResolvers,
}

/// A link to give to a friend.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Invite {
    /// The account address, up to four network addresses of its node, and its onion address while
    /// Tor is on.
    pub link: String,
    /// How those addresses reach the node.
    pub reach: Reach,
    /// Whether anybody on the internet can connect with it now.
    pub works_outside_lan: bool,
}

impl Invite {
    /// For a link that was made of a node's current addresses.
    #[must_use]
    pub fn new(link: String, reach: Reach) -> Self {
        Self {
            link,
            reach,
            works_outside_lan: matches!(reach, Reach::Direct | Reach::Relayed | Reach::Tor),
        }
    }

    /// Counts the link as working outside the local network if it has a mirror's public address.
    #[must_use]
    pub fn with_mirrors(mut self, mirrors: &[String]) -> Self {
        let in_link = mirrors
            .iter()
            .filter(|one| self.link.contains(one.as_str()));
        self.works_outside_lan |= in_link
            .filter_map(|one| one.parse().ok())
            .any(|one: Address| is_public(one.ip()));
        self
    }

    /// Whether the link has an onion address.
    #[must_use]
    pub fn has_onion(&self) -> bool {
        self.link
            .parse()
            .is_ok_and(|link: Link| link.onion().is_some())
    }
}

/// A followed account, with what the running node knows about reaching it.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct FollowStatus {
    /// The follow.
    #[serde(flatten)]
    pub follow: FollowedView,
    /// The search for it, while no mirror is connected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub search: Option<Search>,
    /// True while its media is waiting for a connection without a relay's data limit; otherwise
    /// absent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub media_waiting: bool,
}

impl Connectivity {
    /// Whether to offer Tor, because no relay was found.
    #[must_use]
    pub fn suggests_tor(&self) -> bool {
        self.reach.lacks_relay() && self.ipfs.state != DhtState::Joining && self.tor.url.is_none()
    }

    /// The search for an account, if there is one.
    #[must_use]
    pub fn search(&self, account: Account) -> Option<&Search> {
        self.searches.iter().find(|one| one.account == account)
    }

    /// Adds what is known here to a list of follows.
    #[must_use]
    pub fn annotate(&self, follows: Vec<FollowedView>) -> Vec<FollowStatus> {
        let status = |follow: FollowedView| FollowStatus {
            search: self.search(follow.account).cloned(),
            media_waiting: self.media_waiting.contains(&follow.account),
            follow,
        };
        follows.into_iter().map(status).collect()
    }
}
