//! Pipelined download of a multi-chunk file, which overlaps network and disk I/O.

use std::{
    collections::{HashMap, VecDeque, hash_map::Entry},
    sync::Arc,
};

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid},
    feed::model::File,
    seams::{Arrival, Session},
};
use ourspace_store::{Incoming, Stage, StoreError};

use super::{error::MirrorError, partial, pause::is_paused, pieces::pieces};
use crate::home::{Home, disk};

/// Pieces that are asked for and not written yet: a mebibyte each. An interruption loses them.
const WINDOW: usize = 8;
/// Chunks requested per message.
const STEP: usize = 2;

/// Fetches it into a stage, resuming an earlier download; false for what is no file of this size by the profile, or
/// is denied meanwhile.
pub(super) async fn fetch(
    home: &Home,
    stage: &mut Stage<'_>,
    account: Account,
    file: &File,
    cid: Cid,
    session: &mut dyn Session,
) -> Result<bool, MirrorError> {
    let Some(pieces) = pieces(cid, file.size, session).await? else {
        return Ok(false);
    };
    let mut incoming = stage.resume(account, cid)?;
    partial::tidy(home)?;
    let mut missing = pieces.as_slice();
    while let [(piece, size), rest @ ..] = missing
        && incoming.reuse(*piece, *size)?
    {
        missing = rest;
        // Checking gigabytes takes seconds.
        tokio::task::yield_now().await;
    }
    let window = Window::new(session, &file.path, incoming.size());
    if download(home, cid, missing, window, &mut incoming).await? && incoming.size() == file.size {
        return Ok(stage.received(incoming, cid)?);
    }
    incoming.discard();
    Ok(false)
}

/// Appends pieces; false if one cannot be the next, or the file is denied.
async fn download(
    home: &Home,
    cid: Cid,
    pieces: &[(Cid, u64)],
    mut window: Window<'_>,
    incoming: &mut Incoming<'_>,
) -> Result<bool, MirrorError> {
    let mut steps = pieces.chunks(STEP);
    loop {
        while window.order.len() + STEP <= WINDOW
            && let Some(step) = steps.next()
        {
            if is_paused(home)? {
                return Err(MirrorError::Paused);
            }
            if home.store().read()?.denies(&cid)? {
                return Ok(false);
            }
            // Other programs may fill the disk meanwhile.
            if disk::available(home.path()) == 0 {
                return Err(StoreError::Full.into());
            }
            window.want(step);
        }
        match window.first().await? {
            Some(piece) if incoming.push(&piece)? => {}
            rest => return Ok(rest.is_none()),
        }
    }
}

/// The requested chunks. Cancels outstanding requests on drop.
struct Window<'s> {
    session: &'s mut dyn Session,
    path: Arc<str>,
    /// File offset of the next chunk to request.
    start: u64,
    /// Chunks in file order. A chunk may repeat, as with silence.
    order: VecDeque<Cid>,
    blocks: HashMap<Cid, Option<Block>>,
}

impl<'s> Window<'s> {
    fn new(session: &'s mut dyn Session, path: &str, start: u64) -> Self {
        Self {
            session,
            path: Arc::from(path),
            start,
            order: VecDeque::new(),
            blocks: HashMap::new(),
        }
    }

    fn want(&mut self, pieces: &[(Cid, u64)]) {
        let mut wants = Vec::new();
        for &(cid, size) in pieces {
            if let Entry::Vacant(new) = self.blocks.entry(cid) {
                new.insert(None);
                wants.push(super::pieces::piece(cid, &self.path, self.start));
            }
            self.order.push_back(cid);
            self.start += size;
        }
        self.session.want(wants);
    }

    /// Waits for the first chunk and removes it from the window.
    async fn first(&mut self) -> Result<Option<Block>, MirrorError> {
        let Some(first) = self.order.pop_front() else {
            return Ok(None);
        };
        while self.awaits(&first) {
            match self.session.next().await {
                Arrival::Block(block) if self.awaits(&block.cid()) => {
                    self.blocks.insert(block.cid(), Some(block));
                }
                Arrival::Missing(cid) if self.awaits(&cid) => {
                    return Err(MirrorError::Missing(cid));
                }
                Arrival::Block(_) | Arrival::Missing(_) => {}
            }
        }
        Ok(match self.order.contains(&first) {
            true => self.blocks.get(&first).cloned().flatten(),
            false => self.blocks.remove(&first).flatten(),
        })
    }

    fn awaits(&self, cid: &Cid) -> bool {
        matches!(self.blocks.get(cid), Some(None))
    }
}

impl Drop for Window<'_> {
    fn drop(&mut self) {
        let open = self.blocks.keys().filter(|cid| self.awaits(cid));
        let open: Vec<Cid> = open.copied().collect();
        self.session.cancel(&open);
    }
}
