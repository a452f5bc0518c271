//! Serves the browser app. Its origin holds users' keys, so nothing else is served under its name.

use axum::{
    http::{Request, StatusCode, header::HOST},
    response::{IntoResponse as _, Response},
};

use super::state::Https;

/// The response to a request for the app's name; `None` for any other name.
pub(super) fn respond<B>(https: &Https, request: &Request<B>) -> Option<Response> {
    let host = request
        .headers()
        .get(HOST)?
        .to_str()
        .ok()?
        .split(':')
        .next()?;
    if !host
        .trim_end_matches('.')
        .eq_ignore_ascii_case(https.options.app_domain.as_ref()?)
    {
        return None;
    }
    let name = request.uri().path().strip_prefix('/');
    let Some((kind, bytes)) = name.and_then(|name| https.bundle.as_ref()?.file(name)) else {
        return Some(StatusCode::NOT_FOUND.into_response());
    };
    let headers = [
        ("content-type", kind),
        // A proxy that adds a script to a page would make it fail the service worker's hash check.
        ("cache-control", "no-cache, no-transform"),
        ("x-content-type-options", "nosniff"),
        ("x-frame-options", "DENY"),
    ];
    Some((headers, bytes).into_response())
}
