//! Authenticated HTTP requests and WebSockets. Internal to the workspace.

use core::{fmt, time::Duration};

use super::{BoxFuture, WebError};

/// A client for the APIs of other networks.
pub trait ApiClient: Send + Sync {
    /// Sends a request. Only a GET without headers follows redirects.
    fn request<'a>(&'a self, request: &'a Request) -> BoxFuture<'a, Result<Response, WebError>>;

    /// Opens a WebSocket. The caller sets the timeout.
    fn websocket<'a>(
        &'a self,
        url: &'a str,
        private: bool,
    ) -> BoxFuture<'a, Result<Box<dyn WebSocket>, WebError>>;
}

/// A WebSocket for text messages of limited size.
pub trait WebSocket: Send {
    /// Sends a message, and returns whether the connection is still open.
    fn send(&mut self, text: String) -> BoxFuture<'_, bool>;

    /// The next message, which is empty unless it is text. `None` once the connection has ended.
    fn receive(&mut self) -> BoxFuture<'_, Option<String>>;
}

#[derive(Clone, Default)]
pub struct Request {
    pub method: &'static str,
    pub url: String,
    pub headers: Vec<(&'static str, String)>,
    pub body: Vec<u8>,
    /// Whether the host may be on a private network, because the user chose it.
    pub private: bool,
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Request")
    }
}

#[derive(Default)]
pub struct Response {
    pub status: u16,
    pub retry_after: Option<Duration>,
    /// The `Link` header, if the request had headers.
    pub link: String,
    pub body: Vec<u8>,
}

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Response({})", self.status)
    }
}
