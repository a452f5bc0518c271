//! Walks a tree's directories.

use std::{collections::HashMap, ops::ControlFlow};

use ourspace_protocol::{
    dag::{Block, Cid, Link, entries, load, pb::PbNode},
    limits,
    seams::{Session, Want},
};
use ourspace_store::{Branch, Reader};

use super::{
    super::{
        error::{MirrorError, of_dag, of_store},
        pool::ask,
    },
    BATCH_BYTES, Fetcher,
};

/// Base allowance of directory bytes per tree.
const NODE_BYTES: u64 = 64 << 20;
/// Additional directory bytes per item, for its directory in a shard, its page and its media.
const NODE_BYTES_EACH: u64 = 4096;
/// Branches visited per step.
const BATCH: usize = 128;

impl Fetcher<'_> {
    /// A link to the tree's root.
    pub(super) fn tree(&self) -> Result<Link, MirrorError> {
        let top = |error| of_dag(".", error);
        let block = load(&self.pool, self.root()).map_err(top)?;
        let unreadable = |error| MirrorError::refused(".", error);
        let node = PbNode::decode(block.bytes()).map_err(unreadable)?;
        let below = node
            .links
            .iter()
            .fold(0u64, |sum, link| sum.saturating_add(link.tsize));
        Ok(Link {
            cid: self.root(),
            tsize: below
                .saturating_add(block.bytes().len() as u64)
                .min(limits::TSIZE),
        })
    }

    /// Lists a directory's entries. Empty if `directory` is `None`.
    pub(super) fn names(
        &self,
        path: &str,
        directory: Option<Cid>,
    ) -> Result<HashMap<String, Link>, MirrorError> {
        let mut names = HashMap::new();
        let Some(directory) = directory else {
            return Ok(names);
        };
        let listed = entries::list(&self.pool, directory, &mut |name, link| {
            names.insert(name.to_owned(), link);
            ControlFlow::Continue(())
        });
        listed.map_err(|error| of_dag(path, error))?;
        Ok(names)
    }

    /// Fetches and retains missing directory blocks.
    pub(super) async fn bring_nodes(
        &mut self,
        session: &mut dyn Session,
        cids: &[Cid],
    ) -> Result<(), MirrorError> {
        let mut wants = Vec::new();
        for cid in cids {
            if !self.pool.has(cid)? {
                wants.push(Want::block(*cid));
            }
        }
        self.pool.admit(&wants)?;
        let came = ask(session, wants).await;
        let complete = came.complete();
        for block in came.blocks {
            self.spend(&block);
            self.spent.nodes += block.bytes().len() as u64;
            self.batch.nodes.push(block.clone());
            self.pool.insert(block);
        }
        complete?;
        self.check_spent()
    }

    pub(super) fn spend(&mut self, block: &Block) {
        self.spent.progress.blocks += 1;
        self.spent.progress.bytes += block.bytes().len() as u64;
    }

    /// Rejects a tree whose directories are far larger than its items justify, to prevent disk
    /// exhaustion.
    fn check_spent(&self) -> Result<(), MirrorError> {
        if self.spent.nodes <= NODE_BYTES {
            return Ok(());
        }
        let counts = self.pool.with(|reader| reader.counts(self.account()))?;
        let fresh = self.spent.held + self.batch.changes.items.len() as u64;
        let items = counts.posts + counts.reactions + counts.tombstones + fresh;
        if self.spent.nodes > NODE_BYTES + items * NODE_BYTES_EACH {
            return Err(MirrorError::refused(
                ".",
                "its directories are too large for their contents",
            ));
        }
        Ok(())
    }

    /// Fetches all blocks of one directory.
    pub(super) async fn bring_folder(
        &mut self,
        session: &mut dyn Session,
        cid: Cid,
    ) -> Result<(), MirrorError> {
        self.bring_nodes(session, &[self.root()]).await?;
        let root = Branch::top(&self.root());
        let below = self.below(&root)?;
        let mut level: Vec<Branch> = below.into_iter().filter(|b| b.cid() == cid).collect();
        while !level.is_empty() {
            let cids: Vec<Cid> = level.iter().map(Branch::cid).collect();
            self.bring_nodes(session, &cids).await?;
            let mut next = Vec::new();
            for branch in &level {
                next.extend(self.below(branch)?);
            }
            level = next;
        }
        Ok(())
    }

    fn below(&self, branch: &Branch) -> Result<Vec<Branch>, MirrorError> {
        let block = load(&self.pool, branch.cid());
        let block = block.map_err(|error| of_dag(".", error))?;
        branch
            .below(block.bytes())
            .map_err(|error| of_store(".", error))
    }

    /// Fetches missing directories until the batch is full. Returns whether the walk is complete.
    pub(super) async fn directories(
        &mut self,
        session: &mut dyn Session,
    ) -> Result<bool, MirrorError> {
        let top = Branch::top(&self.root());
        let mut branches = self.branches.take().unwrap_or_else(|| vec![top]);
        while !branches.is_empty() {
            self.batch.nodes.extend(self.pool.take_copied());
            let size = |nodes: &[Block]| nodes.iter().map(|n| n.bytes().len() as u64).sum::<u64>();
            if size(&self.batch.nodes) > BATCH_BYTES {
                self.branches = Some(branches);
                return Ok(false);
            }
            let at = branches.len().saturating_sub(BATCH);
            let some = branches.split_off(at);
            let mut announcement = Vec::new();
            for branch in some {
                let cid = branch.cid();
                let kept = |reader: &Reader<'_>| reader.has_node(self.account(), &cid);
                // Blocks stored with an outdated feed are deleted with it.
                if self.pool.is_copying() || !self.pool.with(kept)? {
                    announcement.push(branch);
                }
            }
            let cids: Vec<Cid> = announcement.iter().map(Branch::cid).collect();
            self.bring_nodes(session, &cids).await?;
            for branch in &announcement {
                branches.extend(self.below(branch)?);
            }
        }
        Ok(true)
    }

    /// Checks that the tree has no more posts than its pages list.
    pub(super) fn check_names(&self) -> Result<(), MirrorError> {
        let wrong = |error| of_dag("posts", error);
        let found = entries::find(&self.pool, self.root(), "posts").map_err(wrong)?;
        let Some(posts) = found else { return Ok(()) };
        let mut names = 0u64;
        let listed = entries::list(&self.pool, posts.cid, &mut |_, _| {
            names += 1;
            ControlFlow::Continue(())
        });
        listed.map_err(wrong)?;
        let counts = self.pool.with(|reader| reader.counts(self.account()))?;
        let fresh = self.spent.held + self.batch.changes.items.len() as u64;
        if names > counts.posts + fresh {
            return Err(MirrorError::refused(
                "posts",
                "some posts are not listed on any page",
            ));
        }
        Ok(())
    }
}
