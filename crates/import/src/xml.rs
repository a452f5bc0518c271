//! Streaming parser for Atom and all RSS versions, one post at a time.
//!
//! The source is never fully buffered, declared entities are not expanded, and nesting is bounded.
//! Real feeds are often malformed XML, so the parser tolerates what feed readers tolerate: wrong
//! case, undeclared prefixes, HTML entities and unclosed elements. A truncated file is an error.

mod entry;
mod names;
mod numeric;
mod visibility;
mod wordpress;

use std::io::BufRead;

use quick_xml::{
    Reader,
    escape::resolve_xml_entity,
    events::{BytesRef, BytesStart, Event},
};

use self::{
    entry::{Attributes, Entry},
    names::{Field, Space, field},
};
use super::{
    draft::Draft,
    error::SourceError,
    input::Meter,
    links::{is_web, join},
    plain::headline,
    scope::Scope,
};

/// Maximum nesting depth. Real feeds with embedded XHTML stay below 50.
const DEPTH: usize = 256;
/// Maximum namespace prefixes in scope.
const PREFIXES: usize = 256;
/// Maximum attributes read per element.
const ATTRIBUTES: usize = 64;

/// Reads a feed, passes each post to `take`, and returns the feed's metadata.
///
/// # Errors
/// [`SourceError::Syntax`], [`SourceError::Truncated`], [`SourceError::NotAFeed`],
/// [`SourceError::Read`], or any error from `take`.
pub(super) fn read<R: BufRead>(
    input: R,
    meter: &Meter,
    take: &mut dyn FnMut(Draft) -> Result<(), SourceError>,
) -> Result<Scope, SourceError> {
    let mut reader = Reader::from_reader(input);
    let config = reader.config_mut();
    config.check_end_names = false;
    config.allow_unmatched_ends = true;
    config.allow_dangling_amp = true;
    let mut walk = Walk::default();
    let mut buffer = Vec::new();
    loop {
        buffer.clear();
        let event = reader.read_event_into(&mut buffer);
        let event = match event {
            Ok(event) => event,
            // Servers append warnings and advertisements.
            Err(_) if walk.is_after_feed() => return walk.end(),
            Err(error) => return Err(syntax(error, reader.error_position())),
        };
        match event {
            Event::Start(tag) => walk.open(&tag)?,
            Event::Empty(tag) => {
                walk.open(&tag)?;
                if let Some(draft) = walk.close_last() {
                    meter.next_post();
                    take(draft)?;
                }
            }
            Event::End(tag) => {
                if let Some(draft) = walk.close(tag.name().as_ref()) {
                    meter.next_post();
                    take(draft)?;
                }
            }
            Event::Text(text) => walk.text(&text),
            Event::CData(text) => walk.text(&text),
            Event::GeneralRef(reference) => walk.reference(&reference),
            Event::Eof => return walk.end(),
            Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::DocType(_) => {}
        }
    }
}

pub(super) fn syntax(error: quick_xml::Error, at: u64) -> SourceError {
    match error {
        quick_xml::Error::Io(error) => {
            SourceError::Read(std::io::Error::new(error.kind(), error.to_string()))
        }
        quick_xml::Error::Syntax(_) => SourceError::Truncated,
        error => SourceError::Syntax {
            at: format!("byte {at}"),
            what: error.to_string(),
        },
    }
}

/// An open element.
#[derive(Debug)]
struct Frame {
    /// Offset of its name in `Walk::names`.
    name: usize,
    field: Field,
    /// The number of prefixes in the enclosing scope.
    prefixes: usize,
    /// Its `xml:base`, resolved.
    base: Option<String>,
    /// Its `xml:lang`.
    language: Option<String>,
}

/// Element text being accumulated.
#[derive(Debug)]
struct Capture {
    field: Field,
    attributes: Attributes,
    text: String,
    /// Index of the element's frame.
    frame: usize,
}

/// Parser state.
#[derive(Debug, Default)]
struct Walk {
    frames: Vec<Frame>,
    names: String,
    prefixes: Vec<(String, Space)>,
    capture: Option<Capture>,
    /// The current post and its frame index.
    entry: Option<(usize, Entry)>,
    /// The feed's default language.
    language: Option<String>,
    feed: Scope,
    is_feed: bool,
}

