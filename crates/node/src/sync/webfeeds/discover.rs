//! Feed autodiscovery: `<link rel="alternate" type="…" href="…">`.
//!
//! Scans start tags only, without building a DOM.

use ourspace_text::html::{Tag, Token, tokens};
use url::Url;

/// Maximum bytes of a page to scan; feed links are near the start.
const BYTES: usize = 512 * 1024;
/// Maximum number of feeds returned.
const FEEDS: usize = 8;

const TYPES: [&str; 3] = [
    "application/rss+xml",
    "application/atom+xml",
    "application/feed+json",
];

/// The feeds that the page at `base` links to, in document order.
#[must_use]
pub fn discover(page: &[u8], base: &Url) -> Vec<Url> {
    let text = String::from_utf8_lossy(page.get(..BYTES).unwrap_or(page));
    let mut base = base.clone();
    let mut feeds: Vec<Url> = Vec::new();
    for (token, _) in tokens(&text) {
        let Token::Start(tag) = token else { continue };
        match tag.name.as_str() {
            "base" => {
                let href = tag.get("href").and_then(|href| base.join(href).ok());
                base = href.filter(Url::has_host).unwrap_or(base);
            }
            "link" if is_feed(&tag) => {
                let href = tag.get("href").and_then(|href| base.join(href).ok());
                let web = href.filter(|url| matches!(url.scheme(), "http" | "https"));
                feeds.extend(web.filter(|url| !feeds.contains(url)));
            }
            _ => {}
        }
        if feeds.len() >= FEEDS {
            break;
        }
    }
    feeds
}

fn is_feed(tag: &Tag) -> bool {
    let rel = tag.get("rel").unwrap_or_default().to_ascii_lowercase();
    let kind = tag.get("type").unwrap_or_default().to_ascii_lowercase();
    let kind = kind.split(';').next().unwrap_or_default().trim();
    rel.split_ascii_whitespace()
        .any(|rel| rel == "alternate" || rel == "feed")
        && TYPES.contains(&kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(page: &str) -> Vec<String> {
        let base = Url::parse("https://blog.example/a/page").unwrap();
        discover(page.as_bytes(), &base)
            .into_iter()
            .map(String::from)
            .collect()
    }

    #[test]
    fn feed_links_are_found_across_markup_variants() {
        for link in [
            r#"<link rel="alternate" type="application/rss+xml" href="/feed">"#,
            r"<LINK REL=Alternate TYPE=application/rss+xml HREF=/feed>",
            "<link\n href='/feed' title='a > b' type='application/atom+xml; charset=utf-8'\n rel='home alternate'/>",
            r#"<link rel=alternate type="application/feed+json" href=" ../feed ">"#,
            r#"<!-- <link> --><p a="<b" c><link type=application/rss+xml rel=alternate href=/feed >"#,
        ] {
            let page = format!("<!doctype html><head><title>a</title>{link}</head>");
            assert_eq!(found(&page), ["https://blog.example/feed"], "{link}");
        }
    }

    #[test]
    fn non_feed_links_are_ignored() {
        let feed = "<link rel=alternate type=application/rss+xml href=/feed>";
        for page in [
            "",
            "<",
            "<link rel=alternate hreflang=de href=/de>",
            "<link rel=stylesheet type=application/rss+xml href=/x>",
            "<link rel=alternate type=application/rss+xml>",
            "<link rel=alternate type=application/rss+xml href=javascript:x>",
            &format!("<!-- {feed} -->"),
            &format!("<script>\"{feed}\"</script>"),
            &format!("<SCRIPT>{feed}"),
        ] {
            let found = found(page);
            let itself = found.is_empty() || found == ["https://blog.example/a/page"];
            assert!(itself, "{page}: {found:?}");
        }
    }

    #[test]
    fn base_href_is_honored_and_feed_count_is_capped() {
        let page = "<base href=https://other.example/x/>\
            <link rel=alternate type=application/rss+xml href='f?a=1&amp;b=2'>";
        assert_eq!(found(page), ["https://other.example/x/f?a=1&b=2"]);
        let many: String = (0..100)
            .map(|n| format!("<link rel=alternate type=application/rss+xml href=/{n}>"))
            .collect();
        assert_eq!(found(&many).len(), FEEDS);
        assert_eq!(found(&"<link ".repeat(100_000)), [""; 0]);
        assert_eq!(found(&"<a =".repeat(100_000)), [""; 0]);
    }
}
