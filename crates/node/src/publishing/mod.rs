//! The user's own feed: composing, signing, importing, exporting and verifying it.
//!
//! Everything signed goes through [`publish`](publish::publish), the single write path of a feed.

pub mod attach;
pub(crate) mod clearance;
pub mod compose;
pub mod events;
pub mod import;
pub(crate) mod mailbox;
pub mod polls;
pub mod publish;
pub mod reply_policy;
pub mod site;
pub mod verify;
pub mod when;
