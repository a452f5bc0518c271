//! Accounts and relationships.

use serde::Serialize;

use super::{EmptyList, Null};

#[derive(Clone, Default, Serialize)]
pub(crate) struct Account {
    pub(crate) id: String,
    pub(crate) username: String,
    pub(crate) acct: String,
    pub(crate) url: String,
    pub(crate) uri: String,
    pub(crate) display_name: String,
    /// The bio, as HTML.
    pub(crate) note: String,
    pub(crate) fields: Vec<Field>,
    pub(crate) emojis: EmptyList,
    pub(crate) roles: EmptyList,
    pub(crate) avatar: String,
    pub(crate) avatar_static: String,
    pub(crate) header: String,
    pub(crate) header_static: String,
    pub(crate) locked: bool,
    pub(crate) bot: bool,
    pub(crate) group: bool,
    pub(crate) discoverable: bool,
    pub(crate) created_at: String,
    pub(crate) last_status_at: Null,
    pub(crate) statuses_count: u64,
    pub(crate) followers_count: u64,
    pub(crate) following_count: u64,
}

/// A row of a profile's table.
#[derive(Clone, Serialize)]
pub(crate) struct Field {
    pub(crate) name: String,
    pub(crate) value: String,
    pub(crate) verified_at: Option<String>,
}

/// The user's own account, with its text as they typed it.
#[derive(Serialize)]
pub(crate) struct CredentialAccount {
    #[serde(flatten)]
    pub(crate) account: Account,
    pub(crate) source: AccountSource,
}

#[derive(Serialize)]
pub(crate) struct AccountSource {
    pub(crate) privacy: &'static str,
    pub(crate) sensitive: bool,
    pub(crate) language: Option<String>,
    pub(crate) follow_requests_count: u64,
    pub(crate) note: String,
    pub(crate) fields: Vec<Field>,
}

#[derive(Default, Serialize)]
pub(crate) struct Relationship {
    pub(crate) id: String,
    pub(crate) following: bool,
    pub(crate) showing_reblogs: bool,
    pub(crate) followed_by: bool,
    pub(crate) requested: bool,
    pub(crate) requested_by: bool,
    pub(crate) blocking: bool,
    pub(crate) blocked_by: bool,
    pub(crate) muting: bool,
    pub(crate) muting_notifications: bool,
    pub(crate) notifying: bool,
    pub(crate) domain_blocking: bool,
    pub(crate) endorsed: bool,
    pub(crate) languages: Null,
    pub(crate) note: &'static str,
}

/// The user's follows who follow the account `id`.
#[derive(Serialize)]
pub(crate) struct FamiliarFollowers {
    pub(crate) id: String,
    pub(crate) accounts: Vec<Account>,
}

#[derive(Serialize)]
pub(crate) struct Suggestion {
    pub(crate) source: &'static str,
    pub(crate) sources: [&'static str; 1],
    pub(crate) account: Account,
}
