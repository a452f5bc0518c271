//! The state of contact discovery: keys to derive and look up, claims found, entries to withdraw.

use ourspace_e2ee::Key;
use ourspace_protocol::{account::Account, contact::DhtKey, time::Millis};
use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{error::StoreError, social::notices::most, tables::columns::instant};

/// The topics that the identifiers call for. `?1` says whether public entries are searched for.
const WANTED: &str = "
    WITH book AS (SELECT identifier FROM address_book EXCEPT SELECT identifier FROM own_identifier)
    SELECT own.identifier, book.identifier FROM own_identifier AS own, book
    UNION ALL SELECT identifier, '' FROM own_identifier WHERE anyone
    UNION ALL SELECT '', identifier FROM book WHERE ?1";

/// A contact key and its schedule.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct ContactTopic {
    /// The user's identifier; empty if nothing is published.
    pub own: String,
    /// The contact's identifier; empty for the user's public entry.
    pub other: String,
    /// The slow hash, once it is computed.
    pub key: Option<Key>,
    /// The date of the newest entry that was signed; 0 if none was.
    pub issued: Millis,
    /// Whether another node has stored the entry.
    pub held: bool,
    /// Whether the current search has yet to look it up.
    pub pending: bool,
    /// The time of its next lookup.
    pub due: Millis,
}

/// The newest entry of an owner that has claimed a contact's identifier.
#[derive(Clone, PartialEq, Eq)]
pub struct ContactClaim {
    /// See [`ContactTopic::own`].
    pub own: String,
    /// The identifier that is claimed.
    pub other: String,
    /// The entry's owner.
    pub owner: Account,
    /// The entry's date.
    pub issued: Millis,
    /// The account that claims it; `None` after a withdrawal.
    pub account: Option<Account>,
}

redacted_debug!(ContactTopic, ContactClaim);

/// An entry of the user that is to be overwritten.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Withdrawal {
    /// The secret key that signed it.
    pub owner: Key,
    /// Its key in the DHT.
    pub location: DhtKey,
    /// The date of the entry that overwrites it.
    pub issued: Millis,
    /// Whether another node has stored that one.
    pub held: bool,
    /// When it is sent next.
    pub due: Millis,
}

/// Counts of the work of contact discovery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ContactProgress {
    /// All topics.
    pub topics: u64,
    /// Topics that the current search has yet to look up.
    pub pending: u64,
    /// The user's entries that no other node has stored.
    pub unpublished: u64,
    /// Withdrawals that no other node has stored.
    pub withdrawing: u64,
}

fn topic_of(row: &Row<'_>) -> Result<ContactTopic, StoreError> {
    Ok(ContactTopic {
        own: row.get(0)?,
        other: row.get(1)?,
        key: row.get::<_, Option<_>>(2)?.map(Key),
        issued: uint(row, 3)?,
        held: row.get(4)?,
        pending: row.get(5)?,
        due: uint(row, 6)?,
    })
}

fn claim_of(row: &Row<'_>) -> Result<ContactClaim, StoreError> {
    Ok(ContactClaim {
        own: row.get(0)?,
        other: row.get(1)?,
        owner: Account(row.get(2)?),
        issued: uint(row, 3)?,
        account: row.get::<_, Option<_>>(4)?.map(Account),
    })
}

fn withdrawal_of(row: &Row<'_>) -> Result<Withdrawal, StoreError> {
    Ok(Withdrawal {
        owner: Key(row.get(0)?),
        location: row.get(1)?,
        issued: uint(row, 2)?,
        held: row.get(3)?,
        due: uint(row, 4)?,
    })
}

