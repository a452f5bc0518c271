//! A home's Tor settings: Tor-only mode, the onion service's key, and its place in the record.
//!
//! All of them are in the store, so they are in every backup.

use ourspace_protocol::{account::Account, onion::Onion, seams::TorStatus, time::Millis};
use ourspace_store::{StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    home::{Home, HomeError, TOR_ONLY},
    publishing::{attach, compose, publish::PublishError},
};

/// Whether Tor starts with the node.
const ENABLED: &str = "tor.enabled";
/// The seed of the onion service's key.
const SECRET: &str = "tor.secret";
/// The location that this home has added to the record.
const LOCATION: &str = "tor.location";

/// The peers that a Tor-only node has met.
const PEERS: &str = "tor.peers";

/// Tor could not be switched.
#[derive(Debug, thiserror::Error)]
pub enum TorError {
    /// The home is Tor-only.
    #[error("this data directory is Tor-only, so Tor cannot be turned off")]
    Only,
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// `spec/schemas/tor.json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TorView {
    /// The Tor client.
    #[serde(flatten)]
    pub status: TorStatus,
    /// Whether this data directory sends nothing outside Tor.
    pub only: bool,
    /// Whether Tor starts with the node. `run --tor` does not change it.
    pub enabled: bool,
    /// The URL of the feed's onion service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "uri"))]
    pub url: Option<String>,
    /// Whether a running Tor-only node is connected to no other OurSpace node.
    pub waiting: bool,
    /// Whether people without Tor can connect to a Tor-only node, through a relay.
    pub relayed: bool,
}

impl TorView {
    /// The stored settings, without the state of a running node.
    pub fn stored(home: &Home) -> Result<Self, StoreError> {
        let reader = home.store().read()?;
        let only = reader.setting(TOR_ONLY)?.unwrap_or(false);
        let enabled = only || reader.setting(ENABLED)?.unwrap_or(false);
        Ok(Self {
            only,
            enabled,
            url: reader.setting(LOCATION)?.filter(|_| enabled),
            ..Self::default()
        })
    }
}

/// Makes a data directory permanently Tor-only, if `wanted`. Call it before creating the account.
pub fn restrict(home: &Home, wanted: bool) -> Result<(), StoreError> {
    match wanted {
        true => home.store().write(put_only),
        false => Ok(()),
    }
}

pub(crate) fn put_only(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.put_setting(TOR_ONLY, &true)
}

pub(crate) fn set_enabled(home: &Home, on: bool) -> Result<(), TorError> {
    if !on && home.is_tor_only()? {
        return Err(TorError::Only);
    }
    home.write(|writer| Ok(writer.put_setting(ENABLED, &on)?))
}

/// The seed of the onion service's key. Generated on first use in data directories that predate Tor
/// support.
pub fn onion_secret(home: &Home) -> Result<[u8; 32], StoreError> {
    let stored = home.store().read()?.setting(SECRET)?;
    stored.map_or_else(|| home.store().write(ensure_secret), Ok)
}

/// Called when the account is created, so that even the first backup has the key.
pub(crate) fn ensure_secret(writer: &Writer<'_>) -> Result<[u8; 32], StoreError> {
    if let Some(secret) = writer.setting(SECRET)? {
        return Ok(secret);
    }
    let secret = attach::random_seed()?;
    writer.put_setting(SECRET, &secret)?;
    Ok(secret)
}

/// Adds this home's onion address to the record's locations, or with `None` removes the one that it
/// added. Other locations stay, including those of the account's other devices. Says whether a
/// record was signed.
///
/// # Errors
/// [`PublishError`], also if the record has no room for it.
pub fn set_location(home: &Home, now: Millis, onion: Option<Onion>) -> Result<bool, PublishError> {
    if home.is_mirror_only()? {
        return Ok(false);
    }
    compose::set_location(home, now, LOCATION, onion.map(Onion::url).as_deref())
}

/// The onion services that may have an account's feed: those that the user named, then those in
/// its newest record.
pub fn onions_of(home: &Home, account: Account) -> Result<Vec<Onion>, StoreError> {
    let reader = home.store().read()?;
    let mut all = reader.locations_of(account)?.urls;
    if let Some(newest) = reader.heads(account)?.newest() {
        all.extend_from_slice(&newest.record().locations);
    }
    let own: Option<String> = reader.setting(LOCATION)?;
    all.retain(|url| Some(url) != own.as_ref());
    Ok(Onion::among(&all))
}

/// The addresses that [`save_peers`] has stored.
pub fn saved_peers(home: &Home) -> Result<Vec<String>, StoreError> {
    Ok(home.store().read()?.setting(PEERS)?.unwrap_or_default())
}

/// Saves a Tor-only node's peers in the store, so that backups include them. It cannot search
/// public DHTs, and would otherwise have no peers after a restore.
pub fn save_peers(home: &Home, mut peers: Vec<String>) -> Result<(), StoreError> {
    peers.sort();
    if peers.is_empty() || saved_peers(home)? == peers {
        return Ok(());
    }
    home.store()
        .write(|writer| writer.put_setting(PEERS, &peers))
}

/// Schedules an immediate retry of failed web feeds that depend on Tor.
pub fn retry_web_feeds(home: &Home, now: Millis) -> Result<(), StoreError> {
    let only = home.is_tor_only()?;
    let mut feeds = home.store().read()?.web_feeds()?;
    feeds.retain(|feed| {
        feed.failures > 0 && !feed.gone && (only || Onion::of_url(&feed.at) != Ok(None))
    });
    if feeds.is_empty() {
        return Ok(());
    }
    home.store().write(|writer| {
        let mut feeds = feeds.iter();
        feeds.try_for_each(|feed| writer.reschedule_web_feed(&feed.url, now))
    })
}
