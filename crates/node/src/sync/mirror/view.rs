//! Mirror status for display.

use ourspace_protocol::{account::Account, feed::state::FeedState as _, onion::Onion};
use ourspace_store::{Tree, TreeState};
use schemars::JsonSchema;
use serde::Serialize;

use super::{pause::is_paused, quotas::Quotas, records::wanted_in};
use crate::{home::Home, reading::read::ReadError};

/// The status of all mirrors.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MirrorsView {
    /// Each account, by address.
    pub accounts: Vec<MirrorView>,
    /// Total bytes of stored media, counting each file once and including your own and web feeds'
    /// files.
    pub media_bytes: u64,
    /// Total storage limit for media, in bytes.
    pub quota: u64,
    /// Whether media downloads are paused.
    pub paused: bool,
}

/// The status of one account's mirror.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MirrorView {
    /// The mirrored account.
    pub account: Account,
    /// Its display name; may be empty.
    pub display_name: String,
    /// Whether a complete version of the feed's text is stored.
    pub mirrored: bool,
    /// The number of stored posts.
    pub posts: u64,
    /// Whether this node serves the feed to peers; false for quiet follows other than friends.
    pub served: bool,
    /// Whether the account is pinned (never evicted).
    pub pinned: bool,
    /// Whether the follow is text only (no media is downloaded).
    pub text_only: bool,
    /// Storage limit for media, in bytes.
    pub quota: u64,
    /// Its media.
    #[serde(flatten)]
    pub media: MediaView,
    /// Its sync state.
    #[serde(flatten)]
    pub state: StateView,
}

/// The sync state of a feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct StateView {
    /// Why fetching from its configured web hosts failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trouble: Option<String>,
    /// Whether the sync has finished, so anything still missing was skipped.
    #[serde(skip)]
    pub settled: bool,
    /// Whether a version newer than the stored one is known.
    #[serde(skip)]
    pub behind: bool,
}

/// How much of a feed's media is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MediaView {
    /// Number of media files that the feed refers to.
    pub media_files: u64,
    /// Bytes that the feed references.
    pub media_bytes: u64,
    /// Number of media files downloaded.
    pub media_files_here: u64,
    /// Their total size in bytes.
    pub media_bytes_here: u64,
}

impl MirrorView {
    /// Whether all wanted content is stored.
    #[must_use]
    pub fn is_whole(&self) -> bool {
        let media = &self.media;
        let all = media.media_files_here == media.media_files;
        self.mirrored && (self.text_only || all || media.media_bytes > self.quota)
    }
}

/// Returns the mirror status of each followed account.
pub fn mirrors(home: &Home) -> Result<MirrorsView, ReadError> {
    let follows = home.store().read()?.follows()?;
    mirrors_of(home, &follows)
}

/// The same for some follows. Web feeds are left out.
pub fn mirrors_of(
    home: &Home,
    follows: &[ourspace_store::Follow],
) -> Result<MirrorsView, ReadError> {
    let reader = home.store().read()?;
    let quotas = Quotas::of(home)?;
    let mut accounts = Vec::new();
    let own = home.account()?;
    let mut named = reader.locations()?;
    for follow in follows {
        let account = follow.account;
        if reader.web_feed(account)?.is_some() {
            continue;
        }
        let trees = reader.trees(account)?;
        let is_whole = |tree: &Tree| tree.state == TreeState::Whole;
        let heads = reader.heads(account)?;
        let wanted = wanted_in(&reader, account)?;
        let media = reader.media(account)?;
        let mirrored = reader.root(account)?.is_some();
        // An invite link's onion address is only one way among others, and many have Tor off.
        let is_onion = |url: &String| Onion::of_url(url) != Ok(None);
        let named = named.remove(&account);
        let named = named.filter(|named| !mirrored || !named.urls.iter().all(is_onion));
        accounts.push(MirrorView {
            account,
            display_name: reader.feed(account)?.profile()?.display_name.value,
            mirrored,
            posts: reader.counts(account)?.posts,
            served: reader.is_open(own, account)?
                || reader.follow_modes()?.shared.contains(&account),
            state: StateView {
                settled: !trees.is_empty() && trees.iter().all(is_whole),
                behind: heads.newest().is_some_and(|newest| wanted.contains(newest)),
                trouble: named.and_then(|named| named.trouble),
            },
            pinned: follow.pinned,
            text_only: follow.text_only,
            quota: follow.quota.unwrap_or(quotas.account),
            media: MediaView {
                media_files: media.files,
                media_bytes: media.bytes,
                media_files_here: media.files_here,
                media_bytes_here: media.bytes_here,
            },
        });
    }
    Ok(MirrorsView {
        accounts,
        media_bytes: reader.kept()?.bytes,
        quota: quotas.total,
        paused: is_paused(home)?,
    })
}
