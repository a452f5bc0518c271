//! The HTTP client interface.

use core::time::Duration;
use std::io;

use super::BoxFuture;

/// Fetches pages, feeds and files from web hosts. All responses are untrusted.
pub trait Web: Send + Sync {
    /// Fetches a URL. Writes the response to `body` only if its status is 200.
    ///
    /// # Errors
    /// [`WebError`] if there is no usable response. `body` may then hold partial content.
    fn fetch<'a>(
        &'a self,
        ask: WebAsk<'a>,
        body: &'a mut (dyn io::Write + Send),
    ) -> BoxFuture<'a, Result<WebAnswer, WebError>>;

    /// Passes the start of a response to `read`, in chunks, until that returns false or about `ask.limit` bytes
    /// have come. A longer or broken body is no error, except in this default implementation.
    ///
    /// # Errors
    /// [`WebError`] if there is no usable response.
    fn fetch_start<'a>(
        &'a self,
        ask: WebAsk<'a>,
        read: &'a mut (dyn FnMut(&[u8]) -> bool + Send),
    ) -> BoxFuture<'a, Result<WebAnswer, WebError>> {
        Box::pin(async move {
            let mut body = Vec::new();
            let answer = self.fetch(ask, &mut body).await?;
            read(&body);
            Ok(answer)
        })
    }
}

/// An HTTP request.
#[derive(Clone, Copy, Debug)]
pub struct WebAsk<'a> {
    /// An `http:` or `https:` URL.
    pub url: &'a str,
    /// The `Accept` header.
    pub accept: &'a str,
    /// The cached version's `ETag`.
    pub etag: Option<&'a str>,
    /// The cached version's `Last-Modified` value, verbatim.
    pub last_modified: Option<&'a str>,
    /// Maximum body size in bytes.
    pub limit: u64,
    /// Whether to allow a host on a private network, because the user specified it.
    pub private: bool,
}

/// The metadata of an HTTP response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebAnswer {
    /// The status code, e.g. 200, 304 (not modified), 404 or 410 (permanently gone).
    pub status: u16,
    /// The final URL after redirects.
    pub url: String,
    /// The new URL, if the requested one has moved permanently.
    pub moved: Option<String>,
    /// The `ETag` header.
    pub etag: Option<String>,
    /// The `Last-Modified` header, verbatim.
    pub last_modified: Option<String>,
    /// The declared character encoding, such as `ISO-8859-1`.
    pub charset: Option<String>,
    /// The cache lifetime declared by the host.
    pub fresh_for: Option<Duration>,
    /// The delay that the host requests before a retry.
    pub retry_after: Option<Duration>,
}

/// A request produced no usable response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct WebError {
    /// The cause and remedy.
    pub text: String,
    /// How long to wait before contacting the host again, if known.
    pub wait: Option<Duration>,
    /// Whether the body exceeded the size limit, so that retrying will not help.
    pub too_large: bool,
}
