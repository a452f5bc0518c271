//! Mirror state of other accounts' trees: which are stored, the blocks fetched for incomplete ones,
//! and the posts shown before their tree arrived.

use std::collections::{HashMap, HashSet};

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid, Codec, DagError, Link},
    feed::{
        model::{Item, ItemId},
        state::FeedState as _,
    },
};
use rusqlite::{Connection, OptionalExtension, params};

use crate::{
    db::{
        blob_refs::int,
        reader::Reader,
        writer::{Writer, number},
    },
    error::StoreError,
    feeds::{
        media::lacks_media,
        tree::{Uses, put_root, root},
    },
    tables::{
        dir_blocks::{Digest, Shelf, packed, unpacked},
        listing,
    },
};

/// Mirroring progress of a tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TreeState {
    /// All source files are ingested and all directories are stored.
    Sources,
    /// All media is also stored, or permanently skipped.
    Whole,
    /// Not a valid feed tree; never fetched again.
    Refused,
}

impl TreeState {
    const ALL: [Self; 3] = [Self::Sources, Self::Whole, Self::Refused];

    fn number(self) -> i64 {
        match self {
            Self::Sources => 1,
            Self::Whole => 2,
            Self::Refused => 3,
        }
    }

    fn of(number: i64) -> Result<Self, StoreError> {
        let known = Self::ALL.into_iter().find(|state| state.number() == number);
        known.ok_or_else(|| StoreError::damaged("tree state"))
    }
}

/// A feed's tree and its mirroring progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tree {
    /// Link to the root.
    pub root: Link,
    /// Mirroring progress.
    pub state: TreeState,
}

/// The state of a tree whose sources and directories are stored.
fn reached(conn: &Connection, account: i64) -> Result<TreeState, StoreError> {
    Ok(match lacks_media(conn, account)? {
        true => TreeState::Sources,
        false => TreeState::Whole,
    })
}

fn trees(conn: &Connection, account: i64) -> Result<Vec<Tree>, StoreError> {
    let mut find =
        conn.prepare_cached("SELECT root, tsize, state FROM mirror WHERE account = ?")?;
    let mut rows = find.query([account])?;
    let mut trees = Vec::new();
    while let Some(row) = rows.next()? {
        let cid = Cid::from_bytes(row.get_ref(0)?.as_blob().unwrap_or_default());
        let tsize: i64 = row.get(1)?;
        trees.push(Tree {
            root: Link {
                cid: cid.map_err(|_| StoreError::damaged("root"))?,
                tsize: tsize.unsigned_abs(),
            },
            state: TreeState::of(row.get(2)?)?,
        });
    }
    Ok(trees)
}

/// The bytes of a directory block that was fetched for an account.
fn fetched(
    conn: &Connection,
    account: i64,
    digest: &Digest,
) -> Result<Option<Vec<u8>>, StoreError> {
    let mut find =
        conn.prepare_cached("SELECT body FROM fetched WHERE account = ? AND digest = ?")?;
    let body: Option<Option<Vec<u8>>> = find
        .query_row(params![account, digest], |row| row.get(0))
        .optional()?;
    body.flatten().map(|body| unpacked(&body)).transpose()
}

impl Reader<'_> {
    /// The mirrored or rejected trees of an account's heads.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn trees(&self, account: Account) -> Result<Vec<Tree>, StoreError> {
        let conn = self.conn()?;
        number(conn, account)?.map_or(Ok(Vec::new()), |number| trees(conn, number))
    }

    /// A directory block fetched for one of an account's incomplete trees.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn fetched(&self, account: Account, cid: &Cid) -> Result<Option<Vec<u8>>, StoreError> {
        let conn = self.conn()?;
        let number = number(conn, account)?;
        number.map_or(Ok(None), |number| fetched(conn, number, cid.digest()))
    }

    /// Whether a directory block is in the table for this account's trees, which implies that all
    /// directory blocks below it are too.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn has_node(&self, account: Account, cid: &Cid) -> Result<bool, StoreError> {
        let conn = self.conn()?;
        match number(conn, account)? {
            Some(number) => Shelf::of(conn, number)?.has(conn, cid.digest()),
            None => Ok(false),
        }
    }

    /// CID digests of the source files already ingested from an account's incomplete trees.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn taken(&self, account: Account) -> Result<HashSet<[u8; 32]>, StoreError> {
        let conn = self.conn()?;
        let Some(number) = number(conn, account)? else {
            return Ok(HashSet::new());
        };
        let mut find =
            conn.prepare_cached("SELECT digest FROM fetched WHERE account = ? AND body IS NULL")?;
        let rows = find.query_map([number], |row| row.get(0))?;
        Ok(rows.collect::<Result<_, _>>()?)
    }
}

