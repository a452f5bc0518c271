//! What the entries of a community say (spec 19.1).

use std::fmt;

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{
        check::forms,
        model::{Item, ItemId, Kind},
    },
    time::Millis,
};
use serde::{Deserialize, Serialize};

use super::{
    keys::{KeyId, Prekey, PublicKey, Recipient, Wrapped},
    message::{ChatMessage, MessageHeader},
};
use crate::{
    chat::MessageId,
    encoding,
    group::{GroupId, LinkTerms, MAX_NAME, Pass, SignedOperation},
    post::PostId,
};

/// The most IDs, tags or accounts in one list. Several entries can continue it.
pub const MAX_LISTED: usize = 800;
pub const MAX_RULES: usize = 8_000;
pub const MAX_PINS: usize = 10;
pub const MAX_CHATS: usize = 20;

/// The posting mode.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Posting {
    #[default]
    Members,
    /// A member's items are held until a moderator has approved the member.
    Approved,
    /// Members only reply, like and vote.
    Moderators,
}

/// Whether a member is in the list of members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Presence {
    Shown,
    /// Only once they have posted.
    Quiet,
    Left,
}

/// An invitation to a group chat.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChatLink {
    pub name: String,
    pub link: String,
}

impl fmt::Debug for ChatLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ChatLink(..)")
    }
}

/// What a holder needs to know of an item, also of an encrypted one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemHeader {
    pub item: ItemId,
    pub kind: Kind,
    pub date: Millis,
    pub written: Millis,
    /// The CIDs of the files as holders store them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<Cid>,
}

impl ItemHeader {
    pub(super) fn of(item: &Item) -> Self {
        let files = item
            .files()
            .filter_map(|file| forms::media_cid(&file.path)?.parse().ok());
        Self {
            item: item.id,
            kind: item.kind,
            date: item.date,
            written: item.written(),
            files: files.collect(),
        }
    }
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Body {
    Create {
        salt: MessageId,
        /// In a private community: the check value of its pre-shared key.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        psk: Option<MessageId>,
        /// Whether it is a group. Unless that has a parent, newcomers get no earlier keys.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        no_history: bool,
    },

    // A moderator's decisions.
    Appoint {
        account: Account,
    },
    /// Ends an appointment. Of the entries under it, only those in `keep` still count.
    Dismiss {
        appointment: MessageId,
        keep: Vec<MessageId>,
    },
    Link(LinkTerms),
    /// Ends the link with this key. Its passes no longer count, so its users are admitted first.
    Revoke {
        link: Account,
    },
    /// Makes those with these [tags](super::member_tag) members, whatever becomes of their link.
    Admit {
        members: Vec<MessageId>,
    },
    /// Turns down those with these tags who wait for approval.
    Decline {
        members: Vec<MessageId>,
    },
    Approve {
        accounts: Vec<Account>,
    },
    /// Of the account's entries, only those in `keep` still show.
    Ban {
        account: Account,
        keep: Vec<MessageId>,
        /// In a group: the salts of the memberships that it ends, which no `unban` brings back.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        ends: Vec<MessageId>,
    },
    Unban {
        account: Account,
    },
    Remove {
        account: Account,
        item: ItemId,
    },
    Name {
        name: String,
    },
    Rules {
        text: String,
    },
    Picture {
        #[serde(with = "encoding::base64")]
        webp: Vec<u8>,
    },
    Pins {
        items: Vec<PostId>,
    },
    Chats {
        chats: Vec<ChatLink>,
    },
    /// Lists a chat inside the community that its members can join. An empty name ends that.
    Chat {
        id: GroupId,
        name: String,
        /// Whether each member's device joins it by itself.
        everyone: bool,
    },
    /// Publishes the URL of the link with this key, for the Join button of the community's web page.
    JoinButton {
        link: Account,
        url: String,
    },
    /// Applies to the items that are dated `from` or later.
    Posting {
        mode: Posting,
        from: Millis,
    },

    // A member's entries.
    Item {
        item: Box<Item>,
    },
    Delete {
        item: ItemId,
    },
    Member {
        name: String,
        presence: Presence,
    },
    /// Voids what these devices of the author have signed in earlier epochs, except the entries in `keep`.
    RevokeDevices {
        devices: Vec<Account>,
        keep: Vec<MessageId>,
    },
    /// Names a mirror or a node of the author's that keeps the community. A node has no addresses.
    Holder {
        peer: String,
        addresses: Vec<String>,
    },
    /// Takes one use of the link in its pass for the member with this tag. Its author is a one-time account.
    Use {
        tag: MessageId,
    },

    /// Continues the membership of an `account` that has moved to the author. The `proof` is a claim with its grant (spec 6.4).
    Succeed {
        account: Account,
        #[serde(with = "encoding::base64")]
        proof: Vec<u8>,
        /// Those of the old account's membership.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pass: Option<Pass>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        salt: Option<MessageId>,
        /// What a private community's pre-shared key is to be encrypted to.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        public: Option<Recipient>,
    },
    /// Shuts out an account that has moved. Of its entries, only those in `keep` still count.
    Retire {
        account: Account,
        #[serde(with = "encoding::base64")]
        proof: Vec<u8>,
        keep: Vec<MessageId>,
    },

    // Only in a private community.
    /// An encrypted `name`, `rules`, `picture` or `chats`.
    Setting {},
    /// Only brings a key of version 0.5.
    Rotate {},
    /// A new key, which any member can make.
    Key {
        check: MessageId,
        /// What later keys are encrypted to.
        public: Recipient,
        /// The keys that it follows, and the removals that its maker has honored besides theirs.
        after: Vec<MessageId>,
        /// In a group: the concatenated tags of the accounts that may get it, besides those of the keys that it follows.
        #[serde(
            default,
            skip_serializing_if = "Vec::is_empty",
            with = "encoding::base64"
        )]
        readers: Vec<u8>,
        /// With history: whether it is for disappearing messages, and so no part of that.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        timed: bool,
    },
    /// Encrypts earlier keys with a later one, so that a newcomer reads the history.
    Wraps {
        key: KeyId,
        wraps: Vec<(KeyId, Wrapped)>,
    },
    /// Ends the author's membership with this entry's salt.
    Leave {},
    /// Gives a key to some devices, links and earlier keys.
    Slots {
        key: KeyId,
        #[serde(with = "encoding::base64")]
        slots: Vec<u8>,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        xwing: bool,
    },
    /// An encrypted `item`.
    SealedItem(ItemHeader),
    /// Makes the author's device a recipient of keys.
    MemberKey {
        key: PublicKey,
        /// How version 0.5 left.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        withdrawn: bool,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        prekey: Option<Prekey>,
    },

    // Only in a group.
    /// Invites accounts. Each gets a membership with this salt.
    Add {
        accounts: Vec<Account>,
        salt: MessageId,
    },
    /// Makes the member with this salt the owner.
    Handover {
        account: Account,
        salt: Option<MessageId>,
    },
    /// Takes over from an owner who is gone, whose appointment it names.
    Claim {},
    /// Ends the memberships with these salts, because the entry `cause` has ended the account's part in the parent.
    Expel {
        account: Account,
        ends: Vec<MessageId>,
        cause: MessageId,
    },
    /// Sets the timer of disappearing messages.
    Timer {
        seconds: u32,
    },
    /// A decrypted `sealed_message`.
    Message(Box<ChatMessage>),
    SealedMessage(MessageHeader),
    /// An operation that was signed for version 0.5. It keeps its own format.
    #[serde(skip)]
    Converted(Box<SignedOperation>),

    /// An entry of a later release. It has no effect.
    #[serde(other)]
    Unknown,
}

