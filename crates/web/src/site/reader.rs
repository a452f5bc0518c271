//! The public web page, which verifies a feed in the visitor's browser. Its scripts trust neither
//! this program nor the host that serves them.

use std::sync::LazyLock;

use axum::body::Bytes;

use crate::{i18n, identicon};

/// The page's path, alongside the feed's tree.
pub(super) const READER: &str = ".well-known/ourspace/reader/";

/// Name and content of each file.
static FILES: [(&str, &[u8]); 11] = [
    ("join.js", include_bytes!("../../assets/reader/join.js")),
    ("post.js", include_bytes!("../../assets/reader/post.js")),
    (
        "profile.js",
        include_bytes!("../../assets/reader/profile.js"),
    ),
    (
        "index.html",
        include_bytes!("../../assets/reader/index.html"),
    ),
    (
        "ethereum.js",
        include_bytes!("../../assets/reader/ethereum.js"),
    ),
    ("pay.js", include_bytes!("../../assets/reader/pay.js")),
    ("noble.js", include_bytes!("../../assets/reader/noble.js")),
    (
        "reader.css",
        include_bytes!("../../assets/reader/reader.css"),
    ),
    ("reader.js", include_bytes!("../../assets/reader/reader.js")),
    ("site.js", include_bytes!("../../assets/reader/site.js")),
    ("verify.js", include_bytes!("../../assets/reader/verify.js")),
];

/// The page's messages in all languages.
static WORDS: LazyLock<Bytes> = LazyLock::new(|| i18n::of_reader().into());

/// Looks up one of the page's files. An empty name selects `index.html`.
pub(super) fn part(name: &str) -> Option<(&'static str, Bytes)> {
    let name = if name.is_empty() { "index.html" } else { name };
    if name == "words.js" {
        return Some(("words.js", WORDS.clone()));
    }
    if let Some(account) = name.strip_prefix("identicon/") {
        return Some((
            "identicon.svg",
            identicon::draw(&account.parse().ok()?).into(),
        ));
    }
    let found = FILES.iter().find(|(own, _)| *own == name);
    found.map(|(name, bytes)| (*name, Bytes::from_static(bytes)))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_colors_need_no_function_that_safari_16_lacks() {
        let (_, css) = super::part("reader.css").unwrap();
        assert!(!String::from_utf8_lossy(&css).contains("light-dark("));
    }
}
