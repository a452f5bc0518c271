//! Public and private communities.

mod limits;
pub(crate) mod private;
pub(crate) mod public;
mod scale;
mod screens;
pub(crate) mod sources;
mod web;
