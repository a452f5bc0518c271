//! Passes the pages' requests to the web app's router.
//!
//! The service worker has checked that they come from the app's own pages. It can neither see nor set cookies, so
//! the session is kept here.

use anyhow::Context as _;
use axum::{
    Router,
    body::Body,
    http::{
        Request,
        header::{CONTENT_TYPE, COOKIE, HOST, SET_COOKIE},
        request::Builder,
    },
};
use futures::TryStreamExt as _;
use ourspace_services::error::Result;
use ourspace_web::Key;
use serde::Deserialize;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;

use crate::{
    ffi::Operation,
    worker::{Handle, call, notify},
};

#[derive(Deserialize)]
struct Incoming {
    handle: Handle,
    method: String,
    path: String,
    headers: Vec<(String, String)>,
}

/// Serves requests, and cancels `first_page` once a page has been sent.
pub(crate) async fn serve(router: Router, key: Key, first_page: CancellationToken) -> Result<()> {
    let own = || {
        Request::builder()
            .header(HOST, "localhost")
            .header("sec-fetch-site", "same-origin")
    };
    let sign_in = own()
        .uri(format!("/enter/{}", key.code()))
        .body(Body::empty())?;
    let response = router.clone().oneshot(sign_in).await?;
    let cookie = response
        .headers()
        .get(SET_COOKIE)
        .context("could not sign in")?
        .clone();
    loop {
        let incoming = serde_json::from_slice(&call(Operation::Accept, 0, &[]).await?)?;
        // An error drops the handle, which the page sees as a failed request.
        tokio::spawn(respond(
            router.clone(),
            own().header(COOKIE, &cookie),
            incoming,
            first_page.clone(),
        ));
    }
}

async fn respond(
    router: Router,
    mut request: Builder,
    incoming: Incoming,
    first_page: CancellationToken,
) -> Result<()> {
    let Incoming {
        handle,
        method,
        path,
        headers,
    } = incoming;
    for (name, value) in headers {
        request = request.header(name, value);
    }
    let request = request
        .method(method.as_str())
        .uri(path)
        .body(Body::from_stream(handle.incoming()))?;
    let (parts, body) = router.oneshot(request).await?.into_parts();
    let headers = Vec::from_iter(
        parts
            .headers
            .iter()
            .filter_map(|(name, value)| Some((name.as_str(), value.to_str().ok()?))),
    );
    notify(
        Operation::Respond,
        handle.0,
        &serde_json::to_vec(&(parts.status.as_u16(), headers))?,
    );
    let mut body = body.into_data_stream();
    while let Some(chunk) = body.try_next().await? {
        call(Operation::Write, handle.0, &chunk).await?;
    }
    notify(Operation::Finish, handle.0, &[]);
    let kind = parts.headers.get(CONTENT_TYPE);
    if kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/html")) {
        first_page.cancel();
    }
    Ok(())
}
