//! The histories that a home keeps, and the rules for keeping and seeding them.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_protocol::{
    account::Account,
    gittorrent::{self, manifest::VerifiedManifest},
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};
use tokio::sync::watch;

use super::{
    commit::commit,
    error::{GitTorrentError, Result},
    expiry,
    history::{Checkout, Draft, History, create_folder, remove_folder},
};
use crate::{home::Home, sync::mirror::Quotas};

/// The histories of followed accounts may use this fraction of the total quota, besides the media.
const QUOTA_DIVISOR: u64 = 4;

pub(super) fn folder(home: &Path) -> PathBuf {
    home.join("gittorrent")
}

/// The folder for a running node's downloads, which is emptied at each start.
#[must_use]
pub fn quarantine(home: &Path) -> PathBuf {
    folder(home).join("quarantine")
}

/// Deletes an account's history. A running node notices that at its next review.
pub(crate) fn remove(home: &Home, account: Account) -> io::Result<()> {
    remove_folder(&folder(home.path()).join(account.to_string()))
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A kept history.
#[derive(Clone, Debug)]
pub(super) struct Kept {
    pub(super) history: Arc<History>,
    /// Whether it may be seeded: it is the user's, or that of a public follow.
    pub(super) is_public: bool,
}

/// The histories of a running node. All methods but the getters block.
#[derive(Debug)]
pub(super) struct Library {
    pub(super) home: Arc<Home>,
    pub(super) own: Account,
    kept: watch::Sender<BTreeMap<Account, Kept>>,
    /// Held while files are written or deleted.
    writing: Mutex<()>,
    /// Held while the user's feed is committed.
    committing: Mutex<()>,
}

impl Library {
    /// Opens the histories, and deletes those that may not be kept.
    pub(super) fn open(home: Arc<Home>, now: Millis) -> Result<Self> {
        let library = Self {
            own: home.account()?,
            home,
            kept: watch::Sender::default(),
            writing: Mutex::default(),
            committing: Mutex::default(),
        };
        remove_folder(&quarantine(library.home.path()))?;
        for entry in fs::read_dir(folder(library.home.path()))
            .into_iter()
            .flatten()
        {
            let name = entry?.file_name();
            let Some(account) = name.to_str().and_then(|name| name.parse().ok()) else {
                continue;
            };
            match History::open(&library.path(account), account) {
                Some(history) => library.keep(&Arc::new(history), now)?,
                None => remove(&library.home, account)?,
            }
        }
        Ok(library)
    }

    fn path(&self, account: Account) -> PathBuf {
        folder(self.home.path()).join(account.to_string())
    }

    /// The quarantine, which is created when it is first needed.
    pub(super) fn quarantine(&self) -> io::Result<PathBuf> {
        let path = quarantine(self.home.path());
        create_folder(&path).map(|()| path)
    }

    pub(super) fn all(&self) -> BTreeMap<Account, Kept> {
        self.kept.borrow().clone()
    }

    pub(super) fn get(&self, account: Account) -> Option<Arc<History>> {
        Some(Arc::clone(&self.kept.borrow().get(&account)?.history))
    }

    /// An account's history, if it may be seeded.
    pub(super) fn public(&self, account: Account) -> Option<Arc<History>> {
        let kept = self.kept.borrow().get(&account).cloned()?;
        kept.is_public.then_some(kept.history)
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<BTreeMap<Account, Kept>> {
        self.kept.subscribe()
    }

    /// Brings the user's history up to date.
    pub(super) fn commit(&self, now: Millis) -> Result<()> {
        let _committing = lock(&self.committing);
        let folder = self.path(self.own);
        let quarantine = self.quarantine()?;
        let old = self.get(self.own).filter(|_| History::exists(&folder));
        match commit(&self.home, old.as_deref(), &folder, &quarantine, now)? {
            Some(new) => self.keep(&Arc::new(new), now),
            None => Ok(()),
        }
    }

    /// Deletes the user's history: always, or only if it has a deleted item.
    pub(super) fn withdraw_own(&self, always: bool) -> Result<()> {
        let _committing = lock(&self.committing);
        let Some(own) = self.get(self.own) else {
            return Ok(());
        };
        if always || expiry::first_deletion(&self.home.store().read()?, &own.manifest)?.is_some() {
            self.discard(self.own)?;
        }
        Ok(())
    }

    /// Stores a followed account's history, which has been compared with its record.
    pub(super) fn save(&self, draft: Draft, now: Millis) -> Result<()> {
        let _writing = lock(&self.writing);
        self.admit(&draft.manifest, &draft.files, now)?;
        let folder = self.path(draft.manifest.account());
        self.keep(&Arc::new(draft.save(&folder, None)?), now)
    }

    /// Checks that a history may be kept, and says whether it may be seeded.
    pub(super) fn admit(
        &self,
        of: &VerifiedManifest,
        files: &Checkout,
        now: Millis,
    ) -> Result<bool> {
        let quotas = Quotas::of(&self.home)?;
        let account = of.account();
        let reader = self.home.store().read()?;
        if expiry::has_expired(&reader, of, now)? {
            return Err(GitTorrentError::Withdrawn);
        }
        if account == self.own {
            return Ok(true);
        }
        let has_opted_out = |newest: &Verified<SignedRecord>| {
            newest.order() > of.record().order()
                && !gittorrent::is_listed(&newest.record().locations)
        };
        let mut is_denied = reader.denies_account(account)?
            || reader.heads(account)?.newest().is_some_and(has_opted_out);
        for (_, cid) in files.values() {
            is_denied |= reader.denies(cid)?;
        }
        let follow = reader.follow(account)?.filter(|_| !is_denied);
        let follow = follow.ok_or(GitTorrentError::Withdrawn)?;
        let mut others = self.all();
        others.retain(|other, _| ![account, self.own].contains(other));
        let used = others.values().map(|it| it.history.manifest.get().bytes());
        let free = (quotas.total / QUOTA_DIVISOR).saturating_sub(used.sum());
        let needed = of.get().bytes();
        let free = free.min(follow.quota.unwrap_or(quotas.account));
        match needed <= free {
            true => Ok(!follow.quiet),
            false => Err(GitTorrentError::Quota { needed, free }),
        }
    }

    /// Lists a history that is on disk, or deletes it if it may not be kept.
    fn keep(&self, history: &Arc<History>, now: Millis) -> Result<()> {
        let account = history.manifest.account();
        let is_public = match self.admit(&history.manifest, &history.files, now) {
            Ok(is_public) if History::exists(&self.path(account)) => is_public,
            Ok(_) | Err(GitTorrentError::Withdrawn | GitTorrentError::Quota { .. }) => {
                return self.discard(account);
            }
            Err(error) => return Err(error),
        };
        self.kept.send_if_modified(|all| {
            let kept = Kept {
                history: Arc::clone(history),
                is_public,
            };
            let old = all.insert(account, kept);
            old.is_none_or(|old| !Arc::ptr_eq(&old.history, history) || old.is_public != is_public)
        });
        Ok(())
    }

    fn discard(&self, account: Account) -> Result<()> {
        self.kept
            .send_if_modified(|all| all.remove(&account).is_some());
        Ok(remove(&self.home, account)?)
    }

    /// Applies the rules again.
    pub(super) fn review(&self, now: Millis) -> Result<()> {
        for account in self.all().into_keys() {
            let is_own = account == self.own;
            let _guard = lock(if is_own {
                &self.committing
            } else {
                &self.writing
            });
            self.get(account).map_or(Ok(()), |it| self.keep(&it, now))?;
        }
        Ok(())
    }
}
