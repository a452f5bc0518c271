//! Groups as the CLI and the API show them (`spec/schemas/chat.json`).

use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::state::{ChatState, Group};
use crate::{
    messages::readers,
    reading::read::{self, ReadError},
};

/// A group chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ChatView {
    /// Its ID, which also names its conversation.
    pub id: Peer,
    /// Its name.
    pub name: String,
    /// The user's place in it.
    pub state: ChatState,
    /// The account that created it, once that is known.
    pub owner: Option<Account>,
    /// The account that added the user.
    pub invited_by: Option<Account>,
    /// Whether it has a picture.
    pub picture: bool,
    /// Its members by address, including those who are invited. Empty until the list has arrived.
    pub members: Vec<ChatMember>,
}

/// A member of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ChatMember {
    /// The account.
    pub account: Account,
    /// Its name; may be empty.
    pub display_name: String,
    /// Whether they can change the group.
    pub admin: bool,
    /// False while they are only invited.
    pub joined: bool,
    /// Whether all their devices run a release without groups.
    pub needs_update: bool,
}

impl ChatView {
    pub(crate) fn new(
        reader: &Reader<'_>,
        own: Account,
        now: Millis,
        group: &Group,
    ) -> Result<Self, ReadError> {
        let roster = &group.roster;
        let mut members = Vec::new();
        for (&account, one) in &roster.members {
            members.push(ChatMember {
                account,
                display_name: read::name(reader, account)?,
                admin: roster.is_admin(account),
                joined: one.joined,
                needs_update: !one.joined
                    && matches!(readers::count(reader.private()?, account, now)?, (0, 1..)),
            });
        }
        Ok(Self {
            id: group.id.peer(),
            name: group.name().to_owned(),
            state: group.state(own),
            owner: roster.owner,
            invited_by: group.inviter(own).filter(|by| *by != own),
            picture: roster.picture.is_some_and(|(_, is_set)| is_set),
            members,
        })
    }
}
