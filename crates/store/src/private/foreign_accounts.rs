//! The user's accounts on other networks, and the people there.

use ourspace_protocol::{
    account::Account,
    feed::model::canonical,
    foreign::{Network, PersonRef},
    seams::social::Version,
    time::Millis,
};
use rusqlite::params;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{Private, json, uint};
use crate::{db::blob_refs::int, error::StoreError};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ForeignFollow {
    /// The connected account follows them.
    Connected,
    /// This device polls their posts.
    Quiet,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ForeignPerson {
    pub reference: PersonRef,
    pub follow: Option<ForeignFollow>,
    /// When the user last followed them on this device.
    pub followed_at: Millis,
    /// The name by which the user looked them up.
    pub alias: Option<String>,
    /// Their servers, if the user allowed those to be on a private network.
    pub trusted: Vec<String>,
    /// The OurSpace account that their bio names.
    pub claim: Option<Account>,
    /// Whether that account's profile linked back when it was last fetched.
    pub verified: bool,
    /// When their posts or their claim are checked next.
    pub due: Option<Millis>,
    pub error: Option<String>,
}

impl Private<'_> {
    pub fn connections<T: DeserializeOwned>(&self) -> Result<Vec<T>, StoreError> {
        self.all("SELECT data FROM connection ORDER BY address", [], |row| {
            json(row, 0)
        })
    }

    pub fn is_connection(&self, account: Account) -> Result<bool, StoreError> {
        self.exists("SELECT 1 FROM connection WHERE address = ?", [account.0])
    }

    pub fn put_connection(
        &self,
        account: Account,
        data: &impl Serialize,
    ) -> Result<(), StoreError> {
        let sql = "INSERT INTO connection VALUES (?1, ?2) ON CONFLICT DO UPDATE SET data = ?2 WHERE data <> ?2";
        self.execute(sql, params![account.0, canonical(data)])
            .map(drop)
    }

    /// The kept versions of a replaceable event, in the order in which relays prefer them (NIP-01).
    pub fn nostr_versions(&self, author: &str, kind: u32) -> Result<Vec<Version>, StoreError> {
        let sql = "SELECT id, date, entries, is_own, event FROM nostr_version
                   WHERE author = ? AND kind = ? ORDER BY date DESC, id";
        self.all(sql, params![author, kind], |row| {
            Ok(Version {
                id: row.get(0)?,
                kind,
                date: uint(row, 1)?,
                entries: row.get(2)?,
                is_own: row.get(3)?,
                event: row.get(4)?,
            })
        })
    }

    /// Adds a version. The newest 20 and the largest 5 of its kind are kept.
    pub fn put_nostr_version(&self, author: &str, version: &Version) -> Result<(), StoreError> {
        let Version {
            id,
            kind,
            date,
            entries,
            is_own,
            event,
        } = version;
        let insert = "INSERT INTO nostr_version VALUES (?, ?, ?, ?, ?, ?, ?)
                      ON CONFLICT DO UPDATE SET is_own = 1 WHERE excluded.is_own";
        self.execute(
            insert,
            params![id, author, kind, int(*date), entries, is_own, event],
        )?;
        let trim = "WITH kept AS (SELECT id, date, entries FROM nostr_version WHERE author = ? AND kind = ?)
                    DELETE FROM nostr_version WHERE id IN (SELECT id FROM kept ORDER BY date DESC LIMIT -1 OFFSET 20)
                    AND id NOT IN (SELECT id FROM kept ORDER BY entries DESC, date DESC LIMIT 5)";
        self.execute(trim, params![author, kind]).map(drop)
    }

    pub fn foreign_person(&self, account: Account) -> Result<Option<ForeignPerson>, StoreError> {
        self.one(
            "SELECT data FROM foreign_person WHERE address = ?",
            [account.0],
            |row| json(row, 0),
        )
    }

    pub fn foreign_follows(&self) -> Result<Vec<(Account, ForeignPerson)>, StoreError> {
        self.all(
            "SELECT address, data FROM foreign_person WHERE followed",
            [],
            |row| Ok((Account(row.get(0)?), json(row, 1)?)),
        )
    }

    /// The person of a network who is due first.
    pub fn next_foreign_person(
        &self,
        network: Network,
    ) -> Result<Option<(Account, ForeignPerson)>, StoreError> {
        let sql = "SELECT address, data FROM foreign_person
                   WHERE due IS NOT NULL AND substr(address, 1, 8) = ? ORDER BY due LIMIT 1";
        self.one(sql, [network.prefix()], |row| {
            Ok((Account(row.get(0)?), json(row, 1)?))
        })
    }

    pub fn put_foreign_person(
        &self,
        account: Account,
        person: &ForeignPerson,
    ) -> Result<(), StoreError> {
        let sql = "INSERT INTO foreign_person VALUES (?1, ?2, ?3, ?4)
                   ON CONFLICT DO UPDATE SET followed = ?2, due = ?3, data = ?4 WHERE data <> ?4";
        self.execute(
            sql,
            params![
                account.0,
                person.follow.is_some(),
                person.due.map(int),
                canonical(person)
            ],
        )
        .map(drop)
    }

    /// People of whom nothing is followed or cached, apart from the `spare` newest.
    pub fn unused_foreign_people(&self, spare: u32) -> Result<Vec<Account>, StoreError> {
        let sql = "SELECT address FROM foreign_person WHERE NOT followed
                     AND address NOT IN (SELECT address FROM foreign_post)
                     AND address NOT IN (SELECT address FROM connection)
                     AND address NOT IN (SELECT sender FROM private_notice)
                   ORDER BY rowid DESC LIMIT -1 OFFSET ?";
        self.all(sql, [spare], |row| Ok(Account(row.get(0)?)))
    }

    pub(crate) fn forget_foreign_person(&self, account: Account) -> Result<(), StoreError> {
        if Network::of(account).is_some() {
            for table in [
                "foreign_person",
                "foreign_post",
                "foreign_id",
                "foreign_media",
            ] {
                self.execute(
                    &format!("DELETE FROM {table} WHERE address = ?"),
                    [account.0],
                )?;
            }
        }
        Ok(())
    }
}
