//! DNS lookups.

use super::BoxFuture;

/// A DNS resolver.
pub trait Dns: Send + Sync {
    /// The TXT records of a host, each with its strings joined. Empty if there are none.
    ///
    /// # Errors
    /// [`DnsError`] if the resolver gave no answer.
    fn txt<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Vec<String>, DnsError>>;
}

/// A lookup failed, which says nothing about the records. The text is for users.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct DnsError(pub String);
