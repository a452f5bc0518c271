//! Errors of messages and contacts.

use ourspace_e2ee::chat::{MAX_FILE, MAX_TEXT, SMALL_FILE};
use ourspace_media::MediaError;
use ourspace_protocol::{account::Account, tox::ToxError};
use ourspace_store::StoreError;

use crate::{home::HomeError, people::friends::FriendError, reading::read::ReadError};

/// A message or a change to the contacts was refused. Nothing was stored.
#[derive(Debug, thiserror::Error)]
pub enum MessageError {
    /// The text is blank.
    #[error("the message is empty")]
    Empty,
    /// The text is over the limit.
    #[error("the message is too long ({0} bytes, limit {MAX_TEXT}); split it into several")]
    TooLong(usize),
    /// The file has no bytes.
    #[error("the file is empty")]
    EmptyFile,
    /// The file is over the limit.
    #[error("the file is too large (limit {} GiB)", MAX_FILE >> 30)]
    FileTooLarge,
    /// The file would need Tox.
    #[error("the file is too large for Tor-only mode (limit {} MiB)", SMALL_FILE >> 20)]
    FileNeedsTox,
    /// The metadata of a photo could not be removed.
    #[error(
        "could not remove the file's metadata, such as its location; to send it anyway, use --original: {0}"
    )]
    Photo(MediaError),
    /// The file has not been downloaded.
    #[error("this file is not on this device; see `ourspace message download`")]
    NotDownloaded,
    /// The user's own account or Tox ID, or a web feed.
    #[error("messages can only be sent to another account or Tox ID")]
    NotAPerson,
    /// The account is blocked.
    #[error("{0} is blocked; run `ourspace purge {0} --undo` to unblock it")]
    Blocked(Account),
    /// No such contact or message.
    #[error("no such contact or message; see `ourspace message contacts`")]
    NotFound,
    #[error(transparent)]
    Tox(#[from] ToxError),
    /// The text names no account.
    #[error("{0}")]
    Target(String),
    /// The store failed.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// Encrypting or publishing failed.
    #[error(transparent)]
    Publish(#[from] FriendError),
}

impl From<StoreError> for MessageError {
    fn from(error: StoreError) -> Self {
        Self::Read(error.into())
    }
}

impl From<std::io::Error> for MessageError {
    fn from(source: std::io::Error) -> Self {
        let doing = "read or write";
        let path = "the file of a message".into();
        StoreError::File {
            doing,
            path,
            source,
        }
        .into()
    }
}

impl From<HomeError> for MessageError {
    fn from(error: HomeError) -> Self {
        Self::Read(error.into())
    }
}

/// A change to a message, a conversation or a group was refused. Nothing was stored.
#[derive(Debug, thiserror::Error)]
pub enum ChatError {
    /// No such group.
    #[error("no such group; see `ourspace chat list`")]
    Unknown,
    /// The user is only invited.
    #[error("join the group first, with `ourspace chat join`")]
    NotJoined,
    /// The user has left, or was removed.
    #[error("you are no longer a member of this group")]
    NotInGroup,
    /// The account is not in the group.
    #[error("{0} is not a member of this group")]
    NotAMember(Account),
    /// The change needs an admin.
    #[error("only an admin of the group can do that")]
    NotAdmin,
    /// The change needs the owner.
    #[error("only the group's owner can appoint, dismiss or remove other admins, or hand it over")]
    NotOwner,
    /// The account has not accepted its invitation.
    #[error("{0} has not joined the group yet, and so cannot own it")]
    OnlyInvited(Account),
    /// Too many handovers.
    #[error("this group has had the maximum of 100 owners; create a new one")]
    TooManyOwners,
    /// Too many members.
    #[error("a group can have at most 1,000 members, including those who are invited")]
    Full,
    /// Too many groups.
    #[error("you can be in at most 200 groups; leave one first")]
    TooManyGroups,
    /// The log is not here yet.
    #[error("this group has not reached this device yet; keep your node running")]
    NotSynced,
    /// The name is blank or too long.
    #[error("a group's name must have 1 to 80 characters")]
    Name,
    /// The picture cannot be read.
    #[error("could not use the picture: {0}")]
    Picture(MediaError),
    /// The message is from someone else.
    #[error("you can edit, or delete for everyone, only your own messages")]
    NotAuthor,
    /// The message is a file.
    #[error("only text messages can be edited")]
    NotText,
    /// The reaction is something else.
    #[error("a reaction must be a single emoji")]
    NotEmoji,
    /// The timer is too long.
    #[error("the timer can be at most 28 days")]
    Timer,
    /// The recording is unusable.
    #[error("a voice note must be an audio file of at most 16 MiB")]
    Voice,
    /// The contact uses another Tox client.
    #[error("this contact's Tox client has no reactions, edits, deletions or timers")]
    PlainTox,
    /// The description is too long.
    #[error("a group's description can have at most 2,000 bytes")]
    Description,
    /// The account is not in the chat's community.
    #[error("{0} is not a member of this chat's community")]
    NotInCommunity(Account),
    /// An open chat needs a moderator.
    #[error(
        "only a moderator can create a chat that is open to the community; create one by invitation instead"
    )]
    NotModerator,
    /// Too many open chats.
    #[error("a community can have at most 20 chats that are open to its members")]
    TooManyChats,
    /// A chat inside a community has no links.
    #[error(
        "this chat is inside a community, and has no links of its own; invite people to the community"
    )]
    HasCommunity,
    /// Too many links.
    #[error("a group can have at most 50 open links; revoke one first")]
    TooManyLinks,
    #[error(transparent)]
    Message(MessageError),
}

impl<E: Into<MessageError>> From<E> for ChatError {
    fn from(error: E) -> Self {
        Self::Message(error.into())
    }
}
