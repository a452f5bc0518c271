//! Write buffer for the search index. It holds the words of new posts until the transaction ends or
//! the buffer fills, then inserts them in label order, whatever order the feeds arrived in. Order
//! matters because the index is flushed whenever a label is lower than the previous one.

use std::collections::BTreeMap;

use ourspace_protocol::feed::model::Item;
use rusqlite::{Connection, params};

use super::{pending, tokenizer::indexed};
use crate::error::StoreError;

/// Buffer capacity in bytes.
const CAPACITY_BYTES: usize = 8 << 20;

/// Text awaiting indexing, by post label.
#[derive(Debug, Default)]
pub(crate) struct SearchBuffer {
    posts: BTreeMap<i64, String>,
    bytes: usize,
}

impl SearchBuffer {
    /// Buffers a post. Its label must not be in the index yet.
    pub(crate) fn add(
        &mut self,
        conn: &Connection,
        label: i64,
        words: String,
    ) -> Result<(), StoreError> {
        self.bytes += words.len();
        self.posts.insert(label, words);
        if self.bytes > CAPACITY_BYTES {
            return self.write(conn);
        }
        Ok(())
    }

    /// Removes a buffered post. Returns false if it was already indexed.
    pub(crate) fn remove(&mut self, label: i64) -> bool {
        let Some(words) = self.posts.remove(&label) else {
            return false;
        };
        self.bytes -= words.len();
        true
    }

    /// Takes posts that are about to be deleted out of the index, in label order. They count as buffered.
    pub(crate) fn unindex(
        &mut self,
        conn: &Connection,
        account: i64,
        items: &[Item],
    ) -> Result<(), StoreError> {
        let mut sorted = BTreeMap::new();
        for item in items {
            sorted.extend(pending::label(conn, account, item.id)?.map(|label| (label, item)));
        }
        for (label, item) in sorted {
            if !self.remove(label) {
                remove(conn, label, item)?;
            }
            self.posts.insert(label, String::new());
        }
        Ok(())
    }

    /// Flushes the buffer to the index.
    pub(crate) fn write(&mut self, conn: &Connection) -> Result<(), StoreError> {
        let mut add = conn.prepare_cached("INSERT INTO search (rowid, text) VALUES (?, ?)")?;
        for (label, words) in std::mem::take(&mut self.posts) {
            add.execute(params![label, words])?;
        }
        self.bytes = 0;
        Ok(())
    }
}

/// Removes a post from the index. `item` must be identical to the one added.
pub(crate) fn remove(conn: &Connection, label: i64, item: &Item) -> Result<(), StoreError> {
    let mut remove =
        conn.prepare_cached("INSERT INTO search (search, rowid, text) VALUES ('delete', ?, ?)")?;
    remove.execute(params![label, indexed(item)])?;
    Ok(())
}
