//! The JSON forms of connections, copies and people. Only [`NostrKey`] has a secret.

use ourspace_protocol::{
    account::Account,
    feed::model::{Kind, Target},
    foreign::{Network, with_short_links},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::{error::Result, plan::Part};

/// What the user gives to connect an account.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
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
    /// The kept versions of the Nostr follow list and profile, newest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<ListVersion>,
}

/// What a Nostr account replaces as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ListKind {
    /// The profile.
    Profile = 0,
    /// The follow list.
    Follows = 3,
}

/// A version of the Nostr follow list or profile.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ListVersion {
    /// The event's ID.
    pub id: String,
    /// What it is a version of.
    pub kind: ListKind,
    /// Its date (RFC 3339).
    pub date: String,
    /// The number of follows, or of fields in the profile.
    pub entries: u32,
    /// The name and the start of the bio; empty for a follow list.
    pub summary: String,
    /// Whether it is the newest of its kind.
    pub current: bool,
}

/// One of the user's relays that fails or is skipped.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct RelayView {
    /// Its URL.
    pub url: String,
    /// Its last failure; absent if the user skips it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// What a network would get of a post.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct CopyPreview {
    /// The network.
    pub network: Network,
    /// One post, or those of a thread.
    pub posts: Vec<PartPreview>,
    /// How the copy differs from the post.
    pub notes: Vec<String>,
    /// Why the post cannot go there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// One post of a copy.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct PartPreview {
    /// Its text as readers see it.
    pub text: String,
    /// Its content warning, if the network has those.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// The number of its files.
    pub files: usize,
    /// The URLs of its link card and of the post that it quotes.
    pub embeds: Vec<String>,
}

impl CopyPreview {
    pub(crate) fn new(network: Network, plan: Result<(Vec<Part>, Vec<String>)>) -> Self {
        let is_bluesky = network == Network::Bluesky;
        let error = plan.as_ref().err().map(ToString::to_string);
        let (parts, notes) = plan.unwrap_or_default();
        let preview = |part: Part| PartPreview {
            text: if is_bluesky {
                with_short_links(&part.text).0
            } else {
                part.text
            },
            warning: part.warning.filter(|_| !is_bluesky),
            files: part.files.len(),
            embeds: part.card.into_iter().chain(part.quote).collect(),
        };
        Self {
            network,
            posts: parts.into_iter().map(preview).collect(),
            notes,
            error,
        }
    }
}

/// A connected account.
#[derive(Clone, Debug, Serialize, JsonSchema)]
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
    /// Its relays that fail or are skipped.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub relays: Vec<RelayView>,
    /// What else could not be read, or needs the user's attention.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Why the last poll failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// How far a copy has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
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
