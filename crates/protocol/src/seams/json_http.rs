//! JSON over HTTP, for RPC endpoints and gateways.

use super::{BoxFuture, WebError};

/// An HTTP client for small JSON exchanges.
pub trait JsonHttp: Send + Sync {
    /// Sends a request, and returns the status and the body. A POST is not redirected. Errors name
    /// the host but not the URL, which may contain an API key.
    ///
    /// # Errors
    /// [`WebError`] if there is no complete response.
    fn send<'a>(
        &'a self,
        request: JsonRequest<'a>,
    ) -> BoxFuture<'a, Result<(u16, Vec<u8>), WebError>>;
}

/// A GET or POST request.
#[derive(Clone, Copy)]
pub struct JsonRequest<'a> {
    /// An `http:` or `https:` URL.
    pub url: &'a str,
    /// The JSON body of a POST; `None` for a GET.
    pub body: Option<&'a [u8]>,
    /// Whether the host may be on a private network, because the user chose it.
    pub private: bool,
}

impl std::fmt::Debug for JsonRequest<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("JsonRequest").finish_non_exhaustive()
    }
}
