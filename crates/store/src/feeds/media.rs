//! Media statistics of a feed: how much it references and how much of that is stored.

use ourspace_protocol::{account::Account, carrier::codec_of, dag::Cid};
use rusqlite::Connection;

use crate::{
    db::{reader::Reader, writer::number},
    error::StoreError,
};

/// Media statistics of a feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Media {
    /// Number of referenced files.
    pub files: u64,
    /// Total bytes of the referenced files.
    pub bytes: u64,
    /// Number of referenced files that are stored.
    pub files_here: u64,
    /// Total bytes of the stored files.
    pub bytes_here: u64,
}

/// Whether a feed references media that is not stored.
pub(crate) fn lacks_media(conn: &Connection, account: i64) -> Result<bool, StoreError> {
    let mut find = conn.prepare_cached(
        "SELECT EXISTS (SELECT 1 FROM file_use INDEXED BY file_use_account
           WHERE account = ? AND uses > 0 AND NOT EXISTS
             (SELECT 1 FROM block WHERE block.digest = file_use.digest))",
    )?;
    Ok(find.query_row([account], |row| row.get(0))?)
}

impl Reader<'_> {
    /// Whether an account's feed references media that is not stored.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn lacks_media(&self, account: Account) -> Result<bool, StoreError> {
        let conn = self.conn()?;
        number(conn, account)?.map_or(Ok(false), |number| lacks_media(conn, number))
    }

    /// The number and the bytes of a feed's files that are on the deny-list.
    pub fn denied_media(&self, account: Account) -> Result<(u64, u64), StoreError> {
        let conn = self.conn()?;
        let mut find = conn.prepare_cached("SELECT digest, max(size) FROM file_use INDEXED BY file_use_account
             WHERE account = ? AND uses > 0 AND EXISTS (SELECT 1 FROM denied_cid)
               AND NOT EXISTS (SELECT 1 FROM block WHERE block.digest = file_use.digest) GROUP BY digest")?;
        let mut rows = find.query([number(conn, account)?])?;
        let mut files = 0;
        let mut bytes = 0_u64;
        while let Some(row) = rows.next()? {
            let size = row.get::<_, i64>(1)?.unsigned_abs();
            if self.denies(&Cid::from_digest(codec_of(size), row.get(0)?))? {
                files += 1;
                bytes = bytes.saturating_add(size);
            }
        }
        Ok((files, bytes))
    }

    /// Bytes of stored media in an account's feed, including files shared with other feeds.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn media_bytes(&self, account: Account) -> Result<u64, StoreError> {
        Ok(self.media(account)?.bytes_here)
    }

    /// Media statistics of an account's feed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn media(&self, account: Account) -> Result<Media, StoreError> {
        of(self.conn()?, account)
    }
}

pub(crate) fn of(conn: &Connection, account: Account) -> Result<Media, StoreError> {
    let Some(number) = number(conn, account)? else {
        return Ok(Media::default());
    };
    let mut sum = conn.prepare_cached(
        "SELECT count(*), total(size), total(here), total(size * here) FROM
               (SELECT max(size) AS size, EXISTS
                  (SELECT 1 FROM block WHERE block.digest = file_use.digest) AS here
                FROM file_use INDEXED BY file_use_account
                WHERE account = ? AND uses > 0 GROUP BY digest)",
    )?;
    let media = sum.query_row([number], |row| {
        // The sums are integers below 2^53.
        let whole = |at| row.get::<_, f64>(at).map(|sum| sum.max(0.0) as u64);
        Ok(Media {
            files: row.get::<_, i64>(0)?.unsigned_abs(),
            bytes: whole(1)?,
            files_here: whole(2)?,
            bytes_here: whole(3)?,
        })
    });
    Ok(media?)
}
