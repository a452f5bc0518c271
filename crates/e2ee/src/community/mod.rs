//! Communities (spec 19) and groups (spec 16.4): sets of signed entries, whose state does not depend on the order of their arrival.

mod body;
mod body_limits;
mod conversion;
mod entry;
mod hints;
mod key_graph;
mod keyring;
mod keys;
mod message;
mod moderators;
mod owners;
mod parents;
mod replay;
mod revocations;
mod roster;
mod sealing;
mod slots;
mod standing;
mod state;
mod successions;
mod successors;
mod terms;

pub use body::{
    Body, ChatLink, ItemHeader, MAX_CHATS, MAX_LISTED, MAX_PINS, MAX_RULES, Posting, Presence,
};
pub use conversion::CONVERTED;
pub use entry::{
    Content, Entry, community_id, group_id, group_psk, member_tag, private_community_id,
};
pub use hints::{Hint, MAX_HINTS, hint_key};
pub use key_graph::{KeyGraph, Settings};
pub use keyring::{Keyring, Plan, Secret};
pub use keys::{
    KeyId, LinkAccess, NewKey, Prekey, PublicKey, ReaderTag, Recipient, Sealed, SlotTag, Wrapped,
    XWingKey,
};
pub use message::{ChatMessage, MessageHeader, message_id, message_item};
pub use moderators::{Appointment, FOUNDER};
pub use parents::{Admission, Listing, Parent};
pub use roster::Roster;
pub use sealing::{Opened, parse_plaintext};
pub use slots::{check_value, public_key, share};
pub use state::{Community, Holder, Verdict};
pub use successions::INHERITED;
pub use terms::{Invitation, MAX_TERMS, Term};
