//! Always-on mirrors (decision 0051) and phone alerts.
//!
//! `server` is the state of a mirror-only node, and `client` that of a device which uses one.
//! `api::hosting` has the entry points.
//!
//! A mirror-only home has a placeholder account and no keys, and its daemon leaves out the services
//! that need them. On a user's device, `background::hosts` sends each mirror a signed list of
//! accounts (`protocol::host`), through `daemon::hosting` and `p2p`, which does not read it.
//! `feeds` turns the lists into follows, and ordinary mirroring does the rest. `safety` compares
//! the response with the store to say whether it is safe to go offline.
//!
//! `calls` answers what is not part of that list: `links` keeps invitation links, which `link_client` syncs on a
//! device, and `front_page` and `operator` serve a club.
//!
//! `background::hosted` passes the feeds that change on a mirror to `quota` and `alert_queue`.

pub(crate) mod alert_queue;
pub(crate) mod alert_rules;
pub(crate) mod alert_subject;
pub(crate) mod alerts;
mod attachment_files;
pub(crate) mod attachments;
pub(crate) mod backup_files;
pub(crate) mod backup_schedule;
pub mod bundle;
mod call;
pub(crate) mod calls;
pub(crate) mod client;
pub(crate) mod communities;
mod error;
pub(crate) mod feeds;
pub(crate) mod front_page;
pub(crate) mod guests;
pub(crate) mod handles;
mod increment_files;
pub(crate) mod link_client;
mod links;
pub(crate) mod operator;
pub(crate) mod parts;
pub(crate) mod quota;
pub(crate) mod rendezvous;
mod safety;
pub(crate) mod server;
pub(crate) mod status;
pub(crate) mod takedown;
mod turn;
pub(crate) mod user;
mod view;
pub(crate) mod web_push;

pub use alerts::ALERT_TEXT;
pub use call::{HostCall, NodeAddresses};
pub use call::{MirrorAddress, PushResponse, Witnesses};
pub use client::NewHost;
pub use client::mirror_addresses;
pub use error::HostError;
pub use front_page::{FrontPageChange, JoinAnswer, public_page};
pub use links::link_preview;
pub use operator::{OperatorCommand, OperatorLink};
pub use server::{DEFAULT_QUOTA, init};
pub use turn::{TurnOptions, TurnServer, TurnView};
pub use view::{
    AlertsView, FrontPage, HostPairing, HostState, HostView, HostedUser, HostingView, JoinRequest,
    MirrorStatus, NotBackedUp,
};
pub use view::{
    BackupCause, Browser, HostBackup, HttpsCheck, HttpsStatus, KeptBackup, MirrorOffer, PageReport,
};
