//! Scans HTML without building a DOM, and turns it into plain text.

use std::{collections::HashMap, sync::LazyLock};

use encoding_rs::WINDOWS_1252;
use ourspace_platform::IN_BROWSER;
use percent_encoding::percent_decode_str;
use quick_xml::escape::resolve_xml_entity;

/// Maximum attributes kept per tag.
const ATTRIBUTES: usize = 32;

/// Lowercase attribute names and their decoded values.
type Attributes = Vec<(String, String)>;

/// A start tag, with its name in lower case.
#[derive(Debug)]
pub struct Tag {
    pub name: String,
    pub attributes: Attributes,
}

impl Tag {
    pub fn get(&self, name: &str) -> Option<&str> {
        let found = self.attributes.iter().find(|(known, _)| known == name)?;
        Some(found.1.trim())
    }
}

#[derive(Debug)]
pub enum Token {
    Start(Tag),
    End(String),
    Text,
    /// A comment, or a whole script, style, template or text area.
    Inert,
}

/// The tokens of a document, each with its source.
pub fn tokens(mut html: &str) -> impl Iterator<Item = (Token, &str)> {
    std::iter::from_fn(move || {
        let first = html.chars().next()?.len_utf8();
        let (token, rest) = markup(html).unwrap_or_else(|| {
            (
                Token::Text,
                html[first..].find('<').map_or("", |at| &html[first + at..]),
            )
        });
        let source = &html[..html.len() - rest.len()];
        html = rest;
        Some((token, source))
    })
}

/// The tag or comment that a text starts with, and what follows it.
fn markup(html: &str) -> Option<(Token, &str)> {
    let inside = html.strip_prefix('<')?;
    if inside.starts_with(['!', '?']) {
        return Some((
            Token::Inert,
            behind(
                inside,
                if inside.starts_with("!--") {
                    "-->"
                } else {
                    ">"
                },
            ),
        ));
    }
    let named = inside.strip_prefix('/').unwrap_or(inside);
    named.chars().next().filter(char::is_ascii_alphabetic)?;
    let end = named.find(|c: char| c.is_ascii_whitespace() || matches!(c, '/' | '>'));
    let (name, rest) = named.split_at(end.unwrap_or(named.len()));
    let name = name.to_ascii_lowercase();
    let (attributes, rest) = attributes(rest);
    Some(match name.as_str() {
        _ if inside.starts_with('/') => (Token::End(name), rest),
        "script" | "style" | "template" | "textarea" => (
            Token::Inert,
            behind(behind(rest, &format!("</{name}")), ">"),
        ),
        _ => (Token::Start(Tag { name, attributes }), rest),
    })
}

/// Whether plain text spells out the URLs of labelled links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Urls {
    Omitted,
    Shown,
}

/// The text of a document, with its paragraphs, list markers and table cells.
pub fn text(html: &str, urls: Urls) -> String {
    let mut out = String::with_capacity(html.len());
    let mut link = None;
    let mut lists = Vec::<Option<u64>>::new();
    let mut is_first_cell = true;
    // The end of the last marker, after which no line is broken.
    let mut marked = 0;
    for (token, source) in tokens(html) {
        let starts_line = out.ends_with('\n') || out.len() == marked;
        match token {
            Token::Text if starts_line => out.push_str(&decode(source.trim_start_matches('\n'))),
            Token::Text => out.push_str(&decode(source)),
            Token::Start(tag) => {
                if !starts_line
                    && (is_block(&tag.name) || ["li", "tr", "br", "hr"].contains(&&*tag.name))
                {
                    out.push('\n');
                }
                match tag.name.as_str() {
                    "a" if urls == Urls::Shown => {
                        link = tag.get("href").map(|url| (url.to_owned(), out.len()))
                    }
                    "ul" => lists.push(None),
                    "ol" => lists.push(Some(
                        tag.get("start")
                            .and_then(|start| start.parse::<u32>().ok())
                            .unwrap_or(1)
                            .into(),
                    )),
                    "li" => match lists.last_mut() {
                        Some(Some(number)) => {
                            out.push_str(&format!("{}. ", std::mem::replace(number, *number + 1)))
                        }
                        _ => out.push_str("• "),
                    },
                    "blockquote" => out.push_str("> "),
                    "del" => out.push_str("~~"),
                    "tr" => is_first_cell = true,
                    "td" | "th" if !std::mem::take(&mut is_first_cell) => out.push_str(" | "),
                    _ => {}
                }
                if matches!(&*tag.name, "li" | "blockquote") {
                    marked = out.len();
                }
            }
            Token::End(name) => {
                if let Some((url, start)) = link.take_if(|_| name == "a")
                    && !is_shown(&url, out.get(start..).unwrap_or_default())
                {
                    out.extend([" (", &url, ")"]);
                }
                lists.pop_if(|_| name == "ul" || name == "ol");
                if name == "del" {
                    out.push_str("~~");
                } else if lists.is_empty() && is_block(&name) {
                    out.truncate(out.trim_end().len());
                    out.push_str("\n\n");
                }
            }
            Token::Inert => {}
        }
    }
    out.trim().to_owned()
}

