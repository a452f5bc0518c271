//! Error messages for pages.
//!
//! Errors that the user can fix are explained in the user's language. Internal errors get a generic
//! message, and their details go to the log.

use axum::{http::StatusCode, response::Response};
use ourspace_media::MediaError;
use ourspace_node::{
    HomeError,
    account::{access::AccessError, devices::DevicesError},
    api::{FollowsError, ModerationError, ReactionError, TargetError, VoteError},
    blog::articles::ArticleError,
    blog::website::WebsiteError,
    hosting::HostError,
    publishing::{
        attach::AttachError,
        import::{ImportError, SourceError},
        polls::PollError,
        publish::PublishError,
    },
    reading::read::ReadError,
    recovery::backup::BackupError,
    sync::{
        follows::FollowError, mirror::MirrorError, notices::ThreadError, webfeeds::WebFeedError,
    },
};
use ourspace_protocol::feed::check::ItemError;
use ourspace_protocol::{account::AccountError, host, verify::Refusal};
use ourspace_wallet::{KeystoreError, backup::BackupError as SealError, join::JoinError};

use crate::{i18n::Locale, site::FindError, uploads::UploadError};

use ourspace_node::people::friends::FriendError;

pub(super) type PageResult = Result<Response, PageError>;

/// An error from rendering a page or handling a form, with its HTTP status and message.
#[derive(Debug, Default)]
pub(crate) struct PageError {
    status: StatusCode,
    /// The message. If empty, a generic one is shown.
    text: String,
    /// Whether `text` is English advice that the other languages do without.
    is_english: bool,
    /// Key of the localized message, if there is one.
    key: Option<&'static str>,
    /// The texts that this message names.
    names: Vec<String>,
    /// The form's field that it is about, if the key does not say.
    field: &'static str,
}

impl PageError {
    /// A 404 error.
    pub(super) fn absent() -> Self {
        Self {
            status: StatusCode::NOT_FOUND,
            ..Self::default()
        }
    }

    /// An error that the user can fix.
    pub(super) fn refused(why: impl std::fmt::Display) -> Self {
        Self {
            status: StatusCode::UNPROCESSABLE_ENTITY,
            text: why.to_string(),
            ..Self::default()
        }
    }

    /// An error that the user can fix, with a localized message.
    pub(super) fn known(key: &'static str) -> Self {
        Self {
            status: StatusCode::UNPROCESSABLE_ENTITY,
            key: Some(key),
            ..Self::default()
        }
    }

    /// An error about signing in, phone access or the password.
    pub(super) fn of_access(error: AccessError, words: Locale) -> Self {
        match error {
            AccessError::RateLimited(seconds) => Self {
                status: StatusCode::TOO_MANY_REQUESTS,
                ..Self::refused(words.n("password-limited", seconds.div_ceil(60)))
            },
            AccessError::WeakSignIn => Self::known("sign-in-weak"),
            AccessError::InvalidCode => Self::known("pair-invalid"),
            AccessError::NoNetwork => Self::known("phone-no-network"),
            AccessError::WeakPassword => Self::known("password-too-weak"),
            AccessError::Keystore(error) => error.into(),
            AccessError::Store(_) | AccessError::File(_) => Self::failed(error),
            error => Self::refused(error),
        }
    }

    /// An error about a file that must be an image.
    pub(super) fn of_image(error: AttachError) -> Self {
        match error {
            AttachError::Media(MediaError::NotTaken { .. }) => Self::known("file-no-image"),
            error => error.into(),
        }
    }

    /// Adds details to the message.
    pub(super) fn because(self, why: &impl std::fmt::Display) -> Self {
        let text = why.to_string();
        Self { text, ..self }
    }

    /// Gives the localized message the texts that it names.
    pub(super) fn with(self, names: Vec<String>) -> Self {
        Self { names, ..self }
    }

    /// Shows it beside a field.
    pub(super) fn at(self, field: &'static str) -> Self {
        Self { field, ..self }
    }

    /// Uses the localized message for `key` if given, or else the error's own text.
    fn localized(error: &impl std::fmt::Display, key: Option<&'static str>) -> Self {
        key.map_or_else(|| Self::refused(error), Self::known)
    }

