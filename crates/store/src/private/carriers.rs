//! Queries on the index of carriers.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    carrier::{self, Detached},
    feed::model::{Item, ItemId, ItemKey},
};
use rusqlite::params;

use super::{Private, uint};
use crate::{
    db::writer::number,
    error::StoreError,
    social::notices::most,
    tables::{
        carriers::CarrierState,
        columns::{instant, key_at},
    },
};

impl Private<'_> {
    /// The oldest carriers in a state, as their feed's account and their ID.
    pub fn carriers(&self, state: CarrierState, limit: usize) -> Result<Vec<PostId>, StoreError> {
        let sql = "SELECT address, id FROM carrier WHERE state = ? ORDER BY date LIMIT ?";
        self.all(sql, params![state as i64, most(limit)], |row| {
            Ok((Account(row.get(0)?), ItemId(row.get(1)?)))
        })
    }

    /// The number of carriers in a state.
    pub fn count_carriers(&self, state: CarrierState) -> Result<u64, StoreError> {
        let sql = "SELECT count(*) FROM carrier WHERE state = ?";
        Ok(self
            .one(sql, [state as i64], |row| uint(row, 0))?
            .unwrap_or(0))
    }

    /// Whether a feed has a carrier in a state.
    pub fn has_carrier(&self, account: Account, state: CarrierState) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM carrier WHERE address = ? AND state = ?";
        self.exists(sql, params![account.0, state as i64])
    }

    /// A feed's carriers in a state, newest first.
    pub fn carriers_of(
        &self,
        account: Account,
        state: CarrierState,
    ) -> Result<Vec<ItemId>, StoreError> {
        let sql = "SELECT id FROM carrier WHERE address = ? AND state = ? ORDER BY date DESC";
        self.all(sql, params![account.0, state as i64], |row| {
            Ok(ItemId(row.get(0)?))
        })
    }

    /// The number of carriers in a feed.
    pub fn carriers_in(&self, account: Account) -> Result<u64, StoreError> {
        let sql = "SELECT count(*) FROM carrier WHERE address = ?";
        Ok(self.one(sql, [account.0], |row| uint(row, 0))?.unwrap_or(0))
    }

    /// A carrier, unless it was deleted.
    pub fn carrier(&self, (account, id): PostId) -> Result<Option<Item>, StoreError> {
        let Some(number) = number(self.view.conn, account)? else {
            return Ok(None);
        };
        let item = self.view.newest(number, id)?.map(|newest| newest.item);
        Ok(item.filter(carrier::is_carrier))
    }

    /// Sets the state of a carrier, or with `None` forgets a deleted one.
    pub fn set_state(
        &self,
        (account, id): PostId,
        state: Option<CarrierState>,
    ) -> Result<(), StoreError> {
        match state {
            Some(state) => self.execute(
                "UPDATE carrier SET state = ? WHERE address = ? AND id = ?",
                params![state as i64, account.0, id.0],
            ),
            None => self.execute(
                "DELETE FROM carrier WHERE address = ? AND id = ?",
                params![account.0, id.0],
            ),
        }
        .map(drop)
    }

    /// Queues a feed's carriers in a state again.
    pub fn requeue(&self, account: Account, state: CarrierState) -> Result<(), StoreError> {
        let sql = "UPDATE carrier SET state = ? WHERE address = ? AND state = ?";
        self.execute(
            sql,
            params![CarrierState::Due as i64, account.0, state as i64],
        )
        .map(drop)
    }

    /// A feed's carriers that list files, newest first, each with those files.
    pub fn detached_files(
        &self,
        account: Account,
        before: Option<ItemKey>,
        limit: usize,
    ) -> Result<Vec<(ItemKey, Vec<Detached>)>, StoreError> {
        let sql = "SELECT date, id FROM carrier INDEXED BY carrier_files
                   WHERE address = ?1 AND has_files AND (date, id) < (?2, ?3)
                   ORDER BY date DESC, id DESC LIMIT ?4";
        let (date, id) = match before {
            Some(key) => (instant(key.date)?, key.id.0),
            None => (i64::MAX, [0; 10]),
        };
        self.all(sql, params![account.0, date, id, most(limit)], |row| {
            let key = key_at(row, 0)?;
            let item = self.carrier((account, key.id))?;
            Ok((key, item.as_ref().map(carrier::files).unwrap_or_default()))
        })
    }
}
