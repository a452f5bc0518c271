//! HTTP client errors.

use std::{io, time::Duration};

use ourspace_protocol::seams::WebError;

/// A failure to get a usable response. A status such as 404 is not an error.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// The URL is not allowed.
    #[error("cannot request {url}: {why}")]
    Url {
        /// The URL.
        url: String,
        /// The reason.
        why: &'static str,
    },
    /// The host is on a private network, which the request does not allow.
    #[error(
        "{0} is on a private network; if you trust this address, allow private network access for it"
    )]
    Private(String),
    /// Connecting failed.
    #[error("could not connect to {host}: {source}")]
    Connect {
        /// The host.
        host: String,
        /// The network or TLS error.
        source: io::Error,
    },
    /// The host violated HTTP, or the connection broke.
    #[error("HTTP request to {host} failed: {source}")]
    Http {
        /// The host.
        host: String,
        /// The underlying error.
        source: hyper::Error,
    },
    /// The response timed out or arrived too slowly.
    #[error("{0} is responding too slowly; try again later")]
    Slow(String),
    /// The response exceeds the caller's size limit.
    #[error("the response from {host} is larger than {limit} bytes")]
    TooLarge {
        /// The host.
        host: String,
        /// The limit in decompressed bytes.
        limit: u64,
    },
    /// The content encoding is corrupt or was not requested.
    #[error("could not decompress the response from {0}")]
    Packed(String),
    /// A redirect was rejected.
    #[error("could not follow the redirect from {host}: {why}")]
    Redirect {
        /// The host.
        host: String,
        /// The reason.
        why: &'static str,
    },
    /// The client is backing off, at the host's request or after repeated failures.
    #[error("waiting {} seconds before contacting {host} again", .wait.as_secs())]
    Later {
        /// The host.
        host: String,
        /// The remaining backoff.
        wait: Duration,
    },
    /// Writing the response to its destination failed.
    #[error("could not save the download: {0}")]
    Keep(#[source] io::Error),
}

impl HttpError {
    /// Whether the error may be transient, so that a later retry could succeed.
    #[must_use]
    pub const fn may_pass(&self) -> bool {
        matches!(
            self,
            Self::Connect { .. } | Self::Http { .. } | Self::Slow(_) | Self::Later { .. }
        )
    }
}

pub(crate) fn to_web_error(error: &HttpError) -> WebError {
    WebError {
        text: error.to_string(),
        wait: match error {
            HttpError::Later { wait, .. } => Some(*wait),
            _ => None,
        },
        too_large: matches!(error, HttpError::TooLarge { .. }),
    }
}
