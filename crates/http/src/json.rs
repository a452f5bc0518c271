//! JSON requests to RPC endpoints and gateways.

use std::time::Duration;

use ourspace_protocol::seams::{BoxFuture, JsonHttp, JsonRequest, WebError};
use url::Url;

use crate::{
    HttpError,
    client::{Ask, Client, Limits},
    error::to_web_error,
};

const LIMITS: Limits = Limits {
    head: Duration::from_secs(10),
    total: Duration::from_secs(15),
    ..Limits::bytes(4 << 20)
};

impl JsonHttp for Client {
    fn send<'a>(
        &'a self,
        request: JsonRequest<'a>,
    ) -> BoxFuture<'a, Result<(u16, Vec<u8>), WebError>> {
        Box::pin(async move {
            send(self, request).await.map_err(|error| match error {
                HttpError::Url { why, .. } => invalid(why),
                error => to_web_error(&error),
            })
        })
    }
}

async fn send(client: &Client, request: JsonRequest<'_>) -> Result<(u16, Vec<u8>), HttpError> {
    let url = Url::parse(request.url).map_err(|_| HttpError::Url {
        url: String::new(),
        why: "it must start with https:// or http://",
    })?;
    let ask = Ask {
        accept: "application/json",
        private: request.private,
        ..Ask::new(&url, LIMITS)
    };
    let answer = match request.body {
        Some(json) => client.post_json(ask, json).await?,
        None => client.get(ask).await?,
    };
    Ok((answer.head.status, answer.body.whole().await?))
}

/// Leaves out the URL, which may contain an API key.
fn invalid(why: &str) -> WebError {
    WebError {
        text: format!("invalid URL: {why}"),
        wait: None,
        too_large: false,
    }
}
