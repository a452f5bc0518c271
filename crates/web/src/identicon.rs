//! Placeholder images: identicons and blurred previews.
//!
//! An account without an avatar gets a pattern unique to its address, so that two accounts with the
//! same name can be told apart at a glance. An image that has not been downloaded yet is shown as a
//! preview of its colours.

use std::fmt::Write as _;

use axum::{
    extract::Path,
    http::{
        StatusCode,
        header::{CACHE_CONTROL, CONTENT_TYPE},
    },
    response::{IntoResponse as _, Response},
};
use data_encoding::BASE64URL_NOPAD;
use ourspace_protocol::{account::Account, hash::sha256};

/// `Cache-Control` for immutable responses.
const CACHE_IMMUTABLE: &str = "public, max-age=31536000, immutable";
/// Squares in a row; the right half mirrors the left one.
const SIDE: usize = 5;

pub(crate) async fn face(Path(account): Path<String>) -> Response {
    let Ok(account) = account.parse::<Account>() else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let headers = [
        (CONTENT_TYPE, "image/svg+xml"),
        (CACHE_CONTROL, CACHE_IMMUTABLE),
    ];
    (headers, draw(&account)).into_response()
}

/// Renders a blurred preview from the compact image hash in a post.
pub(crate) async fn preview(Path(hash): Path<String>) -> Response {
    let bytes = BASE64URL_NOPAD.decode(hash.as_bytes()).ok();
    let Some(picture) = bytes.and_then(|hash| ourspace_media::preview(&hash).ok()) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let headers = [
        (CONTENT_TYPE, "image/png"),
        (CACHE_CONTROL, CACHE_IMMUTABLE),
    ];
    (headers, picture).into_response()
}

/// An account's identicon, as SVG.
pub(crate) fn draw(account: &Account) -> String {
    let digest = sha256(&account.0);
    let byte = |at: usize| u32::from(digest.get(at).copied().unwrap_or_default());
    let hue = (byte(0) << 8 | byte(1)) % 360;
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 7 7\" shape-rendering=\"crispEdges\">\
         <rect width=\"7\" height=\"7\" fill=\"hsl({hue} 45% 86%)\"/>\
         <path fill=\"hsl({hue} 50% 36%)\" d=\""
    );
    for row in 0..SIDE {
        for column in 0..SIDE.div_ceil(2) {
            if byte(2 + row * SIDE + column) % 2 == 0 {
                continue;
            }
            for column in [column, SIDE - 1 - column] {
                // Writing to a `String` cannot fail.
                let x = column + 1;
                let y = row + 1;
                write!(out, "M{x} {y}h1v1h-1z").unwrap_or_default();
            }
        }
    }
    out.push_str("\"/></svg>");
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identicons_are_deterministic_and_differ_by_account() {
        let one = draw(&Account([1; 20]));
        let other = draw(&Account([2; 20]));
        assert_ne!(one, other);
        assert_eq!(one, draw(&Account([1; 20])));
        assert!(one.ends_with("</svg>"));
    }
}
