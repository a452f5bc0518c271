//! The secrets of this device's prekeys (spec 16.1). They are in a file that no backup includes.
//! The database has received pair keys only wrapped with them, so erasing a secret erases those too.

use std::{
    io::{self, Write as _},
    path::PathBuf,
};

use ourspace_e2ee::{
    Invalid, Key, Rng,
    device::{self, DeviceKey},
    prekey,
};
use ourspace_platform::at_rest;
use ourspace_protocol::{account::Account, hash::sha256, time::Millis};
use ourspace_store::{Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

use crate::home::Home;

const HOUR: Millis = 3_600_000;
const ROTATION: Millis = 7 * 24 * HOUR;
/// How long a secret outlives its replacement.
const OVERLAP: Millis = 2 * ROTATION;
const MAX_SECRETS: usize = 8;
/// The prefix of the settings with each account's pair keys, and their limit.
const PAIRS: &str = "chat.pairs/";
const MAX_PAIRS: usize = 128;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Secret {
    pub(crate) serial: u64,
    pub(crate) key: Key,
    pub(crate) epoch: u64,
    pub(crate) created: Millis,
}

/// The content of `keys/chat.json`.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Prekeys {
    /// Oldest first.
    secrets: Vec<Secret>,
    /// Derives the pair keys that this device sends. Each rotation replaces it.
    pub(crate) seed: Option<Key>,
}

/// A received pair key: its prekey's serial number, its hash, and the key under a one-time pad.
type Wrapped = (u64, Key, Key);

impl Secret {
    /// Wraps a key, or unwraps it.
    fn mask(&self, hash: &Key, key: &Key) -> Key {
        let pad = Key(self.key.derive(&[b"ourspace/pair-key-storage/1", &hash.0]));
        Key(std::array::from_fn(|at| pad.0[at] ^ key.0[at]))
    }

    pub(crate) fn is_published_as(&self, key: &DeviceKey) -> bool {
        key.created == self.serial
            && device::public_key(&self.key).is_ok_and(|public| public == key.public)
    }
}

fn path(home: &Home) -> PathBuf {
    home.device_path().with_file_name("chat.json")
}

impl Prekeys {
    /// A missing or damaged file is empty. Senders then encrypt again, for the next prekey.
    pub(crate) fn load(home: &Home) -> Result<Self, StoreError> {
        match at_rest::read(&path(home)) {
            Ok(bytes) => Ok(serde_json::from_slice(&bytes).unwrap_or_default()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            Err(source) => Err(StoreError::File {
                doing: "read",
                path: path(home),
                source,
            }),
        }
    }

    /// The caller holds the store's write lock.
    pub(super) fn save(&self, home: &Home) -> Result<(), StoreError> {
        let (path, staged) = (path(home), path(home).with_extension("new"));
        // With a fixed name, the next save overwrites the secrets that a crash leaves behind.
        let save = || {
            let file = ourspace_platform::fs::private_file()
                .write(true)
                .create(true)
                .truncate(true)
                .open(&staged)?;
            (&file).write_all(&at_rest::encode(&path, &serde_json::to_vec(self)?)?)?;
            file.sync_all()?;
            drop(file);
            ourspace_platform::fs::rename(&staged, &path)?;
            ourspace_platform::fs::sync_dir(path.parent().unwrap_or(&path))
        };
        save().map_err(|source| StoreError::File {
            doing: "write",
            path,
            source,
        })
    }

    /// Oldest first.
    pub(crate) fn secrets(&self) -> &[Secret] {
        &self.secrets
    }

    pub(crate) fn newest(&self) -> Option<&Secret> {
        self.secrets.last()
    }

    /// Adds a secret and erases old ones, as far as that is due.
    pub(crate) fn rotated(
        &self,
        published: Option<&DeviceKey>,
        epoch: u64,
        now: Millis,
        rng: &mut Rng,
    ) -> Self {
        let mut next = self.clone();
        let usable = self.newest().filter(|one| {
            one.epoch == epoch
                && published.is_none_or(|key| key.created < one.serial || one.is_published_as(key))
        });
        if usable.is_none_or(|one| one.created.abs_diff(now) >= ROTATION) {
            let last = self
                .newest()
                .map(|one| one.serial)
                .max(published.map(|key| key.created));
            // Skipping a number makes senders drop the previous prekey at once.
            let serial = last.map_or(0, |last| last + if usable.is_some() { 1 } else { 2 });
            next.secrets.push(Secret {
                serial,
                key: rng.key(),
                epoch,
                created: now,
            });
            next.seed = Some(rng.key());
        }
        // The hour lets a device that was away fetch what is waiting for it.
        while let [_, second, third, ..] = &next.secrets[..]
            && (second.created.abs_diff(now) >= OVERLAP && third.created.abs_diff(now) >= HOUR
                || next.secrets.len() > MAX_SECRETS)
        {
            next.secrets.remove(0);
        }
        next
    }

    /// Stores the pair keys of a block that are for this device, and returns whether any is new.
    pub(crate) fn receive(
        &self,
        writer: &Writer<'_>,
        author: Account,
        own: Account,
        payload: &[u8],
    ) -> Result<Result<bool, Invalid>, StoreError> {
        let name = format!("{PAIRS}{author}");
        let mut all = writer.setting::<Vec<Wrapped>>(&name)?.unwrap_or_default();
        let mut is_new = false;
        all.retain(|one| self.unwrap(one).is_some());
        for secret in &self.secrets {
            let keys = match prekey::open_pairs(payload, author, own, &secret.key) {
                Ok(keys) => keys,
                Err(error) => return Ok(Err(error)),
            };
            for key in keys {
                let hash = Key(sha256(&key.0));
                if all.iter().all(|old| old.1 != hash) {
                    all.insert(0, (secret.serial, hash.clone(), secret.mask(&hash, &key)));
                    is_new = true;
                }
            }
        }
        if is_new {
            all.truncate(MAX_PAIRS);
            writer.put_setting(&name, &all)?;
        }
        Ok(Ok(is_new))
    }

    /// The pair keys from an account whose prekeys are not erased yet.
    pub(crate) fn pair_keys(
        &self,
        private: Private<'_>,
        author: Account,
    ) -> Result<Vec<Key>, StoreError> {
        let all: Vec<Wrapped> = private
            .setting(&format!("{PAIRS}{author}"))?
            .unwrap_or_default();
        Ok(all.iter().filter_map(|one| self.unwrap(one)).collect())
    }

    fn unwrap(&self, (serial, hash, wrapped): &Wrapped) -> Option<Key> {
        let secret = self.secrets.iter().find(|one| one.serial == *serial)?;
        Some(secret.mask(hash, wrapped)).filter(|key| sha256(&key.0) == hash.0)
    }
}