    /// An internal error that the user cannot fix.
    pub(super) fn failed(error: impl std::fmt::Display) -> Self {
        tracing::error!(%error, "could not build a page");
        Self {
            status: StatusCode::INTERNAL_SERVER_ERROR,
            ..Self::default()
        }
    }

    /// The names of the form fields that it may be about, the likeliest first.
    pub(super) fn fields(&self) -> &'static str {
        match self.key.unwrap_or_default() {
            _ if !self.field.is_empty() => self.field,
            "password-wrong" | "phrase-not-yours" => "current password",
            "device-code-wrong" => "device",
            "article-past" => "at",
            "event-no-title" | "article-needs-title" => "title",
            "event-past" => "start-date",
            "event-ends-early" | "event-mixed" => "end-time",
            "pay-recipient" => "to",
            "password-too-weak" => "password",
            "host-no-file" => "url",
            "password-differs" => "again",
            "backups-no-folder" | "folder-relative" => "folder",
            "host-code-invalid" | "host-code-used" => "code",
            "host-handle-invalid" | "host-handle-taken" => "handle",
            "guardians-numbers" => "number",
            "guardians-wrong-phrase" => "phrase",
            _ => "",
        }
    }

    /// The status and the message to show.
    pub(super) fn said(self, words: Locale) -> (StatusCode, String) {
        let details = match self.is_english && words.tag() != "en" {
            true => String::new(),
            false => without_commands(&self.text),
        };
        let text = match (self.key, details.is_empty(), self.status) {
            (Some(key), true, _) => words.with(key, &self.names),
            (Some(key), false, _) => format!("{} ({details})", words.with(key, &self.names)),
            (None, false, _) => details,
            (None, true, StatusCode::NOT_FOUND) => words.t("trouble-absent"),
            (None, true, StatusCode::UNPROCESSABLE_ENTITY) => words.t("trouble-refused"),
            (None, true, _) => words.t("trouble-failed"),
        };
        (self.status, text)
    }
}

/// The node's message without its advice for the command line.
pub(crate) fn without_commands(text: &str) -> String {
    let is_command = |text: &str| {
        text.contains("`ourspace")
            || text
                .split([' ', '`', '('])
                .any(|word| word.len() > 2 && word.starts_with("--"))
    };
    let mut kept = String::new();
    // An aside goes alone, and a clause with all that follows it.
    for (index, part) in text.split(" (").enumerate() {
        match part
            .split_once(')')
            .filter(|(aside, _)| index > 0 && is_command(aside))
        {
            Some((_, after)) => kept.push_str(after),
            None => kept.extend([if index > 0 { " (" } else { "" }, part]),
        }
    }
    let ends = kept
        .match_indices([';', ':', ',', '.'])
        .filter(|(at, _)| kept[at + 1..].starts_with(' '));
    let starts = ends.map(|(at, _)| &kept[..at]).chain([&kept[..]]);
    starts
        .take_while(|start| !is_command(start))
        .last()
        .unwrap_or_default()
        .to_owned()
}

/// Converts read errors, which are not the user's fault.
macro_rules! failures {
    ($($error:ty),*) => {$(
        impl From<$error> for PageError {
            fn from(error: $error) -> Self {
                Self::failed(error)
            }
        }
    )*};
}

/// Converts errors whose text tells the user what to do.
macro_rules! refusals {
    ($($error:ty),*) => {$(
        impl From<$error> for PageError {
            fn from(error: $error) -> Self {
                Self::refused(error)
            }
        }
    )*};
}

failures!(HomeError, ReadError, FindError, std::io::Error);
refusals!(MirrorError);

/// Maps common errors to localized messages. Rare ones keep their English text.
macro_rules! known {
    ($($error:ty: $key:expr),*) => {$(
        impl From<$error> for PageError {
            fn from(error: $error) -> Self {
                let key: fn(&$error) -> Option<&'static str> = $key;
                Self::localized(&error, key(&error))
            }
        }
    )*};
}

