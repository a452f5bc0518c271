//! Communities (spec 19): sets of signed entries, whose state does not depend on the order of their arrival.

mod body;
mod entry;
mod hints;
mod key_graph;
mod keyring;
mod keys;
mod moderators;
mod revocations;
mod roster;
mod sealing;
mod slots;
mod standing;
mod state;

pub use body::{
    Body, ChatLink, ItemHeader, MAX_CHATS, MAX_LISTED, MAX_PINS, MAX_RULES, Posting, Presence,
};
pub use entry::{Content, Entry, community_id, member_tag, private_community_id};
pub use hints::{Hint, MAX_HINTS, hint_key};
pub use key_graph::KeyGraph;
pub use keyring::{Keyring, Plan, Secret};
pub use keys::{
    KeyId, LinkAccess, NewKey, Prekey, PublicKey, Recipient, Sealed, SlotTag, Wrapped, XWingKey,
};
pub use moderators::{Appointment, FOUNDER};
pub use roster::Roster;
pub use sealing::{Opened, parse_plaintext};
pub use slots::{check_value, public_key, share};
pub use state::{Community, Holder, Verdict};
