//! Notices, which tell an account that another feed refers to it.
//!
//! A notice is the record and delta that published the item, so it can be verified regardless of
//! which peer delivers it. The delta holds everything that is displayed, so nothing is fetched.
//! This module alone decides which accounts an item notifies;
//! [`machine::mailbox`](crate::machine::mailbox) manages pending notices.

use std::collections::BTreeSet;

use crate::{
    account::Account,
    announcement::{Announcement, AnnouncementError},
    delta::{Delta, DeltaError},
    feed::{
        model::{About, Followee, Item, ItemId, Kind, Stamped, Target},
        set::Changes,
    },
    hash::sha256,
    limits,
    message::Short,
    time::Millis,
    verify::{Context, KnownGrants},
};

/// The placeholder item ID for a follow or unfollow.
pub const FOLLOW: ItemId = ItemId([0; 10]);

/// An error validating a notice.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NoticeError {
    /// The record or delta failed verification.
    #[error(transparent)]
    Announcement(#[from] AnnouncementError),
    /// The delta is missing or exceeds [`limits::DELTA_BYTES`].
    #[error(
        "a notification must contain a delta of at most {} bytes",
        limits::DELTA_BYTES
    )]
    Size,
    /// The delta is malformed.
    #[error(transparent)]
    Delta(#[from] DeltaError),
    /// The delta fails feed validation.
    #[error("a notification contains invalid items")]
    Rules,
}

impl NoticeError {
    /// The error's name in traces and counters.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::Announcement(error) => error.name(),
            Self::Size => "notice_size",
            Self::Delta(error) => error.name(),
            Self::Rules => "notice_rules",
        }
    }

    /// Whether the delivering peer violated the protocol.
    #[must_use]
    pub fn is_fault(&self) -> bool {
        match self {
            Self::Announcement(error) => error.is_fault(),
            Self::Size | Self::Delta(_) | Self::Rules => true,
        }
    }
}

/// The reason an account is notified. The first matching variant applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Reason {
    /// A reply to one of the account's items.
    Reply,
    /// A quote of one of the account's items.
    Quote,
    /// A repost of one of the account's items.
    Repost,
    /// A like of one of the account's items.
    Like,
    /// A vote in one of the account's polls.
    Vote,
    /// An item in a thread that the account started.
    Thread,
    /// A mention of the account.
    Mention,
    /// A follow of the account.
    Follow,
}

impl Reason {
    /// Each variant's name in JSON.
    const NAMES: [(Self, &'static str); 8] = [
        (Self::Reply, "reply"),
        (Self::Quote, "quote"),
        (Self::Repost, "repost"),
        (Self::Like, "like"),
        (Self::Vote, "vote"),
        (Self::Thread, "thread"),
        (Self::Mention, "mention"),
        (Self::Follow, "follow"),
    ];

    /// The name in JSON.
    #[must_use]
    pub fn name(self) -> &'static str {
        let found = Self::NAMES.iter().find(|(reason, _)| *reason == self);
        found.map_or("mention", |(_, name)| name)
    }

    /// Parses a JSON name.
    #[must_use]
    pub fn by_name(name: &str) -> Option<Self> {
        let found = Self::NAMES.iter().find(|(_, known)| *known == name);
        found.map(|(reason, _)| *reason)
    }
}

/// A notice's update for one of its sender's items.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Matter {
    /// The item, or [`FOLLOW`].
    pub item: ItemId,
    /// When this was written.
    pub written: Millis,
    /// The item's new state.
    pub state: State,
}

/// An item's state with respect to the notified account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The item exists and refers to the account.
    There {
        /// The reason for the notification.
        reason: Reason,
        /// The account's item that it refers to; the thread's root for [`Reason::Thread`].
        about: Option<ItemId>,
    },
    /// The item's new version no longer refers to the account.
    Withdrawn,
    /// It was deleted.
    Gone,
}

/// A verified notice.
#[derive(Clone, Debug)]
pub struct Notice {
    announcement: Announcement,
    delta: Delta,
}

impl Notice {
    /// Verifies an untrusted record and delta.
    pub fn check(
        record: &[u8],
        delta: &[u8],
        context: Context,
        known: &mut KnownGrants,
    ) -> Result<Self, NoticeError> {
        if delta.len() > limits::DELTA_BYTES {
            return Err(NoticeError::Size);
        }
        Self::of(Announcement::check(record, Some(delta), context, known)?)
    }

