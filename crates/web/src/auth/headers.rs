//! Security headers added to every response.

use axum::{
    http::{
        HeaderValue,
        header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY},
    },
    response::Response,
};

/// The Content Security Policy: pages may only load from and submit forms to their own origin.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
    img-src 'self' blob: data:; media-src 'self' blob:; connect-src 'self'; manifest-src 'self'; \
    form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// Headers on every response. `no-referrer` would make browsers hide the origin of forms.
const COMMON_HEADERS: [(&str, &str); 5] = [
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "same-origin"),
    // Browsers would look up the hosts of links before any click, also onion addresses.
    ("x-dns-prefetch-control", "off"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// Adds the security headers, keeping any CSP or `Cache-Control` that the response already has.
pub fn safe(mut response: Response) -> Response {
    let headers = response.headers_mut();
    for (name, value) in COMMON_HEADERS {
        headers.insert(name, HeaderValue::from_static(value));
    }
    if !headers.contains_key(CONTENT_SECURITY_POLICY) {
        headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    }
    if !headers.contains_key(CACHE_CONTROL) {
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    }
    response
}

/// Lets pages of any origin read a response. Browsers do not extend that to requests with cookies.
pub fn allow_any_origin(mut response: Response) -> Response {
    for (name, value) in [
        ("access-control-allow-origin", "*"),
        (
            "access-control-allow-methods",
            "GET, POST, PUT, PATCH, DELETE",
        ),
        (
            "access-control-allow-headers",
            "Authorization, Content-Type, Idempotency-Key, *",
        ),
        ("access-control-expose-headers", "Link, *"),
        ("access-control-allow-private-network", "true"),
        ("access-control-max-age", "7200"),
        ("cross-origin-resource-policy", "cross-origin"),
    ] {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
    }
    response
}

/// Lets a page's form end at another site or app. Browsers apply `form-action` to redirects, too.
pub(crate) fn allow_form_redirect(mut response: Response) -> Response {
    let policy = HeaderValue::try_from(POLICY.replace("form-action 'self'; ", "")).ok();
    response
        .headers_mut()
        .extend(policy.map(|policy| (CONTENT_SECURITY_POLICY, policy)));
    response
}

/// Lets a page's script reach one other origin.
pub(crate) fn allow_connection(mut response: Response, origin: &str) -> Response {
    let policy = POLICY.replace("connect-src 'self'", &format!("connect-src {origin}"));
    let policy = HeaderValue::try_from(policy).ok();
    response
        .headers_mut()
        .extend(policy.map(|policy| (CONTENT_SECURITY_POLICY, policy)));
    response
}
