//! Moves, device approvals, the vault, guardians, automatic backups and repairs.

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_wallet::{Mnemonic, SecretKey};

use super::{Node, Snapshot, Wake};
use crate::{
    account::devices::{self, DevicesError},
    handle::{Devices, Recovery},
    identity::vault::{self, VaultState},
    people::friends::{FriendError, manage, own_state, session},
    publishing::publish::PublishError,
    reading::read::ReadError,
    recovery::{
        backup::{BackupSchedule, ScheduleError, ScheduleOptions, automatic},
        guardians::{self, GuardianError, Guardians, Release},
        moves::{
            self, MoveError, MoveView,
            inherit::{self, Inherited, Review, Unreviewed},
        },
        redate,
        repair::{self, RepairError, Repaired},
    },
};

/// Each method fails with the error that it returns, and changes nothing then.
impl Recovery<'_> {
    /// Confirms the successor of `old`, which gets the friendship, the groups and the conversation.
    /// `to` chooses among several claims. Returns the successor.
    pub fn accept_move(self, old: Account, to: Option<Account>) -> Result<Account, MoveError> {
        let new = self
            .0
            .notified(moves::accept(self.0.home(), self.0.now(), old, to))?;
        self.0.daemon().find(new, Vec::new());
        Ok(new)
    }

    /// Rejects a move, and ends the follow that it began. Only with `trust` do friends-only posts and
    /// messages go to the old account again.
    pub fn undo_move(self, old: Account, trust: bool) -> Result<(), MoveError> {
        self.0
            .notified(moves::undo(self.0.home(), self.0.now(), old, trust))?;
        self.0.daemon().find(old, Vec::new());
        Ok(())
    }

    /// What of the old account's feed waits for review, up to a time as for an import.
    pub fn unreviewed(self, until: Option<Millis>) -> Result<Vec<Unreviewed>, MoveError> {
        inherit::unreviewed(self.0.home(), self.0.now(), until)
    }

    /// Republishes what the account that this one continues wrote until a time, by default until the
    /// recovery or the first sign of a thief. The daemon does that by itself, for all that needs no `review`.
    pub fn import_old_account(
        self,
        until: Option<Millis>,
        review: Review,
    ) -> Result<Inherited, MoveError> {
        self.0
            .notified(inherit::import(self.0.home(), self.0.now(), until, review))
    }

    /// Confirms the moves whose successors are among these accounts.
    pub(super) fn accept_moves_to(self, accounts: &[Account]) -> Result<(), FriendError> {
        let moves = self.0.snapshot()?.moves()?.into_iter();
        let old = moves.filter(|one| {
            one.unconfirmed && one.successor.is_some_and(|new| accounts.contains(&new))
        });
        self.accept_moves_of(&old.map(|one| one.account).collect::<Vec<_>>())
            .map(drop)
    }

    /// Confirms the moves from or to these accounts, and returns the accounts with their successors in place.
    pub(super) fn accept_moves_of(self, accounts: &[Account]) -> Result<Vec<Account>, FriendError> {
        let moves = self.0.snapshot()?.moves()?;
        let accept = |&account: &Account| match moves.iter().find(|one| {
            one.unconfirmed && (one.account == account || one.successor == Some(account))
        }) {
            Some(one) => self
                .accept_move(one.account, None)
                .map_err(|error| PublishError::refused(error.to_string()).into()),
            None => Ok(account),
        };
        accounts.iter().map(accept).collect()
    }

    /// Turns the vault on or off. Turning it on needs the account key, unless it was unlocked here since
    /// the last revocation or another device has turned the vault on.
    pub fn set_vault(self, on: bool, key: Option<&SecretKey>) -> Result<(), FriendError> {
        let changed = session::run(self.0.home(), self.0.now(), None, |session| {
            if let Some(key) = key.filter(|key| key.address() == session.own) {
                vault::unlock(
                    session.writer,
                    key,
                    session.identity.grant.get().grant.epoch,
                )?;
            }
            own_state::set_vault(session, on)
        });
        if !on
            && changed.is_ok()
            && let Err(error) = self.0.hosts().delete_backups()
        {
            tracing::warn!(%error, "could not have your mirrors delete your backups");
        }
        self.0.friends().changed(changed.map(drop))
    }

    /// Splits the successor phrase among friends, of whom `threshold` can recover the account.
    pub fn set_guardians(
        self,
        guardians: &[Account],
        threshold: u8,
        phrase: &Mnemonic,
    ) -> Result<(), GuardianError> {
        self.0.notified(guardians::set(
            self.0.home(),
            self.0.now(),
            guardians,
            threshold,
            phrase,
        ))
    }

    /// Tells a friend that the user is releasing their share. It is returned by a call after 48 hours,
    /// or at once if the user has met them `in_person`.
    pub fn release_share(self, friend: Account, in_person: bool) -> Result<Release, GuardianError> {
        let release = guardians::release(self.0.home(), self.0.now(), friend, in_person)?;
        // The note stays queued if it cannot be published now.
        manage::change(self.0.home(), self.0.now(), |_| Ok(())).unwrap_or(());
        self.0.notified(Ok(release))
    }

    /// Cancels such a release.
    pub fn cancel_release(self, friend: Account) -> Result<(), GuardianError> {
        self.0
            .notified(guardians::cancel_release(self.0.home(), friend))
    }

    /// Makes a backup now, and one a day while the node runs.
    pub fn schedule_backups(
        self,
        options: ScheduleOptions,
        password: &str,
    ) -> Result<(), ScheduleError> {
        automatic::turn_on(self.0.home(), options, password, self.0.now())
    }

    /// Stops automatic backups. The existing ones stay.
    pub fn stop_backups(self) -> Result<(), ScheduleError> {
        automatic::turn_off(self.0.home())
    }

    /// Checks every stored file and has the damaged ones fetched again, adding to a report. For a
    /// damaged database see [`repair::rebuild`].
    pub fn repair_files(self, mut report: Repaired) -> Result<Repaired, RepairError> {
        repair::files(self.0.home(), &mut report)?;
        self.0.daemon().wake(Wake::Resync);
        Ok(report)
    }
}

