//! The states of an account that the user has to act on, for as long as they last.

use ourspace_e2ee::message::AudienceId;
use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{account::Account, grant::Grant, limits::CLOCK_SKEW, time::Millis};
use ourspace_store::{Private, Reader, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, de::IgnoredAny};

use super::{
    held,
    origin::{Origin, origin},
    phrases::are_pending,
    view::signed_ahead,
};
use crate::{
    home::{
        DAMAGED, Home,
        catch_up::{CatchUp, Reason},
        held::FAILED_DRAFTS,
        mirrors,
    },
    identity::{
        IdentityError, RENEW_AHEAD, device_key_of,
        device_trust::{self, DeviceApproval, OwnDevices},
        grant_of,
        orphaned_posts::left_out,
        provenance::Progress,
        recover, successors,
        vault::{self, VaultState},
    },
    messages::waiting,
    people::friends::{roster, view::lacks_keys},
};

/// The setting with the schedule of automatic backups.
pub(crate) const BACKUP_SCHEDULE: &str = "backup.schedule";

/// Something that puts the account at risk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccountProblem {
    /// A revocation has ended this device's authorization.
    Revoked,
    /// A new device waits for approval.
    PendingDevice,
    /// A denied device is still authorized.
    DeniedDevice,
    /// The account came back from its phrase, and an earlier device, which may be lost, is still authorized.
    EarlierDevice,
    /// The account had a successor phrase before this device showed one.
    EarlierSuccessor,
    /// The account that this one continues has not been found.
    UnprovenRecovery,
    /// A background service has failed and is not running.
    ServiceDown,
    /// The last automatic backup failed.
    BackupFailed,
    /// The account has friends, and the user has not decided about the vault.
    NoVault,
    /// The recovery phrase is not written down.
    PendingPhrases,
    /// The data directory is a copy that has yet to catch up.
    Copied,
    /// Another copy of the data directory is in use.
    CopyInUse,
    /// Restored items wait for review.
    HeldItems,
    /// A backup has found damaged data.
    Damaged,
    /// This device's authorization has run out.
    Expired,
    /// A scheduled post or article could not be published.
    ScheduleFailed,
    /// This device's authorization runs out within [`RENEW_AHEAD`].
    Expiring,
    /// The data directory was restored with the backup's device key, and publishes nothing yet.
    RestoredKey,
    /// It was restored as a new device, and encrypts nothing yet.
    Restored,
    /// A later revocation keeps a restored device from reading the vault.
    VaultLocked,
    /// This device has neither the friend list nor the keys to the user's friends-only posts.
    NoFriendKeys,
    /// A restored friend list waits for confirmation.
    StaleFriends,
    /// Friends whom a revoked device added wait for confirmation.
    UnconfirmedFriends,
    /// This device's last record is dated ahead of the clock.
    SignedAhead,
    /// This account was recovered by its successor.
    Moved,
    /// A friend or a contact has moved, and the user has yet to trust the new account.
    ContactMoved,
    /// A revocation has removed posts from the feed, which are saved in a folder.
    OrphanedPosts,
    /// Posts of the account that this one continues wait for review.
    UnreviewedImport,
    /// A post, a change or a ban waits until this device has heard from a source, or could not be sent.
    WaitingPosts,
    /// Messages for the device that a restore has replaced arrive when their senders are next online.
    WaitingMessages,
    /// None of this device's mirrors has responded for a day.
    MirrorGone,
    /// The same while this device hides behind them, so that only followers serve its feed.
    HiddenWithoutMirror,
}

