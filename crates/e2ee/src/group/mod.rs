//! Group chats (spec 16.4 to 16.6): signed entries, the roster that they give, and their sync.

mod context;
mod entry;
mod ledger;
mod links;
mod roster;
mod sync;

pub use context::{Audience, Context, MAX_SEEN};
pub use entry::{
    Body, Content, Entry, GroupId, MAX_DESCRIPTION, MAX_MEMBERS, MAX_NAME, MAX_PICTURE, NAME_CHARS,
    Operation, Pass, SignedOperation,
};
pub use links::{Link, LinkMirror, LinkTerms};
pub use roster::{MAX_TERMS, Member, Roster};
pub use sync::{Have, Held, Payload, Update};
