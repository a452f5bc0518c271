//! The last step of signing in, which gives a browser its cookie. On this computer it first moves the browser from
//! `127.0.0.1` to the app's secret name under `localhost`, so that no other local server gets the cookie.

use askama::Template;
use axum::{
    http::{header::SET_COOKIE, request::Parts},
    response::{IntoResponse as _, Response},
};
use url::form_urlencoded;

use super::{beginning::page, redirect::inside, request::go};
use crate::{
    assets,
    auth::{Auth, Session, allow_connection},
    i18n::Locale,
};

/// Followed by the code of the sign-in link, or by the secret of a login.
pub(super) const PATH: &str = "/enter/";
/// Shows a script whether its browser can resolve the secret name.
pub(super) const PROBE: &str = "/enter/probe";

/// A page that goes on by itself. After a redirect from another site, browsers would hold back the cookie.
#[derive(Template)]
#[template(path = "enter.html")]
struct Step {
    words: Locale,
    assets: String,
    next: String,
    /// Where a browser that cannot resolve the secret name goes instead; empty once it is there.
    fallback: String,
    /// Whether the browser has just signed in, and may bring what its pages had stored at the shared name.
    is_signed_in: bool,
}

fn parameter(request: &Parts, name: &str) -> Option<String> {
    let mut all = form_urlencoded::parse(request.uri.query()?.as_bytes());
    all.find(|(key, _)| key == name)
        .map(|(_, value)| value.into_owned())
}

/// Answers a request below [`PATH`]; `None` if its code is wrong.
pub(super) fn answer(
    auth: &Auth,
    request: &Parts,
    session: &Session,
    code: &str,
) -> Option<Response> {
    let link = request
        .uri
        .query()
        .filter(|query| query.starts_with("link="));
    let next = link.map(|query| format!("/open?{query}"));
    let next = next
        .or_else(|| parameter(request, "next"))
        .unwrap_or_default();
    match code {
        // A bookmark of the shared name leads here. Only the secret name proves that the app's own page sent it.
        "" if auth.is_at_shared_name(request) => Some(go(&next)),
        "" => Some(go_on(request, &next, false)),
        code => {
            let is_secret = || session.with_secret(code).is_valid();
            let secret = auth
                .enter(code)
                .or_else(|| is_secret().then(|| code.to_owned()))?;
            Some(admit(auth, request, session, &secret, &next))
        }
    }
}

/// Sets the cookie with a secret and opens the page `next`, or first moves to the secret name.
pub(super) fn admit(
    auth: &Auth,
    request: &Parts,
    session: &Session,
    secret: &str,
    next: &str,
) -> Response {
    if !auth.is_at_shared_name(request) || parameter(request, "shared").is_some() {
        return (
            [(SET_COOKIE, session.cookie(secret))],
            go_on(request, next, true),
        )
            .into_response();
    }
    let next = String::from_iter(form_urlencoded::byte_serialize(next.as_bytes()));
    let path = format!("{PATH}{secret}?next={next}");
    let origin = &session.browser.origin;
    let step = page(&Step {
        words: Locale::wanted(&request.headers),
        assets: assets::folder(),
        next: format!("{origin}{path}"),
        fallback: format!("{path}&shared"),
        is_signed_in: false,
    });
    allow_connection(step, origin)
}

fn go_on(request: &Parts, next: &str, is_signed_in: bool) -> Response {
    let site = request.headers.get("sec-fetch-site");
    if !crate::ON_DESKTOP || site.is_none_or(|site| site != "cross-site") {
        return go(next);
    }
    page(&Step {
        words: Locale::wanted(&request.headers),
        assets: assets::folder(),
        next: inside(next).to_owned(),
        fallback: String::new(),
        is_signed_in,
    })
}
