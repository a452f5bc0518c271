//! Implements the `Web` trait, which fetches third-party feeds, pages and files.

use std::{io, time::Duration};

use ourspace_protocol::seams::{BoxFuture, Web, WebAnswer, WebAsk, WebError};
use url::Url;

use crate::{
    HttpError,
    client::{Answer, Ask, Client, Limits, Validators},
    error::to_web_error,
};

/// Size threshold, in bytes, for a response that gets more time than a page or feed.
const LARGE: u64 = 64 << 20;
/// Total timeout for a large response.
const LARGE_TIME: Duration = Duration::from_secs(6 * 3600);

impl Web for Client {
    fn fetch<'a>(
        &'a self,
        ask: WebAsk<'a>,
        body: &'a mut (dyn io::Write + Send),
    ) -> BoxFuture<'a, Result<WebAnswer, WebError>> {
        Box::pin(async move {
            fetch(self, ask, body)
                .await
                .map_err(|error| to_web_error(&error))
        })
    }
}

async fn fetch(
    client: &Client,
    ask: WebAsk<'_>,
    body: &mut (dyn io::Write + Send),
) -> Result<WebAnswer, HttpError> {
    let url = Url::parse(ask.url).map_err(|_| HttpError::Url {
        url: ask.url.chars().take(200).collect(),
        why: "invalid URL",
    })?;
    let mut limits = Limits::bytes(ask.limit);
    if ask.limit > LARGE {
        limits.total = LARGE_TIME;
    }
    let request = Ask {
        accept: ask.accept,
        private: ask.private,
        known: Validators {
            etag: ask.etag.map(str::to_owned),
            last_modified: ask.last_modified.map(str::to_owned),
        },
        ..Ask::new(&url, limits)
    };
    let Answer { head, body: mut it } = client.get(request).await?;
    if head.length.is_some_and(|length| length > ask.limit) {
        let host = url.host_str().unwrap_or_default().to_owned();
        let limit = ask.limit;
        return Err(HttpError::TooLarge { host, limit });
    }
    if head.status == 200 {
        while let Some(chunk) = it.chunk().await? {
            body.write_all(&chunk).map_err(HttpError::Keep)?;
        }
    }
    Ok(WebAnswer {
        status: head.status,
        url: head.url.into(),
        moved: head.moved.map(String::from),
        etag: head.validators.etag,
        last_modified: head.validators.last_modified,
        charset: head.content_type.as_deref().and_then(charset),
        fresh_for: head.fresh_for,
        retry_after: head.retry_after,
    })
}

/// The `charset` parameter of a content type (RFC 9110, 8.3.2).
fn charset(kind: &str) -> Option<String> {
    let mut parameters = kind
        .split(';')
        .skip(1)
        .filter_map(|one| one.split_once('='));
    let (_, name) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
    Some(name.trim().trim_matches('"').to_owned())
}
