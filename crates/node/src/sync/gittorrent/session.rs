//! GitTorrent as a resolver and as a block transport, so that it takes turns with the others.
//!
//! A tree's blocks come from a downloaded history, and a media file's from its torrent.

use std::{
    collections::{HashSet, VecDeque},
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid},
    gittorrent,
    seams::{Arrival, BoxFuture, Candidate, Lookup, Resolver, Session, Transport, Want},
};
use tokio::{
    sync::{Notify, OnceCell, mpsc},
    task::JoinSet,
    time::{Instant, timeout},
};

use super::{
    error::blocking,
    follower::{Follower, NAME},
    library::lock,
    media::MediaReader,
};
use crate::sync::mirror;

/// Media files that one session downloads at once.
const WORKERS: usize = 4;
/// A download ends when nothing of it was wanted for this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
/// After a search without seeders, blocks count as missing for this long.
const SEARCH_PAUSE: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct Adapter(pub(super) Arc<Follower>);

impl Resolver for Adapter {
    fn name(&self) -> &'static str {
        NAME
    }

    fn resolve(&self, account: Account, _: &[String]) -> Box<dyn Lookup> {
        let follower = Arc::clone(&self.0);
        Box::new(Records {
            search: (follower.is_listed(account) != Some(false)).then_some((follower, account)),
            found: Vec::new(),
        })
    }
}

struct Records {
    search: Option<(Arc<Follower>, Account)>,
    found: Vec<Candidate>,
}

impl Lookup for Records {
    fn next(&mut self) -> BoxFuture<'_, Option<Candidate>> {
        Box::pin(async {
            if let Some((follower, account)) = self.search.take() {
                for offer in follower.search(account).await.ok()?.into_iter().rev() {
                    self.found.push(Candidate {
                        bytes: offer.manifest.record().get().to_bytes(),
                        from: offer.seeders.first()?.to_string(),
                    });
                }
            }
            self.found.pop()
        })
    }
}

impl Transport for Adapter {
    fn name(&self) -> &'static str {
        NAME
    }

    fn open(&self, account: Option<Account>, locations: &[String]) -> Box<dyn Session> {
        self.session(account, locations, false)
    }

    fn open_media(&self, account: Option<Account>, locations: &[String]) -> Box<dyn Session> {
        self.session(account, locations, true)
    }
}

impl Adapter {
    fn session(
        &self,
        account: Option<Account>,
        locations: &[String],
        media: bool,
    ) -> Box<dyn Session> {
        let is_usable =
            |it: &Account| *it != self.0.library.own && gittorrent::is_listed(locations);
        let (sender, arrivals) = mpsc::channel(1);
        Box::new(Blocks {
            shared: Arc::new(Shared {
                follower: Arc::clone(&self.0),
                account: account.filter(is_usable),
                media,
                queue: Mutex::default(),
                queued: Notify::new(),
                synced: OnceCell::new(),
                seeders: Arc::default(),
                searched: tokio::sync::Mutex::default(),
                sender,
            }),
            wanted: HashSet::new(),
            arrivals,
            workers: JoinSet::new(),
        })
    }
}

struct Blocks {
    shared: Arc<Shared>,
    wanted: HashSet<Cid>,
    arrivals: mpsc::Receiver<Arrival>,
    /// Started by the first want.
    workers: JoinSet<()>,
}

struct Shared {
    follower: Arc<Follower>,
    /// `None` if the feed is not on GitTorrent, so that every block is missing.
    account: Option<Account>,
    media: bool,
    queue: Mutex<Queue>,
    queued: Notify,
    synced: OnceCell<bool>,
    seeders: Arc<Mutex<Vec<SocketAddr>>>,
    /// When the last search for them ended.
    searched: tokio::sync::Mutex<Option<Instant>>,
    sender: mpsc::Sender<Arrival>,
}

#[derive(Default)]
struct Queue {
    wants: VecDeque<Want>,
    /// The file that each worker is downloading.
    files: [Option<Arc<str>>; WORKERS],
}

