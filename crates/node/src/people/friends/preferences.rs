//! The versions of the preferences that the user's devices and the vault share (spec 11.10).

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use ourspace_e2ee::message::{MAX_PREFERENCE, Message, Preference};
use ourspace_protocol::{
    account::Account,
    hash::sha256,
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

const PREFIX: &str = "preferences/";
/// Received versions wait here until their signer is approved.
const INBOX: &str = "preferences.inbox/";
/// Present once every local change gets the time at which it was noticed as its version.
const TRACKED: &str = "preferences.tracked";
/// Present while a version has yet to be sent.
const UNSENT: &str = "preferences.unsent";
/// The most JSON of one message, after its first preference.
const MESSAGE_BYTES: usize = 8 * 1024;

/// The values in effect, by key.
pub(crate) type Values = BTreeMap<String, String>;

#[derive(Debug, Serialize, Deserialize)]
struct Entry {
    newest: Preference,
    /// The value that it had on this device afterwards. A different one is a change by the user.
    local: Option<String>,
    unsent: bool,
}

fn name(prefix: &str, key: &str) -> String {
    format!("{prefix}{}", HEXLOWER.encode(&sha256(key.as_bytes())[..16]))
}

/// Marks a new data directory. What an older one had before its upgrade loses to every change.
pub(crate) fn begin(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.put_setting(TRACKED, &true)
}

/// The new versions of what the user has changed here.
pub(crate) fn changes(
    private: Private<'_>,
    current: &Values,
    now: Millis,
) -> Result<Option<Vec<Preference>>, StoreError> {
    let is_tracked = private.setting::<bool>(TRACKED)?.is_some();
    let earliest = if is_tracked { now } else { 1 };
    let mut new = current.clone();
    let mut changes = Vec::new();
    for Entry { newest, local, .. } in private.settings_under(PREFIX)? {
        let value = new.remove(&newest.key);
        if value != local {
            let version = earliest.max(newest.version + 1).min(MAX_MILLIS);
            changes.push(Preference {
                value,
                version,
                ..newest
            });
        }
    }
    new.retain(|key, value| key.len().max(value.len()) <= MAX_PREFERENCE);
    changes.extend(new.into_iter().map(|(key, value)| Preference {
        key,
        value: Some(value),
        version: earliest,
    }));
    Ok((!is_tracked || !changes.is_empty()).then_some(changes))
}

/// Stores the result of [`changes`], to be sent.
pub(crate) fn record(writer: &Writer<'_>, changes: Vec<Preference>) -> Result<(), StoreError> {
    for newest in changes {
        let entry = Entry {
            local: newest.value.clone(),
            newest,
            unsent: true,
        };
        writer.put_setting(&name(PREFIX, &entry.newest.key), &entry)?;
        writer.put_setting(UNSENT, &true)?;
    }
    begin(writer)
}

pub(super) fn has_unsent(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(private.setting::<bool>(UNSENT)?.is_some())
}

/// The messages with the versions that have not been sent, which then count as sent.
pub(super) fn take_unsent(writer: &Writer<'_>) -> Result<Vec<Message>, StoreError> {
    if !has_unsent(writer.private())? {
        return Ok(Vec::new());
    }
    writer.remove_setting(UNSENT)?;
    let mut unsent = Vec::new();
    for entry in writer
        .settings_under::<Entry>(PREFIX)?
        .into_iter()
        .filter(|one| one.unsent)
    {
        unsent.push(entry.newest.clone());
        writer.put_setting(
            &name(PREFIX, &entry.newest.key),
            &Entry {
                unsent: false,
                ..entry
            },
        )?;
    }
    Ok(pack(unsent))
}

/// The messages with every version.
pub(super) fn messages(private: Private<'_>) -> Result<Vec<Message>, StoreError> {
    let entries: Vec<Entry> = private.settings_under(PREFIX)?;
    Ok(pack(entries.into_iter().map(|one| one.newest).collect()))
}

fn pack(all: Vec<Preference>) -> Vec<Message> {
    let mut messages = Vec::<Message>::new();
    let mut size = MESSAGE_BYTES;
    for one in all {
        let bytes = serde_json::to_vec(&one).map_or(0, |json| json.len());
        size += bytes;
        if size > MESSAGE_BYTES {
            messages.push(Message::default());
            size = bytes;
        }
        if let Some(last) = messages.last_mut() {
            last.preferences.push(one);
        }
    }
    messages
}

/// Whether a version replaces the one in effect.
pub(crate) fn is_newer(private: Private<'_>, one: &Preference) -> Result<bool, StoreError> {
    let known = private.setting::<Entry>(&name(PREFIX, &one.key))?;
    Ok(known.is_none_or(|known| one.supersedes(&known.newest)))
}

/// Puts a version from one of the user's devices into the inbox.
pub(super) fn receive(
    writer: &Writer<'_>,
    signer: Account,
    one: &Preference,
) -> Result<(), StoreError> {
    let name = name(&format!("{INBOX}{signer}/"), &one.key);
    let waiting = writer.setting::<(Account, Preference)>(&name)?;
    if is_newer(writer.private(), one)? && waiting.is_none_or(|(_, old)| one.supersedes(&old)) {
        writer.put_setting(&name, &(signer, one))?;
    }
    Ok(())
}

/// The received versions, each with its signer, oldest first.
pub(crate) fn inbox(private: Private<'_>) -> Result<Vec<(Account, Preference)>, StoreError> {
    let mut all: Vec<(Account, Preference)> = private.settings_under(INBOX)?;
    all.sort_by_key(|(_, one)| one.version);
    Ok(all)
}

/// Takes a version out of the inbox after it was applied, with the values that resulted.
pub(crate) fn settle(
    writer: &Writer<'_>,
    signer: Account,
    newest: Preference,
    current: &Values,
) -> Result<(), StoreError> {
    let waiting = name(&format!("{INBOX}{signer}/"), &newest.key);
    if writer
        .setting::<(Account, Preference)>(&waiting)?
        .is_some_and(|(_, one)| one == newest)
    {
        writer.remove_setting(&waiting)?;
    }
    if !is_newer(writer.private(), &newest)? {
        return Ok(());
    }
    let name = name(PREFIX, &newest.key);
    let local = current.get(&newest.key).cloned();
    writer.put_setting(
        &name,
        &Entry {
            newest,
            local,
            unsent: false,
        },
    )
}
