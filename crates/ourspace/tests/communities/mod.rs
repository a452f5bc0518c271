//! Public and private communities.

mod chats;
mod holders;
mod limits;
pub(crate) mod private;
pub(crate) mod public;
mod scale;
mod screens;
pub(crate) mod sources;
pub(crate) mod stores;
mod successors;
mod web;
