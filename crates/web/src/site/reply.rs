//! Site responses: headers, range and conditional requests (RFC 9110), and error pages.

use std::ops::Range;

use axum::{
    body::Body,
    http::{
        HeaderMap, HeaderName, HeaderValue, Method, StatusCode,
        header::{
            ACCEPT_RANGES, ACCESS_CONTROL_ALLOW_ORIGIN, ALLOW, CACHE_CONTROL, CONTENT_DISPOSITION,
            CONTENT_LENGTH, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, LOCATION, RANGE,
            REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
        },
        request::Parts,
    },
    response::Response,
};
use headers::{ContentRange, ETag, HeaderMapExt as _, IfNoneMatch, IfRange};

use super::{Content, Found, Resource, kinds::kind, stream};

/// CSP for a feed's pages: same-origin resources only.
const OWN_PAGES: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob: data:; \
    media-src 'self' blob:; connect-src 'self'; base-uri 'none'; form-action 'none'; \
    frame-ancestors 'none'";
/// CSP for other files when opened directly: nothing is allowed.
const OTHER_FILES: &str = "default-src 'none'; sandbox";
/// Caches immutable content for a year without revalidation.
const CACHE_IMMUTABLE: &str = "public, max-age=31536000, immutable";

/// Headers on every response.
const COMMON_HEADERS: [(HeaderName, &str); 5] = [
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (REFERRER_POLICY, "no-referrer"),
    (HeaderName::from_static("x-dns-prefetch-control"), "off"),
    (
        HeaderName::from_static("cross-origin-opener-policy"),
        "same-origin",
    ),
    (
        HeaderName::from_static("cross-origin-resource-policy"),
        "same-origin",
    ),
];

/// Allows cross-origin reads of a public response.
pub(crate) fn open(mut response: Response) -> Response {
    let headers = response.headers_mut();
    let any = HeaderValue::from_static("*");
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, any);
    let resource = HeaderName::from_static("cross-origin-resource-policy");
    headers.insert(resource, HeaderValue::from_static("cross-origin"));
    response
}

/// Builds the response for a lookup result.
pub(crate) fn found(request: &Parts, found: Found) -> Response {
    match found {
        Found::Nothing | Found::Coming(..) => page(
            StatusCode::NOT_FOUND,
            "Page not found",
            "This page doesn't exist. Its address may be mistyped, or it may have been deleted.",
        ),
        Found::Folder(path) => {
            let mut response = page(
                StatusCode::PERMANENT_REDIRECT,
                "Moved",
                "This page is at the same URL with a trailing slash.",
            );
            if let Ok(value) = HeaderValue::try_from(format!("/{path}")) {
                response.headers_mut().insert(LOCATION, value);
            }
            response
        }
        Found::File(resource) => file(request, resource),
    }
}

fn file(request: &Parts, resource: Resource) -> Response {
    let size = match &resource.content {
        Content::Bytes(bytes) => bytes.len() as u64,
        Content::Kept(kept) => kept.size(),
        Content::Playing(playing) => playing.size(),
        Content::Encrypted(_, cipher) => cipher.size,
        Content::EncryptedStream(stream) => stream.size(),
    };
    let tag = resource.cid.to_string();
    ranged(
        request,
        &resource.path,
        &tag,
        resource.immutable,
        size,
        |range| content(resource.content, range),
    )
}

/// The response for a media file on disk, whose type follows from `extension`.
pub fn media_file(
    request: &Parts,
    name: &str,
    (file, extension): (std::fs::File, &str),
) -> Response {
    let size = file.metadata().map_or(0, |metadata| metadata.len());
    ranged(
        request,
        &format!("media/file.{extension}"),
        name,
        false,
        size,
        |range| stream::on_disk(file, range),
    )
}

fn ranged(
    request: &Parts,
    path: &str,
    tag: &str,
    immutable: bool,
    size: u64,
    body: impl FnOnce(Range<u64>) -> Body,
) -> Response {
    let tag = format!("\"{tag}\"");
    let kind = kind(path);
    let is_page = kind.shown && !path.starts_with("media/");
    let mut headers = HeaderMap::new();
    let mut put = |name, value: &str| {
        if let Ok(value) = HeaderValue::try_from(value) {
            headers.insert(name, value);
        }
    };
    put(ETAG, &tag);
    let caching = if immutable {
        CACHE_IMMUTABLE
    } else {
        "no-cache"
    };
    put(CACHE_CONTROL, caching);
    put(ACCEPT_RANGES, "bytes");
    put(CONTENT_TYPE, kind.mime);
    put(
        CONTENT_SECURITY_POLICY,
        if is_page { OWN_PAGES } else { OTHER_FILES },
    );
    if !kind.shown {
        put(CONTENT_DISPOSITION, "attachment");
    }
    let tag = tag.parse::<ETag>().ok();
    let known = request.headers.typed_get::<IfNoneMatch>().zip(tag.as_ref());
    if known.is_some_and(|(known, tag)| !known.precondition_passes(tag)) {
        headers.remove(CONTENT_TYPE);
        return response(StatusCode::NOT_MODIFIED, headers, Body::empty());
    }
    let condition = request.headers.typed_get::<IfRange>();
    let has_changed = condition.is_some_and(|condition| condition.is_modified(tag.as_ref(), None));
    let range = request.headers.get(RANGE).filter(|_| !has_changed);
    let (status, range) = match range.and_then(|range| parse_range(range.to_str().ok()?, size)) {
        None => (StatusCode::OK, 0..size),
        Some(Wanted::Part(range)) => {
            if let Ok(sent) = ContentRange::bytes(range.clone(), size) {
                headers.typed_insert(sent);
            }
            (StatusCode::PARTIAL_CONTENT, range)
        }
        Some(Wanted::Nothing) => {
            headers.typed_insert(ContentRange::unsatisfied_bytes(size));
            return response(StatusCode::RANGE_NOT_SATISFIABLE, headers, Body::empty());
        }
    };
    headers.insert(CONTENT_LENGTH, HeaderValue::from(range.end - range.start));
    let body = if request.method == Method::HEAD {
        Body::empty()
    } else {
        body(range)
    };
    response(status, headers, body)
}

