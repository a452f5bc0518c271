//! Local preferences. They are stored in the data directory and its backups, and never published.

use std::{
    collections::{BTreeMap, BTreeSet},
    marker::PhantomData,
};

use ourspace_protocol::account::Account;
use ourspace_store::StoreError;
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    handle::snapshot::Snapshot,
    home::{Home, HomeError},
    reading::read::ReadError,
};

/// The key of a preference of type `T`.
#[derive(Debug)]
pub struct Setting<T>(&'static str, PhantomData<T>);

/// The language of the web app; empty for the browser's.
pub const LANGUAGE: Setting<String> = Setting("web.language", PhantomData);
/// `light` or `dark`; empty for the system's theme.
pub const THEME: Setting<String> = Setting("web.look", PhantomData);
/// The [`NOTIFICATION_REASONS`] that are turned off.
pub const HIDDEN_NOTIFICATIONS: Setting<Vec<String>> = Setting(
    crate::hosting::client::alert_rules::HIDDEN_REASONS,
    PhantomData,
);
/// Whether the public web server starts with the node.
pub const PUBLIC_SERVER: Setting<bool> =
    Setting(crate::hosting::server::PUBLIC_SERVER, PhantomData);
/// Whether the account was created elsewhere, so that its posts may still arrive.
pub const RESTORED: Setting<bool> = Setting("web.returned", PhantomData);
/// Whether the user has read that Tox contacts learn each other's IP address.
pub const TOX_EXPLAINED: Setting<bool> = Setting("messages.explained", PhantomData);
/// Whether the user wants no suggestion to encrypt the data directory.
pub const ENCRYPTION_DECLINED: Setting<bool> = Setting("encryption.declined", PhantomData);
/// The demo accounts that are followed.
pub const DEMO_ACCOUNTS: Setting<Vec<Account>> =
    Setting(crate::publishing::mailbox::DEMO_SETTING, PhantomData);

/// The reading positions of Mastodon apps: an ID, a version and a time for each timeline.
pub const MARKERS: Setting<BTreeMap<String, (i64, u64, u64)>> =
    Setting("apps.markers", PhantomData);
/// The lists that Mastodon apps have made, which they see even without members.
pub const APP_LISTS: Setting<BTreeSet<String>> = Setting("apps.lists", PhantomData);
/// The filters that Mastodon apps have made, by title: when each ends, and its muted words.
pub const APP_FILTERS: Setting<BTreeMap<String, AppFilter>> = Setting("apps.filters", PhantomData);
pub type AppFilter = (Option<u64>, BTreeSet<String>);
/// The IDs of messages that a Mastodon app sent as one status. The last one stands for the status.
pub const MESSAGE_PARTS: Setting<Vec<Vec<String>>> = Setting("apps.message_parts", PhantomData);
/// The ID up to which Mastodon apps have cleared notifications, and the later ones that they have dismissed.
pub const DISMISSED: Setting<(i64, Vec<i64>)> = Setting("apps.dismissed", PhantomData);
/// The secret from which the web app derives its sign-in link and cookie.
const APP_KEY: &str = "web.key";

/// Every reason for a notification.
pub const NOTIFICATION_REASONS: [&str; 9] = [
    "reply", "thread", "quote", "mention", "repost", "like", "tip", "vote", "follow",
];

impl<T: Serialize> Setting<T> {
    /// Stores a value.
    pub fn set(&self, home: &Home, value: &T) -> Result<(), HomeError> {
        let store = home.store();
        Ok(store.write(|writer| writer.put_setting(self.0, value))?)
    }
}

impl<T: DeserializeOwned + Default> Setting<T> {
    /// The value, or its default.
    pub fn get(&self, home: &Home) -> Result<T, HomeError> {
        Ok(home.store().read()?.setting(self.0)?.unwrap_or_default())
    }
}

impl Snapshot<'_> {
    /// A preference, or its default.
    pub fn setting<T: DeserializeOwned + Default>(&self, key: &Setting<T>) -> Result<T, ReadError> {
        Ok(self.reader.setting(key.0)?.unwrap_or_default())
    }
}

/// The web app's secret. If there is none yet, `fresh` is returned and, unless the data directory
/// is read-only, stored.
pub fn app_key(home: &Home, fresh: [u8; 32]) -> Result<[u8; 32], StoreError> {
    if let Some(key) = home.store().read()?.setting(APP_KEY)? {
        return Ok(key);
    }
    match replace_app_key(home, fresh) {
        Ok(()) | Err(StoreError::ReadersOnly) => Ok(fresh),
        Err(error) => Err(error),
    }
}

/// Replaces the web app's secret, which signs out every browser.
pub fn replace_app_key(home: &Home, key: [u8; 32]) -> Result<(), StoreError> {
    home.store()
        .write(|writer| writer.put_setting(APP_KEY, &key))
}
