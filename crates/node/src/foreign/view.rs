//! The JSON forms of connections, copies and people. Only [`NostrKey`] has a secret.

use ourspace_protocol::{
    account::Account,
    feed::model::{Kind, Target},
    foreign::Network,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

/// What the user gives to connect an account.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct ConnectRequest {
    /// The Bluesky handle, or the Mastodon handle or server.
    pub handle: String,
    /// Bluesky's app password, Mastodon's authorization code, or a Nostr key to import.
    #[schemars(with = "String")]
    pub secret: Zeroizing<String>,
    /// The Bluesky or Mastodon server, or the Nostr relays.
    pub servers: Vec<String>,
    /// The Blossom server for Nostr uploads.
    pub media_server: Option<String>,
    /// Consent to connect from a Tor-only home.
    pub over_tor: bool,
    /// Where Mastodon sends the browser with the code. Without it, the server shows the code.
    #[serde(skip)]
    pub redirect: Option<String>,
    /// The OAuth state that came with the code.
    #[serde(skip)]
    pub state: Option<String>,
}

/// A Nostr key that this device has used.
#[derive(Serialize, JsonSchema)]
#[non_exhaustive]
pub struct NostrKey {
    /// The public key.
    pub npub: String,
    /// The secret key.
    #[schemars(with = "String")]
    pub nsec: Zeroizing<String>,
}

ourspace_store::redacted_debug!(ConnectRequest, NostrKey);

/// The state of all other networks.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Connections {
    /// The connected accounts.
    pub connections: Vec<ConnectionView>,
    /// Recent outgoing items, with the pending and failed ones first.
    pub outbox: Vec<CopyView>,
    /// The number of cached posts.
    pub cached_posts: u64,
    /// The size of cached posts and media.
    pub cache_bytes: u64,
    /// The limit of that size.
    pub cache_limit: u64,
}

/// A connected account.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ConnectionView {
    /// Its network.
    pub network: Network,
    /// Its placeholder account, which has no key.
    pub account: Account,
    /// Its handle or `npub`.
    pub handle: String,
    /// Its profile page.
    pub url: String,
    /// Its server or relays.
    pub servers: Vec<String>,
    /// Its Blossom server.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub media_server: Option<String>,
    /// Whether the user's OurSpace profile links to it.
    pub linked: bool,
    /// Whether the user has to connect it again.
    pub signed_out: bool,
    /// Why the last poll failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// How far a copy has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum CopyState {
    /// It, its edit or its deletion is queued.
    Pending,
    /// The network has it.
    Sent,
    /// The network refused it, and it waits for the user.
    Failed,
}

/// One of the user's items on another network.
#[derive(Clone, Debug, Hash, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct CopyView {
    /// The network.
    pub network: Network,
    /// The item.
    pub item: Target,
    /// Its kind.
    pub kind: Kind,
    /// Whether the item was deleted here.
    pub deleted: bool,
    /// How far it has come.
    pub state: CopyState,
    /// Its web page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// The last error, or else what the copy leaves out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// A person on another network.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct PersonView {
    /// Their network.
    pub network: Network,
    /// Their placeholder account.
    pub account: Account,
    /// Their handle or `npub`.
    pub handle: String,
    /// Their display name; may be empty.
    pub display_name: String,
    /// Their profile page.
    pub url: String,
    /// Whether the user follows them.
    pub followed: bool,
    /// Whether only this device knows of the follow.
    pub quiet: bool,
    /// Their OurSpace account, if the two name each other.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ourspace: Option<Account>,
    /// Why their posts could not be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}
