//! Contacts from CSV, with any common separator, with or without a header or title rows.

use csv::{ByteRecord, ReaderBuilder};

use super::{
    columns::{Column, Layout},
    text::{Card, Cards, MAX_IDENTIFIERS},
};
use crate::contacts::error::FileError;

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

/// A row, its line, and its position in the text.
struct Row {
    cells: Vec<String>,
    line: u64,
    offset: u64,
}

pub(super) fn read(text: &str, cards: &mut Cards) -> Result<(), FileError> {
    if text.split(['\n', '\r']).any(|line| line.len() > LINE_BYTES) {
        return Err(FileError::NotAnAddressBook);
    }
    let layouts = SEPARATORS.into_iter().filter_map(|separator| {
        let sample: Vec<_> = rows(text, separator)
            .take(SAMPLE_ROWS)
            .map(|row| row.cells)
            .collect();
        Some((separator, Layout::detect(&sample)?))
    });
    let best = layouts.max_by_key(|(_, layout)| layout.score());
    let (separator, layout) = best.ok_or(FileError::NotAnAddressBook)?;
    let mut last = (0, 0);
    for row in rows(text, separator).skip(layout.first_row) {
        last = (row.line, row.offset);
        if Some(&row.cells) != layout.header.as_ref() {
            cards.push(card(&layout, &row))?;
        }
    }
    let rest = text
        .get(usize::try_from(last.1).unwrap_or(usize::MAX)..)
        .unwrap_or_default()
        .trim();
    match rest.matches('"').count() % 2 == 1 && rest.contains(['\n', '\r']) {
        true => Err(FileError::UnclosedQuote(last.0)),
        false => Ok(()),
    }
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
            offset,
        }
    });
    rows.filter(|row| row.cells.iter().any(|cell: &String| !cell.is_empty()))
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
    let (mut values, mut is_fax) = (Vec::new(), false);
    for (column, cell) in cells() {
        if matches!(column, Column::Email | Column::Phone) && !is_fax {
            // Google joins the values of one label with colons.
            let all = cell.split(":::").flat_map(|part| part.split([';', '\n']));
            let is_list = *column == Column::Email || !cell.contains("E+");
            let all = all
                .flat_map(|part| part.split(move |c| c == ',' && is_list))
                .map(str::trim);
            let given = all.filter(|value| {
                !value.is_empty() && !PLACEHOLDERS.contains(&value.to_lowercase().as_str())
            });
            values.extend(
                given
                    .take(MAX_IDENTIFIERS)
                    .map(|value| (row.line, value.to_owned())),
            );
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
