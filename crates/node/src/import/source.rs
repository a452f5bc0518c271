//! What lies at a path, by what is in it; a name says nothing.

use encoding_rs::UTF_8;

use super::input;

/// What a file is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// XML: RSS or Atom.
    Xml,
    /// A list of subscriptions.
    Opml,
    /// JSON.
    Json,
    /// An ActivityStreams collection, as the outbox of a Mastodon archive is.
    Outbox,
    /// Something else.
    Other,
}

/// What a file is, by how it begins.
pub(super) fn form(head: &[u8]) -> Form {
    let (text, _, _) = input::declared_encoding(head).unwrap_or(UTF_8).decode(head);
    match text.trim_start().chars().next() {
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

/// The order of names in an object means nothing, so either tells.
fn is_outbox(text: &str) -> bool {
    text.contains("\"OrderedCollection") || text.contains("\"orderedItems\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn by_content() {
        assert_eq!(form(b"\xef\xbb\xbf \n<rss>"), Form::Xml);
        assert_eq!(form(b"\xff\xfe{\0}\0"), Form::Json);
        assert_eq!(form(b"{\"type\":\"OrderedCollection\"}"), Form::Outbox);
        assert_eq!(form(b"PK\x03\x04"), Form::Other);
        assert_eq!(form(b""), Form::Other);
    }
}
