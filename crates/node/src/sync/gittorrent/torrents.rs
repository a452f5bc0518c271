//! The torrents that a node seeds.
//!
//! A torrent is loaded into the BitTorrent client when a peer asks for it, so a node with many
//! files pays only for those in use. Stock clients ask by infohash alone, so the infohashes of
//! magnet links are kept in a catalog.

use std::{
    collections::BTreeMap,
    fs,
    path::PathBuf,
    sync::{Arc, Mutex},
    time::Duration,
};

use ourspace_protocol::{
    gittorrent::{object::Id, torrent::Torrent},
    seams::{Content, Seeder},
};
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{OnceCell, Semaphore},
    time::Instant,
};

use super::{
    error::{Result, blocking},
    history::write_json,
    library::{self, lock},
    source::{Source, Sources},
};

/// Loaded torrents beyond this number, or idle for this long, are unloaded.
const LOADED: usize = 128;
const IDLE_TIMEOUT: Duration = Duration::from_secs(600);
/// Files that are hashed at once.
const HASHING: usize = 2;
/// Entries of the catalog: those that the user asked for, and the others.
const CATALOG: usize = 512;

/// A torrent that stock clients can ask for.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Listed {
    pub(super) infohash: Id,
    pub(super) source: Source,
    /// Whether the user asked for its magnet link.
    pub(super) shared: bool,
}

type Slot = OnceCell<(Torrent, Arc<dyn Content>)>;

/// A loaded torrent. It is not unloaded for lack of room while this exists.
pub(super) struct Loaded {
    pub(super) torrent: Torrent,
    _slot: Arc<Slot>,
}

pub(super) struct Torrents {
    pub(super) sources: Arc<Sources>,
    pub(super) seeder: Arc<dyn Seeder>,
    loaded: Mutex<BTreeMap<Source, (Arc<Slot>, Instant)>>,
    /// Newest first.
    catalog: Mutex<Vec<Listed>>,
    path: PathBuf,
    hashing: Semaphore,
}

impl Torrents {
    pub(super) fn new(sources: Sources, seeder: Arc<dyn Seeder>) -> Self {
        let path = library::folder(sources.library.home.path()).join("magnets.json");
        let catalog = serde_json::from_slice(&fs::read(&path).unwrap_or_default());
        Self {
            sources: Arc::new(sources),
            seeder,
            loaded: Mutex::default(),
            catalog: Mutex::new(catalog.unwrap_or_default()),
            path,
            hashing: Semaphore::new(HASHING),
        }
    }

    pub(super) fn catalog(&self) -> Vec<Listed> {
        lock(&self.catalog).clone()
    }

    /// The source of a torrent that is loaded, in the catalog, or a pack.
    pub(super) fn find(&self, infohash: Id) -> Option<Source> {
        let in_catalog = || {
            let catalog = lock(&self.catalog);
            Some(
                catalog
                    .iter()
                    .find(|it| it.infohash == infohash)?
                    .source
                    .clone(),
            )
        };
        let loaded = || {
            let is_it = |slot: &Slot| slot.get().is_some_and(|(it, _)| it.infohash() == infohash);
            let loaded = lock(&self.loaded);
            Some(loaded.iter().find(|(_, (slot, _))| is_it(slot))?.0.clone())
        };
        let mut kept = self.sources.library.all().into_values();
        let pack = kept.find_map(|it| Source::pack(&it.history.manifest, infohash));
        pack.or_else(in_catalog).or_else(loaded)
    }

    async fn open(&self, source: &Source) -> Result<(Torrent, Arc<dyn Content>)> {
        let _permit = self.hashing.acquire().await;
        let sources = Arc::clone(&self.sources);
        let source = source.clone();
        blocking(move || sources.open(&source)).await
    }

    /// Loads a torrent, so that peers can download it.
    pub(super) async fn load(&self, source: &Source) -> Result<Loaded> {
        let slot = {
            let mut loaded = lock(&self.loaded);
            let new = || (Arc::default(), Instant::now());
            let (slot, used) = loaded.entry(source.clone()).or_insert_with(new);
            *used = Instant::now();
            Arc::clone(slot)
        };
        self.unload_surplus().await;
        let (torrent, content) = slot.get_or_try_init(|| self.open(source)).await?.clone();
        self.seeder.add(&torrent, content).await?;
        Ok(Loaded {
            torrent,
            _slot: slot,
        })
    }

    /// Adds a source to the catalog, and returns its torrent.
    pub(super) async fn list(self: &Arc<Self>, source: Source, shared: bool) -> Result<Torrent> {
        let (torrent, _) = self.open(&source).await?;
        let this = Arc::clone(self);
        let infohash = torrent.infohash();
        let new = Listed {
            infohash,
            source,
            shared,
        };
        blocking(move || {
            this.edit_catalog(|catalog| {
                let is_replaced = |old: &Listed| match (&old.source, &new.source) {
                    (Source::Entries { account, .. }, Source::Entries { account: other, .. }) => {
                        account == other && !old.shared
                    }
                    _ => false,
                };
                catalog.retain(|old| old.source != new.source && !is_replaced(old));
                catalog.insert(0, new);
                let mut count = 0;
                catalog.retain(|it| {
                    count += usize::from(it.shared == shared);
                    it.shared != shared || count <= CATALOG
                });
            })
        })
        .await?;
        Ok(torrent)
    }

    fn edit_catalog(&self, edit: impl FnOnce(&mut Vec<Listed>)) -> Result<()> {
        let mut catalog = lock(&self.catalog);
        edit(&mut catalog);
        Ok(write_json(&self.path, &*catalog)?)
    }

    /// Stops seeding what is deleted, blocked or replaced, and unloads what is idle.
    pub(super) async fn prune(self: &Arc<Self>) -> Result<()> {
        let this = Arc::clone(self);
        let gone = blocking(move || {
            let mut gone: Vec<Source> = lock(&this.loaded).keys().cloned().collect();
            gone.extend(this.catalog().into_iter().map(|listed| listed.source));
            gone.retain(|source| !this.sources.is_available(source));
            if !gone.is_empty() {
                this.edit_catalog(|catalog| catalog.retain(|it| !gone.contains(&it.source)))?;
            }
            Ok(gone)
        });
        self.unload(gone.await?).await;
        self.unload_surplus().await;
        self.sources.clear_cache();
        Ok(())
    }

    async fn unload_surplus(&self) {
        let mut unused = Vec::new();
        for (source, (slot, used)) in lock(&self.loaded).iter() {
            if Arc::strong_count(slot) == 1 {
                unused.push((slot.initialized().then_some(*used), source.clone()));
            }
        }
        unused.sort();
        let surplus = unused.len().saturating_sub(LOADED);
        let is_idle = |used: Option<Instant>| used.is_none_or(|it| it.elapsed() >= IDLE_TIMEOUT);
        let oldest = unused.into_iter().enumerate();
        let oldest = oldest.take_while(|(at, (used, _))| *at < surplus || is_idle(*used));
        self.unload(oldest.map(|(_, (_, source))| source).collect())
            .await;
    }

    async fn unload(&self, sources: Vec<Source>) {
        for source in sources {
            let removed = lock(&self.loaded).remove(&source);
            if let Some((torrent, _)) = removed.as_ref().and_then(|(slot, _)| slot.get()) {
                self.seeder.remove(torrent.infohash()).await;
            }
        }
    }
}
