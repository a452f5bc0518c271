//! Copies what can be read of a damaged database into a new one.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use ourspace_protocol::{
    account::Account,
    feed::{check, model::Tombstone, set::Changes},
    verify::{KnownGrants, verify_grant},
};
use rusqlite::{Connection, params_from_iter, types::Value};

use crate::db::cipher::Cipher;
use crate::{
    db::{
        lock::{HomeLock, Residence},
        root_pages, schema, shared,
    },
    error::StoreError,
    tables::{
        codec::Codec,
        columns::{key_and_source, key_at},
        feed::RECENT_FOLLOWS,
    },
};

/// The tables that hold feeds, or follow from them.
const FEED_TABLES: [&str; 26] = [
    "event_post",
    "media_post",
    "web_answer",
    "post",
    "reaction",
    "version",
    "tombstone",
    "page",
    "file_use",
    "about",
    "record",
    "outbox",
    "node",
    "node_quiet",
    "mirror",
    "fetched",
    "early",
    "foreign_file",
    "served",
    "unindexed",
    "served_file",
    "edge",
    "answer",
    "authored",
    "last_whole",
    "lost_version",
];

/// Keeps other programs out of a data directory whose database cannot be opened.
#[derive(Debug)]
pub struct Salvage {
    home: PathBuf,
    _locks: (HomeLock, Residence),
}

impl Salvage {
    /// Locks the data directory.
    ///
    /// # Errors
    /// [`StoreError::InUse`] if a node or a command is using it.
    pub fn begin(home: &Path) -> Result<Self, StoreError> {
        let lock = HomeLock::take(home, Duration::from_secs(5))?;
        let residence = Residence::take(home)?.ok_or_else(|| StoreError::InUse {
            home: home.to_owned(),
            holder: "a running node".to_owned(),
        })?;
        Ok(Self {
            home: home.to_owned(),
            _locks: (lock, residence),
        })
    }

    /// Writes the readable rows into a new database in the folder `into`, and returns the tables of
    /// which some could not be read. The damaged database is not changed.
    ///
    /// # Errors
    /// [`StoreError`] if the new database cannot be written.
    pub fn copy(&self, into: &Path) -> Result<Vec<String>, StoreError> {
        let path = shared::database(into);
        let copy = into.join("damaged.db");
        let mut new = schema::open_writer(&path, &crate::steps::Nobody)?;
        new.execute_batch("PRAGMA wal_checkpoint(TRUNCATE); PRAGMA foreign_keys = OFF")?;
        // The search index and the counts are rebuilt.
        let sql = "SELECT name FROM sqlite_schema WHERE type = 'table'
                   AND name NOT GLOB 'search*' AND name NOT GLOB 'sqlite_*' AND name NOT IN
                     ('followed', 'item_count', 'discussed', 'follow_change', 'name_change')";
        let tables = texts(&new, sql)?;
        let mut old = self.open_copy(&copy, &path)?;
        if tables
            .iter()
            .any(|table| old.prepare(&format!("SELECT 1 FROM {table}")).is_err())
        {
            drop(old);
            old = root_pages::restore(&copy, &path, &tables)
                .or_else(|_| self.open_copy(&copy, &path))?;
        }
        let tx = new.transaction()?;
        let mut damaged = Vec::new();
        for table in tables {
            if !copy_table(&old, &tx, &table)? {
                damaged.push(table);
            }
        }
        tx.execute(
            "DELETE FROM setting WHERE name = 'store.search' OR NOT json_valid(value)",
            [],
        )?;
        tx.execute(
            "INSERT INTO item_count (account, post) SELECT account, count(*) FROM post GROUP BY 1
             ON CONFLICT DO UPDATE SET post = excluded.post",
            [],
        )?;
        // The log may have lost rows, so the next backup is a full one.
        crate::change_log::clear(&tx)?;
        tx.commit()?;
        drop(old);
        drop(fs::remove_file(copy));
        Ok(damaged)
    }

    /// Copies the damaged database with its log, and opens the copy.
    fn open_copy(&self, copy: &Path, intact: &Path) -> Result<Connection, StoreError> {
        for extension in ["db", "db-wal"] {
            let from = shared::database(&self.home).with_extension(extension);
            let to = copy.with_extension(extension);
            drop(fs::remove_file(&to));
            if from.exists() {
                fs::copy(&from, to).map_err(StoreError::file("copy", &from))?;
            }
        }
        open_damaged(copy, intact)
    }

    /// Empties every feed of the database in `folder`, and returns what could be read of `own`'s.
    /// Follows, keys, decrypted posts, messages and files are retained.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn clear_feeds(folder: &Path, own: Account) -> Result<Changes, StoreError> {
        let path = shared::database(folder);
        let mut conn = Cipher::of(&path)?.open(&path)?;
        conn.execute_batch("PRAGMA foreign_keys = OFF")?;
        let tx = conn.transaction()?;
        let changes = read_feed(&tx, own)?;
        for table in FEED_TABLES
            .into_iter()
            .chain(["carrier", "foreign_post", "foreign_media"])
        {
            tx.execute(&format!("DELETE FROM {table}"), [])?;
        }
        // A row of a lost account must not pass to the next account with its number.
        for table in [
            "follow",
            "device_grant",
            "web_feed",
            "location",
            "shared_feed",
            "open_feed",
        ] {
            let sql =
                format!("DELETE FROM {table} WHERE account NOT IN (SELECT number FROM account)");
            tx.execute(&sql, [])?;
        }
        tx.execute_batch(
            "DELETE FROM block WHERE volume NOT IN (SELECT number FROM volume);
             UPDATE account SET root = NULL, tsize = NULL;
             DELETE FROM foreign_id WHERE id NOT IN (SELECT id FROM foreign_copy);
             UPDATE web_feed SET etag = NULL, modified = NULL, next = 0;
             DELETE FROM setting WHERE name GLOB 'store.left.*' OR name GLOB 'store.outdated.*'
                                    OR name = 'store.search';",
        )?;
        let mut find = tx.prepare("SELECT bytes FROM device_grant")?;
        let grants: Vec<Vec<u8>> = find.query_map([], |row| row.get(0))?.flatten().collect();
        drop(find);
        for bytes in grants
            .iter()
            .filter(|bytes| verify_grant(bytes, &mut KnownGrants::new()).is_err())
        {
            tx.execute("DELETE FROM device_grant WHERE bytes = ?", [bytes])?;
        }
        tx.commit()?;
        Ok(changes)
    }
}

