//! Contacts from CSV, with any common separator, with or without a header or title rows.

use std::borrow::Cow;

use csv::{ByteRecord, ReaderBuilder};

use super::{
    columns::{Column, Layout},
    text::{Card, Cards},
};
use crate::people::contacts::{error::FileError, identifier::looks_like_number};

const SEPARATORS: [u8; 4] = *b"|\t;,";
/// The rows that the layout is detected from.
const SAMPLE_ROWS: usize = 200;
/// Further columns are ignored, and so is the rest of a longer cell.
const MAX_COLUMNS: usize = 512;
const CELL_CHARS: usize = 2_048;
/// The longest line. A file with a longer one is no table.
const LINE_BYTES: usize = 1 << 20;
/// Cells that stand for "none".
const PLACEHOLDERS: [&str; 8] = ["n/a", "#n/a", "na", "none", "null", "nan", "-", "—"];

/// A row and its line.
struct Row {
    cells: Vec<String>,
    line: u64,
}

pub(super) fn read(text: &str, cards: &mut Cards) -> Result<(), FileError> {
    if text.split(['\n', '\r']).any(|line| line.len() > LINE_BYTES) {
        return Err(FileError::NotAnAddressBook);
    }
    // The reader counts only line feeds.
    let text = &*if text.contains('\n') {
        Cow::Borrowed(text)
    } else {
        Cow::Owned(text.replace('\r', "\n"))
    };
    let layouts = SEPARATORS.into_iter().filter_map(|separator| {
        let sample: Vec<_> = rows(text, separator)
            .take(SAMPLE_ROWS)
            .map(|row| row.cells)
            .collect();
        Some((separator, Layout::detect(&sample)?))
    });
    let best = layouts.max_by_key(|(_, layout)| layout.score());
    let (separator, layout) = best.ok_or(FileError::NotAnAddressBook)?;
    check_quotes(text.as_bytes(), separator)?;
    let data = rows(text, separator).skip(layout.first_row);
    data.filter(|row| Some(&row.cells) != layout.header.as_ref())
        .try_for_each(|row| cards.push(card(&layout, &row)))
}

/// Rejects a quoted field of several lines that does not end where a field can end. The reader
/// would silently take the rows in it for text.
fn check_quotes(text: &[u8], separator: u8) -> Result<(), FileError> {
    let is_boundary = |byte: &u8| [separator, b'\r', b'\n'].contains(byte);
    let mut rest = text.trim_ascii_end();
    let mut line = 1;
    while !rest.is_empty() {
        let mut quoted = false;
        let opens = rest.starts_with(b"\"");
        let end = rest.iter().position(|byte| {
            quoted ^= opens && *byte == b'"';
            !quoted && is_boundary(byte)
        });
        let (field, after) = rest.split_at(end.map_or(rest.len(), |end| end + 1));
        let value = field[..end.unwrap_or(field.len())].trim_ascii();
        if value.contains(&b'\n') && (quoted || !value.ends_with(b"\"")) {
            return Err(FileError::UnclosedQuote(line));
        }
        line += field.iter().filter(|byte| **byte == b'\n').count() as u64;
        rest = after;
    }
    Ok(())
}

/// The rows that are not empty.
fn rows(text: &str, separator: u8) -> impl Iterator<Item = Row> {
    let mut builder = ReaderBuilder::new();
    builder
        .delimiter(separator)
        .has_headers(false)
        .flexible(true);
    let records = builder
        .from_reader(text.as_bytes())
        .into_byte_records()
        .map_while(Result::ok);
    let rows = records.map(|record: ByteRecord| {
        let cell = |bytes| {
            String::from_utf8_lossy(bytes)
                .trim()
                .trim_matches('"')
                .chars()
                .take(CELL_CHARS)
                .collect()
        };
        let (line, offset) = record
            .position()
            .map_or((0, 0), |at| (at.line(), at.byte()));
        // After CRLF, the reader's position is that of the line feed before the record.
        let rest = text
            .as_bytes()
            .iter()
            .skip(usize::try_from(offset).unwrap_or(usize::MAX));
        let skipped = rest
            .take_while(|byte| matches!(byte, b'\r' | b'\n'))
            .filter(|byte| **byte == b'\n');
        Row {
            cells: record.iter().take(MAX_COLUMNS).map(cell).collect(),
            line: line + skipped.count() as u64,
        }
    });
    rows.filter(|row| row.cells.iter().any(|cell: &String| !cell.is_empty()))
}

/// The values in a cell. Google joins them with colons, and people with punctuation.
pub(super) fn split(cell: &str) -> impl Iterator<Item = &str> {
    let has_decimal_comma = cell.contains("E+");
    let has_slashes = cell.split('/').all(looks_like_number);
    let separates = move |c| {
        matches!(c, ';' | '\n') || c == ',' && !has_decimal_comma || c == '/' && has_slashes
    };
    let values = cell
        .split(":::")
        .flat_map(move |part| part.split(separates))
        .map(str::trim);
    values
        .filter(|value| !value.is_empty() && !PLACEHOLDERS.contains(&value.to_lowercase().as_str()))
}

fn is_calling_code(cell: &str) -> bool {
    cell.parse::<u16>()
        .is_ok_and(|code| (1..1_000).contains(&code))
}

fn card(layout: &Layout, row: &Row) -> Card {
    let cells = || layout.columns.iter().zip(&row.cells);
    let of = |kind| {
        cells()
            .find(|(column, cell)| **column == kind && !cell.is_empty())
            .map(|(_, cell)| cell.clone())
    };
    let parts: Vec<String> = [Column::First, Column::Middle, Column::Last]
        .into_iter()
        .filter_map(of)
        .collect();
    let joined = (!parts.is_empty()).then(|| parts.join(" "));
    let mut values = Vec::new();
    let mut is_fax = false;
    for (column, cell) in cells() {
        if matches!(column, Column::Email | Column::Phone) && !is_fax {
            let code = of(Column::CountryCode)
                .filter(|code| *column == Column::Phone && is_calling_code(code));
            let complete = |value: &str| match &code {
                Some(code) if !value.starts_with('+') => {
                    format!("+{} {value}", code.trim_start_matches(['+', '0']))
                }
                _ => value.to_owned(),
            };
            values.extend(split(cell).map(|value| (row.line, complete(value))));
        }
        is_fax = *column == Column::Label && cell.to_lowercase().contains("fax");
    }
    Card {
        name: of(Column::Name)
            .or(joined)
            .or_else(|| of(Column::Organization))
            .unwrap_or_default(),
        values,
    }
}