/// Each method fails with the error that it returns, and changes nothing then.
impl Devices<'_> {
    /// Approves one of the user's other devices, so that it gets their messages, or objects to it.
    pub fn approve(self, device: Account, approved: bool) -> Result<(), DevicesError> {
        self.0
            .notified(devices::set_approval(self.0.home(), device, approved))
    }

    /// Corrects the dates of what this device signed while its clock was ahead. The clock must be right
    /// now. Returns whether there were any.
    pub fn repair_clock(self, key: Option<&SecretKey>) -> Result<bool, FriendError> {
        self.0
            .notified(redate::run(self.0.home(), self.0.now(), key))
    }

    /// Whether [`repair_clock`](Self::repair_clock) needs the account key that is stored here, because
    /// a device was authorized or revoked while the clock was ahead.
    pub fn clock_repair_needs_password(self) -> Result<bool, FriendError> {
        Ok(self.0.access().has_password()
            && redate::needs_account_key(self.0.home(), self.0.now())?)
    }
}

impl Node {
    pub(crate) fn notified<T, E>(&self, result: Result<T, E>) -> Result<T, E> {
        result.inspect(|_| {
            self.daemon().wake(Wake::Changed);
            self.refresh_clients();
            if let Some(messenger) = self.daemon().messenger() {
                messenger.wake();
                messenger.notify();
            }
        })
    }
}

impl Snapshot<'_> {
    /// The moves of accounts that the user follows, and of their own, newest first.
    pub fn moves(&self) -> Result<Vec<MoveView>, ReadError> {
        let mut all = moves::list(&self.reader, self.own)?;
        all.iter_mut()
            .for_each(|one| one.unconfirmed &= self.shows_private);
        Ok(all)
    }

    /// The state of the vault.
    pub fn vault(&self) -> Result<VaultState, ReadError> {
        Ok(vault::state(self.reader.private()?, self.own)?)
    }

    /// The user's guardians, and the friends whom they guard.
    pub fn guardians(&self) -> Result<Guardians, ReadError> {
        guardians::list(&self.reader)
    }

    /// The state of backups.
    pub fn backups(&self) -> Result<BackupSchedule, ReadError> {
        Ok(automatic::schedule(&self.reader)?)
    }
}
