//! The answers to other devices' calls about communities.

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::host::community::{Action, Call, Response};
use ourspace_store::{CommunityRow, StoreError};

use crate::{
    communities::{ledger::MAX_BYTES, readers::Caller, serve},
    handle::Communities,
    home::disk,
    hosting::server::{alert_queue, communities},
};

impl Communities<'_> {
    /// The response to a call; `None` if the store fails. `peers` are the IDs of the caller and of this node.
    #[must_use]
    pub fn serve(self, peers: (&str, &str), call: &Call) -> Option<Response> {
        let caller = Caller::new(peers, call.proof.as_ref());
        let response = match &call.action {
            Action::Inheritance { succession, skip } => {
                self.list_inheritance(&caller, &succession.0, *skip)
            }
            action => self.as_holder(&caller, |holder| holder.answer(GroupId(call.id), action)),
        };
        if matches!(call.action, Action::Put(_) | Action::Ack(_)) {
            self.changed();
        }
        response
            .inspect_err(
                |error| tracing::warn!(%error, "could not answer a call about a community"),
            )
            .ok()
    }

    /// Whether a community may grow here.
    pub(super) fn has_space(self, row: &CommunityRow) -> Result<bool, StoreError> {
        let home = self.0.home();
        match home.is_mirror_only()? {
            true => communities::has_space(home, row),
            false => Ok(row.bytes < MAX_BYTES && !disk::is_full(home.path())),
        }
    }

    /// Runs a job with a holder's quotas and alerts.
    pub(super) fn as_holder<T>(
        self,
        caller: &Caller,
        job: impl FnOnce(&serve::Call<'_>) -> T,
    ) -> T {
        job(&serve::Call {
            home: self.0.home(),
            own: self.0.account(),
            caller,
            now: self.0.now(),
            uploads: &self.0.uploads,
            has_space: &|row| self.has_space(row),
            fits_quota: &|sender, size| communities::fits_quota(self.0.home(), sender, size),
            on_recent: &|ledger, new| {
                alert_queue::check_community(ledger.writer, &ledger.row, new, ledger.now)
            },
        })
    }
}
