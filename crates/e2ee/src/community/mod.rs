//! Communities (spec 19): sets of signed entries, whose state does not depend on the order of their arrival.

mod entry;
mod hints;
mod keyring;
mod keys;
mod moderators;
mod revocations;
mod state;

pub use entry::{
    Body, ChatLink, Content, Entry, ItemHeader, MAX_CHATS, MAX_LISTED, MAX_PINS, MAX_RULES,
    Posting, Presence, community_id, member_tag, private_community_id,
};
pub use hints::{Hint, MAX_HINTS, hint_key};
pub use keyring::{Keyring, Opened, Sealed, check_value, parse_plaintext, public_key};
pub use keys::{KeyGraph, KeyId, LinkAccess, NewKey, PublicKey, SlotTag};
pub use moderators::{Appointment, FOUNDER};
pub use state::{Community, Holder, Verdict};
