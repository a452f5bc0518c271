//! What a conversation shows between its messages.

use ourspace_protocol::{
    account::Account,
    time::{Millis, rfc3339},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};

/// What has happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
    /// It has moved to a successor.
    Moved,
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