impl Walk {
    fn open(&mut self, tag: &BytesStart<'_>) -> Result<(), SourceError> {
        if self.is_outside_feed() {
            self.leave_stray_element();
        }
        if self.frames.len() >= DEPTH {
            return Err(SourceError::TooDeep(DEPTH));
        }
        let name = tag.name();
        let name: &str = name.as_ref();
        let known = self.prefixes.len();
        let attributes = self.attributes(tag)?;
        let field = self.field_of(name);
        if let Some(capture) = &mut self.capture {
            push_tag(&mut capture.text, name, &attributes);
        }
        let frame = Frame {
            name: self.names.len(),
            field,
            prefixes: known,
            base: attributes
                .get("xml:base")
                .map(|base| join(self.base(), base)),
            language: attributes.get("xml:lang").map(str::to_owned),
        };
        self.names.push_str(name);
        self.frames.push(frame);
        if self.capture.is_none() {
            self.begin(field, attributes);
        }
        Ok(())
    }

    /// Classifies an element by its name and position.
    fn field_of(&mut self, name: &str) -> Field {
        if self.capture.is_some() || self.frames.last().is_some_and(|f| f.field == Field::Skip) {
            return Field::Skip;
        }
        let (prefix, local) = name.split_once(':').unwrap_or(("", name));
        let declared = self
            .prefixes
            .iter()
            .rev()
            .find(|(known, _)| known == prefix);
        let space = declared.map_or_else(|| Space::of_prefix(prefix), |(_, space)| *space);
        let found = field(space, local, self.entry.is_some());
        match found {
            _ if !self.frames.is_empty() => found,
            Field::Around | Field::Post => {
                self.is_feed = true;
                found
            }
            _ => Field::Skip,
        }
    }

    /// Whether the open elements stand before or after the feed.
    fn is_outside_feed(&self) -> bool {
        self.frames.first().is_some_and(|f| f.field == Field::Skip)
    }

    fn is_after_feed(&self) -> bool {
        self.is_feed && (self.frames.is_empty() || self.is_outside_feed())
    }

    /// Forgets an element of a server's warning, such as `<br>`, which may never be closed.
    fn leave_stray_element(&mut self) {
        const STRAY: [&str; 8] = ["b", "br", "div", "font", "hr", "p", "pre", "span"];
        if STRAY.contains(&self.names.as_str()) {
            self.frames.clear();
            self.names.clear();
            self.prefixes.clear();
        }
    }

    /// Handles the start of a recognized element.
    fn begin(&mut self, field: Field, attributes: Attributes) {
        let frame = self.frames.len() - 1;
        match field {
            Field::Around | Field::Skip => {}
            Field::Post => {
                let name = self.frames.last().map_or(0, |frame| frame.name);
                let name = self.names.get(name..).unwrap_or_default();
                self.entry = Some((frame, Entry::new(name, attributes)));
            }
            // A file's metadata may follow in child elements.
            Field::File => {
                let base = self.base().map(str::to_owned);
                if let Some((_, entry)) = &mut self.entry {
                    entry.take(field, &attributes, String::new(), base.as_deref(), None);
                }
            }
            field => {
                self.capture = Some(Capture {
                    field,
                    attributes,
                    text: String::new(),
                    frame,
                });
            }
        }
    }

    /// Reads an element's attributes and records its namespace declarations.
    fn attributes(&mut self, tag: &BytesStart<'_>) -> Result<Attributes, SourceError> {
        let mut attributes = Attributes::default();
        for attribute in tag.html_attributes().with_checks(false).take(ATTRIBUTES) {
            // Skip a malformed attribute: the element may still be usable.
            let Ok(attribute) = attribute else { continue };
            let key: &str = attribute.key.as_ref();
            let value = unescaped(&attribute.value);
            let prefix = match key.strip_prefix("xmlns") {
                Some("") => Some(""),
                Some(rest) => rest.strip_prefix(':'),
                None => None,
            };
            if let Some(prefix) = prefix {
                if self.prefixes.len() >= PREFIXES {
                    return Err(SourceError::TooDeep(PREFIXES));
                }
                self.prefixes
                    .push((prefix.to_owned(), Space::of_uri(&value)));
            } else {
                attributes.push(key, value);
            }
        }
        Ok(attributes)
    }

    fn text(&mut self, text: &str) {
        if let Some(capture) = &mut self.capture {
            if capture.frame + 1 == self.frames.len() {
                capture.text.push_str(text);
            } else {
                push_text(&mut capture.text, text);
            }
        }
    }

    /// Resolves only XML's built-in references. Others are preserved, as they may be HTML entities.
    fn reference(&mut self, reference: &BytesRef<'_>) {
        if self.capture.is_none() {
            return;
        }
        let captured = self.capture.as_mut().map(|capture| &mut capture.text);
        if let Some(character) = captured.and_then(|text| numeric::character(reference, text)) {
            self.text(character.encode_utf8(&mut [0; 4]));
        } else if let Some(text) = resolve_xml_entity(reference) {
            self.text(text);
        } else if let Some(capture) = &mut self.capture {
            capture.text.push('&');
            capture.text.push_str(reference);
            capture.text.push(';');
        }
    }

