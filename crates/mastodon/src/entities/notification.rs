//! Notifications, conversations and read markers.

use serde::Serialize;

use super::{Account, Status};

#[derive(Serialize)]
pub(crate) struct Notification {
    pub(crate) id: String,
    #[serde(rename = "type")]
    pub(crate) kind: &'static str,
    pub(crate) created_at: String,
    pub(crate) account: Account,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) status: Option<Status>,
}

#[derive(Serialize)]
pub(crate) struct UnreadCount {
    pub(crate) count: usize,
}

#[derive(Serialize)]
pub(crate) struct Conversation {
    pub(crate) id: String,
    pub(crate) unread: bool,
    pub(crate) accounts: [Account; 1],
    pub(crate) last_status: Option<Status>,
}

/// How far the user has read a timeline.
#[derive(Serialize)]
pub(crate) struct Marker {
    pub(crate) last_read_id: String,
    pub(crate) version: u64,
    pub(crate) updated_at: String,
}
