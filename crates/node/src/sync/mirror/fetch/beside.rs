//! Preserves the files in which two devices' versions of a feed [differ](super::super::signed).

use std::collections::{HashMap, HashSet};

use ourspace_protocol::{
    dag::{Block, Cid, Codec, Link},
    feed::{model::ItemId, state::FeedState as _},
};
use ourspace_store::StoreError;

use super::{
    super::{
        error::{MirrorError, of_dag},
        pool::parts,
        records::current,
        serve::{made_again, post_blocks},
        signed::{has_history, keep},
    },
    Fetcher, Taking,
};
use crate::reading::sources::{ARCHIVE, FOLLOWS, LIVE, PROFILE, REACTIONS, TOMBSTONES};

/// Files regenerated and stored per transaction.
const BATCH: usize = 64;

impl Fetcher<'_> {
    /// If both trees remain current, preserves the stored tree's files that the incoming one lacks.
    /// `theirs` is the incoming root directory.
    pub(super) fn keep_ours(&self, theirs: &HashMap<String, Link>) -> Result<(), MirrorError> {
        let account = self.account();
        let Some(old) = self.old.filter(|_| self.taking == Taking::Beside) else {
            return Ok(());
        };
        let heads = self.pool.with(|reader| reader.heads(account))?;
        if !current(&heads).contains(&old.cid) {
            return Ok(());
        }
        let differ = self.files_lacking_in(theirs, old.cid)?;
        if differ.is_empty() {
            return Ok(());
        }
        self.without_early(|| {
            let mut batches = differ.chunks(BATCH);
            batches.try_for_each(|some| self.keep_blocks(&self.regenerate(some)?))
        })
    }

    /// The source files of the stored tree that the incoming one lacks, by path.
    pub(super) fn files_lacking_in(
        &self,
        theirs: &HashMap<String, Link>,
        old: Cid,
    ) -> Result<Vec<(String, Cid)>, MirrorError> {
        let ours = self.names(".", Some(old))?;
        let mut differ = Vec::new();
        for name in [LIVE, PROFILE, FOLLOWS] {
            let cid = ours.get(name).map(|link| link.cid);
            let cid = cid.filter(|cid| theirs.get(name).is_none_or(|link| link.cid != *cid));
            differ.extend(cid.map(|cid| (name.to_owned(), cid)));
        }
        for folder in [ARCHIVE, REACTIONS, TOMBSTONES] {
            let cid = |top: &HashMap<String, Link>| top.get(folder).map(|link| link.cid);
            if cid(&ours) == cid(theirs) {
                continue;
            }
            let theirs = self.names(folder, cid(theirs))?;
            let theirs: HashSet<Cid> = theirs.values().map(|link| link.cid).collect();
            let ours = self.names(folder, cid(&ours))?.into_iter();
            let lacking = ours.filter(|(_, link)| !theirs.contains(&link.cid));
            differ.extend(lacking.map(|(name, link)| (format!("{folder}/{name}"), link.cid)));
        }
        Ok(differ)
    }

    /// Runs a job on the stored tree alone. Posts that are shown ahead of their tree are not part of it.
    pub(super) fn without_early<T>(
        &self,
        job: impl FnOnce() -> Result<T, MirrorError>,
    ) -> Result<T, MirrorError> {
        let account = self.account();
        self.pool.refresh();
        if !self.pool.with(|reader| reader.shows_early(account))? {
            return job();
        }
        let store = self.pool.home().store();
        let early = store.write(|writer| writer.take_early(account))?;
        self.pool.refresh();
        let result = job();
        store.write(|writer| -> Result<(), StoreError> {
            // Do not restore them after an intervening unfollow or revocation.
            let since = writer.follow(account)?.map(|follow| follow.since);
            if since != self.batch.since
                || self.record.record().epoch < writer.heads(account)?.epoch()
            {
                return Ok(());
            }
            let again = |item| writer.put_early(account, item).map(drop);
            early.iter().try_for_each(again)
        })?;
        result
    }

    /// Preserves the histories and directories of posts that the incoming tree may change or
    /// delete. Peers need them to fetch the stored tree.
    pub(super) fn keep_histories(
        &self,
        posts: impl Iterator<Item = ItemId>,
    ) -> Result<(), MirrorError> {
        if self.taking != Taking::Beside {
            return Ok(());
        }
        let account = self.account();
        let mut blocks = Vec::new();
        self.pool.with(|reader| -> Result<(), MirrorError> {
            let feed = reader.feed(account)?;
            for id in posts {
                if feed.versions(id)?.first().is_some_and(has_history) {
                    let made = post_blocks(&feed, account, id);
                    blocks.extend(made.map_err(|error| of_dag("a post", error.into()))?);
                }
            }
            Ok(())
        })?;
        self.keep_blocks(&blocks)
    }

    /// Regenerates the blocks of files from the store.
    pub(super) fn regenerate(&self, files: &[(String, Cid)]) -> Result<Vec<Block>, MirrorError> {
        let account = self.account();
        let mut blocks = Vec::new();
        let mut waiting = Vec::from_iter(files.iter().map(|(_, cid)| *cid));
        while let Some(cid) = waiting.pop() {
            let made = self
                .pool
                .with(|reader| made_again(reader, account, &cid))
                .map_err(|error| of_dag("a file", error.into()))?;
            // If the feed had already diverged, the block was saved at that time.
            let Some(block) = made.and_then(|bytes| Block::check(cid, bytes).ok()) else {
                continue;
            };
            if cid.codec() == Codec::DagPb {
                let parts = parts(block.bytes()).unwrap_or_default();
                waiting.extend(parts.into_iter().map(|(part, _)| part));
            }
            blocks.push(block);
        }
        Ok(blocks)
    }

    fn keep_blocks(&self, blocks: &[Block]) -> Result<(), MirrorError> {
        if blocks.is_empty() {
            return Ok(());
        }
        self.pool.refresh();
        let home = self.pool.home();
        Ok(home
            .store()
            .write(|writer| keep(writer, self.account(), blocks))?)
    }
}
