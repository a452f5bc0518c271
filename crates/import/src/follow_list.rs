//! Mastodon's `following_accounts.csv`.

use std::{collections::BTreeSet, io::BufRead};

use encoding_rs::UTF_8;

use super::{error::SourceError, input};

const MAX_FOLLOWS: usize = 10_000;
const SEPARATORS: [char; 4] = [',', ';', '\t', '|'];

fn cells(line: &str) -> impl Iterator<Item = String> {
    line.split(SEPARATORS).map(|cell| {
        cell.trim_matches(|c: char| c == '"' || c.is_whitespace())
            .to_lowercase()
    })
}

/// The column of the addresses, if this line is the header.
fn address_column(line: &str) -> Option<usize> {
    cells(line).position(|cell| cell == "account address")
}

/// Whether a file is one of Mastodon's lists of accounts.
pub fn is_meant(file: &[u8]) -> bool {
    let head = &file[..file.len().min(1024)];
    let (text, _, _) = input::declared_encoding(head).unwrap_or(UTF_8).decode(head);
    text.split(['\r', '\n'])
        .any(|line| address_column(line).is_some())
}

/// The handles, each once and with a leading `@`.
pub fn read(input: impl BufRead) -> Result<Vec<String>, SourceError> {
    let text = std::io::read_to_string(input).map_err(SourceError::Read)?;
    let mut column = None;
    let mut handles = BTreeSet::new();
    for line in text.split(['\r', '\n']) {
        if cells(line).any(|cell| cell == "hide notifications") {
            return Err(SourceError::NotAFeed(
                "this is Mastodon's list of muted accounts, not following_accounts.csv",
            ));
        }
        column = address_column(line).or(column);
        let cell = column
            .and_then(|at| cells(line).nth(at))
            .filter(|cell| !cell.is_empty() && address_column(cell).is_none());
        handles.extend(cell.map(|cell| format!("@{}", cell.trim_start_matches('@'))));
        if handles.len() > MAX_FOLLOWS {
            return Err(SourceError::NotAFeed(
                "this list has more than 10,000 accounts",
            ));
        }
    }
    Ok(handles.into_iter().collect())
}
