//! What a user can change about a group.

use ourspace_e2ee::group::MAX_PICTURE;
use ourspace_protocol::account::Account;
use schemars::JsonSchema;
use serde::Deserialize;

use super::ChatError;
use crate::publishing::attach;

/// A change to a group.
#[derive(Clone, Debug)]
pub enum ChatChange {
    /// Accepts the invitation.
    Join,
    /// Leaves, or declines the invitation.
    Leave,
    /// Invites accounts.
    Add(Vec<Account>),
    /// Removes a member, or withdraws an invitation.
    Remove(Account),
    /// Makes a member an admin, or no longer one.
    Admin(Account, bool),
    /// Sets the name.
    Rename(String),
    /// Sets the picture from an image file, or removes it if there are no bytes.
    Picture(Vec<u8>),
    /// Makes a member the owner. The user stays an admin.
    Owner(Account),
    /// Sets the description, or removes it if it is blank.
    Describe(String),
}

/// Scales an image down to a group's picture, in WebP.
pub(crate) fn shrink(image: Vec<u8>) -> Result<Vec<u8>, ChatError> {
    let image = attach::decodable(image).map_err(ChatError::Picture)?;
    match ourspace_media::icon(&image, 128).map_err(ChatError::Picture)? {
        webp if webp.len() <= MAX_PICTURE => Ok(webp),
        _ => ourspace_media::icon(&image, 48).map_err(ChatError::Picture),
    }
}

/// Which members of a community are in one of its chats.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ChatAccess {
    /// All are put in it, and may leave.
    #[default]
    Everyone,
    /// Any of them can join.
    Open,
    /// Those whom an admin of the chat invites. The others do not see it.
    Invitation,
}
