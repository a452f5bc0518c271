//! The posts, replies and likes that are in no public feed: decrypted ones, and those of communities.

use ourspace_e2ee::{
    Key,
    group::GroupId,
    message::AudienceId,
    post::{PostId, Proof},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Target, canonical},
    time::Millis,
};
use rusqlite::{Params, Row, params};

use super::{Private, uint};
use crate::{
    error::StoreError,
    feeds::timeline::Cursor,
    social::notices::most,
    tables::{
        columns::instant,
        item_writes::{free_label, queue_for_numbering},
        search::{self, Hit, decrypted},
        search_buffer,
    },
};

/// A decrypted item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrivateItem {
    /// Its author.
    pub author: Account,
    /// Its newest version.
    pub item: Item,
    /// The first post of its thread.
    pub root: PostId,
    /// The audience of `key`.
    pub audience: AudienceId,
    /// The key that it was first encrypted with. For a post, that is the key of its thread.
    pub key: Key,
    /// Whether its author's feed has it.
    pub direct: bool,
    /// Its carrier in the feed of the thread's author, if that is another account.
    pub relay: Option<Relay>,
    /// Whether the user started the thread and may have to relay it, or its files.
    pub relay_due: bool,
    /// Its author's signature, in another account's thread.
    pub proof: Option<Proof>,
}

/// The relay of a reply or like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Relay {
    /// The ID of the carrier.
    pub id: ItemId,
    /// When the version that it holds was written.
    pub written: Millis,
}

impl PrivateItem {
    /// The row of a community's item. No feed has it, and its key is the community's ID.
    #[must_use]
    pub fn of_community(id: GroupId, author: Account, item: Item, root: PostId) -> Self {
        Self {
            author,
            item,
            root,
            audience: AudienceId(id.0.first_chunk().copied().unwrap_or_default()),
            key: Key(id.0),
            direct: false,
            relay: None,
            relay_due: false,
            proof: None,
        }
    }

    #[must_use]
    pub fn community(&self) -> Option<GroupId> {
        (!self.direct && self.relay.is_none()).then_some(GroupId(self.key.0))
    }
}

/// The condition for a row that is not a community's, and the ID of the community of one that is.
const IS_DECRYPTED: &str = "(direct OR relay IS NOT NULL)";
const COMMUNITY: &str = "iif(direct OR relay IS NOT NULL, NULL, key)";

fn item_of(row: &Row<'_>) -> Result<PrivateItem, StoreError> {
    let written = uint(row, 7)?;
    let proof = row.get::<_, Option<String>>(9)?;
    let proof = proof.map(|json| serde_json::from_str(&json)).transpose();
    Ok(PrivateItem {
        author: Account(row.get(0)?),
        root: (Account(row.get(1)?), ItemId(row.get(2)?)),
        audience: AudienceId(row.get(3)?),
        key: Key(row.get(4)?),
        direct: row.get(5)?,
        relay: row.get::<_, Option<_>>(6)?.map(|id| Relay {
            id: ItemId(id),
            written,
        }),
        relay_due: row.get(8)?,
        proof: proof.map_err(|_| StoreError::damaged("decrypted post"))?,
        item: decrypted(row, 10)?,
    })
}

