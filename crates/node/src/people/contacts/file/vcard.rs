//! Names, email addresses and phone numbers from vCard 2.1, 3.0 (RFC 2426) and 4.0 (RFC 6350).
//!
//! It works on bytes, because version 2.1 gives each property its own charset.

use std::{iter::Peekable, mem};

use encoding_rs::Encoding;
use quoted_printable::ParseMode;

use super::text::{Card, Cards, Decoder, MAX_IDENTIFIERS};
use crate::people::contacts::{error::FileError, identifier::Identifier};

/// Unfolded lines are cut here. Only photos and notes are longer.
const LINE_BYTES: usize = 8 * 1024;
const BOM: &[u8] = b"\xef\xbb\xbf";

/// An unfolded content line.
struct Property<'l> {
    /// In upper case, without its group.
    name: String,
    /// In upper case.
    parameters: String,
    value: &'l [u8],
}

/// A vCard that is being read.
#[derive(Default)]
struct Open {
    card: Card,
    /// The name from `N`, and the organization, for cards without `FN`.
    fallbacks: [String; 2],
    /// Whether the last property was an `AGENT`, which version 2.1 follows with a nested card.
    after_agent: bool,
    nested: usize,
}

pub(super) fn is_meant(bytes: &[u8]) -> bool {
    lines(bytes)
        .take(100)
        .any(|(_, line)| line.trim_ascii().eq_ignore_ascii_case(b"BEGIN:VCARD"))
}

pub(super) fn read(
    bytes: &[u8],
    decoder: &mut Decoder<'_>,
    cards: &mut Cards,
) -> Result<(), FileError> {
    let mut lines = lines(bytes).peekable();
    let mut open = Open::default();
    while let Some((number, line)) = unfold(&mut lines) {
        let Some(property) = Property::parse(&line) else {
            continue;
        };
        let after_agent = mem::replace(&mut open.after_agent, property.name == "AGENT");
        match property.name.as_str() {
            "BEGIN" if after_agent || open.nested > 0 => open.nested += 1,
            "END" if open.nested > 0 => open.nested -= 1,
            "BEGIN" | "END" => cards.push(mem::take(&mut open).finish())?,
            _ if open.nested > 0 => {}
            "FN" if open.card.name.is_empty() => {
                open.card.name = property.parts(decoder)?.join(";")
            }
            "N" => {
                let parts = property.parts(decoder)?;
                let order = [1, 2, 0]
                    .into_iter()
                    .filter_map(|at| parts.get(at).cloned());
                open.fallbacks[0] = order.collect::<Vec<_>>().join(" ");
            }
            "ORG" => open.fallbacks[1] = property.parts(decoder)?.join(" "),
            "EMAIL" | "TEL" if !property.parameters.contains("FAX") => {
                let value = property.parts(decoder)?.join(";");
                if !value.trim().is_empty() && open.card.values.len() <= MAX_IDENTIFIERS {
                    let values: Vec<_> = super::table::split(&value).collect();
                    let values =
                        if values.len() > 1 && values.iter().all(|one| Identifier::is_meant(one)) {
                            values
                        } else {
                            vec![value.as_str()]
                        };
                    open.card
                        .values
                        .extend(values.into_iter().map(|one| (number, one.to_owned())));
                }
            }
            _ => {}
        }
    }
    cards.push(open.finish())
}

impl Open {
    fn finish(self) -> Card {
        let mut names = [self.card.name].into_iter().chain(self.fallbacks);
        Card {
            name: names
                .find(|name| !name.trim().is_empty())
                .unwrap_or_default(),
            values: self.card.values,
        }
    }
}

/// The numbered lines, whichever line ending they have. Files that were joined have a byte order
/// mark at the start of each part.
fn lines(bytes: &[u8]) -> impl Iterator<Item = (u64, &[u8])> {
    let lines = bytes.split(|byte| *byte == b'\n').flat_map(|line| {
        let end = line
            .iter()
            .rposition(|byte| *byte != b'\r')
            .map_or(0, |last| last + 1);
        line[..end].split(|byte| *byte == b'\r')
    });
    (1..).zip(lines.map(|line| line.strip_prefix(BOM).unwrap_or(line)))
}

/// Joins a line with its continuations: indented lines, and those after a quoted-printable soft break.
fn unfold<'b>(
    lines: &mut Peekable<impl Iterator<Item = (u64, &'b [u8])>>,
) -> Option<(u64, Vec<u8>)> {
    let (number, first) = lines.next()?;
    let mut line = first[..first.len().min(LINE_BYTES)].to_vec();
    let is_encoded = Property::parse(&line).is_some_and(|property| property.is_quoted_printable());
    let mut soft_break = is_encoded && first.ends_with(b"=");
    while let Some((_, next)) = lines.next_if(|(_, next)| match next {
        [b' ' | b'\t', ..] => true,
        _ => soft_break && !next.eq_ignore_ascii_case(b"END:VCARD"),
    }) {
        if soft_break {
            line.pop();
        }
        let rest = &next[usize::from(!soft_break)..];
        line.extend(rest.iter().take(LINE_BYTES - line.len()));
        soft_break = is_encoded && next.ends_with(b"=");
    }
    Some((number, line))
}

impl<'l> Property<'l> {
    fn parse(line: &'l [u8]) -> Option<Self> {
        let mut quoted = false;
        let colon = line.iter().position(|byte| {
            quoted ^= *byte == b'"';
            *byte == b':' && !quoted
        })?;
        let head = String::from_utf8_lossy(&line[..colon]).to_ascii_uppercase();
        let (name, parameters) = head.split_once(';').unwrap_or((&head, ""));
        Some(Self {
            name: name.rsplit('.').next()?.trim().to_owned(),
            parameters: parameters.to_owned(),
            value: &line[colon + 1..],
        })
    }

    fn is_quoted_printable(&self) -> bool {
        self.parameters.contains("QUOTED-PRINTABLE")
    }

    fn charset(&self) -> Result<Option<&'static Encoding>, FileError> {
        let label = self
            .parameters
            .split(';')
            .find_map(|one| one.trim().strip_prefix("CHARSET="));
        let known = |label: &str| {
            let unknown = || {
                FileError::Encoding(
                    label
                        .chars()
                        .filter(char::is_ascii_graphic)
                        .take(40)
                        .collect(),
                )
            };
            Encoding::for_label_no_replacement(label.trim_matches('"').as_bytes())
                .ok_or_else(unknown)
        };
        label.map(known).transpose()
    }

    /// The decoded value, split at its unescaped semicolons.
    fn parts(&self, decoder: &mut Decoder<'_>) -> Result<Vec<String>, FileError> {
        let decoded = self
            .is_quoted_printable()
            .then(|| quoted_printable::decode(self.value, ParseMode::Robust));
        let bytes = decoded
            .and_then(Result::ok)
            .unwrap_or_else(|| self.value.to_vec());
        let text = decoder.decode(&bytes, self.charset()?);
        let mut parts = Vec::new();
        let mut part = String::new();
        let mut characters = text.chars();
        while let Some(character) = characters.next() {
            match character {
                ';' => parts.push(mem::take(&mut part)),
                '\\' => part.extend(
                    characters
                        .next()
                        .map(|c| if matches!(c, 'n' | 'N') { ' ' } else { c }),
                ),
                other => part.push(other),
            }
        }
        parts.push(part);
        Ok(parts)
    }
}
