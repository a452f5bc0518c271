//! Full-text search over posts, paginated, newest first.
//!
//! The index stores which words a post contains but not their positions, which halves its size.
//! Phrase queries are checked against the text of each candidate.

use std::cmp::Reverse;

use ourspace_protocol::{account::Account, feed::model::Item};
use rusqlite::{Connection, params};

use crate::tables::tokenizer::Query;
use crate::{
    error::StoreError,
    tables::{
        columns::key_and_source,
        phrase::Searchable,
        tokenizer::{Words, indexed},
        view::View,
    },
};

/// Maximum candidates examined per call when index matches need further filtering.
const MAX_CANDIDATES: usize = 1024;
/// Candidates per batch.
const BATCH: usize = 64;

/// Pagination cursor for a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SearchCursor(pub i64);

/// A matching post.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hit {
    /// The post's author.
    pub account: Account,
    /// The post.
    pub item: Item,
}

/// A page of search results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    /// Matches, newest first. Posts within the same quarter second may be out of order across
    /// pages.
    pub hits: Vec<Hit>,
    /// Cursor for the next page, or `None` at the end. A phrase of common words may take several
    /// calls to yield a match.
    pub next: Option<SearchCursor>,
}

/// Search parameters.
#[derive(Clone, Copy, Debug)]
pub struct Search<'q> {
    /// Terms that must all match: words, "quoted phrases", `#tags` and mentioned accounts. If no
    /// post has all the words, the last one matches as a prefix, provided it has at least three
    /// letters.
    pub query: &'q str,
    /// Only posts of this account. An empty query then matches all of them.
    pub account: Option<Account>,
    /// Cursor from the previous page.
    pub from: Option<SearchCursor>,
    /// Page size.
    pub limit: usize,
}

/// Adds a post to the index.
pub(crate) fn add(conn: &Connection, label: i64, item: &Item) -> Result<(), StoreError> {
    let mut add = conn.prepare_cached("INSERT INTO search (rowid, text) VALUES (?, ?)")?;
    add.execute(params![label, indexed(item)])?;
    Ok(())
}

/// Sets whether deleted posts' terms may stay in the index until the next merge. Erasing them
/// immediately costs a lookup per term.
pub(crate) fn leave_words(conn: &Connection, leave: bool) -> Result<(), StoreError> {
    let mut set =
        conn.prepare_cached("INSERT INTO search (search, rank) VALUES ('secure-delete', ?)")?;
    set.execute([i64::from(!leave)])?;
    Ok(())
}

/// Rebuilds the index from the posts.
pub(crate) fn rebuild(view: View<'_>) -> Result<(), StoreError> {
    view.conn
        .execute("INSERT INTO search (search) VALUES ('delete-all')", [])?;
    let mut posts = view
        .conn
        .prepare("SELECT date, id, source, label FROM post ORDER BY label")?;
    let mut rows = posts.query([])?;
    while let Some(row) = rows.next()? {
        let (key, source) = key_and_source(row)?;
        let item = view.codec.decode(view.conn, key, source)?;
        add(view.conn, row.get(3)?, &item)?;
    }
    let mut posts = view
        .conn
        .prepare("SELECT label, source FROM private_item WHERE is_post")?;
    let mut rows = posts.query([])?;
    while let Some(row) = rows.next()? {
        add(view.conn, row.get(0)?, &decrypted(row, 1)?)?;
    }
    Ok(())
}

/// The decrypted item in a column.
pub(crate) fn decrypted(row: &rusqlite::Row<'_>, column: usize) -> Result<Item, StoreError> {
    let source = row.get_ref(column)?.as_str().unwrap_or_default();
    serde_json::from_str(source).map_err(|_| StoreError::damaged("decrypted post"))
}

/// A possible match and its row ID.
struct Candidate {
    label: i64,
    hit: Hit,
}

/// Finds posts, including decrypted ones if `private`.
pub(crate) fn find(
    view: View<'_>,
    words: &Words,
    search: &Search<'_>,
    private: bool,
) -> Result<Found, StoreError> {
    // Try whole words first: a prefix such as "the" matches half of a large store, and those
    // matches would all be merged before the first result.
    let whole = words.query(search.query, false)?;
    let found = matches(view, search, &whole, private)?;
    if found.hits.is_empty()
        && !whole.words.is_empty()
        && candidates(view, &whole.words, private, search.account, i64::MAX, 1)?.is_empty()
    {
        return matches(view, search, &words.query(search.query, true)?, private);
    }
    Ok(found)
}

