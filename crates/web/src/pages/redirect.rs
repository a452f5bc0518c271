//! Redirects that stay inside the app.

use axum::{
    extract::Request,
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header::LOCATION},
    middleware::Next,
    response::{IntoResponse as _, Response},
};

/// Distinguishes navigations from other fetches.
pub(super) const MODE: HeaderName = HeaderName::from_static("sec-fetch-mode");
/// Sent by a script that wants an error as text, and a redirect as a 204. It opens a page by sending the key again.
pub(super) const CHECK: HeaderName = HeaderName::from_static("x-check");
/// Sent by a script that fetches a page, and wants a redirect as a 204. The value names a [`Purpose`].
pub(super) const VISIT: HeaderName = HeaderName::from_static("x-visit");

/// Why a page is fetched.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// The user opens it, by the browser or by a script.
    Open,
    /// The user has only touched the link, and may never see the page. If they do, `Open` follows.
    Prefetch,
    /// The browser app keeps it for its next start, so it must have nothing with a timer.
    Store,
    /// It is open, and a script updates it.
    Refresh,
}

impl Purpose {
    pub(super) fn of(headers: &HeaderMap) -> Self {
        match headers.get(VISIT).map(HeaderValue::as_bytes) {
            Some(b"prefetch") => Self::Prefetch,
            Some(b"store") => Self::Store,
            Some(_) => Self::Open,
            None if headers.get(MODE).is_some_and(|mode| mode == "navigate") => Self::Open,
            None => Self::Refresh,
        }
    }

    /// Whether the user opens the page, which alone may contact strangers.
    pub(super) fn visits(self) -> bool {
        self == Self::Open
    }

    /// Whether the user has the page before them, and so reads it.
    pub(super) fn is_seen(self) -> bool {
        matches!(self, Self::Open | Self::Refresh)
    }
}

/// Turns a redirect into a 204 with `Location`, for the scripts that follow it themselves.
pub(super) async fn expose(request: Request, next: Next) -> Response {
    let headers = request.headers();
    let is_script = headers.contains_key(CHECK) || headers.contains_key(VISIT);
    let mut response = next.run(request).await;
    if is_script && response.status().is_redirection() && response.headers().contains_key(LOCATION)
    {
        *response.status_mut() = StatusCode::NO_CONTENT;
    }
    response
}

/// Redirects within the app. External targets are replaced with `/`.
pub(super) fn go(path: &str) -> Response {
    let path = inside(path);
    let mut response = StatusCode::SEE_OTHER.into_response();
    let app = HeaderValue::try_from(path).unwrap_or(HeaderValue::from_static("/"));
    response.headers_mut().insert(LOCATION, app);
    response
}

/// Redirects. A script gets a 204 with `Location`, so that it does not download the page.
pub(super) fn lead(path: &str, script: bool) -> Response {
    let mut response = go(path);
    if script {
        *response.status_mut() = StatusCode::NO_CONTENT;
    }
    response
}

/// The path if it stays inside the app, or else that of the timeline.
pub(super) fn inside(path: &str) -> &str {
    let is_inside = path.starts_with('/') && !path.starts_with("//");
    match is_inside && !path.contains(|one: char| one == '\\' || one.is_ascii_control()) {
        true => path,
        false => "/",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirects_stay_on_the_same_origin() {
        let app = |path| go(path).headers()[LOCATION].to_str().unwrap().to_owned();
        assert_eq!(app("/at/0x1?tab=media"), "/at/0x1?tab=media");
        for path in [
            "https://a.example/",
            "//a.example",
            "/\\a.example",
            "a",
            "",
            "/\n",
        ] {
            assert_eq!(app(path), "/", "{path}");
        }
    }
}
