//! Other people: friends, finding accounts, and choosing whose posts to see.

pub(crate) mod avatar;
pub mod contacts;
pub(crate) mod events;
pub mod feeds;
pub mod friends;
pub(crate) mod links;
pub(crate) mod moderation;
pub mod preview;
pub mod starter_pack;
