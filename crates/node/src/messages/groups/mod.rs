//! Group chats (spec 16.4 to 16.6).
//!
//! ```text
//! state      a group on this device, and the storing of its entries
//! manage     the user's messages and operations
//! invitation the answer to an invitation, until it is signed
//! links      making and revoking links, and admitting those who use them
//! joining    joining by a link
//! owners     handovers, and what happens when the owner leaves or moves
//! upkeep     what a device signs or asks for without the user
//! pacing     what a large group postpones, because every member reads what any member sends
//! order      the place of each message
//! audience   the devices that may read each entry
//! exchange   receives entries, and supplies those that a member lacks
//! follow_up  what is relayed and asked for in reply
//! admission  the entries that are taken from a member who only relays them
//! vault      keeps the operations in the user's own feed, for a restored device
//! ```
//!
//! A group has a row among the contacts, for its unread messages. That row is never active.
//!
//! A group is a set of signed entries: messages and operations. `e2ee::group::Roster` is a pure
//! function of the operations, whatever their order. Entries travel like direct messages, with no
//! shared key (decision 0054).

mod admission;
pub(super) mod audience;
pub(super) mod exchange;
mod follow_up;
mod invitation;
pub(crate) mod joining;
pub(crate) mod links;
pub(crate) mod manage;
mod order;
mod owners;
pub(super) mod pacing;
mod state;
pub(super) mod upkeep;
pub(super) mod vault;
pub(crate) mod view;

pub use manage::ChatChange;
pub use state::ChatState;
pub(crate) use state::{Group, Invitation};
