//! Mastodon's `following_accounts.csv`.

use std::{collections::BTreeSet, io::BufRead};

use encoding_rs::UTF_8;

use super::{error::SourceError, input};

const MAX_FOLLOWS: usize = 10_000;
const SEPARATORS: [u8; 4] = *b",;\t|";

fn rows(text: &str, separator: u8) -> impl Iterator<Item = Vec<String>> {
    let mut builder = csv::ReaderBuilder::new();
    builder
        .has_headers(false)
        .flexible(true)
        .delimiter(separator);
    let cell = |cell: &str| {
        cell.trim_matches(|c: char| c == '"' || c.is_whitespace())
            .to_lowercase()
    };
    let rows = builder
        .from_reader(text.as_bytes())
        .into_records()
        .flatten();
    rows.map(move |row| row.iter().map(cell).collect())
}

/// The column of the addresses, if this row is the header.
fn address_column(row: &[String]) -> Option<usize> {
    row.iter().position(|cell| cell == "account address")
}

/// The separator with which the text has that header.
fn separator(text: &str) -> Option<u8> {
    let has_header =
        |separator: &u8| rows(text, *separator).any(|row| address_column(&row).is_some());
    SEPARATORS.into_iter().find(has_header)
}

/// Whether a file is one of Mastodon's lists of accounts.
pub fn is_meant(file: &[u8]) -> bool {
    let head = &file[..file.len().min(1024)];
    let (text, _, _) = input::declared_encoding(head).unwrap_or(UTF_8).decode(head);
    separator(&text).is_some()
}

/// The handles, each once and with a leading `@`.
pub fn read(input: impl BufRead) -> Result<Vec<String>, SourceError> {
    let text = std::io::read_to_string(input).map_err(SourceError::Read)?;
    let mut column = None;
    let mut handles = BTreeSet::new();
    for row in rows(&text, separator(&text).unwrap_or(b',')) {
        if row.iter().any(|cell| cell == "hide notifications") {
            return Err(SourceError::NotAFeed(
                "this is Mastodon's list of muted accounts, not following_accounts.csv",
            ));
        }
        column = address_column(&row).or(column);
        let cell = column
            .and_then(|at| row.get(at))
            .filter(|cell| !cell.is_empty() && address_column(&row).is_none());
        handles.extend(cell.map(|cell| format!("@{}", cell.trim_start_matches('@'))));
        if handles.len() > MAX_FOLLOWS {
            return Err(SourceError::NotAFeed(
                "this list has more than 10,000 accounts",
            ));
        }
    }
    Ok(handles.into_iter().collect())
}

#[cfg(test)]
mod tests {
    #[test]
    fn moved_columns_and_quoted_separators_are_read() {
        for separator in [",", ";", "\t"] {
            let text = "Languages|Show boosts|Account address\r\n|true|ada@a.example\r\n\"de, en; fr\"|false|Bea@b.example\r\n";
            let handles = super::read(text.replace('|', separator).as_bytes());
            assert_eq!(handles.unwrap(), ["@ada@a.example", "@bea@b.example"]);
        }
    }
}