impl fmt::Debug for Body {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Body(..)")
    }
}

pub(super) fn is_name(name: &str) -> bool {
    forms::line("name", name, MAX_NAME).is_ok()
}

impl Body {
    /// Whether every reader needs it before any item. A holder applies a `remove` or a `delete` itself.
    pub fn is_state(&self) -> bool {
        !matches!(
            self,
            Self::Item { .. }
                | Self::SealedItem(_)
                | Self::Member { .. }
                | Self::MemberKey { .. }
                | Self::Remove { .. }
                | Self::Delete { .. }
                | Self::Use { .. }
                | Self::Message(_)
                | Self::SealedMessage(_)
                | Self::Unknown
        )
    }

    /// The entry that publishes a device's key in a community with history.
    pub fn member_key(key: PublicKey) -> Self {
        Self::MemberKey {
            key,
            withdrawn: false,
            prekey: None,
        }
    }

    /// Whether it makes a key or hands one on.
    pub fn is_key_material(&self) -> bool {
        matches!(
            self,
            Self::Key { .. } | Self::Slots { .. } | Self::Wraps { .. }
        )
    }

    /// Whether it can take the right to read from someone who has had a key.
    pub fn is_removal(&self) -> bool {
        matches!(
            self,
            Self::Ban { .. }
                | Self::Dismiss { .. }
                | Self::Revoke { .. }
                | Self::Leave {}
                | Self::RevokeDevices { .. }
                | Self::Retire { .. }
                | Self::Expel { .. }
                | Self::Converted(_)
        )
    }

    /// Whether it is a decision that a private community encrypts.
    pub fn is_setting(&self) -> bool {
        matches!(
            self,
            Self::Name { .. }
                | Self::Rules { .. }
                | Self::Picture { .. }
                | Self::Chats { .. }
                | Self::Chat { .. }
        )
    }

    /// The header of the item that it holds.
    pub fn header(&self) -> Option<ItemHeader> {
        match self {
            Self::Item { item } => Some(ItemHeader::of(item)),
            Self::SealedItem(header) => Some(header.clone()),
            _ => None,
        }
    }

    /// Whether it is a post or a message.
    pub fn is_item(&self) -> bool {
        matches!(
            self,
            Self::Item { .. } | Self::SealedItem(_) | Self::Message(_) | Self::SealedMessage(_)
        )
    }

    /// Whether only a group has this type.
    pub(super) fn needs_group(&self) -> bool {
        matches!(
            self,
            Self::Add { .. }
                | Self::Handover { .. }
                | Self::Claim {}
                | Self::Expel { .. }
                | Self::Timer { .. }
                | Self::Message(_)
                | Self::SealedMessage(_)
                | Self::Converted(_)
        )
    }
}
