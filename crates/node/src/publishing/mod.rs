//! The user's own feed: composing, signing, importing, exporting and verifying it.
//!
//! Everything signed goes through [`publish`](publish::publish), the single write path of a feed.

pub mod attach;
pub(crate) mod autolink;
pub mod compose;
pub mod direction;
pub mod events;
pub(crate) mod formulas;
pub(crate) mod html;
pub mod import;
pub(crate) mod mailbox;
pub(crate) mod markdown_source;
pub mod polls;
pub mod publish;
pub mod reply_policy;
pub(crate) mod short_text;
pub mod site;
pub mod verify;
