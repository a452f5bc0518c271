//! The `from:` operator of a search.

use ourspace_protocol::account::Account;

use super::{Among, DisplayNameError, Snapshot, Who};
use crate::{payments::names::cache, reading::read::ReadError};

const OPERATOR: &str = "from:";

/// The author after `from:`, which may be in quotes, and the rest of the query.
fn split(query: &str) -> Option<(&str, String)> {
    let starts_term = |at: &usize| {
        query[..*at]
            .chars()
            .next_back()
            .is_none_or(char::is_whitespace)
            && query[..*at].matches('"').count().is_multiple_of(2)
    };
    let at = query
        .to_ascii_lowercase()
        .match_indices(OPERATOR)
        .map(|(at, _)| at)
        .take(16)
        .find(starts_term)?;
    let rest = &query[at + OPERATOR.len()..];
    let (author, after) = match rest.strip_prefix(['"', '“']) {
        Some(quoted) => quoted.split_once(['"', '”']).unwrap_or((quoted, "")),
        None => rest.split_once(char::is_whitespace).unwrap_or((rest, "")),
    };
    (!author.is_empty()).then(|| (author, format!("{}{after}", &query[..at]).trim().to_owned()))
}

impl Snapshot<'_> {
    /// The account that a query's `from:` names, and its other terms. It takes `me`, an address, a
    /// known domain name or a display name, and never uses the network.
    pub fn parse_query(&self, query: &str) -> Result<(Option<Account>, String), DisplayNameError> {
        let Some((author, terms)) = split(query) else {
            return Ok((None, query.to_owned()));
        };
        let known = match author.parse() {
            _ if author.eq_ignore_ascii_case("me") => Some(self.own),
            Ok(Who::Account(account)) => Some(account),
            Ok(Who::Name(name)) => cache::get(&self.reader, &name)
                .map_err(ReadError::from)?
                .and_then(|entry| entry.account(self.now)),
            Err(_) => None,
        };
        let named = || {
            self.account_named(author, Among::Follows)
                .map(|(account, _)| account)
        };
        Ok((Some(known.map_or_else(named, Ok)?), terms))
    }
}
