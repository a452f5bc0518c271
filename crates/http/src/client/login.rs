//! HTTP Basic authentication (RFC 7617) from the user name and password in a URL.

use data_encoding::BASE64;
use hyper::header::HeaderValue;
use percent_encoding::percent_decode_str;
use url::Url;

/// The URL without its user name and password.
pub(super) fn without_login(url: &Url) -> Url {
    let mut url = url.clone();
    // This fails only for URLs without a host, which have no login.
    url.set_password(None)
        .and(url.set_username(""))
        .unwrap_or(());
    url
}

/// Whether the login in `given` is for `url`: the same origin, or the same host after an upgrade
/// to HTTPS.
fn applies(given: &Url, url: &Url) -> bool {
    let is_upgrade = given.port().is_none() && url.port().is_none() && url.scheme() == "https";
    let has_login = !given.username().is_empty() || given.password().is_some();
    has_login && (given.origin() == url.origin() || is_upgrade && given.host() == url.host())
}

/// The `Authorization` header for a request to `url`.
pub(super) fn authorization(given: &Url, url: &Url) -> Option<HeaderValue> {
    let pair = format!("{}:{}", given.username(), given.password().unwrap_or(""));
    let pair: Vec<u8> = percent_decode_str(&pair).collect();
    let mut value = HeaderValue::try_from(format!("Basic {}", BASE64.encode(&pair))).ok()?;
    value.set_sensitive(true);
    applies(given, url).then_some(value)
}

/// `url` with the login in `given`, if that is for it.
pub(super) fn with_login(given: &Url, url: &Url) -> Url {
    let mut url = url.clone();
    if applies(given, &url) {
        let set = url.set_username(given.username());
        set.and(url.set_password(given.password())).unwrap_or(());
    }
    url
}