fn is_block(name: &str) -> bool {
    matches!(
        name,
        "p" | "div"
            | "ul"
            | "ol"
            | "dt"
            | "dd"
            | "pre"
            | "table"
            | "blockquote"
            | "figure"
            | "section"
    ) || matches!(name.as_bytes(), [b'h', b'1'..=b'6'])
}

/// Whether a link's label is its URL.
fn is_shown(url: &str, label: &str) -> bool {
    let [url, label] =
        [url, label].map(|text| percent_decode_str(text.trim_end_matches('/')).decode_utf8_lossy());
    url == label
        || url.starts_with('#')
        || url
            .split_once(':')
            .is_some_and(|(_, rest)| rest.trim_start_matches('/') == label)
}

/// Replaces the text from each `open` to the next `close`, unless `change` returns `None`.
pub fn replace<'h>(
    mut html: &'h str,
    open: &str,
    close: &str,
    mut change: impl FnMut(&'h str) -> Option<String>,
) -> String {
    let mut out = String::with_capacity(html.len());
    while let Some((before, rest)) = html.split_once(open)
        && let Some((inner, after)) = rest.split_once(close)
    {
        out.push_str(before);
        match change(inner) {
            Some(new) => out.push_str(&new),
            None => out.extend([open, inner, close]),
        }
        html = after;
    }
    out + html
}

/// Decodes character references.
pub fn decode(mut rest: &str) -> String {
    let mut out = String::with_capacity(rest.len());
    while let Some(at) = rest.find('&') {
        out.push_str(&rest[..at]);
        let length = entity(&mut out, &rest[at..]);
        out.extend(length.is_none().then_some('&'));
        rest = &rest[at + length.unwrap_or(1)..];
    }
    out + rest
}

/// Decodes a leading entity into `out` and returns its end offset.
fn entity(out: &mut String, text: &str) -> Option<usize> {
    let end = text.bytes().take(40).position(|b| b == b';')?;
    let name = text.get(1..end)?;
    if let Some(number) = name.strip_prefix('#') {
        let hex = number.strip_prefix(['x', 'X']);
        let value = match hex {
            Some(hex) => u32::from_str_radix(hex, 16).ok()?,
            None => number.parse().ok()?,
        };
        match u8::try_from(value) {
            // Browsers read these control characters as Windows-1252, which old pages mean by them.
            Ok(byte @ 0x80..0xa0) if !IN_BROWSER => {
                out.push_str(&WINDOWS_1252.decode_without_bom_handling(&[byte]).0);
            }
            _ => out.push(char::from_u32(value)?),
        }
    } else {
        out.push_str(named_entity(name)?);
    }
    Some(end + 1)
}

/// The text of an entity, given without its `&` and `;`. quick-xml's table of HTML entities has wrong code points,
/// such as that of `&oelig;`.
pub fn named_entity(name: &str) -> Option<&'static str> {
    static ALL: LazyLock<HashMap<&str, &str>> = LazyLock::new(|| {
        let all = entities::ENTITIES.iter();
        all.filter_map(|one| {
            Some((
                one.entity.strip_prefix('&')?.strip_suffix(';')?,
                one.characters,
            ))
        })
        .collect()
    });
    // The browser app reads only the renderer's output, for which XML's entities are enough.
    if IN_BROWSER {
        return resolve_xml_entity(name);
    }
    ALL.get(name).copied()
}

/// The text after the next case-insensitive match of `mark`; empty if there is none.
fn behind<'t>(text: &'t str, mark: &str) -> &'t str {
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
            found.push((name.to_ascii_lowercase(), decode(value)));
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_keeps_blocks_and_cells_apart() {
        for (html, expected) in [
            (
                "a <b>c</b> &amp; &eacute;&#x41;&#66; 1 < 2 & 3",
                "a c & éAB 1 < 2 & 3",
            ),
            (
                "c&oelig;ur &Scaron;koda &alpha;&beta; &Acy;",
                "cœur Škoda αβ А",
            ),
            ("It&#146;s &#150; &#x80;5 &nothing;", "It’s – €5 &nothing;"),
            ("a<SCRIPT x>b</b></Script >c<!-- > d --><style>e", "ac"),
            ("<p>a<br>b</p><p title='>'>c", "a\nb\n\nc"),
            (
                "<table><tr><th>Oak<th>Ash<tr><td>1<td>2</table>",
                "Oak | Ash\n1 | 2",
            ),
        ] {
            assert_eq!(text(html, Urls::Omitted), expected);
        }
    }
}
