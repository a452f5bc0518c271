//! Fetches the new parts of a feed's tree.
//!
//! The newest items are fetched first and stored immediately; then older pages; then deletions,
//! likes and follows; and last the directories, which complete the tree. Single-post pages, RSS and
//! HTML are never fetched: they are derived from the items, and their CIDs are in the directories
//! that the author signed.

mod beside;
mod reading;
mod renewal;
mod replaced;
mod walking;

use std::{
    collections::{HashMap, HashSet, VecDeque},
    mem,
};

use ourspace_protocol::{
    account::Account,
    dag::{Cid, Link},
    record::SignedRecord,
    seams::Session,
    verify::Verified,
};
use ourspace_store::{Branch, TreeState};

use super::{
    batch::{Batch, commit},
    error::MirrorError,
    lost::Replaced,
    pool::Pool,
    records::is_here,
    signed::{is_beside, keep},
    text_limit::{self, replaced_bytes},
};
use crate::{
    home::Home,
    reading::sources::{ARCHIVE, FOLLOWS, LIVE, PROFILE, REACTIONS, TOMBSTONES},
};

/// Source bytes per batch, which are held in memory and committed together.
const BATCH_BYTES: u64 = 2 << 20;
/// Maximum source files per batch.
const BATCH_FILES: usize = 32;
/// Maximum source bytes per tree: about a million long posts.
const SOURCE_BYTES: u64 = 2 << 30;
/// Maximum entries in a tree's root directory.
const TOP_NAMES: usize = 64;

/// The progress of a fetch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// Item versions received.
    pub items: u64,
    /// Source files read.
    pub files: u64,
    /// Source files remaining.
    pub waiting: u64,
    /// Blocks fetched.
    pub blocks: u64,
    /// Bytes fetched.
    pub bytes: u64,
}

/// The outcome of a fetch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fetched {
    /// The tree is complete except for media.
    Whole(Progress),
    /// The tree was already stored.
    Here,
}

/// Fetches the new parts of a followed account's tree, committing them as they arrive. After an
/// error or crash, the next call resumes.
///
/// # Errors
/// [`MirrorError`]; committed data is retained. An invalid tree is not fetched again.
pub async fn fetch(
    home: &Home,
    record: &Verified<SignedRecord>,
    session: &mut dyn Session,
    watch: &mut (dyn FnMut(Progress) + Send),
) -> Result<Fetched, MirrorError> {
    if home
        .store()
        .read()?
        .outdated(record.record().account)?
        .is_some()
    {
        renewal::replace(home, record, session, watch).await?;
    }
    let Some(mut fetcher) = Fetcher::begin(home, record)? else {
        return Ok(Fetched::Here);
    };
    loop {
        let next = fetcher.next(session).await;
        if next.is_err() {
            fetcher.rescue()?;
        }
        let batches: Vec<Batch> = fetcher.judged(next)?.into_iter().collect();
        if batches.is_empty() {
            return Ok(Fetched::Whole(fetcher.progress()));
        }
        let committed = commit(home, batches);
        fetcher.judged(committed)?;
        fetcher.stands()?;
        fetcher.committed();
        watch(fetcher.progress());
    }
}

/// A fetch in progress, for callers that combine several fetches in one [transaction](commit).
#[derive(Debug)]
pub struct Fetcher<'h> {
    pool: Pool<'h>,
    record: Verified<SignedRecord>,
    /// The stored tree.
    old: Option<Link>,
    /// Source files already merged into the feed.
    taken: HashSet<[u8; 32]>,
    /// Files left to read; `None` until the root directory is read.
    plan: Option<VecDeque<Job>>,
    /// Directories left to visit; `None` until the walk starts.
    branches: Option<Vec<Branch>>,
    /// The batch being filled.
    batch: Batch,
    done: bool,
    taking: Taking,
    spent: Spent,
    replaced: Option<Replaced>,
}

/// How a tree is merged into the feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Taking {
    /// Incrementally.
    AsItComes,
    /// Incrementally, while preserving another device's tree.
    Beside,
    /// Only once complete: for the user's feed from another device, or to replace an outdated feed.
    AtLast,
}

/// A source file.
#[derive(Clone, Debug)]
struct Job {
    path: String,
    link: Link,
}

#[derive(Clone, Copy, Debug, Default)]
struct Spent {
    progress: Progress,
    sources: u64,
    nodes: u64,
    /// Item versions returned in batches but not yet in the feed.
    held: u64,
}

