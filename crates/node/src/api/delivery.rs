//! Whether another node has acknowledged the user's posts, edits, reactions and answers to events.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{feed::model::ItemId, time::Millis};
use ourspace_store::Selection;

use super::Snapshot;
use crate::{
    people::events::answered::AnsweredEvent,
    reading::read::ReadError,
    sync::replication_status,
    waiting::{self, Action},
};

/// The most unsent entries of a community that are searched for an item.
const MAX_UNSENT: usize = 100;

impl Snapshot<'_> {
    /// Whether the version of the user's item that was `written` at a time is on this device alone.
    pub fn is_undelivered(&self, id: ItemId, written: Millis) -> Result<bool, ReadError> {
        let post = (self.own, id);
        let private = self.reader.private()?;
        if let Some(community) = private.item(post)?.and_then(|row| row.community()) {
            let Some(row) = private.community(community)? else {
                return Ok(false);
            };
            let unsent = Selection::Local(row.delivered);
            let unsent = private.community_entries(&row, &unsent, MAX_UNSENT)?;
            return Ok(unsent.iter().any(|one| one.entry.post() == Some(post)));
        }
        let reached = replication_status::reached(&self.reader)?;
        Ok(reached.is_some_and(|reached| written > reached)
            && !self.reader.is_notice_stored(post, written)?)
    }

    /// The posts to which a reply, a like or a vote of the user waits at the gate.
    pub fn posts_with_waiting_response(&self) -> Result<Vec<PostId>, ReadError> {
        let all = waiting::all(self.reader.private()?)?.into_iter();
        Ok(Vec::from_iter(all.filter_map(|one| match one.action {
            Action::Post(post) => post.parent(),
            _ => None,
        })))
    }

    /// The date of a response to a post that no other node has: one of the user's `items`, or their answer to its event.
    pub fn undelivered_response(
        &self,
        post: PostId,
        items: impl IntoIterator<Item = ItemId>,
    ) -> Result<Option<Millis>, ReadError> {
        for id in items {
            if let Some(item) = self.item(self.own, id)?
                && self.is_undelivered(id, item.written())?
            {
                return Ok(Some(item.written()));
            }
        }
        match AnsweredEvent::load(self.reader.private()?, post)? {
            Some(answered) => Ok(answered.undelivered_since(&self.reader)?),
            None => Ok(None),
        }
    }
}
