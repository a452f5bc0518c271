//! Invitations and their links.

mod app;
pub(crate) mod links;
mod links_without_mirror;
mod single_use;