    /// Closes the innermost element named `name` and its unclosed children. Ignores an unmatched
    /// end tag.
    fn close(&mut self, name: &str) -> Option<Draft> {
        let mut end = self.names.len();
        let mut found = None;
        for (at, frame) in self.frames.iter().enumerate().rev() {
            if self.names.get(frame.name..end) == Some(name) {
                found = Some(at);
                break;
            }
            end = frame.name;
        }
        let found = found?;
        let mut draft = None;
        while self.frames.len() > found {
            draft = self.close_last().or(draft);
        }
        draft
    }

    fn close_last(&mut self) -> Option<Draft> {
        let frame = self.frames.last()?;
        let at = self.frames.len() - 1;
        let name = self.names.get(frame.name..).unwrap_or_default().to_owned();
        let ends = self.capture.as_ref().is_some_and(|c| c.frame == at);
        if ends {
            self.complete();
        } else if let Some(capture) = &mut self.capture {
            capture.text.push_str("</");
            capture.text.push_str(&name);
            capture.text.push('>');
        }
        let ends = self.entry.as_ref().is_some_and(|entry| entry.0 == at);
        let done = if ends { self.entry.take() } else { None };
        let draft = done.map(|(_, entry)| {
            let own = self.feed.address.as_deref().filter(|url| is_web(url));
            let home = self.feed.home.as_deref().or(own);
            entry.finish(self.base(), home, self.language_here())
        });
        if let Some(frame) = self.frames.pop() {
            self.names.truncate(frame.name);
            self.prefixes.truncate(frame.prefixes);
        }
        draft
    }

    /// Finishes the current capture.
    fn complete(&mut self) {
        let Some(capture) = self.capture.take() else {
            return;
        };
        let base = self.base().map(str::to_owned);
        let language = self.frames.last().and_then(|f| f.language.clone());
        match &mut self.entry {
            Some((_, entry)) => {
                entry.take(
                    capture.field,
                    &capture.attributes,
                    capture.text,
                    base.as_deref(),
                    language,
                );
            }
            None => self.of_feed(&capture),
        }
    }

    /// Handles a feed-level element.
    fn of_feed(&mut self, capture: &Capture) {
        let text = capture.text.trim();
        let first = |known: &mut Option<String>, text: String| {
            if known.is_none() && !text.is_empty() {
                *known = Some(text);
            }
        };
        match capture.field {
            Field::Language => self.language = Some(text.to_owned()),
            Field::Title => {
                let title = match capture.attributes.get("type") {
                    Some("text") => text.to_owned(),
                    _ => headline(text),
                };
                first(&mut self.feed.title, title);
            }
            Field::Ttl => self.feed.minutes = text.parse().ok(),
            Field::Identity => first(&mut self.feed.id, text.to_owned()),
            Field::Link => {
                let href = capture.attributes.get("href").unwrap_or(text).trim();
                let href = match href.is_empty() {
                    true => String::new(),
                    false => join(self.base(), href),
                };
                match capture.attributes.get("rel").unwrap_or("alternate") {
                    "alternate" => first(&mut self.feed.home, href),
                    "self" => first(&mut self.feed.address, href),
                    _ => {}
                }
            }
            _ => {}
        }
    }

    /// The current base for relative URLs.
    fn base(&self) -> Option<&str> {
        self.frames.iter().rev().find_map(|f| f.base.as_deref())
    }

    fn language_here(&self) -> Option<String> {
        let near = self.frames.iter().rev().find_map(|f| f.language.clone());
        near.or_else(|| self.language.clone())
    }

    fn end(self) -> Result<Scope, SourceError> {
        if !self.is_feed {
            return Err(SourceError::NotAFeed(
                "this is XML or HTML, but not an RSS or Atom feed",
            ));
        }
        // Unclosed HTML is common, but an unclosed feed element means truncation.
        if self.is_after_feed() {
            Ok(self.feed)
        } else {
            Err(SourceError::Truncated)
        }
    }
}

pub(super) fn unescaped(value: &str) -> String {
    if !value.contains('&') {
        return value.to_owned();
    }
    quick_xml::escape::unescape_with(value, ourspace_text::html::named_entity)
        .map_or_else(|_| value.to_owned(), Into::into)
}

fn push_tag(out: &mut String, name: &str, attributes: &Attributes) {
    // HTML has no namespace prefixes.
    let local = name.rsplit(':').next().unwrap_or(name);
    out.push('<');
    out.push_str(local);
    for (key, value) in attributes.iter() {
        out.push(' ');
        out.push_str(key);
        out.push_str("=\"");
        push_text(out, value);
        out.push('"');
    }
    out.push('>');
}

fn push_text(out: &mut String, text: &str) {
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            c => out.push(c),
        }
    }
}

#[cfg(test)]
mod tests;
