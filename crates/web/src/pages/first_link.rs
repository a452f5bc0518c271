//! An invitation or a device link that is pasted or scanned on the browser app's first screen.

use std::sync::Arc;

use askama::Template;
use axum::{
    extract::{Multipart, Query, State},
    http::{HeaderMap, StatusCode},
    response::{IntoResponse as _, Response},
};
use ourspace_node::api::Invitations;
use ourspace_protocol::host::link::PREFIX;
use serde::Deserialize;

use super::{
    beginning::{Beginning, error_text, page},
    error::PageError,
    request::{PART_HEADER, go, lead},
    scan,
};
use crate::{assets, i18n::Locale};

#[derive(Template)]
#[template(path = "invited.html")]
struct Page {
    words: Locale,
    assets: String,
    error: Option<String>,
    /// A valid invitation, which the shell takes from here.
    link: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Pasted {
    #[serde(default)]
    link: String,
}

fn with_link(path: &str, link: &str) -> String {
    let link = url::form_urlencoded::byte_serialize(link.as_bytes());
    format!("{path}?link={}", String::from_iter(link))
}

fn render(headers: &HeaderMap, link: Result<String, PageError>) -> Response {
    let words = Locale::wanted(headers);
    page(&Page {
        words,
        assets: assets::folder(),
        link: link.as_ref().ok().cloned(),
        error: link.err().map(|error| error_text(error, words)),
    })
}

pub(super) async fn paste(headers: HeaderMap, Query(Pasted { link }): Query<Pasted>) -> Response {
    match link.contains(PREFIX) {
        true => go(&with_link("/join/link", &link)),
        false => render(&headers, Invitations::link_in(&link).map_err(Into::into)),
    }
}

/// A camera frame without a code gets a 204.
pub(super) async fn scan(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let is_camera = headers.contains_key(PART_HEADER);
    match beginning.read(body).await.and_then(scan::code) {
        Ok(Some(text)) => lead(&with_link("/invited", &text), is_camera),
        _ if is_camera => StatusCode::NO_CONTENT.into_response(),
        Ok(None) => render(&headers, Err(PageError::known("scan-nothing"))),
        Err(error) => render(&headers, Err(error)),
    }
}
