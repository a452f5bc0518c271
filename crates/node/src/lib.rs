//! The orchestrator: what a person does with their place, as functions over the store, the
//! wallet and the pure rules of the protocol.
//!
//! Straight-line work is a plain function that takes a [`Home`] and the time: nothing here
//! asks the clock, the terminal or the network, and nothing here keeps state of its own;
//! it lies in the store. What is signed goes through [`publish`](publish::publish), the one
//! way by which a feed changes.

pub mod account;
pub mod api;
pub mod attach;
pub mod backup;
mod compat;
pub mod compose;
pub mod connectivity;
pub mod devices;
pub mod discovery;
pub mod follows;
pub mod home;
pub mod identity;
pub mod import;
pub mod item_ref;
mod mailbox;
pub mod mirror;
mod moderation;
pub mod network;
pub mod notices;
pub mod orphaned_posts;
pub mod publish;
pub mod read;
pub mod recover;
pub mod replication_status;
mod reservation;
pub mod restore_guard;
pub mod running;
pub mod site;
pub mod sources;
pub mod status;
pub mod verify;
pub mod view;
pub mod webfeeds;

pub use home::{Home, HomeError};

#[doc(hidden)]
pub use crate::compat::root::*;
