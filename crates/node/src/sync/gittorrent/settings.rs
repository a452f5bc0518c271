//! GitTorrent's switch and status.

use ourspace_protocol::{
    account::Account,
    gittorrent::{self, object::Id},
    time::Millis,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    error::{GitTorrentError, Result},
    library,
};
use crate::{
    home::Home,
    publishing::{compose, publish::PublishError},
};

/// Whether GitTorrent starts with the node.
const ENABLED: &str = "gittorrent.enabled";
/// The location that this home has added to the record.
const LOCATION: &str = "gittorrent.location";

/// `spec/schemas/gittorrent.json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GitTorrentView {
    /// Whether the home may use GitTorrent: it is not Tor-only.
    pub available: bool,
    /// Whether seeding starts with the node.
    pub enabled: bool,
    /// The TCP port, while the node seeds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port: Option<u16>,
    /// The URL of the user's feed, while the node seeds or is set to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// When the user's history restarts without the items deleted since its last restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restart_at: Option<Millis>,
    /// Why the user's feed is not published.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The histories that the running node keeps.
    pub histories: Vec<HistoryView>,
    /// Followed accounts on GitTorrent whose last download failed.
    pub failures: Vec<FailureView>,
}

/// A kept history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HistoryView {
    /// The feed's account (EIP-55).
    pub account: Account,
    /// The last commit.
    pub head: Id,
    /// The number of commits.
    pub commits: u64,
    /// Bytes on disk.
    pub bytes: u64,
    /// The infohashes of its packs.
    pub packs: Vec<Id>,
    /// Whether the node seeds it.
    pub seeding: bool,
}

/// A failed download.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FailureView {
    /// The feed's account (EIP-55).
    pub account: Account,
    /// The reason.
    pub problem: String,
}

/// A torrent and its magnet link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Magnet {
    /// The file's name.
    pub name: String,
    /// The file's size in bytes.
    pub size: u64,
    /// The torrent's infohash.
    pub infohash: Id,
    /// The magnet link.
    pub link: String,
}

impl GitTorrentView {
    /// The settings of a home, as if no node ran.
    ///
    /// # Errors
    /// [`GitTorrentError`] of the store.
    pub fn stored(home: &Home) -> Result<Self> {
        let available = !home.is_tor_only()?;
        let account = home.account()?;
        let enabled = available && home.store().read()?.setting(ENABLED)?.unwrap_or(false);
        Ok(Self {
            available,
            enabled,
            url: enabled.then(|| gittorrent::url(account)),
            ..Self::default()
        })
    }
}

/// Stores the switch. Turning it off deletes the user's history.
pub(crate) fn set_enabled(home: &Home, on: bool) -> Result<()> {
    if on && home.is_tor_only()? {
        return Err(GitTorrentError::TorOnly);
    }
    home.write(|writer| Ok::<_, GitTorrentError>(writer.put_setting(ENABLED, &on)?))?;
    if !on {
        library::remove(home, home.account()?)?;
    }
    Ok(())
}

/// Adds the location to the record, or removes the one that this home added. Says whether a record
/// was signed.
pub(super) fn set_location(
    home: &Home,
    now: Millis,
    own: Option<Account>,
) -> Result<bool, PublishError> {
    compose::set_location(home, now, LOCATION, own.map(gittorrent::url).as_deref())
}
