//! Memberships, groups and the statuses that friends have sent.

use ourspace_e2ee::message::{AudienceId, Group, Membership, Status};
use ourspace_protocol::account::Account;
use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{
    error::StoreError,
    tables::{carriers::CarrierState, columns::instant, recipients},
};

fn membership_of(row: &Row<'_>) -> Result<Membership, StoreError> {
    let (devices, _) = row.get_ref(7)?.as_blob().unwrap_or_default().as_chunks();
    Ok(Membership {
        audience: AudienceId(row.get(0)?),
        account: Account(row.get(1)?),
        active: row.get(2)?,
        history: row.get(3)?,
        since: uint(row, 4)?,
        changed: uint(row, 5)?,
        ended: uint(row, 6)?,
        devices: devices.iter().copied().map(Account).collect(),
    })
}

fn status_of(row: &Row<'_>) -> Result<Status, StoreError> {
    Ok(Status {
        account: Account(row.get(0)?),
        since: uint(row, 1)?,
        ack: uint(row, 2)?,
        active: row.get(3)?,
    })
}

impl Private<'_> {
    /// All memberships, including ended ones.
    pub fn memberships(&self) -> Result<Vec<Membership>, StoreError> {
        self.all("SELECT * FROM membership", [], membership_of)
    }

    /// One membership.
    pub fn membership(
        &self,
        account: Account,
        audience: AudienceId,
    ) -> Result<Option<Membership>, StoreError> {
        let sql = "SELECT * FROM membership WHERE address = ? AND audience = ?";
        self.one(sql, params![account.0, audience.0], membership_of)
    }

    /// The accounts that the user has added as friends, whether or not they have accepted.
    pub fn added_friends(&self) -> Result<Vec<Account>, StoreError> {
        let sql = "SELECT address FROM membership WHERE audience = ? AND active";
        self.all(sql, [AudienceId::FRIENDS.0], |row| Ok(Account(row.get(0)?)))
    }

    /// Whether the user has added an account as a friend.
    pub fn is_added_friend(&self, account: Account) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM membership WHERE address = ? AND audience = ? AND active";
        self.exists(sql, params![account.0, AudienceId::FRIENDS.0])
    }

    /// Stores a membership. The member's carriers are processed from now on.
    pub fn put_membership(&self, one: &Membership) -> Result<(), StoreError> {
        let devices: Vec<u8> = one.devices.iter().flat_map(|device| device.0).collect();
        self.execute(
            "INSERT OR REPLACE INTO membership VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
            params![
                one.audience.0,
                one.account.0,
                one.active,
                one.history,
                instant(one.since)?,
                instant(one.changed)?,
                instant(one.ended)?,
                devices
            ],
        )?;
        self.requeue(one.account, CarrierState::Ignored)?;
        recipients::changed(self.view.conn)
    }

    /// All statuses.
    pub fn statuses(&self) -> Result<Vec<Status>, StoreError> {
        self.all("SELECT * FROM friend_status", [], status_of)
    }

    /// The latest status from an account.
    pub fn status(&self, account: Account) -> Result<Option<Status>, StoreError> {
        self.one(
            "SELECT * FROM friend_status WHERE address = ?",
            [account.0],
            status_of,
        )
    }

    /// Stores a status.
    pub fn put_status(&self, one: &Status) -> Result<(), StoreError> {
        self.execute(
            "INSERT OR REPLACE INTO friend_status VALUES (?, ?, ?, ?)",
            params![
                one.account.0,
                instant(one.since)?,
                instant(one.ack)?,
                one.active
            ],
        )?;
        recipients::changed(self.view.conn)
    }

    /// The number of statuses from accounts that the user has never added or declined.
    pub fn count_strangers(&self) -> Result<u64, StoreError> {
        let sql = "SELECT count(*) FROM friend_status WHERE active
                   AND NOT EXISTS (SELECT 1 FROM membership WHERE address = friend_status.address)";
        Ok(self.one(sql, [], |row| uint(row, 0))?.unwrap_or(0))
    }

    /// All groups, including deleted ones, oldest first.
    pub fn groups(&self) -> Result<Vec<Group>, StoreError> {
        self.all(
            "SELECT * FROM friend_group ORDER BY changed, id",
            [],
            |row| {
                Ok(Group {
                    id: AudienceId(row.get(0)?),
                    name: row.get(1)?,
                    deleted: row.get(2)?,
                    changed: uint(row, 3)?,
                })
            },
        )
    }

    /// Stores a group.
    pub fn put_group(&self, one: &Group) -> Result<(), StoreError> {
        self.execute(
            "INSERT OR REPLACE INTO friend_group VALUES (?, ?, ?, ?)",
            params![one.id.0, one.name, one.deleted, instant(one.changed)?],
        )
        .map(drop)
    }
}
