//! Database implementation of [`FeedState`] for one account's feed.

use std::cell::RefCell;

use ourspace_protocol::{
    account::Account,
    dag::{Cid, Link},
    feed::{
        model::{Followee, Follows, Item, ItemId, ItemKey, Profile, Target, Tombstone},
        pages::List,
        set::merge_follows,
        state::{FeedState, Span, StateError},
    },
    limits,
};
use rusqlite::{OptionalExtension, params};
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    error::StoreError,
    tables::{
        codec::Encoder,
        columns::instant,
        edges::{put_edge, put_edges},
        item_indexes::url_hash,
        item_writes,
        items::{list_number, table},
        parse_cache::ParseCache,
        view::View,
    },
};

/// An account's feed, within a snapshot or a transaction.
///
/// In a snapshot, every write method fails with [`StoreError::ReadersOnly`].
#[derive(Debug)]
pub struct Feed<'v> {
    pub(crate) view: View<'v>,
    pub(crate) parsed: &'v ParseCache,
    /// The account's row ID; `None` if a snapshot does not know the account.
    pub(crate) number: Option<i64>,
    /// Item encoder; `None` in a snapshot.
    pub(crate) encoder: Option<&'v RefCell<Encoder>>,
}

/// The largest size that any reference declares for a file, before and after a change.
type Uses = (Option<u64>, Option<u64>);

/// The row with the path, CID and size of each file of the follow list, while that is unchanged.
const FOLLOW_LINKS: &str = "follow_links";
type FollowLinks = Vec<(String, String, u64)>;

/// The row with the entries that have changed since the whole follow list was written.
pub(crate) const RECENT_FOLLOWS: &str = "recent_follows";
const MAX_RECENT_FOLLOWS: usize = 32;

/// An account row ID that matches no row.
const NO_ACCOUNT: i64 = -1;

/// The digest of the CID in `media/YYYY/MM/CID.ext`; empty where there is none.
fn digest_of(path: &str) -> Vec<u8> {
    let name = path.rsplit('/').next().unwrap_or(path);
    let cid = name.split('.').next().unwrap_or(name);
    let cid = cid.parse::<Cid>();
    cid.map_or_else(|_| Vec::new(), |cid| cid.digest().to_vec())
}

