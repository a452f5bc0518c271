//! Checks whether an incoming tree includes the stored one, or its author has [lost] that.

use std::collections::HashMap;

use ourspace_protocol::{
    dag::{Link, entries},
    feed::{set::Changes, state::FeedState as _},
};

use super::{
    super::{
        error::{MirrorError, of_dag},
        lost::{self, Replaced},
    },
    Fetcher, Job, Taking,
};

/// With more differing files than this, no version is kept.
const MAX_FILES: usize = 256;

impl Fetcher<'_> {
    /// Reads the stored tree's entries that the incoming one has to account for. That is needed only if the
    /// stored tree's record is superseded, and is not the incoming one's parent.
    pub(super) fn read_replaced(
        &self,
        theirs: &HashMap<String, Link>,
    ) -> Result<Option<Replaced>, MirrorError> {
        let account = self.account();
        // A fetch that resumes has already changed the stored feed.
        let is_untouched = self.taking == Taking::AsItComes && self.taken.is_empty();
        let Some(old) = self.old.filter(|_| is_untouched) else {
            return Ok(None);
        };
        let heads = self.pool.with(|reader| reader.heads(account))?;
        let stored = self.pool.with(|reader| reader.last_whole(account))?;
        let Some(stored) = stored.filter(|one| {
            one.record().root == old.cid
                && one.record().epoch == heads.epoch()
                && !self.record.record().parents.contains(&one.digest())
                && heads.iter().all(|head| head.digest() != one.digest())
        }) else {
            return Ok(None);
        };
        let mut files = self.files_lacking_in(theirs, old.cid)?;
        files.retain(|(path, _)| path.ends_with(".json"));
        if files.len() > MAX_FILES {
            return Ok(None);
        }
        let blocks = self.without_early(|| self.regenerate(&files))?;
        let mut entries = Changes::default();
        for (path, cid) in files {
            let link = Link { cid, tsize: 0 };
            // A file that cannot be regenerated cannot be served either.
            let Some(changes) = self.read_from(&blocks, &Job { path, link }) else {
                return Ok(None);
            };
            entries.items.extend(changes.items);
            entries.tombstones.extend(changes.tombstones);
        }
        Ok(Some(Replaced::new(stored, blocks, &entries)))
    }

    /// Removes the entries of the current batch from those that the incoming tree is missing.
    pub(super) fn compare_with_replaced(&mut self) {
        if let Some(replaced) = &mut self.replaced {
            lost::strike(&mut replaced.missing, &self.batch.changes);
        }
    }

    /// Ends the comparison, once all directories are here.
    pub(super) fn take_replaced(&mut self) -> Result<Option<Replaced>, MirrorError> {
        let Some(mut replaced) = self.replaced.take() else {
            return Ok(None);
        };
        let account = self.account();
        let root = self.tree()?;
        let mut missing = Vec::new();
        // A post that has left the live page may be on an archive page that has not changed.
        for entry in replaced.missing {
            let path = format!("posts/{}", entry.id);
            let find = |tree| {
                entries::lookup(&self.pool, tree, &path).map_err(|error| of_dag(&path, error))
            };
            let theirs = find(root)?;
            let is_unchanged =
                theirs.is_some() && theirs == self.old.map(find).transpose()?.flatten();
            let is_deleted = entry.written.is_some()
                && self.pool.with(|reader| {
                    Ok::<_, MirrorError>(reader.feed(account)?.tombstone(entry.id)?.is_some())
                })?;
            missing.extend((!is_unchanged && !is_deleted).then_some(entry));
        }
        replaced.missing = missing;
        Ok(Some(replaced))
    }
}
