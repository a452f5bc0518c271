//! HTTP requests through the browser's `fetch`. Only servers that allow cross-origin requests answer them.

use std::io;

use ourspace_protocol::seams::{
    BoxFuture, JsonHttp, JsonRequest, Web, WebAnswer, WebAsk, WebError,
};
use serde::{Deserialize, Serialize};
use url::{Host, Url};

use crate::{ffi::Operation, worker};

/// The largest answer of an RPC endpoint or a gateway.
const JSON_BYTES: u64 = 4 << 20;

/// The argument of `static/fetch.js`.
#[derive(Serialize)]
pub(crate) struct Request<'a> {
    pub(crate) url: &'a str,
    pub(crate) accept: &'a str,
    /// The JSON body of a POST.
    pub(crate) body: Option<&'a str>,
    /// The most bytes of the response.
    pub(crate) limit: u64,
}

/// The first line of its result.
#[derive(Deserialize)]
pub(crate) struct Head {
    pub(crate) status: u16,
    url: String,
}

impl Request<'_> {
    pub(crate) async fn send(&self) -> io::Result<(Head, Vec<u8>)> {
        let mut bytes = worker::call(Operation::Fetch, 0, &serde_json::to_vec(self)?).await?;
        let head = bytes.iter().take_while(|byte| **byte != b'\n').count();
        let body = bytes.split_off(bytes.len().min(head + 1));
        Ok((serde_json::from_slice(&bytes)?, body))
    }

    /// Unless the user has chosen the URL, it must be a public one. The browser guards names that resolve to others.
    async fn send_checked(&self, is_chosen: bool) -> Result<(Head, Vec<u8>), WebError> {
        let is_allowed = Url::parse(self.url).is_ok_and(|url| match (url.scheme(), url.host()) {
            ("http" | "https", _) if is_chosen => true,
            ("https", Some(Host::Domain(name))) => {
                name.contains('.') && !name.trim_end_matches('.').ends_with(".localhost")
            }
            _ => false,
        });
        match is_allowed {
            true => self.send().await.map_err(failed),
            false => Err(failed(
                "invalid URL: it must start with https:// and a public name",
            )),
        }
    }
}

fn failed(why: impl std::fmt::Display) -> WebError {
    WebError {
        text: why.to_string(),
        wait: None,
        too_large: false,
    }
}

/// The HTTP client for payments and names.
pub(crate) struct BrowserHttp;

impl JsonHttp for BrowserHttp {
    fn send<'a>(
        &'a self,
        request: JsonRequest<'a>,
    ) -> BoxFuture<'a, Result<(u16, Vec<u8>), WebError>> {
        Box::pin(async move {
            let sent = Request {
                url: request.url,
                accept: "application/json",
                body: request
                    .body
                    .map(str::from_utf8)
                    .transpose()
                    .map_err(failed)?,
                limit: JSON_BYTES,
            };
            let (head, body) = sent.send_checked(request.private).await?;
            Ok((head.status, body))
        })
    }
}

impl Web for BrowserHttp {
    fn fetch<'a>(
        &'a self,
        ask: WebAsk<'a>,
        body: &'a mut (dyn io::Write + Send),
    ) -> BoxFuture<'a, Result<WebAnswer, WebError>> {
        Box::pin(async move {
            let sent = Request {
                url: ask.url,
                accept: ask.accept,
                body: None,
                limit: ask.limit,
            };
            let (Head { status, url }, bytes) = sent.send_checked(ask.private).await?;
            body.write_all(&bytes).map_err(failed)?;
            Ok(WebAnswer {
                status,
                url,
                moved: None,
                etag: None,
                last_modified: None,
                charset: None,
                fresh_for: None,
                retry_after: None,
            })
        })
    }
}
