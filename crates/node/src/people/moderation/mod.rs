//! What the user does not want to see: mutes, subscribed block lists, and lists of people.
//! [`crate::api`] applies them to every read.

pub(crate) mod block_lists;
pub(crate) mod filter;
pub(crate) mod lists;