impl<'h> Fetcher<'h> {
    /// Starts or resumes a fetch. Returns `None` if the tree is already stored.
    ///
    /// # Errors
    /// [`MirrorError::NotFollowed`], [`MirrorError::DeniedAccount`], a store error, or
    /// [`MirrorError::Refused`] if the tree was rejected earlier.
    pub fn begin(
        home: &'h Home,
        record: &Verified<SignedRecord>,
    ) -> Result<Option<Self>, MirrorError> {
        let account = record.record().account;
        let own = home.account()?;
        let reader = home.store().read()?;
        if reader.denies_account(account)? {
            return Err(MirrorError::DeniedAccount(account));
        }
        let since = reader.follow(account)?.map(|follow| follow.since);
        if account != own && since.is_none() {
            return Err(MirrorError::NotFollowed(account));
        }
        let trees = reader.trees(account)?;
        let root = record.record().root;
        let old = reader.root(account)?;
        let outdated = reader.outdated(account)?.is_some();
        let known = old.is_some_and(|old| old.cid == root);
        if !outdated && (known && account == own || is_here(&trees, root)) {
            return Ok(None);
        }
        if trees.iter().any(|tree| tree.root.cid == root) && !is_here(&trees, root) {
            return Err(MirrorError::refused(
                ".",
                "this version was already rejected",
            ));
        }
        let taking = match account == own || outdated {
            true => Taking::AtLast,
            false if is_beside(&reader.heads(account)?, &trees, root) => Taking::Beside,
            false => Taking::AsItComes,
        };
        let taken = match taking {
            Taking::AtLast => HashSet::new(),
            _ => reader.taken(account)?,
        };
        Ok(Some(Self {
            pool: match outdated {
                true => Pool::copying(home, account),
                false => Pool::new(home, account),
            },
            old: old.filter(|_| !outdated),
            taken,
            plan: None,
            branches: None,
            batch: Batch::new(record.clone(), since),
            done: false,
            taking,
            spent: Spent::default(),
            replaced: None,
            record: record.clone(),
        }))
    }

    /// The progress so far.
    #[must_use]
    pub fn progress(&self) -> Progress {
        self.spent.progress
    }

    /// Returns `result`, first marking the tree as rejected if the error shows it is invalid.
    ///
    /// # Errors
    /// The error in `result`.
    pub fn judged<T>(&self, result: Result<T, MirrorError>) -> Result<T, MirrorError> {
        if let Err(error) = &result
            && error.is_the_authors()
        {
            let root = Link {
                cid: self.record.record().root,
                tsize: 0,
            };
            let note =
                self.pool.home().store().write(|writer| {
                    writer.put_tree_state(self.account(), root, TreeState::Refused)
                });
            note?;
        }
        result
    }

    /// Saves the directory blocks of an incomplete batch.
    ///
    /// # Errors
    /// [`MirrorError::Store`].
    pub fn rescue(&mut self) -> Result<(), MirrorError> {
        let home = self.pool.home();
        let account = self.account();
        let nodes = mem::take(&mut self.batch.nodes);
        self.pool.refresh();
        home.store().write(|writer| {
            // Store nothing if the account was unfollowed meanwhile.
            match home.account()? == account || writer.follow(account)?.is_some() {
                true => {
                    // These are not fetched again, so this is the only chance to store them as
                    // signed.
                    keep(writer, account, &self.batch.signed)?;
                    Ok(writer.put_fetched(account, &nodes, &[])?)
                }
                false => Ok(()),
            }
        })
    }

    /// Fails if the feed was forgotten or reset during the fetch, which would leave it incomplete.
    fn stands(&self) -> Result<(), MirrorError> {
        let account = self.account();
        let reader = self.pool.home().store().read()?;
        let since = reader.follow(account)?.map(|follow| follow.since);
        match since == self.batch.since
            && self.record.record().epoch >= reader.heads(account)?.epoch()
        {
            true => Ok(()),
            false => Err(MirrorError::Outdated(account)),
        }
    }

    /// Signals that the last batch from [`next`](Self::next) was committed.
    pub fn committed(&mut self) {
        self.pool.clear();
    }

    fn account(&self) -> Account {
        self.record.record().account
    }

    fn root(&self) -> Cid {
        self.record.record().root
    }

    /// Fetches the next batch, or returns `None` when done. Each batch must be [committed](commit)
    /// before the next call.
    pub async fn next(&mut self, session: &mut dyn Session) -> Result<Option<Batch>, MirrorError> {
        if self.done {
            return Ok(None);
        }
        if self.plan.is_none() {
            self.begin_tree(session).await?;
        }
        let jobs = self.next_jobs();
        if !jobs.is_empty() {
            self.sources(session, jobs).await?;
            self.compare_with_replaced();
            if self.plan.as_ref().is_some_and(|plan| !plan.is_empty()) {
                return Ok(Some(self.take_batch()));
            }
        }
        if self.directories(session).await? {
            self.check_names()?;
            self.batch.whole = Some(self.tree()?);
            self.batch.replaced = self.take_replaced()?;
            self.done = true;
        }
        Ok(Some(self.take_batch()))
    }

