//! Batches of fetched feed data, several of which can be committed in one transaction.

use std::mem;

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid, Link},
    feed::{set::Changes, tree::gather},
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};
use ourspace_store::ChangeScope;
use ourspace_store::Writer;

use super::{
    apply::{put_back, release},
    error::{MirrorError, of_store},
    index,
    lost::{self, Replaced},
    records::{current, promote, retained},
    signed::keep,
};
use crate::home::Home;

/// Validated data from one feed: up to a few hundred posts or a few megabytes of directories.
#[derive(Debug)]
pub struct Batch {
    /// The record that points to the tree.
    pub(super) record: Verified<SignedRecord>,
    /// The follow's start time, as of the beginning of the fetch.
    pub(super) since: Option<Millis>,
    /// The contents of the source files.
    pub(super) changes: Changes,
    /// Directory blocks.
    pub(super) nodes: Vec<Block>,
    /// Signed files that cannot be regenerated from the store after the commit.
    pub(super) signed: Vec<Block>,
    /// The source files that were read.
    pub(super) files: Vec<Cid>,
    /// The tree's root, if this is its last batch.
    pub(super) whole: Option<Link>,
    /// In the last batch: the version that the tree replaces, if it may not include that.
    pub(super) replaced: Option<Replaced>,
}

impl Batch {
    pub(super) fn new(record: Verified<SignedRecord>, since: Option<Millis>) -> Self {
        Self {
            record,
            since,
            changes: Changes::default(),
            nodes: Vec::new(),
            signed: Vec::new(),
            files: Vec::new(),
            whole: None,
            replaced: None,
        }
    }

    /// The feed's account.
    #[must_use]
    pub fn account(&self) -> Account {
        self.record.record().account
    }

    /// The number of item versions.
    #[must_use]
    pub fn items(&self) -> usize {
        self.changes.items.len()
    }

    /// Whether this is the tree's last batch.
    #[must_use]
    pub fn is_last(&self) -> bool {
        self.whole.is_some()
    }

    /// Appends a later batch of the same tree.
    pub(super) fn join(&mut self, next: Self) {
        self.add(next.changes);
        self.nodes.extend(next.nodes);
        self.signed.extend(next.signed);
        self.files.extend(next.files);
        self.whole = next.whole;
    }

    pub(super) fn add(&mut self, changes: Changes) {
        self.changes.items.extend(changes.items);
        self.changes.tombstones.extend(changes.tombstones);
        self.changes.follows.extend(changes.follows);
        if changes.profile.is_some() {
            self.changes.profile = changes.profile;
        }
    }
}

/// Commits batches from one or more feeds in a single durable transaction, to sync only once. Skips
/// batches of feeds that have since been unfollowed, forgotten or reset by a device revocation.
///
/// # Errors
/// [`MirrorError`]; nothing is stored.
pub fn commit(home: &Home, batches: Vec<Batch>) -> Result<(), MirrorError> {
    let own = home.account()?;
    home.store().write(|writer| {
        if batches.iter().all(|batch| batch.account() != own) {
            writer.set_scope(ChangeScope::People);
        }
        for batch in batches {
            let account = batch.account();
            let since = writer.follow(account)?.map(|follow| follow.since);
            let stays = account == own || since.is_some() && since == batch.since;
            if stays && !writer.denies_account(account)? {
                commit_one(writer, batch)?;
            }
        }
        Ok(())
    })
}

/// Stores one batch within a larger transaction.
pub(super) fn commit_one(writer: &Writer<'_>, batch: Batch) -> Result<(), MirrorError> {
    let account = batch.account();
    let whole = batch.is_last();
    take_in(writer, batch)?;
    match whole {
        true => Ok(writer.feed_is_renewed(account)?),
        false => Ok(()),
    }
}

/// Like `commit_one`, but retains the files of the feed's older version, as more changes follow.
pub(super) fn take_in(writer: &Writer<'_>, mut batch: Batch) -> Result<(), MirrorError> {
    let account = batch.account();
    let heads = writer.heads(account)?;
    if batch.record.record().epoch < heads.epoch() {
        return Ok(());
    }
    keep(writer, account, &batch.signed)?;
    lost::update(writer, account, &batch.changes, batch.replaced.take())?;
    let early = writer.take_early(account)?;
    if !batch.changes.is_empty() {
        let changes = mem::take(&mut batch.changes);
        let mut feed = writer.feed(account)?;
        let media = gather(&mut feed, account, &changes)?;
        release(writer, &media)?;
    }
    let Some(root) = batch.whole else {
        writer.put_fetched(account, &batch.nodes, &batch.files)?;
        return early.iter().try_for_each(|item| {
            writer.put_early(account, item)?;
            Ok(())
        });
    };
    let wrong = |error| of_store("the directories", error);
    let posts = writer
        .adopt_tree(
            account,
            root,
            &batch.nodes,
            &retained(writer, account, &heads)?,
        )
        .map_err(wrong)?;
    writer.put_last_whole(&batch.record)?;
    index::note(writer, account, &posts)?;
    promote(writer, account, &heads)?;
    // Posts shown early from another record's delta belong to a tree not yet fetched.
    let trees = writer.trees(account)?;
    let known = |root: &Cid| trees.iter().any(|tree| tree.root.cid == *root);
    match current(&heads).iter().all(known) {
        true => Ok(()),
        false => put_back(writer, account, &early),
    }
}
