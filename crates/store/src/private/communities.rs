//! Communities, their files, and the users for whom a mirror keeps them.

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::{account::Account, dag::Cid, host::community::Summary};
use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{
    db::{blob_refs::int, writer::Writer},
    error::StoreError,
    social::notices::most,
};

type Result<T> = std::result::Result<T, StoreError>;

/// A community, as of one read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommunityRow {
    pub(super) number: i64,
    pub id: GroupId,
    pub name: String,
    /// Whether other people's devices may read it here.
    pub is_served: bool,
    /// The last position in its log, and the one up to which another node has this device's entries.
    pub last: u64,
    pub delivered: u64,
    pub sum: u64,
    /// The size of its entries and files.
    pub bytes: u64,
    files: u64,
}

const COLUMNS: &str = "number, id, name, is_served, last, delivered, sum, community.bytes, files";

fn row_of(row: &Row<'_>) -> Result<CommunityRow> {
    Ok(CommunityRow {
        number: row.get(0)?,
        id: GroupId(row.get(1)?),
        name: row.get(2)?,
        is_served: row.get(3)?,
        last: uint(row, 4)?,
        delivered: uint(row, 5)?,
        sum: uint(row, 6)?,
        bytes: uint(row, 7)?,
        files: uint(row, 8)?,
    })
}

pub(super) fn cid_of(row: &Row<'_>) -> Result<Cid> {
    Cid::from_bytes(row.get_ref(0)?.as_blob().unwrap_or_default())
        .map_err(|_| StoreError::damaged("file name"))
}

impl Private<'_> {
    pub fn community(&self, id: GroupId) -> Result<Option<CommunityRow>> {
        let sql = format!("SELECT {COLUMNS} FROM community WHERE id = ?");
        self.one(&sql, [id.0], row_of)
    }

    pub fn communities(&self) -> Result<Vec<CommunityRow>> {
        self.all(&format!("SELECT {COLUMNS} FROM community"), [], row_of)
    }

    /// Returns a community, which is added if it is new.
    pub fn add_community(&self, id: GroupId) -> Result<CommunityRow> {
        self.execute("INSERT OR IGNORE INTO community (id) VALUES (?)", [id.0])?;
        self.community(id)?
            .ok_or_else(|| StoreError::damaged("community"))
    }

    pub fn describe_community(&self, of: &CommunityRow, name: &str, is_served: bool) -> Result<()> {
        let sql = "UPDATE community SET name = ?2, is_served = ?3
                   WHERE number = ?1 AND (name, is_served) <> (?2, ?3)";
        self.execute(sql, params![of.number, name, is_served])
            .map(drop)
    }

    /// Notes that another node has this device's entries up to a position.
    pub fn note_delivered(&self, of: &CommunityRow, position: u64) -> Result<()> {
        let sql = "UPDATE community SET delivered = ?2 WHERE number = ?1 AND delivered < ?2";
        self.execute(sql, [of.number, int(position)]).map(drop)
    }

    pub fn community_summary(&self, of: &CommunityRow) -> Result<Summary> {
        let sql = "SELECT count(*) FROM community_file WHERE community = ? AND bytes IS NULL";
        let unsent = "SELECT 1 FROM community_entry WHERE community = ? AND is_local AND position > ? AND +verdict < 2 LIMIT 1";
        Ok(Summary {
            sum: of.sum,
            last: of.last,
            files: of.files,
            missing: self.one(sql, [of.number], |row| uint(row, 0))?.unwrap_or(0),
            wants_ack: self
                .one(unsent, [of.number, int(of.delivered)], |_| Ok(()))?
                .is_some(),
        })
    }

    /// The files that a community's entries name and that are not stored, newest first.
    pub fn missing_community_files(&self, of: &CommunityRow, limit: usize) -> Result<Vec<Cid>> {
        let sql = "SELECT cid FROM community_file WHERE community = ? AND bytes IS NULL
                   ORDER BY rowid DESC LIMIT ?";
        self.all(sql, [of.number, most(limit)], cid_of)
    }

    /// Whether a file was stored for a community; `None` if no entry of that names it.
    pub fn has_community_file(&self, of: &CommunityRow, cid: Cid) -> Result<Option<bool>> {
        let sql = "SELECT bytes IS NOT NULL FROM community_file WHERE cid = ? AND community = ?";
        let is_noted = self.one(sql, params![cid.to_bytes(), of.number], |row| {
            Ok(row.get::<_, bool>(0)?)
        })?;
        is_noted
            .map(|is_noted| Ok(is_noted && self.has_file(cid)?))
            .transpose()
    }

    /// The communities whose entries name a file.
    pub fn communities_with_file(&self, cid: Cid) -> Result<Vec<CommunityRow>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM community_file JOIN community ON number = community WHERE cid = ?"
        );
        self.all(&sql, [cid.to_bytes()], row_of)
    }

    /// Notes that a file which an entry names is stored. Its row becomes the last, so it is evicted last.
    pub fn note_community_file(&self, of: &CommunityRow, cid: Cid, size: u64) -> Result<()> {
        let sql = "UPDATE community_file SET bytes = ?, rowid = (SELECT max(rowid) + 1 FROM community_file)
                   WHERE cid = ? AND community = ? AND bytes IS NULL";
        if self.execute(sql, params![int(size), cid.to_bytes(), of.number])? > 0 {
            let sql = "UPDATE community SET bytes = bytes + ?, files = files + 1 WHERE number = ?";
            self.execute(sql, [int(size), of.number])?;
        }
        Ok(())
    }

    pub(super) fn use_community_file(&self, of: &CommunityRow, cid: Cid) -> Result<()> {
        let sql = "INSERT INTO community_file VALUES (?, ?, 1, NULL) ON CONFLICT DO UPDATE SET uses = uses + 1";
        self.execute(sql, params![cid.to_bytes(), of.number])
            .map(drop)
    }

    /// On a mirror: the communities that each device of a user has it keep.
    pub fn hosted_communities(&self, user: Account) -> Result<Vec<(Account, GroupId)>> {
        let sql = "SELECT device, id FROM hosted_community JOIN community ON number = community
                   WHERE account = ?";
        self.all(sql, [user.0], |row| {
            Ok((Account(row.get(0)?), GroupId(row.get(1)?)))
        })
    }

    pub fn set_hosted_community(
        &self,
        of: &CommunityRow,
        user: Account,
        device: Account,
        is_kept: bool,
    ) -> Result<()> {
        let sql = match is_kept {
            true => "INSERT OR IGNORE INTO hosted_community VALUES (?, ?, ?)",
            false => {
                "DELETE FROM hosted_community WHERE account = ? AND device = ? AND community = ?"
            }
        };
        self.execute(sql, params![user.0, device.0, of.number])
            .map(drop)
    }

    /// On a mirror: the users for whom it keeps a community.
    pub fn community_users(&self, of: &CommunityRow) -> Result<Vec<Account>> {
        let sql = "SELECT DISTINCT account FROM hosted_community WHERE community = ?";
        self.all(sql, [of.number], |row| Ok(Account(row.get(0)?)))
    }

    /// On a mirror: a user's part of the size of their communities. Each is divided among its users.
    pub fn community_share(&self, user: Account) -> Result<u64> {
        let sql = "SELECT coalesce(sum(bytes / (SELECT count(DISTINCT account) FROM hosted_community
                     WHERE community = number)), 0)
                   FROM community WHERE number IN (SELECT community FROM hosted_community WHERE account = ?)";
        Ok(self.one(sql, [user.0], |row| uint(row, 0))?.unwrap_or(0))
    }
}

