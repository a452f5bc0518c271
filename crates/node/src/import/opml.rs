//! OPML subscription lists, as feed readers and podcast apps export them.

use std::{collections::HashSet, io::BufRead};

use quick_xml::{Reader, events::Event};

use super::{error::ImportError, xml};

/// The error of a caller that expects posts.
pub(super) const NOT_A_FEED: &str =
    "this is an OPML list of subscriptions, not a feed (`ourspace import FILE` follows its feeds)";
/// The most subscriptions in one file.
const SUBSCRIPTIONS: usize = 10_000;

/// The feed URLs of all outlines, in any folder, each once.
///
/// # Errors
/// [`ImportError`] if the file is damaged, truncated or too large.
pub(super) fn read(input: impl BufRead) -> Result<Vec<String>, ImportError> {
    let mut reader = Reader::from_reader(input);
    let config = reader.config_mut();
    config.check_end_names = false;
    config.allow_unmatched_ends = true;
    config.allow_dangling_amp = true;
    let (mut urls, mut seen, mut buffer) = (Vec::new(), HashSet::new(), Vec::new());
    loop {
        buffer.clear();
        let event = reader.read_event_into(&mut buffer);
        match event.map_err(|error| xml::syntax(error, reader.error_position()))? {
            Event::Start(tag) | Event::Empty(tag) => {
                let mut attributes = tag.html_attributes();
                let url = attributes.with_checks(false).flatten().find(|attribute| {
                    let key: &str = attribute.key.as_ref();
                    key.eq_ignore_ascii_case("xmlUrl")
                });
                let url = url.map(|url| xml::unescaped(url.value.trim()));
                urls.extend(url.filter(|url| !url.is_empty() && seen.insert(url.clone())));
            }
            Event::End(tag) if tag.name().as_ref().eq_ignore_ascii_case("opml") => return Ok(urls),
            Event::Eof => return Err(ImportError::Truncated),
            _ => {}
        }
        if urls.len() > SUBSCRIPTIONS {
            return Err(ImportError::NotAFeed(
                "this OPML file has more than 10,000 subscriptions",
            ));
        }
    }
}
