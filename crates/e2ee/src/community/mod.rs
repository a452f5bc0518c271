//! Communities (spec 19): sets of signed entries, whose state does not depend on the order of their arrival.

mod entry;
mod moderators;
mod revocations;
mod state;

pub use entry::{
    Body, ChatLink, Content, Entry, MAX_CHATS, MAX_LISTED, MAX_PINS, MAX_RULES, Posting, Presence,
    community_id, member_tag,
};
pub use moderators::{Appointment, FOUNDER};
pub use state::{Community, Holder, Verdict};
