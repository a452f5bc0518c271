//! JSON documents that both the HTTP API and the CLI put together from the node's views.

use std::collections::BTreeSet;

use ourspace_node::{
    api::{Lists, MuteRule, NamedInvite},
    connectivity::FollowStatus,
    foreign::PersonView,
    messages::CallView,
    site::KeptExport,
    vault::VaultState,
    webfeeds::WebFeedView,
};
use ourspace_protocol::account::Account;
use serde::{Deserialize, Serialize};

#[derive(Debug, Serialize)]
pub struct CurrentCall {
    pub call: Option<CallView>,
}

#[derive(Debug, Serialize)]
pub struct ExportFolder {
    pub kept: Option<KeptExport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warnings: Option<Vec<String>>,
}

#[derive(Debug, Serialize)]
pub struct Follows {
    pub accounts: Vec<FollowStatus>,
    pub feeds: Vec<WebFeedView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub elsewhere: Vec<PersonView>,
}

#[derive(Debug, Serialize)]
pub struct Invitation<'a> {
    #[serde(flatten)]
    pub invite: &'a NamedInvite,
    pub text: &'a str,
}

#[derive(Debug, Serialize)]
pub struct Mutes<'a> {
    pub muted: &'a [MuteRule],
}

#[derive(Debug, Serialize)]
pub struct PackFollowed<'a> {
    pub followed: &'a [Account],
}

/// A list and its members. Saving one with no members deletes it.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PeopleList {
    pub name: String,
    pub accounts: BTreeSet<Account>,
}

#[derive(Debug, Serialize)]
pub struct PeopleLists {
    lists: Vec<PeopleList>,
}

impl From<Lists> for PeopleLists {
    fn from(lists: Lists) -> Self {
        Self {
            lists: lists
                .into_iter()
                .map(|(name, accounts)| PeopleList { name, accounts })
                .collect(),
        }
    }
}

#[derive(Debug, Serialize)]
pub struct PhraseStatus {
    pub pending: bool,
}

#[derive(Debug, Serialize)]
pub struct Vault {
    pub state: VaultState,
}
