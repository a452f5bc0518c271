//! Request parameters.

use std::time::Duration;

use url::Url;

/// Size and time limits for a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Maximum decompressed body size in bytes.
    pub body: u64,
    /// Timeout for the response headers, including connecting. Applies to each redirect hop.
    pub head: Duration,
    /// Maximum total time spent waiting for the body.
    pub total: Duration,
    /// Minimum body throughput in bytes per second, over a 20-second window.
    pub slowest: u64,
}

impl Limits {
    /// Default limits for a body of at most `body` bytes.
    #[must_use]
    pub const fn bytes(body: u64) -> Self {
        Self {
            body,
            head: Duration::from_secs(20),
            total: Duration::from_secs(300),
            slowest: 1024,
        }
    }
}

/// Cache validators for conditional requests (RFC 9110, 8.8).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Validators {
    /// The entity tag.
    pub etag: Option<String>,
    /// The `Last-Modified` value, verbatim.
    pub last_modified: Option<String>,
}

/// An HTTP request.
#[derive(Clone, Debug)]
pub struct Ask<'a> {
    /// An `http` or `https` URL.
    pub url: &'a Url,
    /// The `Accept` header.
    pub accept: &'a str,
    /// Whether the host may be on a private network, because the user specified it.
    pub private: bool,
    /// Validators of the cached copy. If they match, the response is a 304 without a body.
    pub known: Validators,
    /// First and optional last byte to request. The host may ignore the range; a partial response
    /// has status 206.
    pub range: Option<(u64, Option<u64>)>,
    /// Limits for the response.
    pub limits: Limits,
}

impl<'a> Ask<'a> {
    /// A request for any content type, restricted to public hosts.
    #[must_use]
    pub fn new(url: &'a Url, limits: Limits) -> Self {
        Self {
            url,
            accept: "*/*",
            private: false,
            known: Validators::default(),
            range: None,
            limits,
        }
    }
}
