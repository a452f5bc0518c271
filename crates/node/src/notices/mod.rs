//! Notices: telling people elsewhere that an item is about them, and being told.
//!
//! What this home has published about others is handed to mirrors of theirs until some have
//! it, what others send is taken into mailboxes, and these are compared with those of other
//! mirrors (`room`). What a person sees of it is in `view` and `thread`.
//!
//! Nothing is ever fetched because of a notice.

mod compare;
mod echo;
mod service;
mod thread;
mod view;

pub use crate::mailbox::unheard;
pub use echo::{Echo, echo, known};
pub use service::{Letter, NoticeService};
pub(crate) use thread::filtered_thread;
pub use thread::{
    Branch, Outline, ThreadEntry, ThreadError, ThreadView, first_of_thread, outline, thread,
};
pub use view::{NotificationView, count_unread, item, mark_read, notifications, unread};
pub(crate) use view::{filtered, filtered_unread};

#[doc(hidden)]
pub use crate::compat::notices::*;
