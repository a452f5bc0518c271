//! The keys of the files that decrypted items attach.

use ourspace_e2ee::{Key, file::Cipher, post::PostId};
use ourspace_protocol::{account::Account, dag::Cid, feed::check::forms::media_cid};
use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{db::blob_refs::has_file, error::StoreError, tables::columns::instant};

/// One ciphertext of an attached file.
#[derive(Clone, Debug)]
pub struct PrivateFile {
    /// The path by which its item names it.
    pub path: String,
    /// The account whose carrier lists the ciphertext.
    pub feed: Account,
    /// The CID of the ciphertext.
    pub cid: Cid,
    /// The key and the size of the plaintext.
    pub cipher: Cipher,
}

fn file_of(row: &Row<'_>) -> Result<PrivateFile, StoreError> {
    let cid = Cid::from_bytes(row.get_ref(2)?.as_blob().unwrap_or_default());
    Ok(PrivateFile {
        path: row.get(0)?,
        feed: Account(row.get(1)?),
        cid: cid.map_err(|_| StoreError::damaged("file name"))?,
        cipher: Cipher {
            key: Key(row.get(3)?),
            size: uint(row, 4)?,
        },
    })
}

impl Private<'_> {
    /// The files of an item, in all feeds.
    pub fn files(&self, (account, id): PostId) -> Result<Vec<PrivateFile>, StoreError> {
        let sql =
            "SELECT path, feed, cid, key, size FROM private_file WHERE address = ? AND id = ?";
        self.all(sql, params![account.0, id.0], file_of)
    }

    /// The file at a path of an author's items. A ciphertext that is stored is preferred.
    pub fn file(&self, author: Account, path: &str) -> Result<Option<PrivateFile>, StoreError> {
        let sql = "SELECT path, feed, cid, key, size FROM private_file
                   WHERE name = ? AND +address = ? AND path = ? ORDER BY feed <> address";
        let mut all = self.all(sql, params![name(path), author.0, path], file_of)?;
        for file in &all {
            if self.has_file(file.cid)? {
                return Ok(Some(file.clone()));
            }
        }
        Ok(all.pop())
    }

    /// Whether a file is stored.
    pub fn has_file(&self, cid: Cid) -> Result<bool, StoreError> {
        has_file(self.view.conn, cid)
    }

    /// Replaces the files that one feed has of an item.
    pub fn put_files(
        &self,
        (account, id): PostId,
        feed: Account,
        files: &[PrivateFile],
    ) -> Result<(), StoreError> {
        let sql = "DELETE FROM private_file WHERE address = ? AND id = ? AND feed = ?";
        self.execute(sql, params![account.0, id.0, feed.0])?;
        for PrivateFile {
            path, cid, cipher, ..
        } in files
        {
            let size = instant(cipher.size)?;
            let cid = cid.to_bytes();
            self.execute(
                "INSERT OR REPLACE INTO private_file VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
                params![
                    account.0,
                    id.0,
                    feed.0,
                    path,
                    name(path),
                    size,
                    cid,
                    cipher.key.0
                ],
            )?;
        }
        Ok(())
    }
}

fn name(path: &str) -> &[u8] {
    media_cid(path).unwrap_or_default().as_bytes()
}