impl Queue {
    /// The first want that is not in another worker's file.
    fn take(&mut self, worker: usize) -> Option<Want> {
        let file = |want: &Want| want.place.as_ref().map(|(path, _)| Arc::clone(path));
        let is_free = |want: &Want| {
            let owner = file(want)
                .and_then(|it| self.files.iter().position(|own| own.as_ref() == Some(&it)));
            owner.is_none_or(|owner| owner == worker)
        };
        let want = self.wants.remove(self.wants.iter().position(is_free)?)?;
        *self.files.get_mut(worker)? = file(&want);
        Some(want)
    }
}

impl Blocks {
    fn add(&mut self, mut wants: Vec<Want>, first: bool) {
        wants.retain(|want| self.wanted.insert(want.cid));
        let mut queue = lock(&self.shared.queue);
        let at = if first { 0 } else { queue.wants.len() };
        for want in wants.into_iter().rev() {
            queue.wants.insert(at, want);
        }
        drop(queue);
        self.shared.queued.notify_waiters();
        for worker in self.workers.len()..WORKERS {
            self.workers.spawn(Arc::clone(&self.shared).work(worker));
        }
    }
}

impl Session for Blocks {
    fn want(&mut self, wants: Vec<Want>) {
        self.add(wants, false);
    }

    fn hurry(&mut self, wants: Vec<Want>) {
        self.add(wants, true);
    }

    fn cancel(&mut self, cids: &[Cid]) {
        self.wanted.retain(|cid| !cids.contains(cid));
        let mut queue = lock(&self.shared.queue);
        queue.wants.retain(|want| !cids.contains(&want.cid));
    }

    fn next(&mut self) -> BoxFuture<'_, Arrival> {
        Box::pin(async {
            while let Some(arrival) = self.arrivals.recv().await {
                let cid = match &arrival {
                    Arrival::Block(block) => block.cid(),
                    Arrival::Missing(cid) => *cid,
                };
                if self.wanted.remove(&cid) {
                    return arrival;
                }
            }
            std::future::pending().await
        })
    }
}

impl Shared {
    async fn work(self: Arc<Self>, worker: usize) {
        let mut reader = None;
        loop {
            let queued = self.queued.notified();
            let Some(want) = lock(&self.queue).take(worker) else {
                if timeout(IDLE_TIMEOUT, queued).await.is_err() {
                    reader = None;
                }
                continue;
            };
            // Wants for the file that this worker has left are free again.
            self.queued.notify_waiters();
            let block = match self.account {
                Some(account) if self.media => self.media_block(account, &want, &mut reader).await,
                Some(account) => self.tree_block(account, want.cid).await,
                None => None,
            };
            let arrival = block.map_or(Arrival::Missing(want.cid), Arrival::Block);
            if self.sender.send(arrival).await.is_err() {
                return;
            }
        }
    }

    async fn tree_block(&self, account: Account, cid: Cid) -> Option<Block> {
        if let Some(block) = self.local_block(account, cid).await {
            return Some(block);
        }
        let sync = || self.follower.sync(account, None);
        self.synced.get_or_init(sync).await;
        self.local_block(account, cid).await
    }

    /// A block of the rebuilt tree, or of the mirror if a sync has updated that directly.
    async fn local_block(&self, account: Account, cid: Cid) -> Option<Block> {
        let rebuilt = self.follower.feed(account, |feed| feed.rebuilt.clone());
        let home = Arc::clone(&self.follower.library.home);
        let block = blocking(move || match rebuilt {
            Some(rebuilt) => rebuilt.block(cid),
            None => Ok(mirror::feed_block(&home.store().read()?, account, cid)?),
        });
        block.await.ok()?
    }

    async fn media_block(
        &self,
        account: Account,
        want: &Want,
        reader: &mut Option<MediaReader>,
    ) -> Option<Block> {
        let follower = &self.follower;
        let mut searched = self.searched.lock().await;
        if lock(&self.seeders).is_empty() && searched.is_none_or(|at| at.elapsed() > SEARCH_PAUSE) {
            let offers = follower.search(account).await.unwrap_or_default();
            lock(&self.seeders).extend(offers.into_iter().flat_map(|offer| offer.seeders));
            *searched = Some(Instant::now());
        }
        drop(searched);
        let seeders = Arc::clone(&self.seeders);
        let new = || MediaReader::new(Arc::clone(follower), account, seeders);
        reader.get_or_insert_with(new).block(want).await
    }
}
