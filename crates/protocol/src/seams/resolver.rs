//! The interface for finding an account's newest records.

use super::BoxFuture;
use crate::account::Account;

/// A source of an account's newest records.
pub trait Resolver: Send + Sync {
    /// The resolver's name in results and traces: `dht`, `swarm`, `http`.
    fn name(&self) -> &'static str;

    /// Starts a lookup. `locations` are the feed's known locations, as written in records; each
    /// resolver uses those that it supports.
    fn resolve(&self, account: Account, locations: &[String]) -> Box<dyn Lookup>;
}

/// A lookup in progress. Dropping it cancels it.
pub trait Lookup: Send {
    /// The next record found, or `None` once the lookup is complete.
    fn next(&mut self) -> BoxFuture<'_, Option<Candidate>>;

    /// A user-facing reason for empty or incomplete results, available after the last record.
    fn trouble(&self) -> Option<String> {
        None
    }
}

/// An unverified record from a resolver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Candidate {
    /// The encoding of a [`SignedRecord`](crate::record::SignedRecord).
    pub bytes: Vec<u8>,
    /// The source, for display: a peer ID or URL.
    pub from: String,
}