fn content(content: Content, range: Range<u64>) -> Body {
    match content {
        Content::Kept(kept) => stream::stored(kept, None, range),
        Content::Encrypted(kept, cipher) => stream::stored(kept, Some(cipher), range),
        Content::Playing(playing) => stream::remote(stream::Remote::Plain(playing), range),
        Content::EncryptedStream(file) => stream::remote(stream::Remote::Encrypted(file), range),
        Content::Bytes(bytes) => {
            let at = |at: u64| usize::try_from(at).unwrap_or(usize::MAX).min(bytes.len());
            Body::from(bytes.slice(at(range.start)..at(range.end)))
        }
    }
}

/// The requested byte range.
#[derive(Debug, PartialEq, Eq)]
enum Wanted {
    Part(Range<u64>),
    /// A range beyond the end.
    Nothing,
}

/// Evaluates `Range`. `None` selects the whole file, as for several ranges. The crate `headers` would refuse a suffix
/// that is longer than the file.
fn parse_range(text: &str, size: u64) -> Option<Wanted> {
    let (from, to) = text.strip_prefix("bytes=")?.trim().split_once('-')?;
    let number = |text: &str| {
        let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        digits.then(|| text.parse().unwrap_or(u64::MAX))
    };
    let range = match (number(from), number(to)) {
        (Some(from), Some(to)) if from <= to => from..to.saturating_add(1).min(size),
        (Some(from), None) if to.is_empty() => from..size,
        (None, Some(last)) if from.is_empty() => size.saturating_sub(last)..size,
        _ => return None,
    };
    Some(if range.start < range.end {
        Wanted::Part(range)
    } else {
        Wanted::Nothing
    })
}

/// The response for a host name that is not allowed.
pub(crate) fn misdirected() -> Response {
    page(
        StatusCode::MISDIRECTED_REQUEST,
        "Host not allowed",
        "This feed is only available at a local address, such as 127.0.0.1.",
    )
}

/// The response for methods other than GET and HEAD.
pub(crate) fn method_not_allowed() -> Response {
    let mut response = page(
        StatusCode::METHOD_NOT_ALLOWED,
        "Method not allowed",
        "This feed is read-only.",
    );
    let allow = HeaderValue::from_static("GET, HEAD");
    response.headers_mut().insert(ALLOW, allow);
    response
}

/// The response for a store error. Details go to the log.
pub(crate) fn failed() -> Response {
    page(
        StatusCode::INTERNAL_SERVER_ERROR,
        "Something went wrong",
        "The page could not be loaded. Run `ourspace verify` to check the data directory.",
    )
}

/// A temporary redirect, since a user can return to an earlier handle or mirror.
pub(crate) fn redirect(url: &str) -> Response {
    let location = HeaderValue::try_from(url)
        .into_iter()
        .map(|url| (LOCATION, url));
    response(
        StatusCode::TEMPORARY_REDIRECT,
        location.collect(),
        Body::empty(),
    )
}

/// A mirror's own page, which may have a form but no script.
pub(crate) fn form(status: StatusCode, html: String) -> Response {
    document(
        status,
        "default-src 'none'; style-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
        html,
    )
}

fn page(status: StatusCode, title: &str, text: &str) -> Response {
    let html = format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width\">\n<title>{title}</title>\n\
         <link rel=\"stylesheet\" href=\"/feed.css\">\n\
         <main class=\"page\"><h1>{title}</h1>\n<p>{text}</p>\n\
         <p><a href=\"/\">Go to the home page</a></p></main>\n</html>\n"
    );
    document(status, OWN_PAGES, html)
}

fn document(status: StatusCode, policy: &'static str, html: String) -> Response {
    let mut headers = HeaderMap::new();
    for (name, value) in [
        (CONTENT_TYPE, "text/html; charset=utf-8"),
        (CONTENT_SECURITY_POLICY, policy),
        (CACHE_CONTROL, "no-store"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response(status, headers, Body::from(html))
}

fn response(status: StatusCode, headers: HeaderMap, body: Body) -> Response {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    *response.headers_mut() = headers;
    for (name, value) in COMMON_HEADERS {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn range_headers_are_parsed_per_the_rfc() {
        let part = |range| Some(Wanted::Part(range));
        for (text, wanted) in [
            ("bytes=0-0", part(0..1)),
            ("bytes=5-", part(5..10)),
            ("bytes=5-99", part(5..10)),
            ("bytes=-3", part(7..10)),
            ("bytes=-99", part(0..10)),
            ("bytes=0-99999999999999999999999", part(0..10)),
            ("bytes=10-", Some(Wanted::Nothing)),
            ("bytes=-0", Some(Wanted::Nothing)),
            ("bytes=7-5", None),
            ("bytes=0-1,3-4", None),
            ("bytes=-", None),
            ("bytes=+1-2", None),
            ("items=0-1", None),
        ] {
            assert_eq!(parse_range(text, 10), wanted, "{text}");
        }
        assert_eq!(parse_range("bytes=0-", 0), Some(Wanted::Nothing));
    }
}