impl Writer<'_> {
    /// Ends one use of a community's file. After the last, its bytes are erased, unless something else needs them.
    pub(super) fn release_community_file(&self, of: &CommunityRow, cid: Cid) -> Result<()> {
        let private = self.private();
        let key = params![cid.to_bytes(), of.number];
        let sql = "UPDATE community_file SET uses = uses - 1 WHERE cid = ? AND community = ?";
        private.execute(sql, key)?;
        let sql = "DELETE FROM community_file WHERE cid = ? AND community = ? AND uses <= 0
                   RETURNING coalesce(bytes, 0)";
        for size in private.all(sql, key, |row| uint(row, 0))? {
            let sql = "UPDATE community SET bytes = bytes - ? WHERE number = ?";
            private.execute(sql, [int(size), of.number])?;
            if size > 0 && !self.is_needed(cid)? {
                self.purge(cid)?;
            }
        }
        Ok(())
    }

    /// Evicts a community's files, in the order in which they were stored, until its size is within `limit`.
    pub fn evict_community_files(&self, own: Account, id: GroupId, limit: u64) -> Result<()> {
        let private = self.private();
        let oldest =
            "SELECT cid, bytes FROM community_file WHERE community = ? AND bytes IS NOT NULL
                      ORDER BY rowid LIMIT 1";
        while let Some(of) = private.community(id)?.filter(|one| one.bytes > limit)
            && let Some((cid, size)) =
                private.one(oldest, [of.number], |row| Ok((cid_of(row)?, uint(row, 1)?)))?
        {
            let sql = "UPDATE community_file SET bytes = NULL WHERE cid = ? AND community = ?";
            private.execute(sql, params![cid.to_bytes(), of.number])?;
            let sql = "UPDATE community SET bytes = bytes - ? WHERE number = ?";
            private.execute(sql, [int(size), of.number])?;
            self.evict(own, cid)?;
        }
        Ok(())
    }

    /// Deletes the items that were shown of a community.
    pub fn clear_community_items(&self, id: GroupId) -> Result<()> {
        let private = self.private();
        let sql =
            "SELECT address, id FROM private_item WHERE key = ? AND NOT direct AND relay IS NULL";
        let all = private.all(sql, [id.0], |row| {
            let id = ourspace_protocol::feed::model::ItemId(row.get(1)?);
            Ok((Account(row.get(0)?), id))
        })?;
        all.into_iter().try_for_each(|post| {
            private.delete_item(post)?;
            private.delete_notice(post)
        })
    }

    /// Deletes a community with its entries and files.
    pub fn remove_community(&self, of: &CommunityRow) -> Result<()> {
        let private = self.private();
        let sql =
            "DELETE FROM community_file WHERE community = ? AND bytes IS NOT NULL RETURNING cid";
        for cid in private.all(sql, [of.number], cid_of)? {
            self.release(cid)?;
        }
        self.release_large_files(of, None)?;
        for table in ["file", "entry", "sum", "author"] {
            let sql = format!("DELETE FROM community_{table} WHERE community = ?");
            private.execute(&sql, [of.number])?;
        }
        private
            .execute("DELETE FROM community WHERE number = ?", [of.number])
            .map(drop)
    }
}
