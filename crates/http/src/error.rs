//! What can go wrong between a question to a web host and the end of its answer.

use std::{io, time::Duration};

/// Why a web host gave no answer that could be used. An answer that says "not found" is
/// an answer.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// The address is none that is asked.
    #[error("cannot request {url}: {why}")]
    Url {
        /// The address.
        url: String,
        /// What is wrong with it.
        why: &'static str,
    },
    /// The host is in a private network, and must not be.
    #[error(
        "{0} is on a private network; if you trust this address, allow private network access for it"
    )]
    Private(String),
    /// No connection came about.
    #[error("could not connect to {host}: {source}")]
    Connect {
        /// The host.
        host: String,
        /// What the network or TLS said.
        source: io::Error,
    },
    /// The host did not follow HTTP, or the connection broke.
    #[error("HTTP request to {host} failed: {source}")]
    Http {
        /// The host.
        host: String,
        /// What was wrong.
        source: hyper::Error,
    },
    /// The answer did not begin in time, or went on too slowly.
    #[error("{0} is responding too slowly; try again later")]
    Slow(String),
    /// The answer is longer than whoever asked can use.
    #[error("the response from {host} is larger than {limit} bytes")]
    TooLarge {
        /// The host.
        host: String,
        /// What was allowed, after unpacking.
        limit: u64,
    },
    /// The answer is packed in a way that was not asked for, or wrongly.
    #[error("could not decompress the response from {0}")]
    Packed(String),
    /// The host sends on to an address that is not followed.
    #[error("could not follow the redirect from {host}: {why}")]
    Redirect {
        /// The host.
        host: String,
        /// Why not.
        why: &'static str,
    },
    /// The host wants to be left alone, or failed often: it is not asked before.
    #[error("waiting {} seconds before contacting {host} again", .wait.as_secs())]
    Later {
        /// The host.
        host: String,
        /// How long.
        wait: Duration,
    },
    /// Where the answer was to be written could not be written to.
    #[error("could not save the download: {0}")]
    Keep(#[source] io::Error),
}

impl HttpError {
    /// Whether the host may answer better some time later, so that it need not be given
    /// up.
    #[must_use]
    pub const fn may_pass(&self) -> bool {
        matches!(
            self,
            Self::Connect { .. } | Self::Http { .. } | Self::Slow(_) | Self::Later { .. }
        )
    }
}
