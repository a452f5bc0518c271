//! An increment: the current content of the rows that have changed since a round, as JSON.

use std::path::Path;

use data_encoding::BASE64_NOPAD;
use rusqlite::{
    Connection, params, params_from_iter,
    types::{Value, ValueRef},
};
use serde::{Deserialize, Serialize};

use crate::{
    CarrierState, Store, Writer,
    db::{
        change_triggers::{BY_ROW, WHOLE},
        cipher::Cipher,
        shared::database,
    },
    error::StoreError,
    private::message_details::erase,
};

/// The changes of one table.
#[derive(Default, Serialize, Deserialize)]
struct Table {
    name: String,
    /// The primary keys of the rows to delete first; `None` deletes all rows.
    deleted: Option<Vec<Vec<Cell>>>,
    rows: Vec<Vec<Cell>>,
}

/// An SQL value. A blob is Base64 in an array of one.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Cell {
    Null,
    Integer(i64),
    Real(f64),
    Text(String),
    Blob([String; 1]),
}

impl Cell {
    fn of(value: ValueRef<'_>) -> Self {
        match value {
            ValueRef::Null => Self::Null,
            ValueRef::Integer(number) => Self::Integer(number),
            ValueRef::Real(number) => Self::Real(number),
            ValueRef::Text(text) => Self::Text(String::from_utf8_lossy(text).into_owned()),
            ValueRef::Blob(bytes) => Self::Blob([BASE64_NOPAD.encode(bytes)]),
        }
    }

    fn value(&self) -> Result<Value, StoreError> {
        Ok(match self {
            Self::Null => Value::Null,
            Self::Integer(number) => Value::Integer(*number),
            Self::Real(number) => Value::Real(*number),
            Self::Text(text) => Value::Text(text.clone()),
            Self::Blob([text]) => Value::Blob(
                BASE64_NOPAD
                    .decode(text.as_bytes())
                    .map_err(|_| invalid())?,
            ),
        })
    }

    /// The value's approximate size in JSON.
    fn size(&self) -> usize {
        match self {
            Self::Text(text) | Self::Blob([text]) => text.len() + 4,
            _ => 8,
        }
    }
}

fn invalid() -> StoreError {
    StoreError::damaged("increment of a backup")
}

/// The rows that have changed since a round.
pub struct Increment {
    /// The changes, in the form that [`Store::apply_increments`] takes.
    pub json: Vec<u8>,
    /// How many text messages are new.
    pub new_messages: u32,
    /// Whether one of its messages has a file.
    pub has_files: bool,
}

crate::redacted_debug!(Increment);

/// The rows of a query, or `None` once they have used up the `budget` of bytes.
fn select(
    conn: &Connection,
    sql: &str,
    budget: &mut usize,
) -> Result<Option<Vec<Vec<Cell>>>, StoreError> {
    let mut find = conn.prepare(sql)?;
    let columns = find.column_count();
    let mut rows = find.query([])?;
    let mut all = Vec::new();
    while let Some(row) = rows.next()? {
        let cells = (0..columns).map(|at| row.get_ref(at).map(Cell::of));
        let cells: Vec<Cell> = cells.collect::<Result<_, _>>()?;
        let Some(left) = budget.checked_sub(cells.iter().map(Cell::size).sum()) else {
            return Ok(None);
        };
        *budget = left;
        all.push(cells);
    }
    Ok(Some(all))
}

/// The `FROM` and `WHERE` parts that select a table's changes.
fn changes(table: &str, join: &str, since: i64) -> String {
    format!(
        "FROM backup_change AS log INDEXED BY backup_change_by_round {join}
         WHERE log.changed > {since} AND log.name = '{table}'"
    )
}

/// Erases what a full backup leaves out, among the changed rows: disappearing messages.
fn erase_disappearing(conn: &Connection, since: i64) -> Result<(), StoreError> {
    let messages = changes("message", "", since);
    let details = changes("message_detail", "", since);
    let sql = format!(
        "WITH logged (number) AS (SELECT key1 {messages} UNION SELECT key1 {details}),
           related (id) AS (SELECT target FROM message_detail WHERE number IN logged)
         SELECT json_group_array(number) FROM message_detail WHERE +timer IS NOT NULL AND number IN
           (SELECT number FROM logged UNION SELECT number FROM message WHERE id IN related)"
    );
    let numbers: String = conn.query_row(&sql, [], |row| row.get(0))?;
    erase(conn, &numbers)
}

