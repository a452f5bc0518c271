//! OPML subscription lists, as feed readers and podcast apps export them.

use std::{collections::HashSet, io::BufRead};

use super::{error::SourceError, plain, xml};

/// The error of a caller that expects posts.
pub const NOT_A_FEED: &str =
    "this is an OPML list of subscriptions, not a feed (`ourspace import FILE` follows its feeds)";
/// The most subscriptions in one file.
const SUBSCRIPTIONS: usize = 10_000;

/// The feed URLs of all outlines, in any folder, each once. The attributes are scanned for, because
/// many apps do not escape the quotes in titles, which derails an XML parser.
///
/// # Errors
/// [`SourceError`] if the file is damaged, truncated or too large.
pub fn read(input: impl BufRead) -> Result<Vec<String>, SourceError> {
    let text = std::io::read_to_string(input).map_err(SourceError::Read)?;
    let text = plain::without_sections(&text, "<!--", "-->");
    let lower = text.to_ascii_lowercase();
    let end = lower.rfind("</opml").ok_or(SourceError::Truncated)?;
    let mut urls = Vec::new();
    let mut seen = HashSet::new();
    let mut read = 0;
    for (at, name) in lower[..end].match_indices("xmlurl") {
        let Some(url) = (at >= read)
            .then(|| value(&text[at + name.len()..]))
            .flatten()
        else {
            continue;
        };
        read = at + url.len();
        urls.extend(
            Some(xml::unescaped(url.trim()))
                .filter(|url| !url.is_empty() && seen.insert(url.clone())),
        );
        if urls.len() > SUBSCRIPTIONS {
            return Err(SourceError::NotAFeed(
                "this OPML file has more than 10,000 subscriptions",
            ));
        }
    }
    Ok(urls)
}

/// The value after an attribute's name.
fn value(text: &str) -> Option<&str> {
    let text = text.trim_start().strip_prefix('=')?.trim_start();
    match text.chars().next()? {
        quote @ ('"' | '\'') => text[1..].split(quote).next(),
        _ => text.split(|c: char| c.is_whitespace() || c == '>').next(),
    }
}
