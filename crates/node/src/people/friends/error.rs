//! Errors of friends and audiences.

use ourspace_e2ee::{Invalid, post::MAX_PLAINTEXT};
use ourspace_protocol::{account::Account, feed::state::StateError};
use ourspace_store::StoreError;

use crate::{
    home::HomeError,
    identity::IdentityError,
    publishing::{attach::AttachError, publish::PublishError},
    reading::read::ReadError,
};

/// The longest name of a group, in characters.
pub(super) const MAX_NAME: usize = 40;
/// The most groups.
pub(super) const MAX_GROUPS: usize = 64;
/// The most friends and sent requests.
pub(super) const MAX_FRIENDS: usize = 5_000;

/// A change to friends or audiences, or a post, was refused. Nothing was published.
#[derive(Debug, thiserror::Error)]
pub enum FriendError {
    #[error(transparent)]
    Publish(#[from] PublishError),
    #[error(transparent)]
    Attach(#[from] AttachError),
    /// Encryption failed.
    #[error("could not encrypt ({0}); nothing was published")]
    Encryption(#[from] Invalid),
    /// The user's own account, or a web feed.
    #[error("only another OurSpace account can be a friend")]
    NotAPerson,
    /// The account is blocked.
    #[error("{0} is blocked; run `ourspace purge {0} --undo` to unblock it")]
    Blocked(Account),
    /// The account is not a friend.
    #[error("{0} is not your friend; see `ourspace friend list`")]
    NotAFriend(Account),
    /// A limit was reached.
    #[error("you can have at most {MAX_FRIENDS} friends and {MAX_GROUPS} groups")]
    TooMany,
    /// No audience has this name.
    #[error("there is no group {0:?}; see `ourspace audience`")]
    UnknownAudience(String),
    /// The audience was deleted after the post was written.
    #[error("the audience {0:?} has been deleted, so the post was not published")]
    DeletedAudience(String),
    /// A group cannot have this name.
    #[error(
        "a group needs a name of 1 to {MAX_NAME} characters other than public, friends and group"
    )]
    GroupName,
    /// A repost or quote of an encrypted post.
    #[error("a friends-only post cannot be reposted or quoted")]
    NotShareable,
    /// An audience was given for a reply, like or repost that does not have it.
    #[error(
        "replies, likes and reposts have the audience of the original post; leave the audience out"
    )]
    AudienceOfThread,
    /// The post was deleted or cannot be decrypted.
    #[error("that post was deleted, or this device cannot read it; nothing was published")]
    Unavailable,
    /// The plaintext does not fit into a carrier.
    #[error(
        "the post is too long to encrypt ({0} bytes with its metadata, limit {MAX_PLAINTEXT}); split it into several posts"
    )]
    TooLong(usize),
}

impl From<IdentityError> for FriendError {
    fn from(error: IdentityError) -> Self {
        Self::Publish(error.into())
    }
}

impl From<HomeError> for FriendError {
    fn from(error: HomeError) -> Self {
        IdentityError::from(error).into()
    }
}

impl From<StoreError> for FriendError {
    fn from(error: StoreError) -> Self {
        Self::Publish(error.into())
    }
}

impl From<StateError> for FriendError {
    fn from(error: StateError) -> Self {
        Self::Publish(error.into())
    }
}

impl From<ReadError> for FriendError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Home(error) => error.into(),
            ReadError::State(error) => error.into(),
        }
    }
}

impl From<FriendError> for PublishError {
    fn from(error: FriendError) -> Self {
        match error {
            FriendError::Publish(error) => error,
            error => Self::Refused(Box::new(error)),
        }
    }
}
