//! Persistent network state of the node.

pub(crate) mod contact_entries;
pub(crate) mod locations;
pub(crate) mod network;
