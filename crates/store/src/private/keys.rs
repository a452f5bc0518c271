//! Secret keys, device keys, pair keys and audience keys.

use ourspace_e2ee::{
    Key,
    device::DeviceKey,
    message::{AudienceId, AudienceKey},
};
use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{
    error::StoreError,
    tables::{columns::instant, recipients},
};

/// The most devices of one account that keys are sent to.
const MAX_DEVICES: i64 = 16;
/// The most secret keys, and pair keys of one account, that are tried. The newest are.
const MAX_SECRETS: i64 = 8;
const MAX_PAIR_KEYS: i64 = 256;
/// The most audience keys that are stored of one account.
const MAX_AUDIENCE_KEYS: u64 = 50_000;

/// A device that keys can be sent to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recipient {
    /// The account that owns the device.
    pub account: Account,
    /// The device's address.
    pub device: Account,
    /// The epoch of its grant.
    pub epoch: u64,
    /// The end of its grant.
    pub expires: Millis,
    /// When its key was signed.
    pub created: Millis,
    /// The pair key that was sent to it.
    pub pair: Option<Key>,
    /// A hash of the memberships for which it has been sent the audience keys.
    pub shared: Option<[u8; 32]>,
}

/// The key that this device uses for an audience.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SendingKey {
    /// The key.
    pub key: Key,
    /// A hash of the members and devices that it was made for.
    pub recipients: [u8; 32],
    /// The [generation](Private::generation) in which that was last checked.
    pub generation: u64,
    /// When the first of those devices' grants ends.
    pub expires: Millis,
}

fn recipient_of(row: &Row<'_>) -> Result<Recipient, StoreError> {
    Ok(Recipient {
        account: Account(row.get(0)?),
        device: Account(row.get(1)?),
        epoch: uint(row, 2)?,
        expires: uint(row, 3)?,
        created: uint(row, 4)?,
        pair: row.get::<_, Option<_>>(5)?.map(Key),
        shared: row.get(6)?,
    })
}

fn key_of(row: &Row<'_>) -> Result<Key, StoreError> {
    Ok(Key(row.get(0)?))
}

fn audience_key_of(row: &Row<'_>) -> Result<AudienceKey, StoreError> {
    Ok(AudienceKey {
        owner: Account(row.get(0)?),
        key: Key(row.get(1)?),
        audience: AudienceId(row.get(2)?),
        created: uint(row, 3)?,
    })
}