    /// Creates a notice from a verified announcement.
    ///
    /// # Errors
    /// Any [`NoticeError`] except [`NoticeError::Announcement`].
    pub fn of(announcement: Announcement) -> Result<Self, NoticeError> {
        let record = announcement.record().record();
        let bytes = announcement.delta().ok_or(NoticeError::Size)?;
        if bytes.len() > limits::DELTA_BYTES {
            return Err(NoticeError::Size);
        }
        let delta = Delta::from_bytes(bytes, &record.delta)?;
        match delta.is_allowed(record.timestamp) {
            true => Ok(Self {
                announcement,
                delta,
            }),
            false => Err(NoticeError::Rules),
        }
    }

    /// The announcement that authenticates the notice.
    #[must_use]
    pub fn announcement(&self) -> &Announcement {
        &self.announcement
    }

    /// The author's account.
    #[must_use]
    pub fn sender(&self) -> Account {
        self.announcement.record().record().account
    }

    /// When it was signed.
    #[must_use]
    pub fn date(&self) -> Millis {
        self.announcement.record().record().timestamp
    }

    /// Finds an item in the delta.
    #[must_use]
    pub fn item(&self, id: ItemId) -> Option<&Item> {
        self.delta.changes.items.iter().find(|item| item.id == id)
    }

    /// The sender's display name, if included.
    #[must_use]
    pub fn name(&self) -> Option<&Stamped<String>> {
        let profile = self.delta.changes.profile.as_ref();
        let name = profile.map(|profile| &profile.display_name);
        name.filter(|name| name.written > 0)
    }

    /// The accounts to notify, excluding the sender. Omits the targets of deleted items, which the
    /// delta does not name.
    #[must_use]
    pub fn targets(&self) -> BTreeSet<Account> {
        let mut targets = targets(&self.delta.changes);
        targets.remove(&self.sender());
        targets
    }

    /// The updates for `target`, one per added or deleted item.
    #[must_use]
    pub fn matters(&self, target: Account) -> Vec<Matter> {
        let changes = &self.delta.changes;
        let dead = changes.tombstones.iter().map(|dead| Matter {
            item: dead.id,
            written: dead.date,
            state: State::Gone,
        });
        let items = changes.items.iter().map(|item| Matter {
            item: item.id,
            written: item.written(),
            state: state(item, target),
        });
        let follow = changes.follows.get(&Followee::Account(target));
        let follow = follow.map(|row| Matter {
            item: FOLLOW,
            written: row.written,
            state: match row.value.following {
                true => State::There {
                    reason: Reason::Follow,
                    about: None,
                },
                false => State::Withdrawn,
            },
        });
        items.chain(dead).chain(follow).collect()
    }

    /// The notice ID for `item`, used in mailbox reconciliation.
    #[must_use]
    pub fn mark(&self, item: ItemId) -> Short {
        let digest = self.announcement.record().digest();
        Short::of(&sha256(&[digest.as_slice(), &item.0].concat()))
    }
}

/// The accounts to notify about the changed items and follows.
#[must_use]
pub fn targets(changes: &Changes) -> BTreeSet<Account> {
    let items = changes.items.iter().flat_map(concerned);
    let follows = changes
        .follows
        .keys()
        .filter_map(|followee| match followee {
            Followee::Account(account) => Some(*account),
            Followee::Feed(_) => None,
        });
    items.chain(follows).collect()
}

/// The accounts to notify about an item.
#[must_use]
pub fn concerned(item: &Item) -> BTreeSet<Account> {
    let mut concerned: BTreeSet<Account> = item.labels.mentions.iter().copied().collect();
    if let Some(about) = &item.about {
        concerned.extend(owner(&about.target));
        concerned.extend(about.thread.as_ref().and_then(owner));
    }
    concerned
}

fn owner(target: &Target) -> Option<Account> {
    match target {
        Target::Item(account, _) => Some(*account),
        Target::Url(_) => None,
    }
}

fn item_of(target: &Target, whose: Account) -> Option<ItemId> {
    match target {
        Target::Item(account, id) if *account == whose => Some(*id),
        _ => None,
    }
}

fn state(item: &Item, target: Account) -> State {
    let theirs = |about: &About| item_of(&about.target, target);
    let thread = |about: &About| {
        let first = about.thread.as_ref();
        first.and_then(|first| item_of(first, target))
    };
    let direct = item.about.as_ref().and_then(theirs);
    let thread = item.about.as_ref().and_then(thread);
    let reason = match (item.kind, direct, thread) {
        (Kind::Reply, Some(_), _) => Reason::Reply,
        (Kind::Quote, Some(_), _) => Reason::Quote,
        (Kind::Repost, Some(_), _) => Reason::Repost,
        (Kind::Like, Some(_), _) => Reason::Like,
        (Kind::Vote, Some(_), _) => Reason::Vote,
        (_, None, Some(_)) => Reason::Thread,
        _ if item.labels.mentions.contains(&target) => Reason::Mention,
        _ => return State::Withdrawn,
    };
    State::There {
        reason,
        about: direct.or(thread),
    }
}