fn collect(conn: &Connection, since: i64, limit: usize) -> Result<Option<Increment>, StoreError> {
    let mut find = conn.prepare_cached(
        "SELECT DISTINCT name FROM backup_change INDEXED BY backup_change_by_round WHERE changed > ?",
    )?;
    let names = find.query_map([since], |row| row.get(0))?;
    let names: Vec<String> = names.collect::<Result<_, _>>()?;
    let has_changed = |table: &str| names.iter().any(|name| name == table);
    erase_disappearing(conn, since)?;
    let mut budget = limit;
    let mut tables = Vec::new();
    for (table, key) in BY_ROW.into_iter().filter(|(table, _)| has_changed(table)) {
        let logged = ["key1", "key2", "key3"][..key.len()].join(", ");
        let own = Vec::from_iter(key.iter().map(|column| format!("item.{column}"))).join(", ");
        let join = format!("CROSS JOIN {table} AS item ON ({own}) = ({logged})");
        let keys = format!("SELECT {logged} {}", changes(table, "", since));
        let rows = format!("SELECT item.* {}", changes(table, &join, since));
        let deleted = select(conn, &keys, &mut budget)?;
        let Some((deleted, rows)) = deleted.zip(select(conn, &rows, &mut budget)?) else {
            return Ok(None);
        };
        tables.push(Table {
            name: table.to_owned(),
            deleted: Some(deleted),
            rows,
        });
    }
    for table in WHOLE.into_iter().filter(|table| has_changed(table)) {
        let Some(rows) = select(conn, &format!("SELECT * FROM {table}"), &mut budget)? else {
            return Ok(None);
        };
        tables.push(Table {
            name: table.to_owned(),
            deleted: None,
            rows,
        });
    }
    let with_file = "CROSS JOIN message ON number = key1 AND file_size IS NOT NULL";
    let sql = format!("SELECT 1 {}", changes("message", with_file, since));
    let is_new =
        format!("CROSS JOIN message ON number = key1 AND inserted > {since} AND text <> ''");
    let count = format!("SELECT count(*) {}", changes("message", &is_new, since));
    Ok(Some(Increment {
        new_messages: conn.query_row(&count, [], |row| row.get(0))?,
        json: serde_json::to_vec(&tables).map_err(|_| invalid())?,
        has_files: conn.prepare(&sql)?.exists([])?,
    }))
}

impl Writer<'_> {
    /// The changes after a round; `None` if they have more than about `limit` bytes.
    pub fn increment(&self, since: i64, limit: usize) -> Result<Option<Increment>, StoreError> {
        // Rows are erased as for a full backup, read, and put back.
        self.conn.execute_batch("SAVEPOINT increment")?;
        let increment = collect(self.conn, since, limit);
        self.conn
            .execute_batch("ROLLBACK TO increment; RELEASE increment")?;
        increment
    }
}

fn run(conn: &Connection, sql: &str, rows: &[Vec<Cell>]) -> Result<(), StoreError> {
    let mut statement = conn.prepare(sql)?;
    for row in rows {
        let values: Vec<Value> = row.iter().map(Cell::value).collect::<Result<_, _>>()?;
        statement.execute(params_from_iter(values))?;
    }
    Ok(())
}

/// Applies one table's changes. The columns and keys come from the database, which may have an older layout
/// than this program.
fn apply(conn: &Connection, table: &Table) -> Result<(), StoreError> {
    let name = &table.name;
    let mut find = conn.prepare_cached("SELECT name, pk FROM pragma_table_info(?) ORDER BY pk")?;
    let columns = find.query_map([name], |row| Ok((row.get(0)?, row.get(1)?)))?;
    let columns: Vec<(String, bool)> = columns.collect::<Result<_, _>>()?;
    if columns.is_empty() || !name.bytes().all(|c| c.is_ascii_lowercase() || c == b'_') {
        return Err(invalid());
    }
    match &table.deleted {
        Some(keys) => {
            let key = columns.iter().filter(|(_, is_key)| *is_key);
            let tests = Vec::from_iter(key.map(|(column, _)| format!("\"{column}\" = ?")));
            let sql = format!("DELETE FROM {name} WHERE {}", tests.join(" AND "));
            run(conn, &sql, keys)?;
        }
        None => conn.execute_batch(&format!("DELETE FROM {name}"))?,
    }
    let places = vec!["?"; columns.len()].join(", ");
    let sql = format!("INSERT OR REPLACE INTO {name} VALUES ({places})");
    run(conn, &sql, &table.rows)
}

impl Store {
    /// Applies increments, oldest first, to the backup that is unpacked in `home` and has not been opened yet.
    pub fn apply_increments<E: From<StoreError>>(
        home: &Path,
        increments: impl Iterator<Item = Result<Vec<u8>, E>>,
    ) -> Result<(), E> {
        let failed = |error: rusqlite::Error| E::from(error.into());
        let path = database(home);
        let mut conn = Cipher::of(&path)?.open(&path)?;
        conn.execute_batch("PRAGMA foreign_keys = OFF; PRAGMA secure_delete = ON")
            .map_err(failed)?;
        let tx = conn.transaction().map_err(failed)?;
        for json in increments {
            let tables: Vec<Table> = serde_json::from_slice(&json?).map_err(|_| invalid())?;
            tables.iter().try_for_each(|table| apply(&tx, table))?;
        }
        // Ignored carriers are read again: their authors may have become contacts or group members since the backup.
        let states = params![CarrierState::Due as u8, CarrierState::Ignored as u8];
        tx.execute("UPDATE carrier SET state = ? WHERE state = ?", states)
            .map_err(failed)?;
        // No increment has notifications. The others come back with their feeds, but an answer to an event is in none.
        let sql = "UPDATE event_answer SET is_new = 1 WHERE NOT EXISTS (
                     SELECT 1 FROM private_notice
                     WHERE (sender, item) = (address, event) AND private_notice.date >= event_answer.came)";
        tx.execute(sql, []).map_err(failed)?;
        tx.commit().map_err(failed)
    }
}