impl Private<'_> {
    /// The newest X-Wing secret keys.
    pub fn secret_keys(&self) -> Result<Vec<Key>, StoreError> {
        let sql = "SELECT secret FROM secret_key ORDER BY rowid DESC LIMIT ?";
        self.all(sql, [MAX_SECRETS], key_of)
    }

    /// The secret key of a device in an epoch.
    pub fn secret_key(&self, device: Account, epoch: u64) -> Result<Option<Key>, StoreError> {
        let sql = "SELECT secret FROM secret_key WHERE device = ? AND epoch = ?";
        self.one(sql, params![device.0, instant(epoch)?], key_of)
    }

    /// The first epoch in which a device had a secret key.
    pub fn first_key_epoch(&self, device: Account) -> Result<Option<u64>, StoreError> {
        self.one(
            "SELECT epoch FROM secret_key WHERE device = ? ORDER BY epoch LIMIT 1",
            [device.0],
            |row| uint(row, 0),
        )
    }

    /// Stores a new secret key. The pair keys and sending keys in use are dropped, because a revoked
    /// device may have been restored from this data directory, or the other way round.
    pub fn put_secret_key(
        &self,
        device: Account,
        epoch: u64,
        secret: &Key,
    ) -> Result<(), StoreError> {
        let sql = "INSERT INTO secret_key VALUES (?, ?, ?)";
        self.execute(sql, params![device.0, instant(epoch)?, secret.0])?;
        self.execute("UPDATE device_key SET pair = NULL", [])?;
        self.execute("DELETE FROM sending_key", []).map(drop)
    }

    /// The known devices of all accounts, by account and address.
    pub fn recipients(&self) -> Result<Vec<Recipient>, StoreError> {
        let sql = "SELECT address, device, epoch, expires, created, pair, shared FROM device_key
                   ORDER BY address, device";
        self.all(sql, [], recipient_of)
    }

    /// The known devices of one account.
    pub fn recipients_of(&self, account: Account) -> Result<Vec<Recipient>, StoreError> {
        let sql = "SELECT address, device, epoch, expires, created, pair, shared FROM device_key
                   WHERE address = ? ORDER BY device";
        self.all(sql, [account.0], recipient_of)
    }

    /// The public key of a device.
    pub fn public_key(&self, of: &Recipient) -> Result<Vec<u8>, StoreError> {
        let sql = "SELECT public FROM device_key WHERE address = ? AND device = ?";
        let key = self.one(sql, [of.account.0, of.device.0], |row| Ok(row.get(0)?))?;
        key.ok_or_else(|| StoreError::damaged("device key"))
    }

    /// Stores a device key, unless it is of an ended epoch or the device has a later one.
    pub fn put_device_key(&self, key: &DeviceKey) -> Result<(), StoreError> {
        let known = self.recipients_of(key.account)?;
        let supersedes = |old: &Recipient| {
            old.epoch > key.epoch
                || (old.device, old.epoch) == (key.device, key.epoch) && old.created >= key.created
        };
        if self.heads(key.account)?.epoch() > key.epoch || known.iter().any(supersedes) {
            return Ok(());
        }
        recipients::revoke(self.view.conn, key.account, key.epoch)?;
        let epoch = instant(key.epoch)?;
        let expires = instant(key.expires)?;
        // A renewal keeps the key, so what was sent to it need not be sent again.
        self.execute(
            "INSERT INTO device_key VALUES (?1, ?2, ?3, ?4, ?5, NULL, NULL, ?6) ON CONFLICT DO UPDATE
             SET pair = iif(public = ?6, pair, NULL), shared = iif(public = ?6, shared, NULL),
                 epoch = ?3, expires = ?4, created = ?5, public = ?6",
            params![
                key.account.0,
                key.device.0,
                epoch,
                expires,
                instant(key.created)?,
                key.public
            ],
        )?;
        self.execute(
            "DELETE FROM device_key WHERE rowid IN (SELECT rowid FROM device_key WHERE address = ?
               ORDER BY expires DESC LIMIT -1 OFFSET ?)",
            params![key.account.0, MAX_DEVICES],
        )?;
        recipients::changed(self.view.conn)
    }

    /// Stores what has been sent to a device.
    pub fn update_recipient(&self, one: &Recipient) -> Result<(), StoreError> {
        let pair = one.pair.as_ref().map(|key| key.0);
        self.execute(
            "UPDATE device_key SET pair = ?, shared = ? WHERE address = ? AND device = ?",
            params![pair, one.shared, one.account.0, one.device.0],
        )
        .map(drop)
    }

    /// The pair keys that were received from an account, newest first.
    pub fn pair_keys(&self, account: Account) -> Result<Vec<Key>, StoreError> {
        let sql = "SELECT key FROM pair_key WHERE address = ? ORDER BY rowid DESC LIMIT ?";
        self.all(sql, params![account.0, MAX_PAIR_KEYS], key_of)
    }

    /// Stores a received pair key. True if it is new.
    pub fn put_pair_key(&self, account: Account, key: &Key) -> Result<bool, StoreError> {
        let sql = "INSERT OR IGNORE INTO pair_key VALUES (?, ?)";
        Ok(self.execute(sql, params![account.0, key.0])? > 0)
    }

    /// The audience keys of an account, newest first.
    pub fn audience_keys(&self, account: Account) -> Result<Vec<AudienceKey>, StoreError> {
        let sql = "SELECT * FROM audience_key WHERE address = ? ORDER BY created DESC";
        self.all(sql, [account.0], audience_key_of)
    }

    /// An account's newest feed token.
    pub fn feed_token(&self, account: Account) -> Result<Option<AudienceKey>, StoreError> {
        let sql = "SELECT * FROM audience_key WHERE address = ? AND audience = ? ORDER BY created DESC, key LIMIT 1";
        self.one(
            sql,
            params![account.0, AudienceId::TOKEN.0],
            audience_key_of,
        )
    }

    /// The audience keys of all accounts.
    pub fn all_audience_keys(&self) -> Result<Vec<AudienceKey>, StoreError> {
        self.all("SELECT * FROM audience_key", [], audience_key_of)
    }

    /// Stores an audience key. True if it is new.
    pub fn put_audience_key(&self, one: &AudienceKey) -> Result<bool, StoreError> {
        let sql = "INSERT OR IGNORE INTO audience_key SELECT ?1, ?2, ?3, ?4
                   WHERE (SELECT count(*) FROM audience_key WHERE address = ?1) < ?5";
        let created = instant(one.created)?;
        let limit = instant(MAX_AUDIENCE_KEYS)?;
        let values = params![one.owner.0, one.key.0, one.audience.0, created, limit];
        Ok(self.execute(sql, values)? > 0)
    }

    /// The key that this device last used for an audience.
    pub fn sending_key(&self, audience: AudienceId) -> Result<Option<SendingKey>, StoreError> {
        let sql = "SELECT key, recipients, generation, expires FROM sending_key WHERE audience = ?";
        self.one(sql, [audience.0], |row| {
            Ok(SendingKey {
                key: key_of(row)?,
                recipients: row.get(1)?,
                generation: uint(row, 2)?,
                expires: uint(row, 3)?,
            })
        })
    }

    /// Stores the key that this device uses for an audience.
    pub fn put_sending_key(
        &self,
        audience: AudienceId,
        one: &SendingKey,
    ) -> Result<(), StoreError> {
        let generation = instant(one.generation)?;
        let expires = instant(one.expires)?;
        self.execute(
            "INSERT OR REPLACE INTO sending_key VALUES (?, ?, ?, ?, ?)",
            params![audience.0, one.key.0, one.recipients, generation, expires],
        )
        .map(drop)
    }
}
