//! Database integrity check of tables, indexes and the search index.

use ourspace_protocol::account::Account;

use crate::{
    db::{
        reader::{Counts, Reader},
        writer::number,
    },
    error::StoreError,
};

/// Maximum lines reported. One corrupt page can produce a line for each of its rows.
const LINES: usize = 5;
/// Maximum characters per reported line.
const LINE: usize = 200;

impl Reader<'_> {
    /// Checks the whole database and returns SQLite's first few error messages, or none if it is
    /// intact. Read-only; the time grows with the database.
    ///
    /// Nothing else verifies that indexes match their rows and that the search index is fully
    /// readable: a query on a corrupt index just returns fewer results.
    ///
    /// # Errors
    /// [`StoreError`] if the check fails for a reason other than corruption.
    pub fn integrity(&self) -> Result<Vec<String>, StoreError> {
        let mut lines = Vec::new();
        match self.collect_damage(&mut lines) {
            // Corruption can abort the check itself.
            Err(StoreError::Damaged { what }) => lines.push(shortened(&what)),
            other => other?,
        }
        Ok(lines)
    }

    fn collect_damage(&self, lines: &mut Vec<String>) -> Result<(), StoreError> {
        let sql = format!("PRAGMA integrity_check({LINES})");
        let conn = self.shared.fresh_connection()?;
        let mut check = conn.prepare(&sql)?;
        let mut rows = check.query([])?;
        while let Some(row) = rows.next()? {
            let line: String = row.get(0)?;
            if line != "ok" && lines.len() < LINES {
                lines.push(shortened(&line));
            }
        }
        Ok(())
    }

    /// Whether any part of an account's feed is stored: a tree, items or file references.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn holds_feed(&self, account: Account) -> Result<bool, StoreError> {
        if self.root(account)?.is_some() || self.counts(account)? != Counts::default() {
            return Ok(true);
        }
        let conn = self.conn()?;
        let Some(number) = number(conn, account)? else {
            return Ok(false);
        };
        let sql = "SELECT EXISTS (SELECT 1 FROM file_use WHERE account = ?)";
        Ok(conn.query_row(sql, [number], |row| row.get(0))?)
    }
}

/// Collapses whitespace and truncates to a readable length.
fn shortened(line: &str) -> String {
    let words: Vec<&str> = line.split_whitespace().collect();
    words.join(" ").chars().take(LINE).collect()
}
