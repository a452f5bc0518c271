//! Keeping what two devices' versions of a feed [differ](super::super::signed) in.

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
        serve::{made_again, post_blocks},
        signed::{has_history, keep},
        take::current,
    },
    Fetcher, Taking,
};
use crate::sources::{ARCHIVE, FOLLOWS, LIVE, PROFILE, REACTIONS, TOMBSTONES};

/// Files that are made again and kept in one change.
const TOGETHER: usize = 64;

impl Fetcher<'_> {
    /// Keeps the files of the tree here that the one with these names at its top has not, where both stay.
    pub(super) fn keep_ours(&self, theirs: &HashMap<String, Link>) -> Result<(), MirrorError> {
        let account = self.account();
        let Some(old) = self.old.filter(|_| self.taking == Taking::Beside) else {
            return Ok(());
        };
        let heads = self.pool.with(|reader| reader.heads(account))?;
        if !current(&heads).contains(&old.cid) {
            return Ok(());
        }
        let ours = self.names(".", Some(old.cid))?;
        let mut differ = Vec::new();
        for name in [LIVE, PROFILE, FOLLOWS] {
            let link = ours.get(name).map(|link| link.cid);
            differ.extend(link.filter(|cid| theirs.get(name).is_none_or(|link| link.cid != *cid)));
        }
        for folder in [ARCHIVE, REACTIONS, TOMBSTONES] {
            let cid = |top: &HashMap<String, Link>| top.get(folder).map(|link| link.cid);
            if cid(&ours) == cid(theirs) {
                continue;
            }
            let theirs = self.names(folder, cid(theirs))?;
            let theirs: HashSet<Cid> = theirs.values().map(|link| link.cid).collect();
            let ours = self.names(folder, cid(&ours))?;
            let links = ours.values().map(|link| link.cid);
            differ.extend(links.filter(|cid| !theirs.contains(cid)));
        }
        if differ.is_empty() {
            return Ok(());
        }
        // A post that was shown before its time is in no version here.
        let store = self.pool.home().store();
        let early = store.write(|writer| writer.take_early(account))?;
        self.pool.refresh();
        let made = differ
            .chunks(TOGETHER)
            .try_for_each(|some| self.keep_made(some));
        store.write(|writer| -> Result<(), StoreError> {
            // Who was unfollowed or taken back meanwhile has none.
            let since = writer.follow(account)?.map(|follow| follow.since);
            if since != self.batch.since
                || self.record.record().epoch < writer.heads(account)?.epoch()
            {
                return Ok(());
            }
            let again = |item| writer.put_early(account, item).map(drop);
            early.iter().try_for_each(again)
        })?;
        made
    }

    /// Keeps the older versions of posts that the tree which comes may change or delete, and the directories that lead
    /// to them: without these nobody can take the tree that is here.
    pub(super) fn keep_histories(
        &self,
        posts: impl Iterator<Item = ItemId>,
    ) -> Result<(), MirrorError> {
        if self.taking != Taking::Beside {
            return Ok(());
        }
        let (account, mut blocks) = (self.account(), Vec::new());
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

    /// Makes files again from what is here, and keeps them.
    fn keep_made(&self, files: &[Cid]) -> Result<(), MirrorError> {
        let account = self.account();
        let mut blocks = Vec::new();
        let mut waiting = files.to_vec();
        while let Some(cid) = waiting.pop() {
            let made = self
                .pool
                .with(|reader| made_again(reader, account, &cid))
                .map_err(|error| of_dag("a file", error.into()))?;
            // Where there were several versions before, it was kept then.
            let Some(block) = made.and_then(|bytes| Block::check(cid, bytes).ok()) else {
                continue;
            };
            if cid.codec() == Codec::DagPb {
                let parts = parts(block.bytes()).unwrap_or_default();
                waiting.extend(parts.into_iter().map(|(part, _)| part));
            }
            blocks.push(block);
        }
        self.keep_blocks(&blocks)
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
