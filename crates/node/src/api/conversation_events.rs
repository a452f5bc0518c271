//! What a conversation shows between its messages: deletions, timers and changes of members.

use std::collections::BTreeMap;

use ourspace_e2ee::{
    details::Event,
    group::{Operation, Roster, SignedOperation},
};
use ourspace_protocol::{
    account::Account,
    time::{Millis, rfc3339},
    tox::Peer,
};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use super::Snapshot;
use crate::reading::read::ReadError;

/// What has happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "type", content = "seconds", rename_all = "snake_case")]
pub enum Occurrence {
    /// The account was added.
    Invited,
    /// It has joined.
    Joined,
    /// It has left.
    Left,
    /// An admin has removed it.
    Removed,
    /// It has deleted one of its messages for everyone.
    Deleted,
    /// It has set the timer of disappearing messages to these seconds; zero for off.
    Timer(u32),
}

/// A line between the messages of a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ConversationEvent {
    /// When it happened (RFC 3339). A deletion has the date of its message.
    #[serde(serialize_with = "serialize_date")]
    #[schemars(with = "String", extend("format" = "date-time"))]
    pub date: Millis,
    /// The member who joined or left, or the author of the change.
    pub account: Account,
    /// What has happened.
    #[serde(flatten)]
    pub change: Occurrence,
}

fn serialize_date<S: Serializer>(date: &Millis, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&rfc3339(*date))
}

impl Snapshot<'_> {
    /// A conversation's events from a date on, oldest first.
    pub fn conversation_events(
        &self,
        peer: Peer,
        since: Millis,
    ) -> Result<Vec<ConversationEvent>, ReadError> {
        let private = self.reader.private()?;
        let group = match private.resolve(peer)? {
            Peer::Group(id) => Some(ourspace_e2ee::group::GroupId(id)),
            _ => None,
        };
        let mut all = match group {
            Some(group) => group_events(&private.operations(group)?),
            None => Vec::new(),
        };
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

/// The operations that have changed a group's members or timer. Unauthorized ones have changed nothing.
fn group_events(operations: &[SignedOperation]) -> Vec<ConversationEvent> {
    let joins = BTreeMap::from_iter(operations.iter().filter_map(|one| match one.operation {
        Operation::Join { round, pass } => Some(((one.author, round), (one.date, pass.is_some()))),
        _ => None,
    }));
    let mut all = Vec::new();
    let mut joined = Vec::new();
    Roster::replay(operations, &mut |one, roster| {
        let mut push = |account, change| {
            all.push(ConversationEvent {
                date: one.date,
                account,
                change,
            })
        };
        if one.operation.pass().is_some() {
            push(one.author, Occurrence::Joined);
        } else if let Operation::Add { members, .. } = &one.operation {
            for (&account, &round) in members {
                let join = joins.get(&(account, round));
                let is_added = roster
                    .members
                    .get(&account)
                    .is_some_and(|member| member.operation == one.id);
                // An `add` only confirms a join by a link.
                if is_added && join.is_none_or(|(_, has_pass)| !has_pass) {
                    push(account, Occurrence::Invited);
                    joined.extend(join.map(|(date, _)| ConversationEvent {
                        date: one.date.max(*date),
                        account,
                        change: Occurrence::Joined,
                    }));
                }
            }
        } else if let Some(account) = one.operation.removed()
            && roster
                .former
                .get(&account)
                .is_some_and(|member| member.operation == one.id)
        {
            match account == one.author {
                true => push(account, Occurrence::Left),
                false => push(account, Occurrence::Removed),
            }
        } else if let Some((_, seconds)) = roster.timer.filter(|(id, _)| *id == one.id) {
            push(one.author, Occurrence::Timer(seconds));
        }
    });
    all.extend(joined);
    all
}
