//! Streams media that is not downloaded yet. Chunks are fetched in playback order, at top priority,
//! and are not stored. The mirror stores the whole file when its turn comes.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid},
    seams::{Arrival, Session as _, Transport},
};

use super::{adapters::Adapters, hedged_session::HedgedSession};
use crate::{
    home::Home,
    sync::mirror::{self, MirrorError},
};

/// Read-ahead, in chunks.
const READ_AHEAD: usize = 4;

/// Opens files that are not downloaded yet.
#[derive(Clone)]
pub struct Player {
    home: Arc<Home>,
    transports: Vec<Arc<dyn Transport>>,
}

impl std::fmt::Debug for Player {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Player").finish_non_exhaustive()
    }
}

/// A file that is being played.
pub struct Playing {
    session: HedgedSession,
    path: Arc<str>,
    /// Each chunk's CID, size and offset.
    pieces: Vec<(Cid, u64, u64)>,
    size: u64,
    asked: HashSet<Cid>,
    came: HashMap<Cid, Block>,
}

impl std::fmt::Debug for Playing {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Playing")
            .field("path", &self.path)
            .finish_non_exhaustive()
    }
}

impl Player {
    /// Creates a player that uses the node's transports.
    #[must_use]
    pub fn new(parts: &Adapters) -> Self {
        Self {
            home: Arc::clone(&parts.home),
            transports: parts.transports.clone(),
        }
    }

    /// Opens a file in an account's tree, given its path, CID and size. Returns `None` if it is
    /// deny-listed or is not a valid file of that size.
    ///
    /// # Errors
    /// [`MirrorError::Missing`] if no reachable provider has it.
    pub async fn open(
        &self,
        account: Account,
        path: &str,
        (cid, size): (Cid, u64),
    ) -> Result<Option<Playing>, MirrorError> {
        let locations = {
            let reader = self.home.store().read()?;
            if reader.denies(&cid)? || reader.denies_account(account)? {
                return Ok(None);
            }
            let heads = reader.heads(account)?;
            heads
                .newest()
                .map_or_else(Vec::new, |head| head.record().locations.clone())
        };
        let ways = self.transports.iter();
        let mut session = HedgedSession::new(
            ways.map(|way| way.open_media(Some(account), &locations))
                .collect(),
        );
        let Some(pieces) = mirror::pieces(cid, size, &mut session).await? else {
            return Ok(None);
        };
        let mut start = 0;
        let placed = pieces.into_iter().map(|(cid, size)| {
            let begins = start;
            start += size;
            (cid, size, begins)
        });
        Ok(Some(Playing {
            path: Arc::from(path),
            pieces: placed.collect(),
            session,
            size,
            asked: HashSet::new(),
            came: HashMap::new(),
        }))
    }
}

impl Playing {
    /// The file size in bytes.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Reads from `at` to the end of its chunk. Returns `None` past the end of the file.
    ///
    /// # Errors
    /// [`MirrorError::Missing`] if the chunk is no longer available.
    pub async fn read(&mut self, at: u64) -> Result<Option<Vec<u8>>, MirrorError> {
        let holds = |(_, size, start): &(Cid, u64, u64)| (*start..start + size).contains(&at);
        let Some(first) = self.pieces.iter().position(holds) else {
            return Ok(None);
        };
        let next = self.pieces.iter().skip(first).take(READ_AHEAD);
        let mut wants = Vec::new();
        for (cid, _, start) in next {
            if self.asked.insert(*cid) {
                wants.push(mirror::piece(*cid, &self.path, *start));
            }
        }
        if !wants.is_empty() {
            self.session.hurry(wants);
        }
        let Some((cid, _, start)) = self.pieces.get(first).copied() else {
            return Ok(None);
        };
        loop {
            if let Some(block) = self.came.remove(&cid) {
                self.asked.remove(&cid);
                let skip = usize::try_from(at - start).unwrap_or(usize::MAX);
                return Ok(block.bytes().get(skip..).map(<[u8]>::to_vec));
            }
            match self.session.next().await {
                Arrival::Block(block) => drop(self.came.insert(block.cid(), block)),
                Arrival::Missing(missing) if missing == cid => {
                    return Err(MirrorError::Missing(cid));
                }
                Arrival::Missing(missing) => drop(self.asked.remove(&missing)),
            }
        }
    }
}