impl Feed<'_> {
    /// Changes with the public follow list. It is the root, unless the list has been rendered since.
    pub fn follows_version(&self) -> Result<Option<Cid>, StoreError> {
        if let Some((_, cid, _)) = self.about::<FollowLinks>(FOLLOW_LINKS)?.first() {
            return Ok(cid.parse().ok());
        }
        let mut find = self
            .view
            .conn
            .prepare_cached("SELECT root FROM account WHERE number = ? AND root IS NOT NULL")?;
        let root: Option<Vec<u8>> = find
            .query_row([self.number()], |row| row.get(0))
            .optional()?;
        Ok(root.and_then(|root| Cid::from_bytes(&root).ok()))
    }

    /// Whether its public list follows an account.
    pub fn is_following(&self, account: Account) -> Result<bool, StoreError> {
        let mut find = self
            .view
            .conn
            .prepare_cached("SELECT 1 FROM edge WHERE follower = ? AND followee = ?")?;
        Ok(find.exists(params![self.number(), account.0])?)
    }

    /// Its likes and reposts of a target.
    pub fn responses_to(&self, target: &Target) -> Result<Vec<Item>, StoreError> {
        let conn = self.view.conn;
        let id = |row: &rusqlite::Row<'_>| row.get(0).map(ItemId);
        let ids: Result<Vec<_>, _> = match target {
Target::Item(account, item) => conn.prepare_cached("SELECT id FROM answer WHERE target = ? AND item = ? AND account = ? AND reason IN ('like', 'repost')")?
.query_map(params![account.0, item.0, self.number()], id)?.collect(),
Target::Url(url) => conn.prepare_cached("SELECT id FROM web_answer WHERE account = ? AND url = ?")?
.query_map(params![self.number(), url_hash(url)], id)?.collect(),
};
        let mut all = Vec::new();
        for id in ids? {
            all.extend(
                self.view
                    .newest(self.number(), id)?
                    .map(|newest| newest.item),
            );
        }
        all.retain(|item| {
            item.about
                .as_ref()
                .is_some_and(|about| about.target == *target)
        });
        Ok(all)
    }

    fn number(&self) -> i64 {
        self.number.unwrap_or(NO_ACCOUNT)
    }

    fn encoder(&self) -> Result<&RefCell<Encoder>, StoreError> {
        self.encoder.ok_or(StoreError::ReadersOnly)
    }

    fn about<T: DeserializeOwned + Default + Clone + Send + 'static>(
        &self,
        what: &str,
    ) -> Result<T, StoreError> {
        let mut find = self
            .view
            .conn
            .prepare_cached("SELECT source FROM about WHERE account = ? AND what = ?")?;
        let source: Option<String> = find
            .query_row(params![self.number(), what], |row| row.get(0))
            .optional()?;
        match source {
            None => Ok(T::default()),
            Some(source) => self
                .parsed
                .parse(&format!("{what}/{}", self.number()), source)
                .map_err(|error| StoreError::damaged(format!("{what} ({error})"))),
        }
    }

    fn put_about<T: Serialize + Clone + Send + 'static>(
        &self,
        what: &str,
        value: &T,
    ) -> Result<(), StoreError> {
        self.encoder()?;
        let mut put = self.view.conn.prepare_cached(
            "INSERT INTO about (account, what, source) VALUES (?1, ?2, ?3)
             ON CONFLICT DO UPDATE SET source = ?3",
        )?;
        let source = serde_json::to_string(value)
            .map_err(|error| StoreError::damaged(format!("{what} ({error})")))?;
        put.execute(params![self.number(), what, source])?;
        self.parsed
            .remember(&format!("{what}/{}", self.number()), source, value);
        Ok(())
    }

    fn end(&self, list: List, key: ItemKey, forward: bool) -> Result<Option<ItemKey>, StoreError> {
        let table = table(list);
        let (than, order) = if forward { (">", "ASC") } else { ("<", "DESC") };
        let sql = format!(
            "SELECT date, id FROM {table} INDEXED BY {table}_end WHERE account = ?1 AND ends = 1 \
             AND (date, id) {than} (?2, ?3) ORDER BY date {order}, id {order} LIMIT 1"
        );
        self.view.nearest(&sql, self.number(), key)
    }

    fn change_uses(&self, path: &str, size: u64, by: i64) -> Result<Uses, StoreError> {
        self.encoder()?;
        let conn = self.view.conn;
        let digest = digest_of(path);
        let bytes = instant(size)?;
        let before = self.greatest_size(&digest, path)?;
        let mut change = conn.prepare_cached(
            "INSERT INTO file_use (digest, account, path, size, uses) VALUES (?1, ?2, ?3, ?4, ?5)
             ON CONFLICT DO UPDATE SET uses = uses + ?5",
        )?;
        change.execute(params![digest, self.number(), path, bytes, by])?;
        let mut drop = conn.prepare_cached(
            "DELETE FROM file_use
             WHERE digest = ? AND account = ? AND path = ? AND size = ? AND uses = 0",
        )?;
        drop.execute(params![digest, self.number(), path, bytes])?;
        Ok((before, self.greatest_size(&digest, path)?))
    }

    /// The largest size that the feed declares for a file.
    fn greatest_size(&self, digest: &[u8], path: &str) -> Result<Option<u64>, StoreError> {
        let mut find = self.view.conn.prepare_cached(
            "SELECT max(size) FROM file_use
             WHERE digest = ? AND account = ? AND path = ? AND uses > 0",
        )?;
        let size: Option<i64> =
            find.query_row(params![digest, self.number(), path], |row| row.get(0))?;
        Ok(size.map(i64::unsigned_abs))
    }

    fn change_page(&self, list: List, page: ItemKey, present: bool) -> Result<(), StoreError> {
        self.encoder()?;
        let sql = if present {
            "INSERT OR IGNORE INTO page (account, list, date, id) VALUES (?, ?, ?, ?)"
        } else {
            "DELETE FROM page WHERE account = ? AND list = ? AND date = ? AND id = ?"
        };
        let mut change = self.view.conn.prepare_cached(sql)?;
        let date = instant(page.date)?;
        change.execute(params![self.number(), list_number(list), date, page.id.0])?;
        Ok(())
    }

    fn replace_versions(&self, id: ItemId, versions: &[Item]) -> Result<(), StoreError> {
        let mut encoder = self.encoder()?.borrow_mut();
        item_writes::put_versions(self.view, &mut encoder, self.number(), id, versions)
    }
}