    fn take_batch(&mut self) -> Batch {
        self.pool.refresh();
        let next = Batch::new(self.record.clone(), self.batch.since);
        let mut batch = mem::replace(&mut self.batch, next);
        batch.nodes.extend(self.pool.take_copied());
        let items = batch.items() as u64;
        self.spent.held += if self.taking == Taking::AtLast {
            items
        } else {
            0
        };
        let progress = &mut self.spent.progress;
        progress.items += items;
        progress.files += batch.files.len() as u64;
        progress.waiting = self.plan.as_ref().map_or(0, VecDeque::len) as u64;
        batch
    }

    /// Reads the root directory and page listings, and plans which files to read.
    async fn begin_tree(&mut self, session: &mut dyn Session) -> Result<(), MirrorError> {
        let root = self.root();
        self.bring_nodes(session, &[root]).await?;
        let top = self.names(".", Some(root))?;
        if top.len() > TOP_NAMES {
            return Err(MirrorError::refused(
                ".",
                "there are too many top-level files",
            ));
        }
        let before = match self.old {
            Some(old) => self.names(".", Some(old.cid))?,
            None => HashMap::new(),
        };
        let mut plan = VecDeque::new();
        for folder in [TOMBSTONES, ARCHIVE, REACTIONS] {
            let old = before.get(folder).map(|old| old.cid);
            if let Some(new) = top.get(folder).filter(|new| Some(new.cid) != old) {
                self.bring_folder(session, new.cid).await?;
            }
        }
        self.keep_ours(&top)?;
        self.replaced = self.read_replaced(&top)?;
        let mut replaced = replaced_bytes(&before, &top);
        for name in [LIVE, PROFILE] {
            self.plan_file(&mut plan, name, top.get(name), before.get(name))?;
        }
        for (folder, newest_first) in [(TOMBSTONES, false), (ARCHIVE, true), (REACTIONS, true)] {
            let new = top.get(folder);
            let old = before.get(folder);
            if new.map(|new| new.cid) == old.map(|old| old.cid) {
                continue;
            }
            let there = self.names(folder, new.map(|new| new.cid))?;
            let here = self.names(folder, old.map(|old| old.cid))?;
            replaced = replaced.saturating_add(replaced_bytes(&here, &there));
            let mut jobs: Vec<(String, Link)> = there
                .into_iter()
                .filter(|(name, link)| {
                    let same = here.get(name).is_some_and(|old| old.cid == link.cid);
                    name.ends_with(".json") && !same
                })
                .map(|(name, link)| (format!("{folder}/{name}"), link))
                .collect();
            jobs.sort_unstable_by(|a, b| a.0.cmp(&b.0));
            if newest_first {
                jobs.reverse();
            }
            for (path, link) in jobs {
                self.plan_file(&mut plan, &path, Some(&link), None)?;
            }
        }
        self.plan_file(&mut plan, FOLLOWS, top.get(FOLLOWS), before.get(FOLLOWS))?;
        text_limit::check(
            self.pool.home(),
            self.account(),
            self.spent.sources.saturating_sub(replaced),
        )?;
        self.spent.progress.waiting = plan.len() as u64;
        self.plan = Some(plan);
        Ok(())
    }

    fn plan_file(
        &mut self,
        plan: &mut VecDeque<Job>,
        path: &str,
        new: Option<&Link>,
        old: Option<&Link>,
    ) -> Result<(), MirrorError> {
        let Some(link) = new else {
            return Err(MirrorError::refused(path, "it is missing"));
        };
        if old.is_some_and(|old| old.cid == link.cid) || self.taken.contains(link.cid.digest()) {
            return Ok(());
        }
        self.spent.sources = self.spent.sources.saturating_add(link.tsize);
        if self.spent.sources > SOURCE_BYTES {
            return Err(MirrorError::refused(
                path,
                "the feed is too large to mirror",
            ));
        }
        plan.push_back(Job {
            path: path.to_owned(),
            link: *link,
        });
        Ok(())
    }

    /// Selects the next files to read. A large fetch starts with only the newest posts, so they
    /// appear quickly.
    fn next_jobs(&mut self) -> Vec<Job> {
        let first = self.spent.progress.files == 0;
        let Some(plan) = &mut self.plan else {
            return Vec::new();
        };
        let most = match first && plan.len() > 8 {
            true => 2,
            false => BATCH_FILES,
        };
        let mut jobs = Vec::new();
        let mut bytes = 0;
        while jobs.len() < most && bytes < BATCH_BYTES {
            let Some(job) = plan.pop_front() else { break };
            bytes += job.link.tsize;
            jobs.push(job);
        }
        jobs
    }
}
