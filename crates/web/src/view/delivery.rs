//! The mark on a post whose text, or whose like, vote or answer by the user, no other node has acknowledged.

use ourspace_node::{reading::read::ReadError, sync::notices::Echo};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId},
    time::Millis,
};

use super::{View, extras::Controls};

/// How long an acknowledgment may take before its absence is shown.
const GRACE_PERIOD: Millis = 10_000;

impl View<'_> {
    /// The message key of a post's mark, if it has one.
    pub(super) fn delivery_mark(
        &self,
        account: Account,
        item: &Item,
        echo: &Echo,
        controls: &Controls,
    ) -> Result<Option<&'static str>, ReadError> {
        let is_late = |date: Millis| date.saturating_add(GRACE_PERIOD) < self.now;
        if account == self.own {
            // A computer marks only the first of a page. The browser app marks all at once, because it sends nothing when closed.
            let is_due =
                !crate::ON_DESKTOP || !self.has_undelivered.get() && is_late(item.written());
            let own_reactions =
                u64::from(echo.own_like.is_some()) + u64::from(echo.own_repost.is_some());
            // Someone who has reacted has received the first version.
            let has_reached = item.edits == 0 && echo.passed_on + echo.likes > own_reactions;
            if !is_due || has_reached || !self.snapshot.is_undelivered(item.id, item.written())? {
                return Ok(None);
            }
            self.has_undelivered.set(true);
            return Ok(Some(if item.edits > 0 {
                "edit-waits"
            } else {
                "post-waits"
            }));
        }
        if self.has_waiting_response((account, item.id))? {
            return Ok(Some("response-waits"));
        }
        let vote = controls.poll.as_ref().and_then(|poll| poll.own_vote_id);
        let items = Vec::from_iter([echo.own_like, echo.own_repost, vote].into_iter().flatten());
        if items.is_empty() && controls.event.is_none() || self.person(account)?.web.is_some() {
            return Ok(None);
        }
        let since = self
            .snapshot
            .undelivered_response((account, item.id), items)?;
        let is_due = since.is_some_and(|since| !crate::ON_DESKTOP || is_late(since));
        Ok(is_due.then_some("response-waits"))
    }

    fn has_waiting_response(&self, post: (Account, ItemId)) -> Result<bool, ReadError> {
        let all = match self.waiting_responses.get() {
            Some(all) => all,
            None => {
                let all = self.snapshot.posts_with_waiting_response()?;
                self.waiting_responses.get_or_init(|| all)
            }
        };
        Ok(all.contains(&post))
    }
}