known!(
    KeystoreError: |error| match error {
        KeystoreError::WrongPassword => Some("password-wrong"),
        KeystoreError::Malformed { .. } | KeystoreError::Unsupported { .. } => Some("return-no-key"),
        _ => None,
    },
    BackupError: |error| match error {
        BackupError::WrongPassword(_) | BackupError::Seal(SealError::WrongPassword) => {
            Some("password-wrong")
        }
        BackupError::Seal(SealError::NotABackup) => Some("return-no-backup"),
        BackupError::Seal(
            SealError::Damaged { .. } | SealError::Truncated { .. } | SealError::Trailing { .. },
        ) => Some("file-cut"),
        _ => None,
    },
    HostError: |error| match error {
        HostError::Code(_) => Some("host-code-invalid"),
        HostError::Refused(host::Refusal::Code) | HostError::AlreadyPaired => Some("host-code-used"),
        HostError::Refused(host::Refusal::Full) => Some("host-no-room"),
        HostError::Refused(host::Refusal::Revoked) => Some("host-revoked"),
        HostError::Unreachable if !crate::ON_DESKTOP => Some("host-no-answer"),
        HostError::Unreachable => Some("host-unreachable"),
        HostError::Outdated => Some("host-outdated"),
        HostError::Handle => Some("host-handle-invalid"),
        HostError::Refused(host::Refusal::Handle) => Some("host-handle-taken"),
        HostError::Refused(host::Refusal::Allowance) => Some("host-no-guests"),
        HostError::NoBackup(_) => Some("return-mirror-none"),
        HostError::WhichBackup(_) => Some("return-mirror-which"),
        HostError::VaultOff => Some("host-backup-vault"),
        HostError::OrphanedBackup => Some("host-backup-orphan"),
        HostError::LinkCode => Some("link-invalid"),
        HostError::LinkUnconfirmed => Some("link-unconfirmed"),
        HostError::NoHandle(_) => Some("people-no-handle"),
        HostError::AmbiguousHandle(_) => Some("people-many-handles"),
        HostError::NoWebsite(_) => Some("people-no-website"),
        HostError::NotAMirror => Some("operator-none"),
        HostError::NoFile => Some("host-no-file"),
        HostError::Topic => Some("ntfy-invalid"),
        _ => None,
    },
    PollError: |error| match error {
        PollError::Options => Some("poll-invalid"),
        PollError::Ended => Some("poll-ended"),
        PollError::Voted => Some("poll-voted"),
        _ => None,
    },
    FollowError: |error| match error {
        FollowError::Own => Some("follow-own"),
        FollowError::Denied(_) => Some("blocked-them"),
        _ => None,
    },
    JoinError: |_| Some("device-code-wrong"),
    DevicesError: |error| match error {
        DevicesError::Join(_) => Some("device-code-wrong"),
        DevicesError::TooMany => Some("device-many"),
        _ => None,
    },
    WebsiteError: |error| matches!(error, WebsiteError::Relative).then_some("folder-relative"),
    ImportError: |error| match error {
        ImportError::Source(SourceError::NotAFeed(_) | SourceError::Syntax { .. } | SourceError::Archive(_)) => {
            Some("moving-wrong")
        }
        ImportError::Source(SourceError::Truncated) => Some("file-cut"),
        _ => None,
    },
    WebFeedError: |error| match error {
        WebFeedError::Address(_) => Some("people-nobody"),
        WebFeedError::Private(_) => Some("web-private"),
        _ => None,
    }
);

impl From<PublishError> for PageError {
    fn from(error: PublishError) -> Self {
        let key = match error {
            PublishError::Refused(cause) => {
                return (cause
                    .downcast::<ourspace_node::communities::CommunityError>()
                    .map(|error| Self::from(*error)))
                .or_else(|cause| {
                    cause
                        .downcast::<FriendError>()
                        .map(|error| Self::from(*error))
                })
                .unwrap_or_else(Self::refused);
            }
            PublishError::Item(ItemError::TooLong { field, .. }) => {
                return Self::known("field-too-long").at(field);
            }
            PublishError::Expired(_) => Some("device-over"),
            PublishError::ClockBehind { .. } | PublishError::SignedAhead { .. } => {
                Some("clock-wrong")
            }
            PublishError::Outdated | PublishError::Behind => Some("feed-behind"),
            PublishError::InvalidRecord(Refusal::EpochSuperseded) => Some("device-taken-back"),
            _ => None,
        };
        Self::localized(&error, key)
    }
}

