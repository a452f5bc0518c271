//! Sends and receives notices, which tell an account that an item refers to it.
//!
//! The `service` module delivers the user's notices, stores incoming ones in mailboxes, and
//! reconciles mailboxes with other mirrors. `view` and `thread` present the results to the user. A
//! notice never triggers a fetch.
//!
//! `publishing::mailbox` records the accounts to notify in the transaction that publishes the item.
//! `NoticeService` sends the record and delta through `seams::Mailer` until three of the
//! recipient's mirrors have them. A mirror validates the notice (`protocol::notice`), decides
//! whether to store it (`protocol::machine::mailbox`), and forwards it while it is fresh. The
//! recipient collects it when next online.

mod compare;
mod echo;
mod service;
mod thread;
mod view;

pub use crate::publishing::mailbox::unheard;
pub use echo::{Echo, echo, known};
pub use service::{Letter, NoticeService, ThreadSync};
pub use thread::{
    Branch, Outline, ThreadEntry, ThreadError, ThreadView, first_of_thread, outline, thread,
};
pub(crate) use thread::{filtered_thread, in_order, is_truncated};
pub use view::{EventDetail, NotificationView, count_unread, mark_read, notifications};
pub(crate) use view::{READ, filtered, filtered_unread};
