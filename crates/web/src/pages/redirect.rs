//! Redirects that stay inside the app.

use axum::{
    extract::Request,
    http::{HeaderName, HeaderValue, StatusCode, header::LOCATION},
    middleware::Next,
    response::{IntoResponse as _, Response},
};

/// Sent by a script that wants an error as text, and a redirect as a 204. It opens a page by sending the key again.
pub(super) const CHECK: HeaderName = HeaderName::from_static("x-check");
/// Sent by `navigation.js`, which wants a redirect as a 204. The value is `open`, or `prefetch` before the click.
pub(super) const VISIT: HeaderName = HeaderName::from_static("x-visit");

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
