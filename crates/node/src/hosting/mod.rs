//! Always-on mirrors (decision 0051) and phone alerts. `server` is a mirror-only node, and `client` a device that
//! uses one. The other modules serve both.
//!
//! A device sends each mirror a signed list of accounts (`protocol::host`), through `daemon::hosting` and `p2p`,
//! which does not read it.

pub(crate) mod alert_subject;
pub(crate) mod alerts;
pub mod bundle;
mod call;
pub(crate) mod client;
mod error;
pub(crate) mod handles;
pub(crate) mod parts;
mod privacy;
pub(crate) mod server;
mod view;

pub use alerts::ALERT_TEXT;
pub use call::{Answered, HostCall, NodeAddresses};
pub use call::{MirrorAddress, PushResponse, Witnesses};
pub use client::NewHost;
pub use client::mirror_addresses;
pub use error::HostError;
pub use privacy::privacy;

pub use crate::home::mirrors::is_hidden;
pub use server::{
    DEFAULT_QUOTA,
    front_page::{FrontPageChange, JoinAnswer, public_page},
    init,
    links::link_preview,
    operator::{OperatorCommand, OperatorLink},
    turn::{TurnOptions, TurnServer, TurnView},
};
pub use view::{
    AlertsView, FrontPage, HostPairing, HostState, HostView, HostedUser, HostingView, JoinRequest,
    MirrorStatus, NotBackedUp,
};
pub use view::{
    BackupCause, Browser, HostBackup, HttpsCheck, HttpsStatus, KeptBackup, MirrorOffer, PageReport,
};

pub use self::server::takedown::Takedown;
