//! Groups as conversations (spec 16.4 to 16.7). Their logs are in `communities::groups`, which keeps these in step.
//!
//! ```text
//! state        a group on this device
//! events       the lines about its members and its timer
//! invitations  the requests that lead people to its log
//! delivery     queues the user's messages, and stores those of others
//! view         what the frontends show
//! ```
//!
//! A group has a row among the contacts, for its unread messages. That row is never active.

pub(crate) mod delivery;
pub(crate) mod events;
pub(crate) mod invitations;
mod state;
pub(crate) mod view;

pub use state::ChatState;
pub(crate) use state::{Group, Invitation, Member};
