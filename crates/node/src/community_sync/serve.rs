//! The answers to other devices' calls about communities.

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::host::{
    Refusal,
    call::Reply,
    community::{Action, CommunityId, Watch},
};
use ourspace_store::{CommunityRow, StoreError};

use crate::{
    communities::{
        ledger::MAX_BYTES,
        serve::{self, Call},
    },
    handle::Communities,
    home::disk,
    hosting,
};

impl Communities<'_> {
    /// The encoded reply to a peer's call.
    #[must_use]
    pub fn serve(self, peer: &str, id: CommunityId, action: &Action) -> Vec<u8> {
        let home = self.0.home();
        let has_space = |row: &CommunityRow| match home.is_mirror_only()? {
            true => hosting::server::communities::has_space(home, row),
            false => Ok(row.bytes < MAX_BYTES && !disk::is_full(home.path())),
        };
        let call = Call {
            home,
            own: self.0.account(),
            peer,
            now: self.0.now(),
            uploads: &self.0.uploads,
            has_space: &has_space,
            on_recent: &|ledger, new| {
                hosting::server::alert_queue::check_community(
                    ledger.writer,
                    &ledger.row,
                    new,
                    ledger.now,
                )
            },
        };
        let reply = call.answer(GroupId(id), action).unwrap_or_else(|error| {
            tracing::warn!(%error, "could not answer a call about a community");
            Reply::Failed(Refusal::Other)
        });
        if matches!((action, &reply), (Action::Put(_), Reply::Community(_))) {
            self.0.refresh_clients();
        }
        serde_json::to_vec(&reply).unwrap_or_default()
    }

    /// The reply to a peer's watch, if one of its communities has changed.
    pub fn serve_watch(self, peer: &str, watches: &[Watch]) -> Result<Option<Vec<u8>>, StoreError> {
        let changed = serve::changed(self.0.home(), peer, watches)?;
        let reply = (!changed.is_empty()).then_some(Reply::Summaries(changed));
        Ok(reply.and_then(|reply| serde_json::to_vec(&reply).ok()))
    }
}
