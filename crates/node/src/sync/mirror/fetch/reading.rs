//! Reads source files from blocks and requests missing blocks.

use std::{mem, sync::Arc};

use ourspace_protocol::{
    dag::{Block, BlockSource, Cid, Codec, DagError, Link, SourceError, entries},
    feed::{
        model::{Item, ItemId},
        set::Changes,
    },
    seams::{Session, Want},
};

use super::{
    super::{
        error::{Halt, MirrorError, halt, of_dag},
        pool::{ask, parts},
        signed::has_history,
    },
    Fetcher, Job, Taking,
};
use crate::reading::sources::{LinkedFiles, Sources, history_path, needed};

/// A missing block.
struct Need {
    cid: Cid,
    /// The file that needs it.
    path: Option<String>,
    /// That file's root, if known.
    file: Option<Cid>,
}

struct Blocks<'b>(&'b [Block]);

impl BlockSource for Blocks<'_> {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        let block = self.0.iter().find(|block| block.cid() == *cid);
        Ok(block.map(|block| block.bytes().to_vec()))
    }
}

impl Fetcher<'_> {
    /// Reads source files, and the older versions of the posts in them.
    pub(super) async fn sources(
        &mut self,
        session: &mut dyn Session,
        jobs: Vec<Job>,
    ) -> Result<(), MirrorError> {
        let mut edited = Vec::new();
        let mut waiting = jobs;
        while !waiting.is_empty() {
            let mut needs = Vec::new();
            let mut rest = Vec::new();
            for job in mem::take(&mut waiting) {
                match self.read(&job) {
                    Ok(changes) => {
                        let items = changes.items.iter().filter(|item| has_history(item));
                        let ids: Vec<ItemId> = items.map(|item| item.id).collect();
                        let dead = changes.tombstones.iter().map(|dead| dead.id);
                        self.keep_histories(dead.chain(ids.iter().copied()))?;
                        edited.extend(ids);
                        self.batch.add(changes);
                        self.batch.files.push(job.link.cid);
                    }
                    Err(Halt::Failed(error)) => return Err(error),
                    Err(Halt::Absent(cid)) => {
                        needs.push(Need {
                            cid,
                            path: Some(job.path.clone()),
                            file: Some(job.link.cid),
                        });
                        rest.push(job);
                    }
                }
            }
            self.bring(session, needs).await?;
            waiting = rest;
        }
        self.histories(session, edited).await
    }

    fn read(&self, job: &Job) -> Result<Changes, Halt> {
        self.read_in(&self.pool, job)
    }

    /// Reads a source file of another tree from its blocks.
    pub(super) fn read_from(&self, blocks: &[Block], job: &Job) -> Option<Changes> {
        self.read_in(&Blocks(blocks), job).ok()
    }

    fn read_in(&self, blocks: &impl BlockSource, job: &Job) -> Result<Changes, Halt> {
        let path = job.path.as_str();
        let files = LinkedFiles::new(blocks, [(job.path.clone(), job.link.cid)]);
        let at = self.record.record().timestamp;
        let sources = Sources::signed(&files, self.account(), at);
        let mut changes = Changes::default();
        (sources.read_into(path, &mut changes)).map_err(|fault| halt(path, fault))?;
        Ok(changes)
    }

    /// Reads the older versions of posts.
    async fn histories(
        &mut self,
        session: &mut dyn Session,
        mut waiting: Vec<ItemId>,
    ) -> Result<(), MirrorError> {
        while !waiting.is_empty() {
            let mut needs = Vec::new();
            let mut rest = Vec::new();
            for id in mem::take(&mut waiting) {
                match self.history(id) {
                    Ok(older) => self.batch.changes.items.extend(older),
                    Err(Halt::Failed(error)) => return Err(error),
                    Err(Halt::Absent(cid)) => {
                        needs.push(Need {
                            cid,
                            path: Some(history_path(id)),
                            file: None,
                        });
                        rest.push(id);
                    }
                }
            }
            self.bring(session, needs).await?;
            waiting = rest;
        }
        Ok(())
    }

    fn history(&self, id: ItemId) -> Result<Vec<Item>, Halt> {
        let path = history_path(id);
        let wrong = |error: DagError| match error {
            DagError::Absent(cid) => Halt::Absent(cid),
            error => Halt::Failed(of_dag(&path, error)),
        };
        let root = Link {
            cid: self.root(),
            tsize: 0,
        };
        let Some(link) = entries::lookup(&self.pool, root, &path).map_err(wrong)? else {
            return Ok(Vec::new());
        };
        let files = LinkedFiles::new(&self.pool, [(path.clone(), link.cid)]);
        let at = self.record.record().timestamp;
        let sources = Sources::signed(&files, self.account(), at);
        needed(&path, sources.history(id)).map_err(|fault| halt(&path, fault))
    }

    /// Fetches the missing blocks of files and their parent directories, retaining the latter.
    async fn bring(
        &mut self,
        session: &mut dyn Session,
        needs: Vec<Need>,
    ) -> Result<(), MirrorError> {
        let mut wants = Vec::new();
        for Need { cid, path, file } in needs {
            let path = path.map(Arc::from);
            match file.filter(|file| *file != cid) {
                Some(file) => self.parts_of(file, 0, path.as_ref(), &mut wants)?,
                None => wants.push(Want {
                    cid,
                    place: path
                        .filter(|_| cid.codec() == Codec::Raw)
                        .map(|path| (path, 0)),
                }),
            }
        }
        self.pool.admit(&wants)?;
        let came = ask(session, wants).await;
        let complete = came.complete();
        for block in came.blocks {
            self.spend(&block);
            if self.taking == Taking::AtLast || block.cid().codec() == Codec::DagPb {
                self.batch.nodes.push(block.clone());
            }
            if self.taking == Taking::Beside {
                self.batch.signed.push(block.clone());
            }
            self.pool.insert(block);
        }
        complete
    }

    /// Adds a file's missing blocks to `wants`, with their paths and offsets.
    fn parts_of(
        &self,
        cid: Cid,
        start: u64,
        path: Option<&Arc<str>>,
        wants: &mut Vec<Want>,
    ) -> Result<(), MirrorError> {
        let found = self.pool.get(&cid);
        let found = found.map_err(|error| of_dag("a file", error.into()))?;
        let Some(bytes) = found else {
            let place = path.filter(|_| cid.codec() == Codec::Raw);
            wants.push(Want {
                cid,
                place: place.map(|path| (path.clone(), start)),
            });
            return Ok(());
        };
        let parts = match cid.codec() {
            Codec::DagPb => parts(&bytes).unwrap_or_default(),
            _ => Vec::new(),
        };
        let mut start = start;
        for (cid, size) in parts {
            self.parts_of(cid, start, path, wants)?;
            start = start.saturating_add(size);
        }
        Ok(())
    }
}
