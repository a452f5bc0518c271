//! Link previews. A post embeds the linked page's metadata, so readers need not contact the site.

use ourspace_import::plain::headline;
use ourspace_protocol::{
    feed::{clean, markdown::is_safe_link},
    seams::{Web, WebAsk},
};
use ourspace_text::html::{self, Token, Urls};
use serde::{Deserialize, Serialize};
use url::Url;

use super::page_head::PageHead;

/// The most bytes of a page that are read in search of the end of its head.
const BYTES: u64 = 4 << 20;
/// Maximum size of the preview image, in bytes.
const PICTURE: u64 = 8 * 1024 * 1024;
/// Maximum title and description lengths, in characters.
const TITLE: usize = 200;
const DESCRIPTION: usize = 400;
/// Key of the extension field that holds a post's card.
pub const CARD: &str = "card";

/// A link preview.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Card {
    /// The page's URL.
    pub url: String,
    /// The page's title.
    pub title: String,
    /// A sentence or two; may be empty.
    pub description: String,
    /// Path of the preview image, which is attached to the post.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<String>,
}

/// A fetched link preview.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Linked {
    /// The page's metadata.
    pub card: Card,
    /// The raw preview image, not yet validated.
    pub picture: Option<Vec<u8>>,
}

impl Card {
    /// Parses a post's card field; `None` unless it is a valid card for a web page.
    #[must_use]
    pub fn read(text: &str) -> Option<Self> {
        let card: Self = serde_json::from_str(text).ok()?;
        let web = card.url.starts_with("https://") || card.url.starts_with("http://");
        (web && is_safe_link(&card.url) && !card.title.is_empty()).then_some(card)
    }

    /// Serializes the card for a post.
    #[must_use]
    pub fn written(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }
}

/// Fetches a link preview; `None` if the page is unreachable or has no metadata. Hosts on private
/// networks are blocked unless `private` is set.
pub async fn card(web: &dyn Web, url: &str, private: bool) -> Option<Linked> {
    let ask = WebAsk {
        url,
        accept: "text/html",
        etag: None,
        last_modified: None,
        limit: BYTES,
        private,
    };
    let mut head = PageHead::default();
    let answer = web.fetch_start(ask, &mut |chunk| head.read(chunk)).await;
    let answer = answer.inspect_err(
        |error| tracing::debug!(url, %error, "could not download a page for a link preview"),
    );
    let answer = answer.ok().filter(|answer| answer.status == 200)?;
    let (card, picture) = read(&head.decode(answer.charset.as_deref())?, url)?;
    let mut bytes = Vec::new();
    let has_picture = match picture.and_then(|picture| join(&answer.url, &picture)) {
        Some(url) => {
            let ask = WebAsk {
                url: &url,
                accept: "image/*",
                limit: PICTURE,
                ..ask
            };
            let answer = web.fetch(ask, &mut bytes).await;
            answer.is_ok_and(|answer| answer.status == 200)
        }
        None => false,
    };
    Some(Linked {
        card,
        picture: has_picture.then_some(bytes),
    })
}

/// Extracts a page's card, and its image's URL, which may be relative.
fn read(page: &str, url: &str) -> Option<(Card, Option<String>)> {
    let mut title = String::new();
    let mut description = String::new();
    let mut picture = None;
    let mut tokens = html::tokens(page);
    while let Some((token, _)) = tokens.next() {
        let Token::Start(tag) = token else { continue };
        match tag.name.as_str() {
            "title" if title.is_empty() => title = html::text(tokens.next()?.1, Urls::Omitted),
            "meta" => {
                let what = tag.get("property").or(tag.get("name"));
                let said = headline(tag.get("content").unwrap_or_default());
                match what {
                    Some("og:title") if !said.is_empty() => title = said,
                    Some("og:image") if picture.is_none() => {
                        picture = Some(said).filter(|url| !url.is_empty())
                    }
                    Some("og:description" | "description") if !said.is_empty() => {
                        description = said
                    }
                    _ => {}
                }
            }
            "body" => break,
            _ => {}
        }
    }
    let short =
        |text: &str, most: usize| String::from_iter(clean::text(text).trim().chars().take(most));
    let title = short(&title, TITLE);
    let card = Card {
        url: url.to_owned(),
        title,
        description: short(&description, DESCRIPTION),
        picture: None,
    };
    (!card.title.is_empty()).then_some((card, picture))
}

/// Resolves an HTTP(S) URL relative to `page`.
fn join(page: &str, message: &str) -> Option<String> {
    let joined = Url::parse(page).ok()?.join(message).ok()?;
    matches!(joined.scheme(), "http" | "https").then(|| joined.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_card_has_no_character_that_a_feed_refuses() {
        let page = "<title>A&#1;B&#x81;</title><meta name=description content='C\u{92}D'>";
        let (card, _) = read(page, "https://a.example/").unwrap();
        assert_eq!([card.title, card.description], ["AB", "CD"]);
    }

    #[test]
    fn link_preview_is_parsed_from_page_metadata() {
        let page = "<!doctype html><title>A &amp; B</title><script>'<title>no</title>'</script>\
            <meta name=description content='Of <b>letters</b>'><meta property=\"og:title\" content=\"Better\">\
            <meta property=og:image content=../c.png><meta property=og:image content=d.png>\
            <body><title>late</title>";
        let (card, picture) = read(page, "https://a.example/b/").unwrap();
        assert_eq!(picture.as_deref(), Some("../c.png"));
        assert_eq!(
            (&card.title[..], &card.description[..]),
            ("Better", "Of letters")
        );
        assert_eq!(Card::read(&card.written()), Some(card));
        assert_eq!(
            read("<title>A &amp; B</title>", "u").unwrap().0.title,
            "A & B"
        );
        assert_eq!(read("<p>nothing", "u"), None);
        let wrong = r#"{"url":"javascript:x","title":"x","description":""}"#;
        assert_eq!(Card::read(wrong), None);
    }
}
