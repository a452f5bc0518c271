//! What a notice asks of someone who does not read the sender's feed (spec 16.2).

use ourspace_protocol::{
    event::Attendance, feed::model::ItemId, host::invitation::Denial, time::Millis,
};
use serde::{Deserialize, Serialize};

use crate::{
    chat::{DirectMessage, MessageId},
    group::{GroupId, Pass},
    invitation::Ticket,
};

/// A first message or an invitation, for someone who does not read the sender's feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Request {
    /// Unless it is `complete`, the text is only a preview.
    Message {
        message: DirectMessage,
        complete: bool,
    },
    /// Names a group, the recipient's membership and some holders. To a member, it only offers the holders.
    Invitation {
        group: GroupId,
        name: String,
        salt: MessageId,
        holders: Vec<String>,
        /// Shows that a sender who is not a member has one of the group's links.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pass: Option<Pass>,
        /// The community that the group is in.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        parent: Option<GroupId>,
    },
    /// Says why a link's ticket has not admitted its sender. Without a denial, it waits for approval.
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
