//! What a conversation shows between its messages: deletions, timers and changes of members.

use ourspace_e2ee::details::Event;
use ourspace_protocol::{time::Millis, tox::Peer};

use super::Snapshot;
pub use crate::messages::groups::events::{ConversationEvent, Occurrence};
use crate::{messages::groups::Group, reading::read::ReadError};

impl Snapshot<'_> {
    /// A conversation's events from a date on, oldest first.
    pub fn conversation_events(
        &self,
        peer: Peer,
        since: Millis,
    ) -> Result<Vec<ConversationEvent>, ReadError> {
        let private = self.reader.private()?;
        let group = Group::load(private, peer)?;
        let lines = group.iter().flat_map(|group| &group.events);
        let mut all = Vec::from_iter(lines.map(|&(date, account, change)| ConversationEvent {
            date,
            account,
            change,
        }));
        all.retain(|one| one.date >= since);
        for one in private.timers_and_deletions(peer, since)? {
            let change = match one.details.event {
                // In a group, only an admin's operation sets the timer.
                Some(Event::Timer { seconds }) if group.is_none() => Occurrence::Timer(seconds),
                Some(Event::Delete { .. }) => Occurrence::Deleted,
                _ => continue,
            };
            all.push(ConversationEvent {
                date: one.date,
                account: one.author,
                change,
            });
        }
        all.sort_by_key(|one| one.date);
        Ok(all)
    }
}