impl From<AttachError> for PageError {
    fn from(error: AttachError) -> Self {
        let key = match &error {
            AttachError::Media(MediaError::NotTaken { .. }) => "file-kind",
            AttachError::Media(
                MediaError::CutOff { .. } | MediaError::Damaged { .. } | MediaError::Decode(_),
            ) => "file-damaged",
            AttachError::Media(
                MediaError::TooManyPixels { .. }
                | MediaError::TooMuchMemory { .. }
                | MediaError::TooLarge { .. },
            ) => "file-large",
            _ => return Self::refused(error),
        };
        Self {
            is_english: true,
            ..Self::known(key).because(&error)
        }
    }
}

impl From<FriendError> for PageError {
    fn from(error: FriendError) -> Self {
        Self::known(match error {
            FriendError::Publish(error) => return error.into(),
            FriendError::Attach(error) => return error.into(),
            FriendError::NotAPerson => "friend-not-a-person",
            FriendError::Blocked(_) => "blocked-them",
            FriendError::NotAFriend(_) => "friend-not-a-friend",
            FriendError::UnknownAudience(_) => "audience-unknown",
            FriendError::GroupName => "group-name-invalid",
            FriendError::NotShareable => "audience-not-shareable",
            FriendError::Unavailable => "audience-unavailable",
            FriendError::TooLong(_) => "write-long",
            error => return Self::refused(error),
        })
    }
}

impl From<ModerationError> for PageError {
    fn from(error: ModerationError) -> Self {
        match error {
            ModerationError::Store(error) => Self::failed(error),
            ModerationError::Publish(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

impl From<ReactionError> for PageError {
    fn from(error: ReactionError) -> Self {
        match error {
            ReactionError::Read(error) => error.into(),
            ReactionError::Publish(error) => error.into(),
        }
    }
}

impl From<TargetError> for PageError {
    fn from(error: TargetError) -> Self {
        match error {
            TargetError::TokenRequest { to, .. } => {
                Self::known("people-token-request").because(&to)
            }
            TargetError::Account(AccountError::Checksum) => Self::known("address-typo"),
            TargetError::Invitation => Self::known("invitation-damaged"),
            TargetError::Onion(error) => Self::known("people-nobody").because(&error),
            _ => Self::known("people-nobody"),
        }
    }
}

impl From<FollowsError> for PageError {
    fn from(error: FollowsError) -> Self {
        match error {
            FollowsError::Store(error) => Self::failed(error),
            FollowsError::Follow(error) => error.into(),
            FollowsError::Web(error) => error.into(),
            FollowsError::Name(error) => error.into(),
            FollowsError::Friend(error) => error.into(),
            FollowsError::IsFriend(_) => Self::known("friend-unfollow"),
            error => Self::refused(error),
        }
    }
}

impl From<UploadError> for PageError {
    fn from(error: UploadError) -> Self {
        match error {
            UploadError::Disk(error) => Self::failed(error),
            error => Self::refused(error),
        }
    }
}

impl From<ThreadError> for PageError {
    fn from(error: ThreadError) -> Self {
        match error {
            ThreadError::Unknown(..) => Self::absent(),
            ThreadError::Read(error) => Self::failed(error),
        }
    }
}

impl From<VoteError> for PageError {
    fn from(error: VoteError) -> Self {
        match error {
            VoteError::Poll(error) => error.into(),
            VoteError::Publish(error) => error.into(),
            error => Self::failed(error),
        }
    }
}

impl From<ArticleError> for PageError {
    fn from(error: ArticleError) -> Self {
        match error {
            ArticleError::NotFound => Self::absent(),
            ArticleError::Untitled => Self::known("article-needs-title"),
            ArticleError::SlugTaken(slug, _) => Self::known("article-slug-taken").because(&slug),
            ArticleError::Conflict => Self::known("article-conflict"),
            ArticleError::Past => Self::known("article-past"),
            ArticleError::MissingImage(name) => Self::known("article-image-missing").because(&name),
            ArticleError::Attach(error) => error.into(),
            ArticleError::Publish(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn no_message_names_a_command_or_a_flag() {
        for (text, shown) in [
            (
                "this list has no posts: import it with --follows",
                "this list has no posts",
            ),
            (
                "confirm your friends first (`ourspace friend confirm`)",
                "confirm your friends first",
            ),
            (
                "it is full (3 of 3), sorry; run `ourspace device revoke`, then retry",
                "it is full (3 of 3), sorry",
            ),
            ("run `ourspace repair`", ""),
            ("a -- b", "a -- b"),
        ] {
            assert_eq!(super::without_commands(text), shown);
        }
    }
}
