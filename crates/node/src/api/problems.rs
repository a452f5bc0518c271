//! The states of an account that the user has to act on, for as long as they last.

use ourspace_store::Reader;

use super::Node;
use crate::{
    account::held,
    blog::articles::drafts,
    home::{DAMAGED, copies, stale},
    identity::forks,
};
use crate::{
    account::phrases::are_pending,
    home::health::ServiceState,
    identity::{
        Identity, IdentityError, RENEW_AHEAD,
        device_trust::{self, DeviceApproval, OwnDevices},
        recover, successors,
        vault::{self, VaultState},
    },
    recovery::backup::automatic,
};

/// Something that puts the account at risk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AccountProblem {
    /// A revocation has ended this device's authorization.
    Revoked,
    /// A new device waits for approval.
    PendingDevice,
    /// A denied device is still authorized.
    DeniedDevice,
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
}

impl Node {
    fn has_failed_service(&self) -> bool {
        self.daemon()
            .health()
            .iter()
            .any(|one| one.state != ServiceState::Running)
    }

    /// The current problems, the most urgent first.
    ///
    /// # Errors
    /// [`IdentityError`] if the device key or the store cannot be read.
    pub fn account_problems(&self) -> Result<Vec<AccountProblem>, IdentityError> {
        let own = self.account();
        let identity = Identity::load(self.home())?;
        let grant = &identity.grant.get().grant;
        let reader = self.home().store().read()?;
        let private = reader.private()?;
        let trust = OwnDevices::load(private, own)?;
        let devices = device_trust::devices(private, own, trust.epoch)?;
        let has_device = |state| {
            devices
                .keys()
                .filter_map(|device| trust.entry(*device))
                .any(|one| one.state == state)
        };
        let has_earlier = grant.successor_hash != [0; 32]
            && private
                .commitment(own)?
                .is_some_and(|one| one.hash != grant.successor_hash);
        let is_unproven = is_unproven(&reader)?;
        let lacks_vault = vault::state(private, own)? == VaultState::NotSetUp
            && grant.epoch == trust.epoch
            && self.has_password()
            && !private.added_friends()?.is_empty();
        let all = [
            (AccountProblem::Revoked, grant.epoch < trust.epoch),
            (AccountProblem::Expired, grant.expires_at < self.now()),
            (
                AccountProblem::PendingDevice,
                has_device(DeviceApproval::Pending),
            ),
            (
                AccountProblem::DeniedDevice,
                has_device(DeviceApproval::Denied),
            ),
            (
                AccountProblem::CopyInUse,
                forks::has_rival(private, self.now())?,
            ),
            (
                AccountProblem::Copied,
                copies::is_marked(private)? || stale::holds_group_messages(private)?,
            ),
            (AccountProblem::HeldItems, !held::all(private)?.is_empty()),
            (
                AccountProblem::Damaged,
                reader.setting::<bool>(DAMAGED)?.is_some(),
            ),
            (AccountProblem::EarlierSuccessor, has_earlier),
            (AccountProblem::UnprovenRecovery, is_unproven),
            (AccountProblem::ServiceDown, self.has_failed_service()),
            (
                AccountProblem::BackupFailed,
                automatic::schedule(&reader)?.problem.is_some(),
            ),
            (
                AccountProblem::ScheduleFailed,
                !reader
                    .settings_under::<serde::de::IgnoredAny>(drafts::FAILED)?
                    .is_empty(),
            ),
            (AccountProblem::PendingPhrases, are_pending(&reader, own)?),
            (AccountProblem::NoVault, lacks_vault),
            (
                AccountProblem::Expiring,
                grant
                    .expires_at
                    .checked_sub(self.now())
                    .is_some_and(|left| left <= RENEW_AHEAD),
            ),
        ];
        Ok(all
            .into_iter()
            .filter_map(|(problem, applies)| applies.then_some(problem))
            .collect())
    }
}

fn is_unproven(reader: &Reader<'_>) -> Result<bool, IdentityError> {
    Ok(match recover::kept_in(reader)? {
        // Unfollowing the old account ends the search.
        Some(statement) => {
            let old = statement.succession.account;
            reader.follow(old)?.is_some()
                && !successors::get(reader.private()?, old)?.is_some_and(|one| one.is_proven())
        }
        None => false,
    })
}