impl Private<'_> {
    /// Adds the topics that the identifiers call for, and deletes and returns the others.
    pub fn sync_contact_topics(&self, searching: bool) -> Result<Vec<ContactTopic>, StoreError> {
        self.execute(
            &format!("INSERT OR IGNORE INTO contact_topic (own, other) {WANTED}"),
            [searching],
        )?;
        let sql = "DELETE FROM contact_topic WHERE NOT (
                     (own = '' AND ?1 OR own IN (SELECT identifier FROM own_identifier WHERE anyone OR other <> ''))
                     AND (other = '' OR other IN (SELECT identifier FROM address_book)
                                        AND other NOT IN (SELECT identifier FROM own_identifier)))
                   RETURNING *";
        self.all(sql, [searching], topic_of)
    }

    /// Makes every topic due and pending.
    pub fn restart_contact_search(&self) -> Result<(), StoreError> {
        self.execute("UPDATE contact_topic SET pending = 1, due = 0", [])
            .map(drop)
    }

    /// A topic.
    pub fn contact_topic(
        &self,
        own: &str,
        other: &str,
    ) -> Result<Option<ContactTopic>, StoreError> {
        self.one(
            "SELECT * FROM contact_topic WHERE own = ? AND other = ?",
            [own, other],
            topic_of,
        )
    }

    /// Changes a topic, unless it has been deleted.
    pub fn update_contact_topic(&self, topic: &ContactTopic) -> Result<(), StoreError> {
        let key = topic.key.as_ref();
        let issued = instant(topic.issued)?;
        let due = instant(topic.due)?;
        self.execute(
            "UPDATE contact_topic SET key = ?, issued = ?, held = ?, pending = ?, due = ?
             WHERE own = ? AND other = ?",
            params![
                key.map(|key| key.0),
                issued,
                topic.held,
                topic.pending,
                due,
                topic.own,
                topic.other
            ],
        )
        .map(drop)
    }

    /// The next topic without a key. Those that publish come first.
    pub fn unhashed_contact_topic(&self) -> Result<Option<ContactTopic>, StoreError> {
        let sql = "SELECT * FROM contact_topic WHERE key IS NULL ORDER BY own = '', other LIMIT 1";
        self.one(sql, [], topic_of)
    }

    /// The topics with a key that are due, the most overdue first.
    pub fn due_contact_topics(
        &self,
        now: Millis,
        limit: usize,
    ) -> Result<Vec<ContactTopic>, StoreError> {
        let sql =
            "SELECT * FROM contact_topic WHERE key IS NOT NULL AND due <= ? ORDER BY due LIMIT ?";
        self.all(sql, [instant(now)?, most(limit)], topic_of)
    }

    /// The counts of remaining work.
    pub fn contact_progress(&self) -> Result<ContactProgress, StoreError> {
        let sql = "SELECT count(*), count(*) FILTER (WHERE pending),
                     count(*) FILTER (WHERE own <> '' AND NOT held),
                     (SELECT count(*) FROM contact_withdrawal WHERE NOT held)
                   FROM contact_topic";
        let progress = self.one(sql, [], |row| {
            Ok(ContactProgress {
                topics: uint(row, 0)?,
                pending: uint(row, 1)?,
                unpublished: uint(row, 2)?,
                withdrawing: uint(row, 3)?,
            })
        })?;
        Ok(progress.unwrap_or_default())
    }

    /// The claims under a topic.
    pub fn claims_of_topic(&self, topic: &ContactTopic) -> Result<Vec<ContactClaim>, StoreError> {
        let sql = "SELECT * FROM contact_claim WHERE own = ? AND other = ?";
        self.all(sql, [&topic.own, &topic.other], claim_of)
    }

    /// Replaces the claims under a topic.
    pub fn put_claims(
        &self,
        topic: &ContactTopic,
        claims: &[ContactClaim],
    ) -> Result<(), StoreError> {
        let own = &topic.own;
        let other = &topic.other;
        self.execute(
            "DELETE FROM contact_claim WHERE own = ? AND other = ?",
            [own, other],
        )?;
        for claim in claims {
            let issued = instant(claim.issued)?;
            let account = claim.account.map(|account| account.0);
            let sql = "INSERT INTO contact_claim VALUES (?, ?, ?, ?, ?)";
            self.execute(sql, params![own, other, claim.owner.0, issued, account])?;
        }
        Ok(())
    }

    /// All claims that have not been withdrawn.
    pub fn contact_claims(&self) -> Result<Vec<ContactClaim>, StoreError> {
        self.all(
            "SELECT * FROM contact_claim WHERE account IS NOT NULL",
            [],
            claim_of,
        )
    }

    /// Deletes the notifications with this reason whose sender claims no contact any more.
    pub fn prune_contact_notices(&self, reason: &str) -> Result<(), StoreError> {
        let sql = "DELETE FROM private_notice WHERE reason = ?
                   AND sender NOT IN (SELECT account FROM contact_claim WHERE account IS NOT NULL)";
        self.execute(sql, [reason]).map(drop)
    }

    /// Adds or changes a withdrawal.
    pub fn put_withdrawal(&self, one: &Withdrawal) -> Result<(), StoreError> {
        let issued = instant(one.issued)?;
        let due = instant(one.due)?;
        let sql = "INSERT OR REPLACE INTO contact_withdrawal VALUES (?, ?, ?, ?, ?)";
        self.execute(
            sql,
            params![one.owner.0, one.location, issued, one.held, due],
        )
        .map(drop)
    }

    /// Deletes and returns an owner's withdrawal.
    pub fn take_withdrawal(&self, owner: &Key) -> Result<Option<Withdrawal>, StoreError> {
        let sql = "DELETE FROM contact_withdrawal WHERE owner = ? RETURNING *";
        Ok(self.all(sql, [owner.0], withdrawal_of)?.pop())
    }

    /// The withdrawals that are due, the most overdue first.
    pub fn due_withdrawals(
        &self,
        now: Millis,
        limit: usize,
    ) -> Result<Vec<Withdrawal>, StoreError> {
        let sql = "SELECT * FROM contact_withdrawal WHERE due <= ? ORDER BY due LIMIT ?";
        self.all(sql, [instant(now)?, most(limit)], withdrawal_of)
    }
}
