//! Placeholder images: initials, identicons and blurred previews.
//!
//! An account without an avatar gets its initials on a colour that follows from its address, or without a name
//! a pattern. An image that has not been downloaded yet is shown as a preview of its colours.

use std::fmt::Write as _;

use axum::{
    extract::{Path, Query},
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

#[derive(serde::Deserialize)]
pub(crate) struct Label {
    #[serde(default)]
    initials: String,
}

/// The URL of the default avatar for a name.
pub(crate) fn url(account: Account, name: &str) -> String {
    let mut words = name
        .split_whitespace()
        .filter_map(|word| word.chars().find(|c| c.is_alphanumeric()));
    let Some(first) = words.next() else {
        return format!("/face/{account}");
    };
    // In scripts without letter case, two initials would join or read as a word.
    let last = words
        .next_back()
        .filter(|c| c.is_uppercase() || c.is_lowercase());
    let initials = String::from_iter([first].into_iter().chain(last)).to_uppercase();
    let initials = url::form_urlencoded::byte_serialize(initials.as_bytes());
    format!("/face/{account}?initials={}", String::from_iter(initials))
}

pub(crate) async fn face(Path(account): Path<String>, Query(label): Query<Label>) -> Response {
    let Ok(account) = account.parse::<Account>() else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let headers = [
        (CONTENT_TYPE, "image/svg+xml"),
        (CACHE_CONTROL, CACHE_IMMUTABLE),
    ];
    // Letters and digits need no escaping.
    let initials = String::from_iter(
        label
            .initials
            .chars()
            .filter(|c| c.is_alphanumeric())
            .take(2),
    );
    if initials.is_empty() {
        return (headers, draw(&account)).into_response();
    }
    let hue = hue(&account);
    let image = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 100 100\">\
         <rect width=\"100\" height=\"100\" fill=\"hsl({hue} 45% 86%)\"/>\
         <text x=\"50\" y=\"64\" text-anchor=\"middle\" font-family=\"system-ui, sans-serif\" font-size=\"40\" \
         font-weight=\"600\" fill=\"hsl({hue} 50% 28%)\">{initials}</text></svg>"
    );
    (headers, image).into_response()
}

fn hue(account: &Account) -> u16 {
    let [high, low, ..] = sha256(&account.0);
    u16::from_be_bytes([high, low]) % 360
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
    let hue = hue(account);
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
    fn initials_are_the_first_letters_of_the_first_and_the_last_word() {
        for (name, expected) in [
            ("Ada", Some("A")),
            ("🎉 tom van <Okafor>", Some("TO")),
            ("علي حسن", Some("%D8%B9")),
            ("🎉", None),
        ] {
            let url = url(Account([1; 20]), name);
            assert_eq!(url.split('=').nth(1), expected, "{name}");
        }
    }

    #[test]
    fn identicons_are_deterministic_and_differ_by_account() {
        let one = draw(&Account([1; 20]));
        let other = draw(&Account([2; 20]));
        assert_ne!(one, other);
        assert_eq!(one, draw(&Account([1; 20])));
        assert!(one.ends_with("</svg>"));
    }
}
