//! Authenticated requests and WebSockets, for other networks, certificate authorities and mirrors.

use std::{io, time::Duration};

use futures::{SinkExt as _, StreamExt as _};
use hyper::{
    body::Bytes,
    header::{CONTENT_TYPE, LINK},
    upgrade::Upgraded,
};
use hyper_util::rt::TokioIo;
use ourspace_protocol::seams::{
    BoxFuture, Dial, Net, Stream, WebError,
    api_client::{ApiClient, Request, Response, WebSocket},
};
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{Message, handshake::client::generate_key, protocol::Role},
};
use url::Url;

use super::{Ask, Client, Limits, Payload, origin::Origin};
use crate::{
    error::{HttpError, to_web_error},
    websocket,
};

const LIMITS: Limits = Limits {
    head: Duration::from_secs(15),
    total: Duration::from_secs(30),
    ..Limits::bytes(4 << 20)
};
/// The slowest upload that does not time out, in bytes per second.
const UPLOAD_RATE: u64 = 32 * 1024;

impl ApiClient for Client {
    fn request<'a>(&'a self, request: &'a Request) -> BoxFuture<'a, Result<Response, WebError>> {
        Box::pin(async move {
            self.exchange(request)
                .await
                .map_err(|error| to_web_error(&error))
        })
    }

    fn websocket<'a>(
        &'a self,
        url: &'a str,
        private: bool,
    ) -> BoxFuture<'a, Result<Box<dyn WebSocket>, WebError>> {
        Box::pin(async move {
            let stream = self
                .upgrade(url, private)
                .await
                .map_err(|error| to_web_error(&error))?;
            Ok(
                Box::new(Socket(websocket::framed(stream, Role::Client).await))
                    as Box<dyn WebSocket>,
            )
        })
    }
}

fn invalid(url: &str, why: &'static str) -> HttpError {
    HttpError::Url {
        url: url.chars().take(200).collect(),
        why,
    }
}

impl Client {
    async fn exchange(&self, request: &Request) -> Result<Response, HttpError> {
        let Request {
            method,
            url,
            headers,
            body,
            private,
        } = request;
        let url = Url::parse(url).map_err(|_| invalid(url, "invalid URL"))?;
        let (accept, headers) = match headers.as_slice() {
            [("accept", value), others @ ..] => (value.as_str(), others),
            all => ("application/json", all),
        };
        let mut ask = Ask {
            accept,
            private: *private,
            ..Ask::new(&url, LIMITS)
        };
        ask.limits.head += Duration::from_secs(body.len() as u64 / UPLOAD_RATE);
        let is_idempotent = *method == "GET";
        let mut link = String::new();
        let answer = if is_idempotent && headers.is_empty() {
            self.get(ask).await?
        } else {
            let payload = Payload {
                method,
                headers,
                body,
                is_idempotent,
            };
            let origin = Origin::of(&url, *private)?;
            let (response, lease) = self.one(&ask, Some(payload), &url, &origin).await?;
            link.extend(
                response
                    .headers()
                    .get(LINK)
                    .and_then(|link| link.to_str().ok()),
            );
            self.answer(response, lease, url, &LIMITS)?
        };
        Ok(Response {
            status: answer.head.status,
            retry_after: answer.head.retry_after,
            link,
            body: answer.body.whole().await?,
        })
    }

    /// Sends one request, and returns the whole response with its headers. Only its `Content-Type` is passed on.
    pub async fn send(
        &self,
        request: hyper::Request<Bytes>,
        private: bool,
    ) -> Result<hyper::Response<Bytes>, HttpError> {
        let url = request.uri().to_string();
        let url = Url::parse(&url).map_err(|_| invalid(&url, "invalid URL"))?;
        let kind = request
            .headers()
            .get(CONTENT_TYPE)
            .and_then(|kind| kind.to_str().ok());
        let payload = Payload {
            method: request.method().as_str(),
            headers: &Vec::from_iter(kind.map(|kind| ("content-type", kind.to_owned()))),
            body: request.body(),
            is_idempotent: false,
        };
        let (response, lease) = self
            .one(
                &Ask::new(&url, LIMITS),
                Some(payload),
                &url,
                &Origin::of(&url, private)?,
            )
            .await?;
        let (parts, body) = response.into_parts();
        let answer = self.answer(
            hyper::Response::from_parts(parts.clone(), body),
            lease,
            url,
            &LIMITS,
        )?;
        Ok(hyper::Response::from_parts(
            parts,
            answer.body.whole().await?.into(),
        ))
    }

    async fn upgrade(&self, address: &str, private: bool) -> Result<Upgraded, HttpError> {
        let url = address
            .strip_prefix("ws")
            .and_then(|rest| Url::parse(&format!("http{rest}")).ok());
        let url = url.ok_or_else(|| invalid(address, "it must start with wss://"))?;
        let headers = &[
            ("connection", "Upgrade".to_owned()),
            ("upgrade", "websocket".to_owned()),
            ("sec-websocket-version", "13".to_owned()),
            ("sec-websocket-key", generate_key()),
        ];
        let payload = Payload {
            method: "GET",
            headers,
            body: &[],
            is_idempotent: false,
        };
        let origin = Origin::of(&url, private)?;
        let (response, lease) = self
            .one(&Ask::new(&url, LIMITS), Some(payload), &url, &origin)
            .await?;
        if response.status() != 101 {
            // This records a `Retry-After`.
            self.answer(response, lease, url, &LIMITS)?;
            return Err(invalid(address, "it refused the WebSocket connection"));
        }
        hyper::upgrade::on(response)
            .await
            .map_err(|source| HttpError::Http {
                host: origin.host,
                source,
            })
    }
}

/// A dialer whose streams are secure WebSockets.
#[derive(Debug)]
pub struct WebSocketDialer(pub Client);

impl Net for WebSocketDialer {
    fn dial<'a>(&'a self, to: Dial<'a>) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        Box::pin(async move {
            let stream = self
                .0
                .upgrade(&format!("wss://{}:{}/", to.host, to.port), to.private)
                .await
                .map_err(io::Error::other)?;
            Ok(websocket::byte_stream(stream, Role::Client))
        })
    }
}

struct Socket(WebSocketStream<TokioIo<Upgraded>>);

impl WebSocket for Socket {
    fn send(&mut self, text: String) -> BoxFuture<'_, bool> {
        Box::pin(async move { self.0.send(Message::text(text)).await.is_ok() })
    }

    fn receive(&mut self) -> BoxFuture<'_, Option<String>> {
        Box::pin(async move {
            Some(match self.0.next().await?.ok()? {
                Message::Text(text) => text.to_string(),
                _ => String::new(),
            })
        })
    }
}
