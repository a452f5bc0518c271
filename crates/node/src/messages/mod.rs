//! Direct messages (`spec/12-messages.md`).
//!
//! ```text
//! contacts   the peers that messages are exchanged with, and their requests
//! history    stores new messages and acknowledgements, from any source
//! outbox     writes the outbox carriers, and publishes this device's Tox ID
//! inbox      reads the outbox carriers and Tox IDs of others
//! link       the Tox client's friend list, presence and sending window
//! service    the daemon's loop around all of these
//! messenger  the handle to that loop
//! ```
//!
//! A message is stored and queued before anything is sent, and stays queued until every device of
//! its recipient has acknowledged it. Recipients drop duplicates by ID.

pub(crate) mod contacts;
mod error;
pub(crate) mod history;
mod inbox;
mod link;
mod messenger;
mod outbox;
pub(crate) mod service;
pub(crate) mod view;

pub use error::MessageError;
pub use messenger::{ChatStatus, Inputs, Messenger, ToxState, ToxStatus, tox_secret};
pub use ourspace_e2ee::chat::{MAX_TEXT, MessageId};
pub use ourspace_store::{ContactState, Delivery};
pub use view::{ContactView, MessageView, parse_id};