/// The problems that the data directory shows, the most urgent first. A device without a grant has none.
pub fn of(home: &Home, now: Millis) -> Result<Vec<AccountProblem>, IdentityError> {
    let own = home.account()?;
    let Some(grant) = grant_of(home, own, device_key_of(home)?.address())? else {
        return Ok(Vec::new());
    };
    let grant = &grant.get().grant;
    let pause = home.pause()?.map(|reason| match reason {
        Reason::RestoredKey => AccountProblem::RestoredKey,
        Reason::Restored => AccountProblem::Restored,
        Reason::Copied => AccountProblem::Copied,
    });
    let reader = home.store().read()?;
    let private = reader.private()?;
    let mut all = of_devices(private, grant, now)?;
    all.extend(pause);
    all.extend(of_saved_data(private, own, now)?);
    all.extend(of_moves(&reader, grant)?);
    let lacks_vault = vault::state(private, own)? == VaultState::NotSetUp
        && !all.contains(&AccountProblem::Revoked)
        && home.keystore_path().exists()
        && !private.added_friends()?.is_empty();
    let failed_drafts = reader.settings_under::<IgnoredAny>(FAILED_DRAFTS)?;
    let (is_gone, is_hidden) = (mirrors::are_gone(private)?, mirrors::is_hidden(home)?);
    let time_left = grant.expires_at.checked_sub(now);
    all.extend(applying([
        (
            AccountProblem::EarlierDevice,
            !earlier_devices(home, private, now)?.is_empty(),
        ),
        (AccountProblem::MirrorGone, is_gone && !is_hidden),
        (AccountProblem::HiddenWithoutMirror, is_gone && is_hidden),
        (
            AccountProblem::WaitingMessages,
            !waiting::senders(home, own, now)?.is_empty(),
        ),
        (AccountProblem::OrphanedPosts, !left_out(home).is_empty()),
        (AccountProblem::BackupFailed, has_backup_failed(private)?),
        (AccountProblem::ScheduleFailed, !failed_drafts.is_empty()),
        (
            AccountProblem::PendingPhrases,
            are_phrases_due(&reader, own)?,
        ),
        (AccountProblem::NoVault, lacks_vault),
        (
            AccountProblem::Expiring,
            time_left.is_some_and(|left| left <= RENEW_AHEAD),
        ),
    ]));
    Ok(all)
}

/// The devices that a data directory made from the recovery phrase may have replaced.
pub(super) fn earlier_devices(
    home: &Home,
    private: Private<'_>,
    now: Millis,
) -> Result<Vec<Account>, IdentityError> {
    Ok(match origin(home)? {
        Some(Origin::Here) => {
            OwnDevices::load(private, home.account()?)?.questionable(private, now)?
        }
        _ => Vec::new(),
    })
}

fn applying<const N: usize>(all: [(AccountProblem, bool); N]) -> Vec<AccountProblem> {
    let applying = all.into_iter().filter(|(_, applies)| *applies);
    applying.map(|(problem, _)| problem).collect()
}

fn of_devices(
    private: Private<'_>,
    grant: &Grant,
    now: Millis,
) -> Result<Vec<AccountProblem>, StoreError> {
    let own = grant.account;
    let has_device = |state| devices_in(private, own, state).map(|all| !all.is_empty());
    Ok(applying([
        (
            AccountProblem::Revoked,
            grant.epoch < device_trust::epoch(private, own)?,
        ),
        (AccountProblem::Expired, grant.expires_at < now),
        (
            AccountProblem::PendingDevice,
            has_device(DeviceApproval::Pending)?,
        ),
        (
            AccountProblem::DeniedDevice,
            has_device(DeviceApproval::Denied)?,
        ),
        (
            AccountProblem::SignedAhead,
            last_signed_ahead(private, grant, now)?.is_some(),
        ),
    ]))
}

/// The problems that result from a copy, a restore, a revocation or damage.
fn of_saved_data(
    private: Private<'_>,
    own: Account,
    now: Millis,
) -> Result<Vec<AccountProblem>, StoreError> {
    let state = CatchUp::of(private);
    let is_stale = state.has_stale_friends()?;
    let epoch = private.heads(own)?.epoch();
    let is_vault_locked = is_stale
        && !vault::is_off(private)?
        && private.vault_secret()?.is_some_and(|(old, _)| old < epoch);
    let has_unconfirmed = roster::unconfirmed(private, own)? > 0;
    let queue = crate::waiting::all(private)?;
    Ok(applying([
        (AccountProblem::CopyInUse, state.has_rival(now)?),
        (AccountProblem::VaultLocked, is_vault_locked),
        (AccountProblem::NoFriendKeys, lacks_keys(private, own)?),
        (AccountProblem::StaleFriends, has_unconfirmed && is_stale),
        (
            AccountProblem::UnconfirmedFriends,
            has_unconfirmed && !is_stale,
        ),
        (
            AccountProblem::WaitingPosts,
            (queue.iter()).any(|one| !one.is_held || one.problem.is_some()),
        ),
        (
            AccountProblem::HeldItems,
            !held::all(private)?.is_empty()
                || (queue.iter()).any(|one| one.is_held && one.problem.is_none()),
        ),
        (
            AccountProblem::Damaged,
            private.setting::<bool>(DAMAGED)?.is_some(),
        ),
    ]))
}

