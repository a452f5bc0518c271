//! The address book, and the identifiers by which the user can be found.

use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{error::StoreError, social::notices::most};

/// One identifier of a contact.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BookEntry {
    /// The contact's name.
    pub name: String,
    /// A `mailto:` or `tel:` URI.
    pub identifier: String,
}

/// An identifier of the user.
#[derive(Clone, PartialEq, Eq)]
pub struct OwnIdentifier {
    /// A `mailto:` or `tel:` URI.
    pub identifier: String,
    /// Whether anyone who knows it finds the user, and not only mutual contacts.
    pub anyone: bool,
}

redacted_debug!(BookEntry, OwnIdentifier);

fn entry_of(row: &Row<'_>) -> Result<BookEntry, StoreError> {
    Ok(BookEntry {
        name: row.get(0)?,
        identifier: row.get(1)?,
    })
}

impl Private<'_> {
    /// Adds entries to the address book. They replace the names that their identifiers had.
    pub fn add_to_address_book(&self, entries: &[BookEntry]) -> Result<(), StoreError> {
        for entry in entries {
            self.remove_from_address_book(Some(&entry.identifier))?;
        }
        for entry in entries {
            let sql = "INSERT OR IGNORE INTO address_book VALUES (?, ?)";
            self.execute(sql, [&entry.identifier, &entry.name])?;
        }
        Ok(())
    }

    /// Removes one identifier, or all. Returns whether there was any.
    pub fn remove_from_address_book(&self, identifier: Option<&str>) -> Result<bool, StoreError> {
        let removed = match identifier {
            Some(one) => self.execute("DELETE FROM address_book WHERE identifier = ?", [one])?,
            None => self.execute("DELETE FROM address_book", [])?,
        };
        Ok(removed > 0)
    }

    /// The address book in the order of names, at most `limit` entries.
    pub fn address_book(&self, limit: usize) -> Result<Vec<BookEntry>, StoreError> {
        let sql = "SELECT name, identifier FROM address_book
                   ORDER BY name COLLATE NOCASE, name, identifier LIMIT ?";
        self.all(sql, [most(limit)], entry_of)
    }

    /// The names of the contacts that have an identifier.
    pub fn contact_names(&self, identifier: &str) -> Result<Vec<String>, StoreError> {
        let sql = "SELECT name FROM address_book WHERE identifier = ? ORDER BY name";
        self.all(sql, [identifier], |row| Ok(row.get(0)?))
    }

    /// The numbers of different names and identifiers in the address book.
    pub fn address_book_size(&self) -> Result<(u64, u64), StoreError> {
        let sql = "SELECT count(DISTINCT name), count(DISTINCT identifier) FROM address_book";
        let size = self.one(sql, [], |row| Ok((uint(row, 0)?, uint(row, 1)?)))?;
        Ok(size.unwrap_or_default())
    }

    /// The user's identifiers.
    pub fn own_identifiers(&self) -> Result<Vec<OwnIdentifier>, StoreError> {
        self.all(
            "SELECT * FROM own_identifier ORDER BY identifier",
            [],
            |row| {
                Ok(OwnIdentifier {
                    identifier: row.get(0)?,
                    anyone: row.get(1)?,
                })
            },
        )
    }

    /// Adds or changes one of the user's identifiers.
    pub fn put_own_identifier(&self, own: &OwnIdentifier) -> Result<(), StoreError> {
        let sql = "INSERT OR REPLACE INTO own_identifier VALUES (?, ?)";
        self.execute(sql, params![own.identifier, own.anyone])
            .map(drop)
    }

    /// Removes one of the user's identifiers. Returns whether it was there.
    pub fn delete_own_identifier(&self, identifier: &str) -> Result<bool, StoreError> {
        let sql = "DELETE FROM own_identifier WHERE identifier = ?";
        Ok(self.execute(sql, [identifier])? > 0)
    }
}
