//! Implements the `Web` trait, which fetches third-party feeds, pages and files.

use std::{io, time::Duration};

use ourspace_protocol::seams::{BoxFuture, Web, WebAnswer, WebAsk, WebError};
use url::Url;

use crate::{
    HttpError,
    client::{Answer, Ask, Client, Head, Limits, Validators},
    error::to_web_error,
};

/// Size threshold, in bytes, for a response that gets more time than a page or feed.
const LARGE: u64 = 64 << 20;
/// Total timeout for a large response.
const LARGE_TIME: Duration = Duration::from_secs(6 * 3600);
/// More than any chunk of a body has after decompression, so that the last one is not refused.
const MAX_CHUNK: u64 = 4 << 20;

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

    fn fetch_start<'a>(
        &'a self,
        ask: WebAsk<'a>,
        read: &'a mut (dyn FnMut(&[u8]) -> bool + Send),
    ) -> BoxFuture<'a, Result<WebAnswer, WebError>> {
        Box::pin(async move {
            let limit = ask.limit.saturating_add(MAX_CHUNK);
            let answer = get(self, WebAsk { limit, ..ask }).await;
            let Answer { head, mut body } = answer.map_err(|error| to_web_error(&error))?;
            let mut size = 0;
            while head.status == 200
                && size < ask.limit
                && let Ok(Some(chunk)) = body.chunk().await
                && read(&chunk)
            {
                size += chunk.len() as u64;
            }
            Ok(answer_of(head))
        })
    }
}

async fn get(client: &Client, ask: WebAsk<'_>) -> Result<Answer, HttpError> {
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
    client.get(request).await
}

async fn fetch(
    client: &Client,
    ask: WebAsk<'_>,
    body: &mut (dyn io::Write + Send),
) -> Result<WebAnswer, HttpError> {
    let Answer { head, body: mut it } = get(client, ask).await?;
    if head.length.is_some_and(|length| length > ask.limit) {
        let host = head.url.host_str().unwrap_or_default().to_owned();
        let limit = ask.limit;
        return Err(HttpError::TooLarge { host, limit });
    }
    if head.status == 200 {
        while let Some(chunk) = it.chunk().await? {
            body.write_all(&chunk).map_err(HttpError::Keep)?;
        }
    }
    Ok(answer_of(head))
}

fn answer_of(head: Head) -> WebAnswer {
    WebAnswer {
        status: head.status,
        url: head.url.into(),
        moved: head.moved.map(String::from),
        etag: head.validators.etag,
        last_modified: head.validators.last_modified,
        charset: head.content_type.as_deref().and_then(charset),
        fresh_for: head.fresh_for,
        retry_after: head.retry_after,
    }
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
