//! Errors of communities.

use ourspace_protocol::host::community::Rejection;
use ourspace_store::StoreError;

use crate::{
    home::HomeError,
    identity::IdentityError,
    messages::{ChatError, MessageError},
    people::friends::FriendError,
    publishing::{attach::AttachError, publish::PublishError},
    reading::read::ReadError,
};

/// Something about a community was refused. Nothing has changed.
#[derive(Debug, thiserror::Error)]
pub enum CommunityError {
    #[error("you are in no such community; see `ourspace community list`")]
    NotFound,
    #[error("several communities match; give the ID from `ourspace community list`")]
    Ambiguous,
    #[error("you can be in at most 100 communities; leave one first")]
    TooMany,
    #[error("this community has not reached this device yet; keep your node running")]
    NotSynced,
    #[error(
        "this device is still fetching the community's earlier posts; try again when it has them"
    )]
    NoHistory,
    #[error(
        "this device is waiting for the community's key; it comes when another device of yours is online"
    )]
    NoKey,
    #[error("a community cannot change between public and private; found a new one")]
    Privacy,
    #[error("a private community has no web page")]
    NoPage,
    #[error("a moderator has banned you from this community")]
    Banned,
    #[error("the link that you joined by is no longer valid; ask a moderator for a new one")]
    NotAdmitted,
    #[error("only moderators can post in this community; you can reply, like and vote")]
    OnlyModerators,
    #[error("only a moderator of the community can do that")]
    NotModerator,
    #[error("only a more senior moderator can dismiss this one")]
    NotSenior,
    #[error("that account is no moderator")]
    NoAppointment,
    #[error("a moderator cannot be banned; a more senior one has to dismiss them first")]
    IsModerator,
    #[error("you are the only moderator; appoint another one first")]
    LastModerator,
    #[error(
        "a ban or a revocation is waiting, and nothing is encrypted until that has gone; see `ourspace held`"
    )]
    ShutOutFirst,
    #[error("the community does not list that chat")]
    NotListed,
    #[error("that account has moved to a new one, and cannot come back")]
    Moved,
    #[error("that post is not in this community")]
    NoPost,
    #[error(
        "a community's post cannot be reposted or quoted, and nothing can be reposted into one"
    )]
    NotShareable,
    #[error("a name needs 1 to 80 characters, on one line")]
    Name,
    #[error("the rules are too long; the limit is 8,000 bytes")]
    Rules,
    #[error("a community can have at most 10 pinned posts; unpin one first")]
    Pins,
    #[error(
        "a community can list at most 20 chats, each with a name and a group's invitation link"
    )]
    Chats,
    #[error(
        "the post is too long for a community, whose limit is about 39,000 bytes, or 28,000 in a private one; split it"
    )]
    TooLong,
    #[error("a file in a community can have at most 25 MB, or 24 MB in a private one")]
    FileSize,
    #[error("nothing was posted: {0}")]
    Rejected(#[from] Rejection),
    /// A picture is invalid, or a report could not be sent.
    #[error(transparent)]
    Chat(ChatError),
    #[error(transparent)]
    Publish(FriendError),
}

macro_rules! from_publishing {
    ($($error:ty),*) => {$(
        impl From<$error> for CommunityError {
            fn from(error: $error) -> Self {
                Self::Publish(error.into())
            }
        }
    )*};
}

from_publishing!(
    AttachError,
    FriendError,
    HomeError,
    IdentityError,
    PublishError,
    ReadError,
    StoreError,
    ourspace_e2ee::Invalid,
    ourspace_protocol::feed::state::StateError
);

impl CommunityError {
    /// The same error in a group's words.
    pub(crate) fn of_chat(self) -> ChatError {
        match self {
            Self::Chat(error) => error,
            Self::NotFound | Self::Banned | Self::NotAdmitted => ChatError::NotInGroup,
            Self::NotSynced | Self::NoHistory | Self::NoKey => ChatError::NotSynced,
            Self::NotModerator => ChatError::NotAdmin,
            Self::NotSenior => ChatError::NotOwner,
            error => ChatError::Message(MessageError::Publish(error.into())),
        }
    }
}

impl From<CommunityError> for PublishError {
    fn from(error: CommunityError) -> Self {
        match error {
            CommunityError::Publish(error) => error.into(),
            error => Self::Refused(Box::new(error)),
        }
    }
}

impl From<CommunityError> for FriendError {
    fn from(error: CommunityError) -> Self {
        match error {
            CommunityError::Publish(error) => error,
            error => Self::Publish(error.into()),
        }
    }
}