fn matches(
    view: View<'_>,
    search: &Search<'_>,
    query: &Query,
    private: bool,
) -> Result<Found, StoreError> {
    let mut found = Found::default();
    let lists_all = search.query.is_empty() && search.account.is_some();
    if query.words.is_empty() && !lists_all || search.limit == 0 {
        return Ok(found);
    }
    let batch = if query.phrases.is_empty() {
        search.limit
    } else {
        BATCH
    };
    let mut before = search.from.map_or(i64::MAX, |from| from.0);
    let mut looked_at = 0;
    while found.hits.len() < search.limit && looked_at < MAX_CANDIDATES.max(search.limit) {
        let mut some = candidates(view, &query.words, private, search.account, before, batch)?;
        let Some(last) = some.last() else {
            return Ok(ordered(found));
        };
        let more = some.len() == batch;
        before = last.label;
        looked_at += some.len();
        some.retain(|candidate| {
            let post = Searchable::new(&candidate.hit.item);
            query.phrases.iter().all(|phrase| post.has_phrase(phrase))
        });
        let capacity = search.limit - found.hits.len();
        let rest = some
            .get(capacity.saturating_sub(1)..)
            .filter(|rest| rest.len() > 1);
        if let Some([last, ..]) = rest {
            found.next = Some(SearchCursor(last.label));
        } else {
            found.next = more.then_some(SearchCursor(before));
        }
        found.hits.extend(
            some.into_iter()
                .take(capacity)
                .map(|candidate| candidate.hit),
        );
        if !more {
            break;
        }
    }
    Ok(ordered(found))
}

fn ordered(mut found: Found) -> Found {
    found
        .hits
        .sort_by_key(|hit| Reverse((hit.item.key(), hit.account)));
    found
}

/// The newest posts with all of the words, before a label.
fn candidates(
    view: View<'_>,
    words: &str,
    private: bool,
    account: Option<Account>,
    before: i64,
    limit: usize,
) -> Result<Vec<Candidate>, StoreError> {
    // Sort inside the index; sorting after the join would look up every match.
    let labels = match words {
        "" => "SELECT label AS rowid FROM post JOIN account ON number = account WHERE address = ?5 AND +label < ?2
               UNION ALL SELECT label FROM private_item WHERE ?4 AND is_post AND address = ?5 AND label < ?2",
        _ => "SELECT rowid FROM search WHERE search MATCH ?1 AND rowid < ?2
              AND (?4 OR NOT EXISTS (SELECT 1 FROM private_item WHERE label = search.rowid))
              AND (?5 IS NULL OR ?5 = coalesce(
                (SELECT address FROM post JOIN account ON number = account WHERE label = search.rowid),
                (SELECT address FROM private_item WHERE label = search.rowid)))",
    };
    let mut find = view.conn.prepare_cached(&format!(
        "SELECT post.date, post.id, post.source, hit.rowid,
                coalesce(account.address, private_item.address), private_item.source
         FROM ({labels} ORDER BY rowid DESC LIMIT ?3) AS hit
         LEFT JOIN post ON post.label = hit.rowid
         LEFT JOIN account ON account.number = post.account
         LEFT JOIN private_item ON private_item.label = hit.rowid
         WHERE post.label IS NOT NULL OR private_item.label IS NOT NULL
         ORDER BY hit.rowid DESC"
    ))?;
    let limit = i64::try_from(limit).unwrap_or(i64::MAX);
    let mut rows = find.query(params![
        words,
        before,
        limit,
        private,
        account.map(|account| account.0)
    ])?;
    let mut some = Vec::new();
    while let Some(row) = rows.next()? {
        let item = match row.get_ref(5)?.as_str() {
            Ok(_) => decrypted(row, 5)?,
            Err(_) => {
                let (key, source) = key_and_source(row)?;
                view.codec.decode(view.conn, key, source)?
            }
        };
        let account = Account(row.get(4)?);
        some.push(Candidate {
            label: row.get(3)?,
            hit: Hit { account, item },
        });
    }
    Ok(some)
}