/// Opens the copy of a damaged database. If its header is unusable, it gets that of the `intact` one.
fn open_damaged(copy: &Path, intact: &Path) -> Result<Connection, StoreError> {
    let cipher = Cipher::of(copy).or_else(|_| Cipher::of(intact))?;
    let open = || {
        let conn = cipher.open(copy)?;
        // This also makes SQLite accept a truncated file.
        let lenient =
            conn.execute_batch("PRAGMA writable_schema = ON; SELECT 1 FROM setting LIMIT 0");
        Ok::<_, StoreError>((conn, lenient.is_ok()))
    };
    let (conn, is_usable) = open()?;
    // An encrypted page is intact or lost as a whole.
    if is_usable || cipher.is_on() {
        return Ok(conn);
    }
    drop(conn);
    root_pages::replace_header(copy, intact).map_err(StoreError::file("write", copy))?;
    Ok(open()?.0)
}

fn texts(conn: &Connection, sql: &str) -> Result<Vec<String>, StoreError> {
    Ok(conn
        .prepare(sql)?
        .query_map([], |row| row.get(0))?
        .collect::<Result<_, _>>()?)
}

/// Copies a table from its start and, if that fails part way, from its end. True if it is complete.
fn copy_table(old: &Connection, new: &Connection, table: &str) -> Result<bool, StoreError> {
    let names = texts(
        new,
        &format!("SELECT name FROM pragma_table_info('{table}')"),
    )?;
    let keys =
        format!("SELECT name || ' DESC' FROM pragma_table_info('{table}') WHERE pk ORDER BY pk");
    let reverse = match new.prepare(&format!("SELECT rowid FROM {table}")) {
        Ok(_) => "rowid DESC".to_owned(),
        Err(_) => texts(new, &keys)?.join(", "),
    };
    let slots = vec!["?"; names.len()].join(", ");
    let mut put = new.prepare(&format!("INSERT OR IGNORE INTO {table} VALUES ({slots})"))?;
    let mut is_complete = true;
    for order in [String::new(), format!("ORDER BY {reverse}")] {
        let Ok(mut find) = old.prepare(&format!("SELECT * FROM {table} NOT INDEXED {order}"))
        else {
            return Ok(false);
        };
        let values = |row: &rusqlite::Row<'_>| {
            (0..names.len())
                .map(|at| row.get(at))
                .collect::<Result<Vec<Value>, _>>()
        };
        for row in find.query_map([], values)? {
            match row
                .and_then(|row| put.execute(params_from_iter(row)))
                .map_err(StoreError::from)
            {
                Ok(_) => {}
                Err(StoreError::Full) => return Err(StoreError::Full),
                Err(_) => is_complete = false,
            }
        }
        if is_complete {
            break;
        }
    }
    Ok(is_complete)
}

/// The items, deletions, profile and follows of a feed that are still valid.
fn read_feed(conn: &Connection, account: Account) -> Result<Changes, StoreError> {
    let codec = Codec::default();
    let mut changes = Changes::default();
    let of_account = "account = (SELECT number FROM account WHERE address = ?)";
    for table in ["post", "reaction", "version"] {
        let mut find = conn.prepare(&format!(
            "SELECT date, id, source FROM {table} WHERE {of_account}"
        ))?;
        let items = find.query_and_then([account.0], |row| {
            key_and_source(row).and_then(|(key, source)| codec.decode(conn, key, source))
        })?;
        changes
            .items
            .extend(items.flatten().filter(|item| check::item(item).is_ok()));
    }
    let mut find = conn.prepare(&format!(
        "SELECT date, id FROM tombstone WHERE {of_account}"
    ))?;
    let keys = find
        .query_and_then([account.0], |row| key_at(row, 0))?
        .flatten();
    changes.tombstones = keys
        .map(|key| Tombstone {
            date: key.date,
            id: key.id,
        })
        .collect();
    let about = |what: &str| {
        let sql = format!("SELECT source FROM about WHERE what = '{what}' AND {of_account}");
        conn.query_row(&sql, [account.0], |row| row.get::<_, String>(0))
            .unwrap_or_default()
    };
    changes.profile = serde_json::from_str(&about("profile"))
        .ok()
        .filter(|one| check::profile(one).is_ok());
    for row in ["follows", RECENT_FOLLOWS] {
        let follows = serde_json::from_str(&about(row)).ok();
        changes.follows.extend(
            follows
                .filter(|all| check::follows(all).is_ok())
                .unwrap_or_default(),
        );
    }
    Ok(changes)
}