impl FeedState for Feed<'_> {
    fn versions(&self, id: ItemId) -> Result<Vec<Item>, StateError> {
        Ok(self.view.versions(self.number(), id)?)
    }

    fn put_versions(&mut self, id: ItemId, versions: &[Item]) -> Result<(), StateError> {
        Ok(self.replace_versions(id, versions)?)
    }

    fn tombstone(&self, id: ItemId) -> Result<Option<Tombstone>, StateError> {
        Ok(self.view.tombstone(self.number(), id)?)
    }

    fn put_tombstone(&mut self, tombstone: Tombstone) -> Result<(), StateError> {
        self.encoder()?;
        Ok(item_writes::put_tombstone(
            self.view.conn,
            self.number(),
            tombstone,
        )?)
    }

    fn items(&self, list: List, span: Span) -> Result<Vec<Item>, StateError> {
        Ok(self.view.items(self.number(), list, span)?)
    }

    fn keys(&self, list: List, span: Span) -> Result<Vec<ItemKey>, StateError> {
        Ok(self.view.keys(self.number(), table(list), "", span)?)
    }

    fn tombstones(&self, span: Span) -> Result<Vec<Tombstone>, StateError> {
        Ok(self.view.tombstones(self.number(), span)?)
    }

    fn end_before(&self, list: List, key: ItemKey) -> Result<Option<ItemKey>, StateError> {
        Ok(self.end(list, key, false)?)
    }

    fn end_after(&self, list: List, key: ItemKey) -> Result<Option<ItemKey>, StateError> {
        Ok(self.end(list, key, true)?)
    }

    fn profile(&self) -> Result<Profile, StateError> {
        Ok(self.about("profile")?)
    }

    fn put_profile(&mut self, profile: &Profile) -> Result<(), StateError> {
        Ok(self.put_about("profile", profile)?)
    }

    fn follows(&self) -> Result<Follows, StateError> {
        let mut follows: Follows = self.about("follows")?;
        follows.extend(self.about::<Follows>(RECENT_FOLLOWS)?);
        Ok(follows)
    }

    fn merge_follows(&mut self, changes: &Follows) -> Result<(), StateError> {
        let old = self.follows()?;
        let mut recent: Follows = self.about(RECENT_FOLLOWS)?;
        let is_small = recent.len() + changes.len() <= MAX_RECENT_FOLLOWS.min(old.len());
        let merged = merge_follows(old, changes.clone());
        // A full list may have dropped entries.
        if !is_small || merged.len() == limits::FOLLOWS {
            return self.put_follows(&merged);
        }
        for (followee, row) in changes.keys().filter_map(|one| merged.get_key_value(one)) {
            recent.insert(followee.clone(), row.clone());
            if let Followee::Account(account) = followee {
                put_edge(self.view.conn, self.number(), *account, row.value.following)?;
            }
        }
        self.put_about(RECENT_FOLLOWS, &recent)?;
        self.put_follow_links(&[])
    }

    fn is_blank(&self) -> Result<bool, StateError> {
        let sql = "SELECT 1 FROM post WHERE account = ?1 UNION ALL SELECT 1 FROM reaction WHERE account = ?1
            UNION ALL SELECT 1 FROM tombstone WHERE account = ?1";
        let has_any = self
            .view
            .conn
            .prepare_cached(sql)
            .and_then(|mut find| find.exists([self.number()]));
        Ok(!has_any.map_err(StoreError::from)?)
    }

    fn add_items(&mut self, new: &[&Item]) -> Result<(), StateError> {
        Ok(item_writes::add_all(
            self.view,
            &mut self.encoder()?.borrow_mut(),
            self.number(),
            new,
        )?)
    }

    fn put_follows(&mut self, follows: &Follows) -> Result<(), StateError> {
        self.put_about("follows", follows)?;
        self.put_about(RECENT_FOLLOWS, &Follows::new())?;
        self.put_follow_links(&[])?;
        let followed = follows.iter().filter(|(_, row)| row.value.following);
        let accounts = followed.filter_map(|(followee, _)| match followee {
            Followee::Account(account) => Some(*account),
            Followee::Feed(_) => None,
        });
        Ok(put_edges(self.view.conn, self.number(), accounts)?)
    }

    fn follow_links(&self) -> Result<Vec<(String, Link)>, StateError> {
        let all = self.about::<FollowLinks>(FOLLOW_LINKS)?.into_iter();
        let links = all.map(|(path, cid, tsize)| {
            Some((
                path,
                Link {
                    cid: cid.parse().ok()?,
                    tsize,
                },
            ))
        });
        Ok(links.collect::<Option<_>>().unwrap_or_default())
    }

    fn put_follow_links(&mut self, links: &[(String, Link)]) -> Result<(), StateError> {
        let all = links
            .iter()
            .map(|(path, link)| (path.clone(), link.cid.to_string(), link.tsize));
        Ok(self.put_about(FOLLOW_LINKS, &all.collect::<FollowLinks>())?)
    }

    fn pages(&self, list: List, span: Span) -> Result<Vec<ItemKey>, StateError> {
        Ok(self.view.pages(self.number(), list, span)?)
    }

    fn page_before(&self, list: List, key: Option<ItemKey>) -> Result<Option<ItemKey>, StateError> {
        let last = ItemKey {
            date: i64::MAX.unsigned_abs(),
            id: ItemId([0xff; 10]),
        };
        let sql = format!(
            "SELECT date, id FROM page WHERE account = ?1 AND list = {} \
             AND (date, id) < (?2, ?3) ORDER BY date DESC, id DESC LIMIT 1",
            list_number(list)
        );
        Ok(self
            .view
            .nearest(&sql, self.number(), key.unwrap_or(last))?)
    }

    fn page_after(&self, list: List, key: ItemKey) -> Result<Option<ItemKey>, StateError> {
        let sql = format!(
            "SELECT date, id FROM page WHERE account = ?1 AND list = {} \
             AND (date, id) > (?2, ?3) ORDER BY date, id LIMIT 1",
            list_number(list)
        );
        Ok(self.view.nearest(&sql, self.number(), key)?)
    }

    fn put_page(&mut self, list: List, page: ItemKey, present: bool) -> Result<(), StateError> {
        Ok(self.change_page(list, page, present)?)
    }

    fn count_file(&mut self, path: &str, size: u64, by: i64) -> Result<Uses, StateError> {
        Ok(self.change_uses(path, size, by)?)
    }
}