impl Private<'_> {
    fn items(&self, rest: &str, params: impl Params) -> Result<Vec<PrivateItem>, StoreError> {
        let sql = format!(
            "SELECT address, root_address, root_id, audience, key, direct, relay, relayed,
                    relay_due, proof, source FROM private_item AS item WHERE {rest}"
        );
        self.all(&sql, params, item_of)
    }

    /// Looks up an item by author and ID.
    pub fn item(&self, (account, id): PostId) -> Result<Option<PrivateItem>, StoreError> {
        Ok(self
            .items("id = ? AND address = ?", params![id.0, account.0])?
            .pop())
    }

    /// The item that a carrier relays.
    pub fn relayed_by(&self, (account, id): PostId) -> Result<Option<PrivateItem>, StoreError> {
        let rest = "relay = ? AND +root_address = ?";
        Ok(self.items(rest, params![id.0, account.0])?.pop())
    }

    /// Of an account's 200 newest items, the last short reply or like in the threads of each other account.
    pub fn last_proven_items(&self, account: Account) -> Result<Vec<PrivateItem>, StoreError> {
        let rest = "label IN (SELECT label FROM (SELECT label, max(date) FROM
                      (SELECT label, date, root_address, proof, length(source) AS bytes FROM private_item
                       WHERE address = ? ORDER BY date DESC LIMIT 200)
                    WHERE proof IS NOT NULL AND bytes < 16000 GROUP BY root_address))";
        self.items(rest, [account.0])
    }

    /// The items that may have to be relayed and whose thread is stored, oldest first.
    pub fn relays_due(&self) -> Result<Vec<PrivateItem>, StoreError> {
        let rest = "relay_due AND EXISTS (SELECT 1 FROM private_item
                      WHERE id = item.root_id AND address = item.root_address) ORDER BY date";
        self.items(rest, [])
    }

    /// The same for a thread that may be in a community. Anyone can name its first post from elsewhere.
    pub fn replies_in(
        &self,
        community: Option<GroupId>,
        (account, id): PostId,
        limit: usize,
    ) -> Result<Vec<PrivateItem>, StoreError> {
        let rest = format!(
            "root_address = ?1 AND root_id = ?2 AND +is_post AND {COMMUNITY} IS ?4
             AND NOT (address = ?1 AND id = ?2) LIMIT ?3"
        );
        let community = community.map(|id| id.0);
        self.items(&rest, params![account.0, id.0, most(limit), community])
    }

    /// The replies to an item and its likes, as their IDs and whether they are replies.
    pub fn reactions(&self, (account, id): PostId) -> Result<Vec<(PostId, bool)>, StoreError> {
        let sql = format!(
            "SELECT address, id, is_post FROM private_item WHERE target_address = ?1 AND target_id = ?2
             AND {COMMUNITY} IS (SELECT {COMMUNITY} FROM private_item WHERE address = ?1 AND id = ?2)"
        );
        self.all(&sql, params![account.0, id.0], |row| {
            Ok(((Account(row.get(0)?), ItemId(row.get(1)?)), row.get(2)?))
        })
    }

    /// The items whose IDs are in an inclusive range.
    pub fn ids(
        &self,
        (first, last): (ItemId, ItemId),
        limit: usize,
    ) -> Result<Vec<PostId>, StoreError> {
        let sql = "SELECT address, id FROM private_item WHERE id BETWEEN ? AND ? LIMIT ?";
        self.all(sql, params![first.0, last.0, most(limit)], |row| {
            Ok((Account(row.get(0)?), ItemId(row.get(1)?)))
        })
    }

    /// The number of an account's posts and replies.
    pub fn count_posts(&self, account: Account) -> Result<u64, StoreError> {
        let sql = format!(
            "SELECT count(*) FROM private_item WHERE address = ? AND is_post AND {IS_DECRYPTED}"
        );
        Ok(self
            .one(&sql, [account.0], |row| uint(row, 0))?
            .unwrap_or(0))
    }

    /// Whether an item is encrypted, or was before it was deleted.
    pub fn is_private(&self, (account, id): PostId) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM private_id WHERE address = ?1 AND id = ?2
                   UNION ALL SELECT 1 FROM carrier WHERE address = ?1 AND id = ?2";
        self.exists(sql, params![account.0, id.0])
    }

    /// The posts and replies of the user and their follows before a cursor, newest first.
    pub fn home_timeline(
        &self,
        own: Account,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<Hit>, StoreError> {
        let filter = format!(
            "{IS_DECRYPTED} AND (+address = ?5 OR EXISTS (SELECT 1 FROM account
               JOIN follow ON follow.account = number WHERE address = item.address))"
        );
        self.timeline(&filter, &own.0, from, limit)
    }

    /// The posts and replies of one account before a cursor, newest first.
    pub fn account_timeline(
        &self,
        account: Account,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<Hit>, StoreError> {
        let filter = format!("address = ?5 AND {IS_DECRYPTED}");
        self.timeline(&filter, &account.0, from, limit)
    }

    /// The posts that start a community's threads before a cursor, newest first.
    pub fn community_timeline(
        &self,
        id: GroupId,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<Hit>, StoreError> {
        let filter = "key = ?5 AND target_id IS NULL AND NOT direct AND relay IS NULL";
        self.timeline(filter, &id.0, from, limit)
    }

    fn timeline(
        &self,
        filter: &str,
        subject: &[u8],
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<Hit>, StoreError> {
        let from = from.unwrap_or(Cursor::NEWEST);
        let sql = format!(
            "SELECT address, source FROM private_item AS item
             WHERE is_post AND (date, id, address) < (?1, ?2, ?3) AND {filter}
             ORDER BY date DESC, id DESC, address DESC LIMIT ?4"
        );
        let date = instant(from.key.date)?;
        let values = params![date, from.key.id.0, from.account.0, most(limit), subject];
        self.all(&sql, values, |row| {
            Ok(Hit {
                account: Account(row.get(0)?),
                item: decrypted(row, 1)?,
            })
        })
    }

    /// Stores an item instead of any other version of it.
    pub fn put_item(&self, one: &PrivateItem) -> Result<(), StoreError> {
        let conn = self.view.conn;
        let item = &one.item;
        self.unindex((one.author, item.id))?;
        let label = free_label(conn, item.key())?;
        let target = match item.about.as_ref().map(|about| &about.target) {
            Some(Target::Item(account, id)) if one.root != (one.author, item.id) => {
                Some((account.0, id.0))
            }
            _ => None,
        };
        self.execute(
            "INSERT INTO private_item VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
            params![
                label,
                one.author.0,
                item.id.0,
                instant(item.date)?,
                item.kind.is_post(),
                one.root.0.0,
                one.root.1.0,
                target.map(|(account, _)| account),
                target.map(|(_, id)| id),
                one.audience.0,
                one.key.0,
                one.direct,
                one.relay.map(|relay| relay.id.0),
                instant(one.relay.map_or(0, |relay| relay.written))?,
                one.relay_due,
                one.proof.as_ref().map(canonical),
                canonical(item)
            ],
        )?;
        self.execute(
            "INSERT OR IGNORE INTO private_id VALUES (?, ?)",
            params![one.author.0, item.id.0],
        )?;
        queue_for_numbering(conn, label, item)?;
        match item.kind.is_post() {
            true => search::add(conn, label, item),
            false => Ok(()),
        }
    }

    /// Removes an item's row and its words in the search index.
    fn unindex(&self, (account, id): PostId) -> Result<(), StoreError> {
        let sql = "DELETE FROM private_item WHERE id = ? AND address = ? RETURNING label, source";
        let removed = self.all(sql, params![id.0, account.0], |row| {
            Ok((row.get(0)?, decrypted(row, 1)?))
        })?;
        let mut posts = removed.iter().filter(|(_, item)| item.kind.is_post());
        posts.try_for_each(|(label, item)| search_buffer::remove(self.view.conn, *label, item))
    }

    /// Deletes an item with the keys of its files.
    pub fn delete_item(&self, (account, id): PostId) -> Result<(), StoreError> {
        self.unindex((account, id))?;
        let sql = "DELETE FROM private_file WHERE address = ? AND id = ?";
        self.execute(sql, params![account.0, id.0]).map(drop)
    }

    /// Records that one feed no longer has an item, and deletes the item if no other does.
    pub fn withdraw(&self, mut one: PrivateItem, feed: Account) -> Result<(), StoreError> {
        let id = (one.author, one.item.id);
        match feed == one.author {
            true => one.direct = false,
            false => one.relay = None,
        }
        if !one.direct && one.relay.is_none() {
            return self.delete_item(id);
        }
        self.put_files(id, feed, &[])?;
        self.put_item(&one)
    }

    /// Forgets the carriers of a feed, and the items that only that feed had. Keys are kept.
    pub(crate) fn clear_feed(&self, feed: Account) -> Result<(), StoreError> {
        self.execute("DELETE FROM carrier WHERE address = ?", [feed.0])?;
        if self.membership(feed, AudienceId::FRIENDS)?.is_some() {
            // The friend was unfollowed or blocked, which the next post must take into account.
            crate::tables::recipients::changed(self.view.conn)?;
        }
        let rest = "(address = ?1 AND direct) OR (root_address = ?1 AND relay IS NOT NULL)";
        let items = self.items(rest, [feed.0])?;
        items
            .into_iter()
            .try_for_each(|one| self.withdraw(one, feed))
    }
}
