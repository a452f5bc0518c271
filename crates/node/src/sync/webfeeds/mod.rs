//! Web feeds in the timeline: RSS, Atom, JSON Feed and podcasts.
//!
//! Each is followed under a synthetic account derived from its URL. That account has no key, so it
//! is never resolved or signed and, as a quiet follow, never served. Its posts are converted like
//! imports, then shown and searched like any others. The newest podcast episodes are downloaded
//! within the quota; older ones remain links.
//!
//! This module neither reads the clock nor opens connections: the caller supplies the time and the
//! [`Web`](ourspace_protocol::seams::Web).

mod address;
mod card;
mod discover;
mod episodes;
mod error;
mod follow;
pub(crate) mod handles;
mod ingest;
mod page_head;
mod person;
mod poll;
mod schedule;

pub use crate::publishing::import::{CHAPTERS, Chapter};
pub(crate) use address::with_login;
pub use address::{account, canonical};
pub use card::{CARD, Card, Linked, card};
pub use discover::discover;
pub use error::WebFeedError;
pub use follow::{WebFeedOptions, WebFeedView, follow, list_all, options_of, reconcile, unfollow};
pub(crate) use person::account_at;
pub use poll::{Polled, due, episodes, poll};
