//! Domain and ENS names of accounts (spec, chapter 10).
//!
//! A name is verified when it points to an account whose signed profile claims it. Lookups are
//! stored, so showing a name never uses the network. A name stays bound to the account that the
//! user first knew it for: if it later points elsewhere, that raises a warning and moves nothing.

pub(crate) mod cache;
pub(crate) mod check;
mod page;
mod report;
pub(crate) mod sources;

pub use page::linked_accounts;
pub use report::{LookupError, NameCheck, Outcome, Source, Step};
