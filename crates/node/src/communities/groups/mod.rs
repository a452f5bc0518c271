//! A group is a private log without history (spec 16.4 to 16.8). `messages::groups` has its conversation.
//!
//! ```text
//! entering    founds one, and answers an invitation
//! prekeys     this device's keys, and those of the settings
//! messages    encrypts the user's messages, and shows those of others
//! admins      what admins decide
//! owners      handovers, and what happens when a member leaves or moves
//! children    the chats inside a community
//! describe    keeps the conversation in step with the log
//! conversion  the groups of version 0.5
//! ```

mod admins;
pub(crate) mod children;
pub(crate) mod conversion;
mod describe;
pub(crate) mod entering;
pub(crate) mod messages;
mod owners;
mod prekeys;

type Result<T> = std::result::Result<T, super::CommunityError>;
