//! Why one of the user's group messages has not left this device.

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::{host::community::Rejection, tox::Peer};
use ourspace_store::{Delivery, StoreError, StoredMessage};

use super::Snapshot;
use crate::{
    communities::{ledger, progress},
    hosting::client,
    messages::{ChatState, MessageView, groups::Group, parse_id},
};

impl Snapshot<'_> {
    /// Sets [`MessageView::waiting`] if the message is in a group, and something keeps it or its file here.
    pub(super) fn note_obstacle(&self, view: &mut MessageView) -> Result<(), StoreError> {
        let may_wait = view.status == Delivery::Waiting || view.file.is_some();
        if let (Peer::Group(group), Some(id)) = (view.contact, parse_id(&view.id))
            && view.extras.outgoing
            && may_wait
            && let Some(message) = self.reader.private()?.message(view.contact, id)?
            && let Some(obstacle) = self.obstacle(GroupId(group), &message)?
        {
            view.status = Delivery::Waiting;
            view.waiting = Some(obstacle);
        }
        Ok(())
    }

    fn obstacle(
        &self,
        id: GroupId,
        message: &StoredMessage,
    ) -> Result<Option<&'static str>, StoreError> {
        let private = self.reader.private()?;
        let holders = progress::at_holders(private, id)?;
        if message.status != Delivery::Waiting {
            let is_refused = holders.iter().any(|progress| progress.is_over_quota)
                && private
                    .pending_files(message.peer)?
                    .contains(&message.number);
            return Ok(is_refused.then_some("quota"));
        }
        let is_removed = Group::load(private, message.peer)?
            .is_some_and(|group| group.state == ChatState::Removed);
        // A new membership starts with an empty outbox.
        Ok(
            if is_removed || !private.queued_messages(id)?.contains(&message.number) {
                Some("removed")
            } else if holders
                .iter()
                .any(|progress| progress.rejection == Some(Rejection::Full))
            {
                Some("full")
            } else if ledger::has_used_hour(private, id, self.own, self.now)? {
                Some("rate")
            } else {
                client::has_outdated(private)?.then_some("mirror_outdated")
            },
        )
    }
}
