//! How a device gets in at a holder: the use of its link, its key, and perhaps a moderator's approval (spec 19.8).

use ourspace_protocol::{
    host::{
        Blob,
        community::{Access, Action, Response},
        invitation::Denial,
    },
    time::Millis,
};
use ourspace_store::ChangeScope;

use super::exchange::{Exchange, Result};
use crate::{
    communities::{ledger::Ledger, membership::Membership},
    hosting::HostError,
};

/// The wait before a joiner asks again at a holder that lacks the link, or that has to leave it to the link's mirror.
const JOIN_RETRY: Millis = 2_000;

impl Exchange<'_> {
    fn change_membership(&self, change: impl FnOnce(&mut Membership)) -> Result<()> {
        self.node.home().write(|writer| {
            writer.set_scope(ChangeScope::Any);
            Membership::update(writer.private(), self.id, change)?;
            let ledger = Ledger::open(writer, self.node.account(), self.id, self.node.now())?;
            Ok::<_, HostError>(ledger.map_or(Ok(()), |mut ledger| ledger.describe_group())?)
        })?;
        self.node.communities().changed();
        Ok(())
    }

    /// Has the holder count a use, and returns whether it has answered. Holders that each counted could admit too many.
    pub(super) async fn join(&mut self, entry: Blob, counter: Option<String>) -> Result<bool> {
        let is_counter = counter.as_ref() == Some(&self.holder.address.peer);
        if counter.is_some() && !is_counter {
            self.wake_at(self.node.now() + JOIN_RETRY);
            return Ok(false);
        }
        let denial = match self
            .call(Action::Join(entry))
            .await
            .map(|response| response.denial)
        {
            Ok(denial) if denial != Some(Denial::NotFound) => denial,
            result => {
                if is_counter {
                    self.change_membership(|one| one.counter = None)?;
                }
                self.wake_at(self.node.now() + JOIN_RETRY);
                return result.map(|_| false);
            }
        };
        self.remote.has_introduced = false;
        self.change_membership(|one| match denial {
            Some(_) => one.denial = one.joining.as_ref().and(denial),
            None => drop(one.joining.take_if(|_| one.denial.is_none())),
        })?;
        Ok(true)
    }

    /// Makes a user who has been let in a guest of their link's mirror. They can do without one.
    pub(super) async fn take_place(&self, code: &str) -> Result<()> {
        self.change_membership(|membership| {
            membership.guest_code = None;
            membership.begin_pairing(self.node.now());
        })?;
        let hosts = self.node.hosts();
        if matches!(hosts.has_active(), Ok(false))
            && let Err(error) = Box::pin(hosts.add_as_guest(code, false)).await
        {
            tracing::debug!(%error, "could not become a guest of the link's mirror");
        }
        self.change_membership(|membership| membership.pairs_until = 0)
    }

    /// Shows a holder of a private log that the user is a member.
    pub(super) async fn introduce(&mut self) -> Result<()> {
        self.remote.has_introduced = true;
        let keys = self.node.communities().introduction(self.id);
        let keys = keys.map_err(|error| HostError::Other(error.to_string()))?;
        self.call(Action::Put(keys)).await.map(drop)
    }

    /// Notes whether the user waits for approval, or was turned down. Only a device that has shown its key, and has never read the log, believes the latter.
    pub(super) fn note_admission(&mut self, response: &Response) -> Result<()> {
        let is_pending = response.access == Access::Pending;
        let mut denial = response.denial.filter(|one| {
            self.remote.has_introduced && matches!(one, Denial::Declined | Denial::Revoked)
        });
        if denial.is_some() && self.row()?.is_none_or(|row| row.sum != 0) {
            denial = None;
        }
        let membership = Membership::load(self.node.home().store().read()?.private()?, self.id)?;
        // Until the holder has this membership's key, it speaks of an earlier request.
        let is_stale = is_pending
            && (!self.remote.has_introduced
                || membership
                    .as_ref()
                    .is_some_and(|known| known.joining.is_some()));
        if response.access == Access::NotFound
            || is_stale
            || membership.is_none_or(|one| one.awaits_approval == is_pending && denial.is_none())
        {
            return Ok(());
        }
        // An applicant's key comes again, with their name.
        self.remote.has_introduced &= !is_pending;
        self.change_membership(|one| {
            one.awaits_approval = is_pending;
            one.denial = one.denial.or(denial);
        })
    }
}
