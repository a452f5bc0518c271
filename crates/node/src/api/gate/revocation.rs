//! A device's revocation at the gate.

use ourspace_protocol::account::Account;
use ourspace_wallet::SecretKey;

use super::{Result, Sent};
use crate::{
    account::devices::{self, Consent, DevicesError, Revocation},
    communities::CommunityError,
    handle::{Devices, Gate},
    home::held::Scope,
    identity::device_trust::OwnDevices,
    people::friends::{FriendError, manage, roster::Roster, session},
    publishing::{
        clearance::{Clearance, Heard},
        publish::PublishError,
    },
    waiting::{Action, DeviceRevocation},
};

impl Devices<'_> {
    /// Revokes one of the user's other devices, and keeps all that it has given to a source. This device encrypts
    /// nothing more for it, even while the revocation waits.
    pub fn revoke(
        self,
        device: Account,
        consent: Consent<'_>,
    ) -> std::result::Result<(Revocation, Sent<()>), DevicesError> {
        let node = self.0;
        let (revocation, signed) =
            devices::prepare_revocation(node.home(), device, consent, node.now())?;
        Ok((revocation, self.submit(signed)?))
    }

    /// Revokes the devices that a return by phrase replaces. The friends that came back stay confirmed.
    pub(crate) fn revoke_earlier(
        self,
        lost: &[Account],
        key: &SecretKey,
    ) -> std::result::Result<(), DevicesError> {
        let home = self.0.home();
        let now = self.0.now();
        let friends = devices::confirmed_memberships(home, self.0.account())?;
        let signed = devices::prepare_replacement(home, lost, friends, key, now)?;
        self.submit(signed).map(drop)
    }

    fn submit(self, signed: DeviceRevocation) -> std::result::Result<Sent<()>, DevicesError> {
        let action = Action::RevokeDevice(Box::new(signed));
        let sent = self
            .0
            .notified(self.0.gate().submit(Scope::Friends, action, None));
        let sent = sent.map_err(|error| PublishError::refused(error.to_string()))?;
        sent.try_map(|_| Ok(()))
    }
}

impl Gate<'_> {
    /// Whether an action has to wait for a device's revocation, because that device has its keys.
    pub(super) fn awaits_revocation(self, scope: Scope, action: &Action) -> Result<bool> {
        let devices = OwnDevices::load(self.0.home().store().read()?.private()?, self.0.account())?;
        let is_due = !devices.presumed_lost.is_empty()
            || scope != Scope::Friends
                && (self.due(Scope::Friends)?.iter()).any(|one| one.action.revokes_device());
        Ok(is_due && !action.shuts_out() && self.needed(scope, action)? > Heard::Nothing)
    }

    pub(super) fn revoke_device(
        self,
        signed: &DeviceRevocation,
        clearance: Clearance,
    ) -> Result<()> {
        clearance.require(Heard::Everything)?;
        let home = self.0.home();
        let now = self.signing_time(clearance);
        // The lost device's last changes to the friend list have to be read in its own epoch.
        if let Err(error) = session::run(home, now, None, |_| Ok(())) {
            tracing::debug!(%error, "could not read the last changes to your friends");
        }
        let friends = self.unchanged_friends(signed)?;
        let applied = devices::apply_revocation(home, signed, clearance, now);
        self.0.notified(applied).map_err(|error| match error {
            DevicesError::Publish(error) => CommunityError::from(error),
            DevicesError::Identity(error) => PublishError::from(error).into(),
            error => PublishError::refused(error.to_string()).into(),
        })?;
        if !friends.is_empty() {
            let confirmed = manage::confirm(home, now, Some(&friends));
            self.0.notified(confirmed)?;
        }
        Ok(())
    }

    /// The confirmed friends whose memberships are all as the revocation lists them.
    fn unchanged_friends(
        self,
        signed: &DeviceRevocation,
    ) -> std::result::Result<Vec<Account>, FriendError> {
        let reader = self.0.home().store().read()?;
        let roster = Roster::load(reader.private()?, self.0.account())?;
        let mut friends = Vec::from_iter(roster.accounts().into_keys());
        friends.retain(|&account| {
            let all = || roster.memberships_of(account);
            all().next().is_some()
                && !roster.is_unconfirmed(account)
                && all().all(|one| {
                    signed
                        .friends
                        .contains(&(account, one.audience, one.changed))
                })
        });
        Ok(friends)
    }
}
