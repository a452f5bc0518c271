//! Direct messages (`spec/12-messages.md`) and group chats (`spec/16-chats.md`).
//!
//! ```text
//! contacts   the peers that messages are exchanged with, and their requests
//! history    stores new messages and acknowledgements, from any source
//! changes    applies reactions, edits, deletions and timers; `conversation` has drafts and mutes
//! groups     the conversations of groups, whose logs are in `communities`
//! requests   first messages and invitations for strangers, which travel through mailboxes
//! readers    the devices that can be encrypted to
//! outbox     writes the outbox carriers, and publishes this device's Tox ID and prekey
//! retired    removes the Tox IDs and outboxes that revoked and expired devices have left
//! inbox      reads the outbox carriers and Tox IDs of others
//! link       the Tox client's friend list, presence and sending window
//! files      puts the files of messages into the store, and reads them
//! uploads    sends them over Tox
//! downloads  receives them over Tox
//! calls      call signaling, for Tox and WebRTC; `call_client` is its interface
//! service    the daemon's loop around all of these
//! messenger  the handle to that loop
//! ```
//!
//! A message is stored and queued before anything is sent, and stays queued until every device of
//! its recipient has acknowledged it. Recipients drop duplicates by ID.
//!
//! `Node::send_message` does only the storing and queuing, so it works in any process. The daemon's
//! `service` thread sends the queue to connected devices through `seams::Tox`, and `outbox` writes
//! the rest into the feed. Reactions, edits and deletions are messages with an event.
//! `people::friends::prekeys` rotates and erases the secrets that open the outbox's envelopes.
//! Presence exists only in the daemon, and commands ask for it on the control socket.
//!
//! The same thread runs file transfers and call signaling. A Tox call's frames bypass it: they go from
//! the page's WebSocket (`web::api::call`) through `Messenger` to the Tox helper process, which
//! encodes them.

mod call_client;
mod calls;
mod change;
pub(crate) mod changes;
pub(crate) mod contacts;
pub(crate) mod conversation;
mod downloads;
mod error;
pub(crate) mod files;
pub(crate) mod groups;
pub(crate) mod hints;
pub(crate) mod history;
mod inbox;
mod link;
mod messenger;
pub(crate) mod outbox;
pub(crate) mod readers;
pub(crate) mod requests;
pub(crate) mod retired;
pub(crate) mod service;
pub(crate) mod unmirrored;
mod uploads;
pub(crate) mod view;
mod view_details;
pub(crate) mod waiting;

pub use call_client::{
    CallAction, CallClient, CallError, CallFrames, CallState, CallView, Instruction,
};
pub(crate) use change::shrink;
pub use change::{ChatAccess, ChatChange};
pub use error::{ChatError, MessageError};
pub use files::OpenFile;
pub use groups::{
    ChatState,
    view::{ChatMember, ChatView, MovedMember},
};
pub use messenger::{ChatStatus, Inputs, Messenger, ToxState, ToxStatus, tox_secret};
pub use ourspace_e2ee::chat::{MAX_FILE, MAX_TEXT, MessageId};
pub use ourspace_store::{CallOutcome, CallRecord, ContactState, Delivery};
pub(crate) use outbox::DEVICES as KNOWN_DEVICES;
pub(crate) use retired::tidy as tidy_retired_devices;
pub use view::{AccountChanges, ContactView, Download, FileView, MessageView, parse_id};
pub use view_details::{
    ConversationDetails, MessageDisplay, MessageExtras, Placement, Quote, ReactionView,
};
