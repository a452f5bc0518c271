//! What was fetched at one time, of one feed, and taking many of these in at once.

use std::mem;

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid, Link},
    feed::{set::Changes, tree::gather},
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};
use ourspace_store::Writer;

use super::{
    apply::{put_back, release},
    error::{MirrorError, of_store},
    index,
    signed::keep,
    take::{current, promote},
};
use crate::home::Home;

/// What was fetched of one feed at one time, checked: some hundred posts at most, or some
/// megabytes of directories.
#[derive(Debug)]
pub struct Batch {
    /// The record that names the tree.
    pub(super) record: Verified<SignedRecord>,
    /// Since when its account was followed when the fetch began.
    pub(super) since: Option<Millis>,
    /// What the sources say.
    pub(super) changes: Changes,
    /// Directory blocks.
    pub(super) nodes: Vec<Block>,
    /// Files, as signed, that do not follow from what is here once they are taken in.
    pub(super) signed: Vec<Block>,
    /// The source files that were read.
    pub(super) files: Vec<Cid>,
    /// The tree, when this is the last of it.
    pub(super) whole: Option<Link>,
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
        }
    }

    /// Whose feed it is of.
    #[must_use]
    pub fn account(&self) -> Account {
        self.record.record().account
    }

    /// How many versions of items are in it.
    #[must_use]
    pub fn items(&self) -> usize {
        self.changes.items.len()
    }

    /// Whether it is the last of its tree.
    #[must_use]
    pub fn is_last(&self) -> bool {
        self.whole.is_some()
    }

    /// Takes what was fetched after this, of the same tree.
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

/// Takes what was fetched, of one feed or of many, in one durable change: the cost of making
/// it durable is paid once. What belongs to a feed that is not followed any more is left out, and so is what was
/// fetched before a feed was forgotten, or cleared of what a revoked device has signed.
///
/// # Errors
/// [`MirrorError`]; nothing of it was taken then.
pub fn commit(home: &Home, batches: Vec<Batch>) -> Result<(), MirrorError> {
    let own = home.account()?;
    home.store().write(|writer| {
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

/// Takes one batch as a part of a larger change.
pub(super) fn commit_one(writer: &Writer<'_>, batch: Batch) -> Result<(), MirrorError> {
    let (account, whole) = (batch.account(), batch.is_last());
    take_in(writer, batch)?;
    match whole {
        true => Ok(writer.feed_is_renewed(account)?),
        false => Ok(()),
    }
}

/// The same, and the files of an older version of the feed stay: more is to come.
pub(super) fn take_in(writer: &Writer<'_>, mut batch: Batch) -> Result<(), MirrorError> {
    let account = batch.account();
    let heads = writer.heads(account)?;
    if batch.record.record().epoch < heads.epoch() {
        return Ok(());
    }
    keep(writer, account, &batch.signed)?;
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
        .adopt_tree(account, root, &batch.nodes, &current(&heads))
        .map_err(wrong)?;
    writer.put_last_whole(&batch.record)?;
    index::note(writer, account, &posts)?;
    promote(writer, account, &heads)?;
    // What another record's delta has shown is in a tree that is still to be fetched.
    let trees = writer.trees(account)?;
    let known = |root: &Cid| trees.iter().any(|tree| tree.root.cid == *root);
    match current(&heads).iter().all(known) {
        true => Ok(()),
        false => put_back(writer, account, &early),
    }
}
