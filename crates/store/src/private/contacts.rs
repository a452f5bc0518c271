//! Contacts, and the Tox IDs of their devices.

use ourspace_e2ee::device::ToxDevice;
use ourspace_protocol::{
    account::Account,
    time::Millis,
    tox::{Peer, ToxId},
};
use rusqlite::{Row, params};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Private, uint};
use crate::{
    error::StoreError,
    tables::{carriers::CarrierState, columns::instant, recipients},
};

/// The most Tox IDs of one account.
const MAX_DEVICES: i64 = 16;

/// The reason that a peer is a contact, or is none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ContactState {
    /// A former mutual follow or friend.
    Inactive = 0,
    /// They have sent a request.
    Incoming = 1,
    /// A mutual follow or a friend.
    Mutual = 2,
    /// The user added or accepted them.
    Added = 3,
    /// The user removed or declined them. Their requests are ignored.
    Removed = 4,
}

impl ContactState {
    /// Whether messages are exchanged.
    #[must_use]
    pub fn is_active(self) -> bool {
        matches!(self, Self::Mutual | Self::Added)
    }
}

/// A peer that the user has or had a conversation with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contact {
    /// The peer.
    pub peer: Peer,
    /// Its state.
    pub state: ContactState,
    /// The name that its Tox client gives.
    pub name: String,
    /// The text of its request.
    pub note: String,
    /// The ID to send a request to, if the user entered one.
    pub tox_id: Option<ToxId>,
    /// Whether it has connected since it was added, so that it needs no request.
    pub confirmed: bool,
    /// When it was first stored.
    pub since: Millis,
    /// The number of the last message that the user has seen.
    pub read: i64,
}

impl Contact {
    /// An inactive contact.
    #[must_use]
    pub fn new(peer: Peer, since: Millis) -> Self {
        Self {
            peer,
            state: ContactState::Inactive,
            name: String::new(),
            note: String::new(),
            tox_id: None,
            confirmed: false,
            since,
            read: 0,
        }
    }
}

fn contact_of(private: &Private<'_>, row: &Row<'_>) -> Result<Contact, StoreError> {
    use ContactState::{Added, Inactive, Incoming, Mutual, Removed};
    let state: i64 = row.get(1)?;
    let mut states = [Incoming, Mutual, Added, Removed].into_iter();
    Ok(Contact {
        peer: private.peer_at(row, 0)?,
        state: states.find(|one| *one as i64 == state).unwrap_or(Inactive),
        name: row.get(2)?,
        note: row.get(3)?,
        tox_id: ToxId::from_bytes(row.get_ref(4)?.as_blob().unwrap_or_default()).ok(),
        confirmed: row.get(5)?,
        since: uint(row, 6)?,
        read: row.get(7)?,
    })
}

fn device_of(row: &Row<'_>) -> Result<ToxDevice, StoreError> {
    let id = ToxId::from_bytes(row.get_ref(5)?.as_blob().unwrap_or_default());
    Ok(ToxDevice {
        account: Account(row.get(0)?),
        device: Account(row.get(1)?),
        epoch: uint(row, 2)?,
        expires: uint(row, 3)?,
        created: uint(row, 4)?,
        id: id.map_err(|_| StoreError::damaged("Tox ID"))?,
    })
}

