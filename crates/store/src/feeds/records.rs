//! Stores records and grants as received, and the queue of pending announcements.
//!
//! Only verified data is written, and it is verified again when read, so write access to the disk
//! is not enough to forge a record.

use ourspace_protocol::{
    account::Account,
    grant::SignedGrant,
    heads::{Heads, Insert},
    record::SignedRecord,
    verify::{Refusal, Verified, verify_grant},
};
use rusqlite::{Connection, OptionalExtension as _, params};

use crate::{
    db::{
        reader::Reader,
        writer::{Writer, number},
    },
    error::StoreError,
    tables::verified_cache::VerifiedCache,
};

use crate::tables::{
    commitments::{self, Commitment},
    recipients,
};

/// Maximum queued announcements per account. Peers that miss older ones fetch the feed.
const MAX_QUEUED: i64 = 64;

/// An announcement in the outbox.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outgoing {
    /// Increasing sequence number, used to remove the entry.
    pub number: i64,
    /// The record.
    pub record: Verified<SignedRecord>,
    /// The record's encoded delta, or `None` if it was too large.
    pub delta: Option<Vec<u8>>,
}

fn damaged(what: &'static str) -> impl FnOnce(Refusal) -> StoreError {
    move |refusal| StoreError::damaged(format!("{what} ({refusal})"))
}

pub(crate) fn heads(
    conn: &Connection,
    account: Account,
    known: &mut VerifiedCache,
) -> Result<Heads, StoreError> {
    let mut heads = Heads::new();
    let Some(number) = number(conn, account)? else {
        return Ok(heads);
    };
    let mut find = conn.prepare_cached("SELECT bytes FROM record WHERE account = ?")?;
    let mut rows = find.query([number])?;
    while let Some(row) = rows.next()? {
        let bytes = row.get_ref(0)?.as_blob().unwrap_or_default();
        let record = known.record(bytes).map_err(damaged("record"))?;
        if record.record().account != account {
            return Err(StoreError::damaged(
                "record (it belongs to another account)",
            ));
        }
        heads.insert(record);
    }
    Ok(heads)
}

pub(crate) fn grants(
    conn: &Connection,
    account: Account,
    known: &mut VerifiedCache,
) -> Result<Vec<Verified<SignedGrant>>, StoreError> {
    let mut grants = Vec::new();
    let Some(number) = number(conn, account)? else {
        return Ok(grants);
    };
    let mut find = conn.prepare_cached("SELECT bytes FROM device_grant WHERE account = ?")?;
    let mut rows = find.query([number])?;
    while let Some(row) = rows.next()? {
        let bytes = row.get_ref(0)?.as_blob().unwrap_or_default();
        let grant = verify_grant(bytes, &mut known.grants).map_err(damaged("grant"))?;
        if grant.get().grant.account != account {
            return Err(StoreError::damaged(
                "device authorization (it belongs to another account)",
            ));
        }
        grants.push(grant);
    }
    Ok(grants)
}

/// An account's pinned commitment, or else the one that its stored grants would pin.
pub(crate) fn commitment(
    conn: &Connection,
    account: Account,
    known: &mut VerifiedCache,
) -> Result<Option<Commitment>, StoreError> {
    if let Some(pinned) = commitments::get(conn, account)? {
        return Ok(Some(pinned));
    }
    let heads = heads(conn, account, known)?;
    let own = grants(conn, account, known)?;
    let signed = heads.iter().filter_map(|head| head.get().grant.clone());
    let all = signed.chain(own.iter().map(|grant| grant.get().clone()));
    Ok(commitments::of_grants(all.collect()))
}

impl Reader<'_> {
    /// The newest record of each signer of an account.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] when a record no longer verifies.
    pub fn heads(&self, account: Account) -> Result<Heads, StoreError> {
        heads(self.conn()?, account, &mut self.shared.known())
    }

    /// The record that was last given to [`Writer::put_last_whole`] for an account.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] when it no longer verifies.
    pub fn last_whole(
        &self,
        account: Account,
    ) -> Result<Option<Verified<SignedRecord>>, StoreError> {
        let conn = self.conn()?;
        let mut find = conn.prepare_cached("SELECT bytes FROM last_whole WHERE account = ?")?;
        let bytes = find.query_row([number(conn, account)?], |row| row.get(0));
        let bytes: Option<Vec<u8>> = bytes.optional()?;
        let record = bytes.map(|bytes| self.shared.known().record(&bytes));
        record.transpose().map_err(damaged("record"))
    }

    /// The newest grant of each of an account's devices, even if expired.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] when a grant no longer verifies.
    pub fn grants(&self, account: Account) -> Result<Vec<Verified<SignedGrant>>, StoreError> {
        grants(self.conn()?, account, &mut self.shared.known())
    }

    /// Up to `limit` queued announcements, oldest first.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] when a record no longer verifies.
    pub fn outbox(&self, limit: usize) -> Result<Vec<Outgoing>, StoreError> {
        let mut known = self.shared.known();
        let limit = i64::try_from(limit).unwrap_or(i64::MAX);
        let mut find = self
            .conn()?
            .prepare_cached("SELECT number, record, delta FROM outbox ORDER BY number LIMIT ?")?;
        let mut rows = find.query([limit])?;
        let mut waiting = Vec::new();
        while let Some(row) = rows.next()? {
            let bytes = row.get_ref(1)?.as_blob().unwrap_or_default();
            let record = known.record(bytes).map_err(damaged("record"))?;
            waiting.push(Outgoing {
                number: row.get(0)?,
                record,
                delta: row.get(2)?,
            });
        }
        Ok(waiting)
    }
}

