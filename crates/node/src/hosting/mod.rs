//! Always-on mirrors (decision 0051) and phone alerts.
//!
//! `server` is the state of a mirror-only node, and `client` that of a device which uses one.
//! `api::hosting` has the entry points.

pub(crate) mod alerts;
mod call;
pub(crate) mod client;
mod error;
pub(crate) mod server;
mod view;

pub use alerts::ALERT_TEXT;
pub use call::{HostCall, NodeAddresses};
pub use client::mirror_addresses;
pub use error::HostError;
pub use server::{DEFAULT_QUOTA, init};
pub use view::{
    AlertsView, HostPairing, HostState, HostView, HostedUser, HostingView, MirrorStatus,
};