impl Private<'_> {
    /// Turns a parsed or stored peer into [`Peer::Group`] if it is a group's ID.
    pub fn resolve(&self, peer: Peer) -> Result<Peer, StoreError> {
        let sql = "SELECT 1 FROM chat WHERE id = ?";
        Ok(match peer {
            Peer::Tox(key) if self.exists(sql, [key.0])? => Peer::Group(key.0),
            peer => peer,
        })
    }

    pub(super) fn peer_at(&self, row: &Row<'_>, column: usize) -> Result<Peer, StoreError> {
        let bytes = row.get_ref(column)?.as_blob().unwrap_or_default();
        self.resolve(Peer::from_bytes(bytes).ok_or_else(|| StoreError::damaged("contact"))?)
    }

    /// All contacts.
    pub fn contacts(&self) -> Result<Vec<Contact>, StoreError> {
        self.all("SELECT * FROM contact", [], |row| contact_of(self, row))
    }

    /// One contact.
    pub fn contact(&self, peer: Peer) -> Result<Option<Contact>, StoreError> {
        self.one(
            "SELECT * FROM contact WHERE peer = ?",
            [peer.as_bytes()],
            |row| contact_of(self, row),
        )
    }

    /// Whether messages are exchanged with a peer.
    pub fn is_contact(&self, peer: Peer) -> Result<bool, StoreError> {
        Ok(self.contact(peer)?.is_some_and(|one| one.state.is_active()))
    }

    /// The number of contacts in a state.
    pub fn count_contacts(&self, state: ContactState) -> Result<u64, StoreError> {
        let sql = "SELECT count(*) FROM contact WHERE state = ?";
        Ok(self
            .one(sql, [state as i64], |row| uint(row, 0))?
            .unwrap_or(0))
    }

    /// Stores a contact. An account's carriers are processed while it is active.
    pub fn put_contact(&self, one: &Contact) -> Result<(), StoreError> {
        let old = self.contact(one.peer)?;
        let id = one.tox_id.map(|id| *id.as_bytes());
        let since = instant(one.since)?;
        self.execute(
            "INSERT OR REPLACE INTO contact VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
            params![
                one.peer.as_bytes(),
                one.state as i64,
                one.name,
                one.note,
                id,
                one.confirmed,
                since,
                one.read
            ],
        )?;
        if old.is_some_and(|old| {
            (old.state, old.tox_id, old.confirmed) == (one.state, one.tox_id, one.confirmed)
        }) {
            return Ok(());
        }
        if let Some(account) = one.peer.account().filter(|_| one.state.is_active()) {
            self.requeue(account, CarrierState::Ignored)?;
        }
        recipients::changed(self.view.conn)
    }

    /// The accounts that the user follows publicly, and that follow the user.
    pub fn mutual_follows(&self, own: Account) -> Result<Vec<Account>, StoreError> {
        let sql = "SELECT address FROM edge CROSS JOIN follow ON follow.account = follower
                   CROSS JOIN account ON number = follower WHERE followee = ? AND quiet = 0";
        self.all(sql, [own.0], |row| Ok(Account(row.get(0)?)))
    }

    /// The Tox IDs of all known devices.
    pub fn tox_devices(&self) -> Result<Vec<ToxDevice>, StoreError> {
        self.all("SELECT * FROM tox_device", [], device_of)
    }

    /// The Tox IDs of one account.
    pub fn tox_devices_of(&self, account: Account) -> Result<Vec<ToxDevice>, StoreError> {
        self.all(
            "SELECT * FROM tox_device WHERE address = ?",
            [account.0],
            device_of,
        )
    }

    /// Stores a Tox ID. False if it is of an ended epoch.
    pub fn put_tox_device(&self, one: &ToxDevice) -> Result<bool, StoreError> {
        let account = one.account;
        let known = self.tox_devices_of(one.account)?;
        let keys = self
            .recipients_of(account)?
            .into_iter()
            .map(|key| key.epoch);
        let mut epochs = keys.chain(known.iter().map(|old| old.epoch));
        if self.heads(account)?.epoch() > one.epoch || epochs.any(|epoch| epoch > one.epoch) {
            return Ok(false);
        }
        if known.iter().any(|old| {
            (old.device, old.epoch) == (one.device, one.epoch) && old.created >= one.created
        }) {
            return Ok(true);
        }
        recipients::revoke(self.view.conn, account, one.epoch)?;
        let epoch = instant(one.epoch)?;
        let expires = instant(one.expires)?;
        let created = instant(one.created)?;
        self.execute(
            "INSERT OR REPLACE INTO tox_device VALUES (?, ?, ?, ?, ?, ?)",
            params![
                account.0,
                one.device.0,
                epoch,
                expires,
                created,
                one.id.as_bytes()
            ],
        )?;
        self.execute(
            "DELETE FROM tox_device WHERE rowid IN
               (SELECT rowid FROM tox_device WHERE address = ? ORDER BY expires DESC LIMIT -1 OFFSET ?)",
            params![account.0, MAX_DEVICES],
        )?;
        recipients::changed(self.view.conn).map(|()| true)
    }

    /// An account's unexpired devices that have published an encryption key or a Tox ID.
    pub fn chat_devices(&self, account: Account, now: Millis) -> Result<Vec<Account>, StoreError> {
        let sql =
            "SELECT device FROM device_key WHERE address = ?1 AND expires >= ?2 AND device <> ?1
                   UNION SELECT device FROM tox_device WHERE address = ?1 AND expires >= ?2";
        self.all(sql, params![account.0, instant(now)?], |row| {
            Ok(Account(row.get(0)?))
        })
    }
}
