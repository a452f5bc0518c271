//! The limits that make the body of an entry valid (spec 19.1).

use ourspace_protocol::{
    feed::{
        check::{self, forms},
        model::Kind,
    },
    host::{MAX_ADDRESSES, addresses_of},
    link::is_peer,
    time::MAX_MILLIS,
};

use super::{
    body::{Body, ChatLink, MAX_CHATS, MAX_LISTED, MAX_PINS, MAX_RULES, is_name},
    keys::{MAX_WRAPS, ReaderTag, SLOTS_BYTES, XWingKey, slot_bytes},
};
use crate::{
    details::MAX_TIMER,
    group::{MAX_PICTURE, proves_move},
};

const MAX_CHAT_LINK: usize = 1_500;
/// The most files that an encrypted item names.
const MAX_FILES: usize = 104;

impl Body {
    pub fn is_valid(&self) -> bool {
        match self {
            Self::Slots { slots, xwing, .. } => {
                slots.len().is_multiple_of(slot_bytes(*xwing)) && slots.len() <= SLOTS_BYTES
            }
            Self::Key {
                public,
                after,
                readers,
                ..
            } => {
                readers.len().is_multiple_of(size_of::<ReaderTag>())
                    && after.len() <= MAX_LISTED
                    && public.xwing.as_ref().is_none_or(XWingKey::is_valid)
            }
            Self::Wraps { wraps, .. } => wraps.len() <= MAX_WRAPS,
            Self::MemberKey { prekey, .. } => {
                prekey.as_ref().is_none_or(|one| one.xwing.is_valid())
            }
            Self::SealedItem(header) => {
                header.kind != Kind::Repost
                    && header.date.max(header.written) <= MAX_MILLIS
                    && header.files.len() <= MAX_FILES
            }
            Self::Dismiss { keep: ids, .. }
            | Self::Ban { keep: ids, .. }
            | Self::Expel { ends: ids, .. }
            | Self::Decline { members: ids }
            | Self::Admit { members: ids } => ids.len() <= MAX_LISTED,
            Self::Approve { accounts } | Self::Add { accounts, .. } => accounts.len() <= MAX_LISTED,
            Self::Retire {
                account,
                proof,
                keep,
            } => keep.len() <= MAX_LISTED && proves_move(proof, *account),
            Self::Succeed {
                account,
                proof,
                public,
                ..
            } => {
                proves_move(proof, *account)
                    && public
                        .iter()
                        .flat_map(|to| &to.xwing)
                        .all(XWingKey::is_valid)
            }
            Self::Timer { seconds } => *seconds <= MAX_TIMER,
            Self::Message(message) => message.is_valid(),
            Self::SealedMessage(header) => header.is_valid(),
            Self::RevokeDevices { devices, keep } => devices.len().max(keep.len()) <= MAX_LISTED,
            Self::Link(terms) => terms.is_valid(),
            Self::Name { name } => is_name(name),
            Self::Member { name, .. } | Self::Chat { name, .. } => name.is_empty() || is_name(name),
            Self::Rules { text } => text.len() <= MAX_RULES,
            Self::Picture { webp } => webp.len() <= MAX_PICTURE,
            Self::Pins { items } => items.len() <= MAX_PINS,
            Self::Chats { chats } => {
                let is_valid = |one: &ChatLink| {
                    is_name(&one.name) && forms::line("link", &one.link, MAX_CHAT_LINK).is_ok()
                };
                chats.len() <= MAX_CHATS && chats.iter().all(is_valid)
            }
            Self::JoinButton { url, .. } => forms::line("url", url, MAX_CHAT_LINK).is_ok(),
            Self::Holder { peer, addresses } => {
                is_peer(peer)
                    && addresses.len() <= MAX_ADDRESSES
                    && addresses_of(peer, addresses.clone()) == *addresses
            }
            Self::Posting { from, .. } => *from <= MAX_MILLIS,
            Self::Item { item } => item.kind != Kind::Repost && check::item(item).is_ok(),
            _ => true,
        }
    }
}
