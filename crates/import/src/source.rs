//! Detects a source's format by content, ignoring its name.

use encoding_rs::UTF_8;

use super::{follow_list, input};

/// A file format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// XML: RSS or Atom.
    Xml,
    /// A list of subscriptions.
    Opml,
    Json,
    /// An ActivityStreams collection, such as a Mastodon outbox.
    Outbox,
    /// Mastodon's list of follows.
    Follows,
    /// A Bluesky repository.
    Car,
    Ghost,
    /// One file of an X archive.
    PartOfArchive,
    Other,
}

/// Detects the format from a file's first bytes.
pub(super) fn form(head: &[u8]) -> Form {
    let (text, _, _) = input::declared_encoding(head).unwrap_or(UTF_8).decode(head);
    match text.trim_start().chars().next() {
        _ if head.get(1..8) == Some(b"\xa2eroots") => Form::Car,
        _ if follow_list::is_meant(head) => Form::Follows,
        _ if text.trim_start().starts_with("window.YTD.") => Form::PartOfArchive,
        Some('{') if text.contains("\"exported_on\"") || text.split('"').nth(1) == Some("db") => {
            Form::Ghost
        }
        Some('<') if is_opml(&text) => Form::Opml,
        Some('<') => Form::Xml,
        Some('{') if is_outbox(&text) => Form::Outbox,
        Some('{') => Form::Json,
        // A server's warning may precede the feed.
        _ if text.contains("<?xml") && (text.contains("<rss") || text.contains("<feed")) => {
            Form::Xml
        }
        _ => Form::Other,
    }
}

fn is_opml(text: &str) -> bool {
    let mut tags = text.split('<').skip(1);
    let root = tags.find(|tag| tag.starts_with(|c: char| c.is_ascii_alphabetic()));
    let name = root.and_then(|root| root.get(..4));
    name.is_some_and(|name| name.eq_ignore_ascii_case("opml"))
}

/// JSON keys can come in any order, so either marker is enough.
fn is_outbox(text: &str) -> bool {
    text.contains("\"OrderedCollection") || text.contains("\"orderedItems\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn format_is_detected_from_content() {
        assert_eq!(form(b"\xef\xbb\xbf \n<rss>"), Form::Xml);
        assert_eq!(form(b"\xff\xfe{\0}\0"), Form::Json);
        assert_eq!(form(b"{\"type\":\"OrderedCollection\"}"), Form::Outbox);
        assert_eq!(form(b"PK\x03\x04"), Form::Other);
        assert_eq!(form(b""), Form::Other);
    }
}