impl Writer<'_> {
    /// The newest record of each signer of an account.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] when a record no longer verifies.
    pub fn heads(&self, account: Account) -> Result<Heads, StoreError> {
        heads(self.conn, account, &mut self.shared.known())
    }

    /// Pins the account's commitment. This must precede the change that replaces its grants.
    fn pin_commitment(
        &self,
        account: Account,
        new: Option<&SignedGrant>,
    ) -> Result<(), StoreError> {
        let stored = commitments::get(self.conn, account)?;
        let old = match stored.clone() {
            None => commitment(self.conn, account, &mut self.shared.known())?,
            stored => stored,
        };
        let pinned = match new {
            Some(grant) => Some(commitments::next(old, grant)),
            None => old,
        };
        match pinned.filter(|pinned| stored.as_ref() != Some(pinned)) {
            Some(pinned) => commitments::put(self.conn, &pinned),
            None => Ok(()),
        }
    }

    /// Removes a signer's record and the account's queued announcements.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn remove_record(&self, account: Account, signer: Account) -> Result<(), StoreError> {
        let number = self.number(account)?;
        let sql = "DELETE FROM record WHERE account = ? AND signer = ?";
        self.conn.execute(sql, params![number, signer.0])?;
        self.conn
            .execute("DELETE FROM outbox WHERE account = ?", [number])?;
        Ok(())
    }

    /// Inserts a record into its account's heads, following [`Heads::insert`].
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_record(&self, record: &Verified<SignedRecord>) -> Result<Insert, StoreError> {
        let account = record.record().account;
        let number = self.number(account)?;
        let mut heads = self.heads(account)?;
        let insert = heads.insert(record.clone());
        if insert == Insert::New {
            self.pin_commitment(account, record.get().grant.as_ref())?;
            recipients::revoke(self.conn, account, heads.epoch())?;
            self.conn
                .execute("DELETE FROM record WHERE account = ?", [number])?;
            let mut put = self
                .conn
                .prepare_cached("INSERT INTO record (account, signer, bytes) VALUES (?, ?, ?)")?;
            let mut known = self.shared.known();
            for head in heads.iter() {
                let bytes = head.get().to_bytes();
                put.execute(params![number, head.signer().0, bytes])?;
                known.stored(&bytes, head);
            }
        }
        Ok(insert)
    }

    /// Retains a stored tree's record even after newer ones arrive, so that others can verify that
    /// tree.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_last_whole(&self, record: &Verified<SignedRecord>) -> Result<(), StoreError> {
        let number = self.number(record.record().account)?;
        let put = "INSERT OR REPLACE INTO last_whole (account, bytes) VALUES (?, ?)";
        let mut put = self.conn.prepare_cached(put)?;
        put.execute(params![number, record.get().to_bytes()])?;
        Ok(())
    }

    /// Queues an announcement. Only an account's newest 64 are retained; peers that miss older ones
    /// fetch the feed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_outgoing(
        &self,
        record: &Verified<SignedRecord>,
        delta: Option<&[u8]>,
    ) -> Result<(), StoreError> {
        let number = self.number(record.record().account)?;
        let mut put = self
            .conn
            .prepare_cached("INSERT INTO outbox (account, record, delta) VALUES (?, ?, ?)")?;
        put.execute(params![number, record.get().to_bytes(), delta])?;
        let mut drop = self.conn.prepare_cached(
            "DELETE FROM outbox WHERE account = ?1 AND number <= (
               SELECT number FROM outbox WHERE account = ?1
               ORDER BY number DESC LIMIT 1 OFFSET ?2)",
        )?;
        drop.execute(params![number, MAX_QUEUED])?;
        Ok(())
    }

    /// Removes a sent announcement from the outbox.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn announced(&self, outgoing: i64) -> Result<(), StoreError> {
        self.conn
            .execute("DELETE FROM outbox WHERE number = ?", [outgoing])?;
        Ok(())
    }

    /// Stores a grant, replacing any other for the same device.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_grant(&self, grant: &Verified<SignedGrant>) -> Result<(), StoreError> {
        let SignedGrant { grant: granted, .. } = grant.get();
        let number = self.number(granted.account)?;
        self.pin_commitment(granted.account, Some(grant.get()))?;
        self.conn.execute(
            "INSERT INTO device_grant (account, device, bytes) VALUES (?1, ?2, ?3)
             ON CONFLICT DO UPDATE SET bytes = ?3",
            params![number, granted.device.0, grant.get().to_bytes()],
        )?;
        recipients::revoke(self.conn, granted.account, granted.epoch)?;
        recipients::changed(self.conn)
    }

    /// Removes a device's grant.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn remove_grant(&self, account: Account, device: Account) -> Result<(), StoreError> {
        let number = self.number(account)?;
        let drop = "DELETE FROM device_grant WHERE account = ? AND device = ?";
        self.conn.execute(drop, params![number, device.0])?;
        Ok(())
    }
}
