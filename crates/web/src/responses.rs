//! JSON documents that both the HTTP API and the CLI put together from the node's views.

use std::collections::BTreeSet;

use ourspace_node::{
    api::{Lists, MuteRule, NamedInvite, VaultState},
    foreign::PersonView,
    messages::CallView,
    publishing::site::KeptExport,
    sync::{connectivity::FollowStatus, webfeeds::WebFeedView},
};
use ourspace_protocol::account::Account;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Serialize, JsonSchema)]
pub struct CurrentCall {
    /// The current or last call since the node started.
    pub call: Option<CallView>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct ExportFolder {
    /// The folder and its options; null if there is none.
    pub kept: Option<KeptExport>,
    /// After an export: what a web host or a podcast directory may refuse.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warnings: Option<Vec<String>>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Follows {
    /// Accounts, by address.
    pub accounts: Vec<FollowStatus>,
    /// Web feeds.
    pub feeds: Vec<WebFeedView>,
    /// The people you follow on other networks; absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub elsewhere: Vec<PersonView>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Invitation<'a> {
    #[serde(flatten)]
    pub invite: &'a NamedInvite,
    /// The link to send: a web URL if you have a website, and otherwise `link`.
    pub url: &'a str,
    /// An invitation in English, with your name and the link.
    pub text: &'a str,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Mutes<'a> {
    pub muted: &'a [MuteRule],
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct PackFollowed<'a> {
    /// The new follows.
    pub followed: &'a [Account],
}

/// A list and its members. Saving one with no members deletes it.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PeopleList {
    /// 1 to 40 characters.
    pub name: String,
    /// At most 100.
    pub accounts: BTreeSet<Account>,
    /// To rename a list: its name until now.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub previous_name: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct PeopleLists {
    lists: Vec<PeopleList>,
}

impl From<Lists> for PeopleLists {
    fn from(lists: Lists) -> Self {
        Self {
            lists: lists
                .into_iter()
                .map(|(name, accounts)| PeopleList {
                    name,
                    accounts,
                    previous_name: String::new(),
                })
                .collect(),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct PhraseStatus {
    /// Whether they are yet to be written down. Show no receive code then.
    pub pending: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Vault {
    /// Whether the recovery phrase brings back friends.
    pub state: VaultState,
}

/// The result of revoking links.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Revoked {
    /// Whether a link's mirror could not be told yet. It admits people until the running node has reached it.
    pub pending: bool,
}

/// A report about a post in a community.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Reported {
    /// How many moderators get it as a direct message.
    pub moderators: usize,
}

/// Events for a calendar app.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CalendarFile {
    /// An iCalendar file (RFC 5545).
    pub ics: String,
}
