//! What a notice asks of someone who does not read the sender's feed (spec 16.2).

use ourspace_protocol::{
    event::Attendance, feed::model::ItemId, host::invitation::Denial, time::Millis,
};
use serde::{Deserialize, Serialize};

use crate::{chat::DirectMessage, group::GroupId, invitation::Ticket};

/// A first message or an invitation, for someone who does not read the sender's feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Request {
    /// Unless it is `complete`, the text is only a preview.
    Message {
        message: DirectMessage,
        complete: bool,
    },
    Invitation {
        group: GroupId,
        name: String,
        round: u32,
    },
    /// Asks the admin who issued a group's link for an invitation.
    Join { group: GroupId, ticket: Ticket },
    /// Says why a `join` request has not admitted its sender. Without a denial, it waits for approval.
    Answer {
        ticket: Ticket,
        denial: Option<Denial>,
    },
    /// Answers one of the recipient's events (spec 4.14). The answer with the greatest date counts.
    Rsvp {
        event: ItemId,
        answer: Attendance,
        date: Millis,
    },
}