impl Writer<'_> {
    /// The mirrored or rejected trees of an account's heads.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn trees(&self, account: Account) -> Result<Vec<Tree>, StoreError> {
        trees(self.conn, self.number(account)?)
    }

    /// Records a stored tree's mirroring progress, or that a tree is rejected.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_tree_state(
        &self,
        account: Account,
        root: Link,
        state: TreeState,
    ) -> Result<(), StoreError> {
        let mut put = self.conn.prepare_cached(
            "INSERT INTO mirror (account, root, tsize, state) VALUES (?1, ?2, ?3, ?4)
             ON CONFLICT DO UPDATE SET state = ?4",
        )?;
        let number = self.number(account)?;
        let cid = root.cid.to_bytes();
        put.execute(params![number, cid, int(root.tsize), state.number()])?;
        Ok(())
    }

    /// Marks all complete trees to be rechecked for missing media, e.g. after a quota increase.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn reopen_trees(&self) -> Result<(), StoreError> {
        let open = TreeState::Sources.number();
        let whole = TreeState::Whole.number();
        self.conn
            .execute("UPDATE mirror SET state = ? WHERE state = ?", [open, whole])?;
        Ok(())
    }

    /// Saves an incomplete tree's directory blocks and which source files are already ingested, so
    /// that the download can resume.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_fetched(
        &self,
        account: Account,
        blocks: &[Block],
        files: &[Cid],
    ) -> Result<(), StoreError> {
        let number = self.number(account)?;
        let mut put = self.conn.prepare_cached(
            "INSERT INTO fetched (account, digest, body) VALUES (?, ?, ?)
             ON CONFLICT DO UPDATE SET body = excluded.body WHERE body IS NULL",
        )?;
        for block in blocks {
            let body = Some(packed(block.bytes()));
            put.execute(params![number, block.cid().digest(), body])?;
        }
        for file in files {
            put.execute(params![number, file.digest(), None::<Vec<u8>>])?;
        }
        Ok(())
    }

    /// Adopts a tree, as signed, as the account's newest. Every directory block must be fetched,
    /// stored or in `fresh`. Consumes the fetched blocks and drops older trees, except `others`
    /// (those of unmerged heads). Returns the posts with new directories, whose pages are not
    /// indexed yet.
    ///
    /// # Errors
    /// [`StoreError::Dag`] with [`DagError::Absent`] if a block is missing; [`StoreError`] on a
    /// database error.
    pub fn adopt_tree(
        &self,
        account: Account,
        new: Link,
        fresh: &[Block],
        others: &[Cid],
    ) -> Result<Vec<ItemId>, StoreError> {
        let number = self.number(account)?;
        let shelf = Shelf::of(self.conn, number)?;
        let fresh: HashMap<Digest, &[u8]> = fresh
            .iter()
            .map(|block| (*block.cid().digest(), block.bytes()))
            .collect();
        let missing = self.missing_nodes(number, shelf, &new.cid, &fresh)?;
        let old = root(self.conn, number)?;
        let before = self.pins(number)?;
        let stay = |tree: &&Tree| tree.root.cid != new.cid && others.contains(&tree.root.cid);
        let known = trees(self.conn, number)?;
        let mut after: Vec<Cid> = known
            .iter()
            .filter(stay)
            .filter(|tree| before.contains(&tree.root.cid))
            .map(|tree| tree.root.cid)
            .collect();
        after.push(new.cid);
        let mut uses = Uses::new(self.conn, shelf, missing);
        let moved = uses.replace(&before, &after)?;
        let posts = self.index(number, old.map(|old| old.cid), new.cid, &uses, &moved)?;
        uses.write(&moved)?;
        put_root(self.conn, number, Some(new))?;
        for tree in known {
            let refused = tree.state == TreeState::Refused && others.contains(&tree.root.cid);
            if !refused && !after.contains(&tree.root.cid) {
                self.drop_tree_row(number, tree.root.cid)?;
            }
        }
        self.put_tree_state(account, new, reached(self.conn, number)?)?;
        self.forget_fetched(account)?;
        Ok(posts)
    }

    /// Discards the fetched blocks of an account's incomplete trees.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn forget_fetched(&self, account: Account) -> Result<(), StoreError> {
        let mut drop = self
            .conn
            .prepare_cached("DELETE FROM fetched WHERE account = ?")?;
        drop.execute([self.number(account)?])?;
        Ok(())
    }

    /// Replaces the mirror state of `old` with that of `new` after a change was applied locally.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn advance_tree(
        &self,
        account: Account,
        old: Option<Cid>,
        new: Link,
    ) -> Result<(), StoreError> {
        let number = self.number(account)?;
        if let Some(old) = old.filter(|old| *old != new.cid) {
            self.drop_tree_row(number, old)?;
        }
        self.put_tree_state(account, new, reached(self.conn, number)?)
    }

    fn drop_tree_row(&self, account: i64, root: Cid) -> Result<(), StoreError> {
        let mut drop = self
            .conn
            .prepare_cached("DELETE FROM mirror WHERE account = ? AND root = ?")?;
        drop.execute(params![account, root.to_bytes()])?;
        Ok(())
    }

    /// The roots that hold a reference count.
    fn pins(&self, account: i64) -> Result<Vec<Cid>, StoreError> {
        let mut pins: Vec<Cid> = trees(self.conn, account)?
            .into_iter()
            .filter(|tree| tree.state != TreeState::Refused)
            .map(|tree| tree.root.cid)
            .collect();
        if let Some(root) = root(self.conn, account)?
            && !pins.contains(&root.cid)
        {
            pins.push(root.cid);
        }
        Ok(pins)
    }

    /// The directory blocks of a tree that its shelf does not have yet.
    fn missing_nodes(
        &self,
        account: i64,
        shelf: Shelf,
        root: &Cid,
        fresh: &HashMap<Digest, &[u8]>,
    ) -> Result<HashMap<Digest, Vec<u8>>, StoreError> {
        let mut found: HashMap<Digest, Vec<u8>> = HashMap::new();
        let mut stack = vec![listing::top(root)];
        while let Some(step) = stack.pop() {
            let digest = step.1;
            if found.contains_key(&digest) || shelf.has(self.conn, &digest)? {
                continue;
            }
            let bytes = match fresh.get(&digest) {
                Some(bytes) => Some(bytes.to_vec()),
                None => match fetched(self.conn, account, &digest)? {
                    Some(bytes) => Some(bytes),
                    None => shelf.other().get(self.conn, &digest)?,
                },
            };
            let absent = || DagError::Absent(Cid::from_digest(Codec::DagPb, digest));
            let bytes = bytes.ok_or_else(absent)?;
            stack.extend(listing::read(step, &bytes, &mut |_, _| {})?);
            found.insert(digest, bytes);
        }
        Ok(found)
    }

    /// Removes an account's trees from their shelf and returns their roots and blocks.
    pub(crate) fn take_trees(&self, account: i64) -> Result<Trees, StoreError> {
        let shelf = Shelf::of(self.conn, account)?;
        let roots = self.pins(account)?;
        let mut blocks = HashMap::new();
        let mut stack: Vec<_> = roots.iter().map(listing::top).collect();
        while let Some(step) = stack.pop() {
            if blocks.contains_key(&step.1) {
                continue;
            }
            if let Some(bytes) = shelf.get(self.conn, &step.1)? {
                stack.extend(listing::read(step, &bytes, &mut |_, _| {})?);
                blocks.insert(step.1, bytes);
            }
        }
        let mut uses = Uses::new(self.conn, shelf, HashMap::new());
        let moved = uses.replace(&roots, &[])?;
        uses.write(&moved)?;
        Ok(Trees { roots, blocks })
    }

    /// Inserts the trees into the account's current shelf.
    pub(crate) fn give_trees(&self, account: i64, trees: Trees) -> Result<(), StoreError> {
        let shelf = Shelf::of(self.conn, account)?;
        let mut uses = Uses::new(self.conn, shelf, trees.blocks);
        let moved = uses.replace(&[], &trees.roots)?;
        uses.write(&moved)
    }

    /// Shows a post before its tree arrives, unless the feed already has it. The post is removed
    /// again before the feed's next change.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_early(&self, account: Account, item: &Item) -> Result<bool, StoreError> {
        let number = self.number(account)?;
        let mut feed = self.feed(account)?;
        let known = !feed.versions(item.id).map_err(state)?.is_empty()
            || feed.tombstone(item.id).map_err(state)?.is_some();
        if known || !item.kind.is_post() {
            return Ok(false);
        }
        feed.put_versions(item.id, std::slice::from_ref(item))
            .map_err(state)?;
        let mut put = self
            .conn
            .prepare_cached("INSERT OR IGNORE INTO early (account, id) VALUES (?, ?)")?;
        put.execute(params![number, item.id.0])?;
        Ok(true)
    }

    /// Removes and returns the posts shown early. Call this before changing the feed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn take_early(&self, account: Account) -> Result<Vec<Item>, StoreError> {
        let number = self.number(account)?;
        let mut find = self
            .conn
            .prepare_cached("DELETE FROM early WHERE account = ? RETURNING id")?;
        let rows = find.query_map([number], |row| row.get(0))?;
        let ids: Vec<[u8; 10]> = rows.collect::<Result<_, _>>()?;
        let mut items = Vec::new();
        let mut feed = self.feed(account)?;
        for id in ids {
            let id = ItemId(id);
            items.extend(feed.versions(id).map_err(state)?);
            feed.put_versions(id, &[]).map_err(state)?;
        }
        Ok(items)
    }

    /// The media files that a feed references.
    pub(crate) fn files_of(&self, account: i64) -> Result<Vec<Cid>, StoreError> {
        let mut find = self
            .conn
            .prepare_cached("SELECT path FROM file_use WHERE account = ?")?;
        let rows = find.query_map([account], |row| row.get(0))?;
        let paths: Vec<String> = rows.collect::<Result<_, _>>()?;
        let name = |path: &String| {
            let name = path.rsplit('/').next()?;
            name.split('.').next()?.parse().ok()
        };
        Ok(paths.iter().filter_map(name).collect())
    }

    /// Removes all posts of an account, from the search index too.
    pub(crate) fn drop_posts(&self, account: i64) -> Result<(), StoreError> {
        let mut find = self
            .conn
            .prepare_cached("SELECT address FROM account WHERE number = ?")?;
        let address = find.query_row([account], |row| row.get(0))?;
        let mut before = None;
        loop {
            let some = self.view().timeline(account, before, 500)?;
            self.encoder
                .borrow_mut()
                .fresh
                .unindex(self.conn, account, &some)?;
            let mut feed = self.feed(Account(address))?;
            for item in &some {
                feed.put_versions(item.id, &[]).map_err(state)?;
            }
            match some.last() {
                Some(last) => before = Some(last.key()),
                None => return Ok(()),
            }
        }
    }
}

/// An account's trees, in transit between shelves.
#[derive(Debug)]
pub(crate) struct Trees {
    roots: Vec<Cid>,
    blocks: HashMap<Digest, Vec<u8>>,
}

/// Unwraps the store error behind a failure of the database-backed feed.
fn state(error: ourspace_protocol::feed::state::StateError) -> StoreError {
    match error.0.downcast() {
        Ok(error) => *error,
        Err(other) => StoreError::damaged(other.to_string()),
    }
}
