//! Group chats (spec 16.4 to 16.6).
//!
//! ```text
//! state     a group on this device, and the storing of its entries
//! manage    the user's messages and operations
//! audience  the devices that may read each entry
//! exchange  receives entries, and supplies those that a member lacks
//! ```
//!
//! A group has a row among the contacts, for its unread messages. That row is never active.
//!
//! A group is a set of signed entries: messages and operations. `e2ee::group::Roster` is a pure
//! function of the operations, whatever their order. Entries travel like direct messages, with no
//! shared key (decision 0054).

pub(super) mod audience;
pub(super) mod exchange;
pub(crate) mod manage;
mod state;
pub(crate) mod view;

pub use manage::ChatChange;
pub use state::ChatState;
pub(crate) use state::{Group, Invitation};
