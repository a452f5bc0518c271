//! A device's revocation at the gate.

use ourspace_protocol::account::Account;

use super::{Result, Sent};
use crate::{
    account::devices::{self, Consent, DevicesError, Revocation},
    communities::CommunityError,
    handle::{Devices, Gate},
    home::held::Scope,
    people::friends::{FriendError, manage, roster::Roster, session},
    publishing::{
        clearance::{Clearance, Heard},
        publish::PublishError,
    },
    waiting::{Action, DeviceRevocation},
};

impl Devices<'_> {
    /// Revokes one of the user's other devices, and keeps all that it has given to a source. This device encrypts
    /// nothing more for it, even while the revocation waits. [`devices::list`] then has the others' confirmation codes.
    pub fn revoke(
        self,
        device: Account,
        consent: Consent<'_>,
    ) -> std::result::Result<(Revocation, Sent<()>), DevicesError> {
        let node = self.0;
        let (revocation, signed) =
            devices::prepare_revocation(node.home(), device, consent, node.now())?;
        let action = Action::RevokeDevice(Box::new(signed));
        let sent = node.notified(node.gate().submit(Scope::Friends, action, None));
        let sent = sent.map_err(|error| PublishError::refused(error.to_string()))?;
        Ok((revocation, sent.try_map(|_| Ok::<_, DevicesError>(()))?))
    }
}

impl Gate<'_> {
    /// Whether an action has to wait behind a device's revocation, because that device has its community's keys.
    pub(super) fn awaits_revocation(self, scope: Scope, action: &Action) -> Result<bool> {
        Ok(scope != Scope::Friends
            && !action.shuts_out()
            && (self.due(Scope::Friends)?.iter()).any(|one| one.action.revokes_device())
            && self.needed(scope, action)? > Heard::Nothing)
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