/// Whether the account had a successor before this device showed one.
pub(crate) fn has_void_successor(private: Private<'_>, grant: &Grant) -> Result<bool, StoreError> {
    let pinned = private.commitment(grant.account)?;
    Ok(grant.successor_hash != [0; 32]
        && pinned.is_some_and(|one| one.hash != grant.successor_hash)
        || device_trust::returning(private)?.is_some_and(|one| one.has_void_successor))
}

fn of_moves(reader: &Reader<'_>, grant: &Grant) -> Result<Vec<AccountProblem>, IdentityError> {
    let private = reader.private()?;
    let own = grant.account;
    let has_earlier = has_void_successor(private, grant)?;
    let has_moved = successors::get(private, own)?.is_some_and(|one| one.is_suspended());
    Ok(applying([
        (AccountProblem::EarlierSuccessor, has_earlier),
        (AccountProblem::UnprovenRecovery, is_unproven(reader)?),
        (
            AccountProblem::UnreviewedImport,
            Progress::load(reader)?.held > 0,
        ),
        (AccountProblem::Moved, has_moved),
        (
            AccountProblem::ContactMoved,
            !moved_contacts(private, own)?.is_empty(),
        ),
    ]))
}

/// The user's devices with this state of approval.
pub(super) fn devices_in(
    private: Private<'_>,
    own: Account,
    state: DeviceApproval,
) -> Result<Vec<Account>, StoreError> {
    let trust = OwnDevices::load(private, own)?;
    let all = device_trust::devices(private, own, trust.epoch)?.into_keys();
    let has_state = |device: &Account| trust.entry(*device).is_some_and(|one| one.state == state);
    Ok(all.filter(has_state).collect())
}

/// The time of this device's last record or of its grant, if that is ahead of the clock.
pub(super) fn last_signed_ahead(
    private: Private<'_>,
    grant: &Grant,
    now: Millis,
) -> Result<Option<Millis>, StoreError> {
    let authorized = Some(grant.issued_at).filter(|at| *at > now.saturating_add(CLOCK_SKEW));
    Ok(signed_ahead(&private.heads(grant.account)?, grant.device, now).or(authorized))
}

/// The friends and contacts who have moved, and are not trusted again yet.
pub(super) fn moved_contacts(
    private: Private<'_>,
    own: Account,
) -> Result<Vec<Account>, StoreError> {
    let mut all = Vec::new();
    for moved in successors::all(private)? {
        if moved.is_suspended() && !moved.is_own && moved.account != own {
            let friendship = private.membership(moved.account, AudienceId::FRIENDS)?;
            let is_known = moved.was_contact || friendship.is_some_and(|one| one.active);
            all.extend(is_known.then_some(moved.account));
        }
    }
    Ok(all)
}

fn has_backup_failed(private: Private<'_>) -> Result<bool, StoreError> {
    #[derive(Deserialize)]
    struct Schedule {
        problem: Option<String>,
    }
    let schedule: Option<Schedule> = private.setting(BACKUP_SCHEDULE)?;
    Ok(schedule.is_some_and(|one| one.problem.is_some()))
}

/// The browser app asks for the recovery phrase only once there is a post or a message to lose.
fn are_phrases_due(reader: &Reader<'_>, own: Account) -> Result<bool, StoreError> {
    Ok(are_pending(reader, own)?
        && (!IN_BROWSER
            || reader.counts(own)?.posts > 0
            || reader.private()?.count_posts(own)? > 0
            || reader.lasting_messages(1)? > 0))
}

fn is_unproven(reader: &Reader<'_>) -> Result<bool, IdentityError> {
    Ok(match recover::kept_in(reader)? {
        // Unfollowing the old account ends the search for a proof of the move.
        Some(statement) => {
            let old = statement.succession.account;
            reader.follow(old)?.is_some()
                && !successors::get(reader.private()?, old)?.is_some_and(|one| one.is_proven())
        }
        None => false,
    })
}
