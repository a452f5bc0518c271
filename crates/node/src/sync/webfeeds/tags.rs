//! Scans HTML start tags without building a DOM.

/// Maximum attributes kept per tag.
const ATTRIBUTES: usize = 32;

/// Lowercase attribute names and their values.
pub(crate) type Attributes = Vec<(String, String)>;

pub(crate) fn value<'a>(attributes: &'a Attributes, name: &str) -> Option<&'a str> {
    let found = attributes.iter().find(|(known, _)| known == name)?;
    Some(found.1.trim())
}

/// Returns the next start tag, its attributes and the remaining text.
pub(crate) fn next_tag(mut text: &str) -> Option<(String, Attributes, &str)> {
    loop {
        text = text.get(text.find('<')? + 1..)?;
        if let Some(comment) = text.strip_prefix("!--") {
            text = behind(comment, "-->");
            continue;
        }
        let end = text
            .find(|c: char| !c.is_ascii_alphanumeric())
            .unwrap_or(text.len());
        let (name, after) = text.split_at(end);
        if !name.is_empty() {
            let (attributes, after) = attributes(after);
            return Some((name.to_ascii_lowercase(), attributes, after));
        }
    }
}

/// The text after the next case-insensitive match of `mark`; empty if there is none.
pub(crate) fn behind<'t>(text: &'t str, mark: &str) -> &'t str {
    let found = text
        .as_bytes()
        .windows(mark.len())
        .position(|part| part.eq_ignore_ascii_case(mark.as_bytes()));
    found
        .and_then(|at| text.get(at + mark.len()..))
        .unwrap_or("")
}

/// Parses a tag's attributes. Also returns the text after the tag.
fn attributes(mut text: &str) -> (Attributes, &str) {
    let mut found = Attributes::new();
    loop {
        text = text.trim_start_matches(|c: char| c.is_ascii_whitespace() || c == '/');
        if let Some(after) = text.strip_prefix('>') {
            return (found, after);
        }
        let ends = |c: char| c.is_ascii_whitespace() || matches!(c, '=' | '>' | '/');
        // Allow a leading "=" in a name, so that the loop always advances.
        let first = text.chars().next().map_or(0, char::len_utf8);
        let end = text.get(first..).unwrap_or("").find(ends);
        let end = end.map_or(text.len(), |end| first + end);
        if end == 0 {
            return (found, "");
        }
        let (name, after) = text.split_at(end);
        let after = after.trim_start();
        let (value, after) = match after.strip_prefix('=') {
            Some(after) => quoted(after.trim_start()),
            None => ("", after),
        };
        if found.len() < ATTRIBUTES {
            found.push((name.to_ascii_lowercase(), value.replace("&amp;", "&")));
        }
        text = after;
    }
}

fn quoted(text: &str) -> (&str, &str) {
    for quote in ['"', '\''] {
        if let Some(inside) = text.strip_prefix(quote) {
            return inside.split_once(quote).unwrap_or((inside, ""));
        }
    }
    let end = text.find(|c: char| c.is_ascii_whitespace() || c == '>');
    text.split_at(end.unwrap_or(text.len()))
}
