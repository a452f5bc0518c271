//! What groups share with communities, and the reader of the operations that version 0.5 has stored (spec 16.8).

mod entry;
mod ledger;
mod links;
mod roster;

pub(crate) use entry::proves_move;
pub use entry::{
    Entry, GroupId, MAX_DESCRIPTION, MAX_MEMBERS, MAX_NAME, MAX_PICTURE, NAME_CHARS, Operation,
    Pass, Payload, SignedOperation, StoredOperations,
};
pub use links::{Link, LinkMirror, LinkTerms};
pub use roster::{Member, Roster};
