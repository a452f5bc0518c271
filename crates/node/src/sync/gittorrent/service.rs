//! GitTorrent in a running node.

use std::{
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    backoff::Backoff,
    dag::BlockSource,
    feed::model::ItemId,
    gittorrent,
    seams::{Resolver, Seeder, Transport},
};
use tokio::{
    sync::{Notify, broadcast::error::RecvError, watch},
    task::JoinSet,
    time::{Instant, sleep, timeout},
};

use super::{
    announce,
    client::Client,
    error::{GitTorrentError, Result, blocking},
    expiry,
    follower::{Follower, Outputs},
    library::{Library, lock},
    server::Server,
    session::Adapter,
    settings::{self, FailureView, GitTorrentView, HistoryView, Magnet},
    source::{Source, Sources},
    torrents::Torrents,
    watch::{Conditions, watch},
};
use crate::{
    home::Home,
    sync::{
        discovery::Connected,
        network::{Input, NodeEvent},
    },
};

/// How often the public follows and their connected mirrors are read: right after the user has
/// changed something, and at most otherwise.
const PRESENCE_INTERVAL: Backoff =
    Backoff::new(Duration::from_millis(100), Duration::from_secs(10));
/// How often all histories are checked against the deadlines and limits.
const REVIEW_INTERVAL: Duration = Duration::from_secs(5 * 60);
/// The least pause after a review, and the factor on its duration: many histories take long.
const REVIEW_PAUSE: Duration = Duration::from_secs(1);
const REVIEW_PAUSE_FACTOR: u32 = 20;
/// The minimum interval between checks of the user's location and history without an event.
const PUBLISH_INTERVAL: Duration = Duration::from_secs(10);
/// The least time between two passes over the catalog.
const CATALOG_PAUSE: Duration = Duration::from_secs(5);

/// The handle of a node's GitTorrent service.
#[derive(Clone, Debug)]
pub struct GitTorrent(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    follower: Arc<Follower>,
    /// The server, while the node seeds.
    server: watch::Sender<Option<Arc<Server>>>,
    watchers: Mutex<BTreeMap<Account, watch::Sender<Conditions>>>,
    /// Why the user's feed is not published.
    problem: Mutex<Option<String>>,
    publish: Notify,
    review: Notify,
    catalog: Notify,
    presence: Notify,
    /// Signals that seeding was started or stopped.
    switched: Notify,
}

impl GitTorrent {
    /// Opens a home's histories. Nothing is sent before [`run`](Self::run).
    ///
    /// # Errors
    /// [`GitTorrentError`] of the store or the disk.
    pub fn new(home: Arc<Home>, client: Client) -> Result<Self> {
        let library = Arc::new(Library::open(home, (client.clock)())?);
        Ok(Self(Arc::new(Shared {
            follower: Arc::new(Follower::new(library, client)),
            server: watch::Sender::default(),
            watchers: Mutex::default(),
            problem: Mutex::default(),
            publish: Notify::new(),
            review: Notify::new(),
            catalog: Notify::new(),
            presence: Notify::new(),
            switched: Notify::new(),
        })))
    }

    /// The resolver that asks seeders for their record.
    #[must_use]
    pub fn resolver(&self) -> Arc<dyn Resolver> {
        Arc::new(Adapter(Arc::clone(&self.0.follower)))
    }

    /// The transport that downloads histories and media.
    #[must_use]
    pub fn transport(&self) -> Arc<dyn Transport> {
        Arc::new(Adapter(Arc::clone(&self.0.follower)))
    }

    fn library(&self) -> Arc<Library> {
        Arc::clone(&self.0.follower.library)
    }

    fn server(&self) -> Option<Arc<Server>> {
        self.0.server.borrow().clone()
    }

    fn now(&self) -> u64 {
        (self.0.follower.client.clock)()
    }

    /// Starts publishing and seeding. The caller passes connections at `port` to the server.
    /// `served` are the blocks that may be served.
    pub fn start_seeding(
        &self,
        seeder: Arc<dyn Seeder>,
        port: u16,
        served: Arc<dyn BlockSource + Send + Sync>,
    ) -> Arc<Server> {
        let torrents = Torrents::new(Sources::new(self.library(), served), seeder);
        let server = Arc::new(Server::new(torrents, port, self.0.follower.client.clone()));
        self.0.server.send_replace(Some(Arc::clone(&server)));
        self.set_problem(None);
        self.0.presence.notify_one();
        self.0.switched.notify_one();
        self.0.publish.notify_one();
        server
    }

    /// Stops seeding, removes the location from the record, and deletes the user's history.
    pub fn stop_seeding(&self) {
        self.0.server.send_replace(None);
        self.0.switched.notify_one();
        self.0.publish.notify_one();
    }

    /// Reports why seeding did not start.
    pub fn set_problem(&self, problem: Option<String>) {
        *lock(&self.0.problem) = problem;
    }

    /// Applies changed follows, deny-lists and quotas soon.
    pub fn review(&self) {
        self.0.review.notify_one();
        self.0.presence.notify_one();
    }

    /// Ends the pause before the next search for a followed account.
    pub fn retry(&self, account: Account) {
        if let Some(watcher) = lock(&self.0.watchers).get(&account) {
            watcher.send_modify(|conditions| conditions.changes += 1);
        }
    }

    /// The node's own port, if it seeds an account.
    #[must_use]
    pub fn port_for(&self, account: Account) -> Option<u16> {
        let library = self.library();
        let has_it = account == library.own || library.public(account).is_some();
        self.server().filter(|_| has_it).map(|server| server.port)
    }

    /// Runs the service, for ever. It can be called again after a panic.
    pub async fn run(&self, outputs: Outputs, connected: Connected) {
        if self.0.follower.outputs.set(outputs.clone()).is_err() {
            // An earlier run has taken the signal, and its watchers have ended.
            self.0.switched.notify_one();
            lock(&self.0.watchers).clear();
        }
        tokio::join!(
            self.dispatch_events(&outputs),
            self.keep_published(&outputs),
            self.keep_watching(connected),
            self.keep_reviewing(),
            self.keep_announcing(),
        );
    }

    async fn dispatch_events(&self, outputs: &Outputs) {
        let mut events = outputs.events.hear();
        loop {
            match events.recv().await {
                Ok(NodeEvent::Feed(account)) if account == self.library().own => {
                    if self.server().is_some() {
                        self.0.publish.notify_one();
                    }
                }
                Ok(NodeEvent::Feed(account)) => {
                    self.retry(account);
                    if self.library().get(account).is_some() {
                        self.0.review.notify_one();
                    }
                }
                Ok(_) => {}
                Err(RecvError::Lagged(_)) => self.0.review.notify_one(),
                Err(RecvError::Closed) => return,
            }
        }
    }

    /// Keeps the location in the record, and the user's history up to date.
    async fn keep_published(&self, outputs: &Outputs) {
        // Until the switch is set at startup, "off" would withdraw the history from its followers.
        self.0.switched.notified().await;
        let mut was_on = false;
        let mut watcher = self.library().home.changes().watch_store(PUBLISH_INTERVAL);
        loop {
            let library = self.library();
            let now = self.now();
            let on = self.server().is_some();
            watcher.set_dormant(!on);
            let turned_off = std::mem::replace(&mut was_on, on) && !on;
            let before = library.get(library.own).map(|own| own.manifest.version());
            let step = spawn_blocking(move || {
                let located = settings::set_location(&library.home, now, on.then_some(library.own));
                let committed = match on {
                    true => library.commit(now),
                    false => library.withdraw_own(turned_off),
                };
                let after = library.get(library.own).map(|own| own.manifest.version());
                (located, committed, before != after)
            });
            if let Ok((located, committed, changed)) = step.await {
                // A history has its own deadline for dropping deleted posts.
                watcher.retry_if(on || located.is_err() || committed.is_err());
                if matches!(located, Ok(true)) {
                    drop(outputs.inputs.send(Input::Changed).await);
                }
                let located = located.err().map(|error| error.to_string());
                if on || turned_off {
                    self.set_problem(committed.err().map(|error| error.to_string()).or(located));
                }
                if changed {
                    self.0.review.notify_one();
                }
            }
            tokio::select! {
                () = watcher.wait() => {}
                () = self.0.publish.notified() => {}
            }
        }
    }

    /// Runs a watcher for each public follow.
    async fn keep_watching(&self, connected: Connected) {
        let mut tasks = JoinSet::new();
        let mut pause = PRESENCE_INTERVAL.first;
        let absent = Arc::new(AtomicU64::new(0));
        let mut changes = self
            .library()
            .home
            .changes()
            .watch_all(PRESENCE_INTERVAL.max);
        changes.set_dormant(true);
        loop {
            // A round looks at every follow, so rounds are further apart with more.
            let rest = Duration::from_millis(5 * lock(&self.0.watchers).len() as u64);
            sleep(rest).await;
            pause = pause.max(rest);
            tokio::select! {
                () = self.0.presence.notified() => pause = PRESENCE_INTERVAL.first,
                () = sleep(pause), if pause < PRESENCE_INTERVAL.max => {
                    pause = PRESENCE_INTERVAL.after(pause);
                }
                () = changes.wait() => {}
            }
            let Some(mut presence) = connected().await else {
                return;
            };
            while tasks.try_join_next().is_some() {}
            presence.accounts.remove(&self.library().own);
            let seeding = self.server().is_some();
            let mut watchers = lock(&self.0.watchers);
            if !watchers.keys().eq(presence.accounts.keys()) {
                watchers.retain(|account, _| presence.accounts.contains_key(account));
                self.0.review.notify_one();
            }
            absent.store(
                presence
                    .accounts
                    .values()
                    .filter(|one| one.connected == 0)
                    .count() as u64,
                Ordering::Relaxed,
            );
            // A few new follows are the user's request. Many are the node's start.
            let is_requested = presence.accounts.len() <= watchers.len() + 16;
            for (account, mirrors) in presence.accounts {
                let current = |changes| Conditions {
                    seeding,
                    mirrors: mirrors.connected,
                    changes,
                };
                let watcher = watchers.entry(account).or_insert_with(|| {
                    let (sender, conditions) = watch::channel(current(is_requested.into()));
                    tasks.spawn(watch(
                        Arc::clone(&self.0.follower),
                        account,
                        conditions,
                        Arc::clone(&absent),
                    ));
                    sender
                });
                watcher.send_if_modified(|old| {
                    let new = current(old.changes);
                    std::mem::replace(old, new) != new
                });
            }
        }
    }

    async fn keep_reviewing(&self) {
        loop {
            drop(timeout(REVIEW_INTERVAL, self.0.review.notified()).await);
            let follower = Arc::clone(&self.0.follower);
            let now = self.now();
            let started = Instant::now();
            let mut reviewed = blocking(move || {
                follower.library.review(now)?;
                follower.forget_finished()
            })
            .await;
            if let Some(server) = self.server() {
                reviewed = server.torrents.prune().await.and(reviewed);
            }
            if let Err(error) = reviewed {
                tracing::warn!(%error, "could not clean up GitTorrent's files");
            }
            self.0.catalog.notify_one();
            let follower = Arc::clone(&self.0.follower);
            let admitted = blocking(move || Ok(follower.now_within_quota())).await;
            admitted.into_iter().flatten().for_each(|it| self.retry(it));
            sleep(REVIEW_PAUSE.max(started.elapsed() * REVIEW_PAUSE_FACTOR)).await;
        }
    }

    async fn keep_announcing(&self) {
        let mut servers = self.0.server.subscribe();
        loop {
            let server = servers.borrow_and_update().clone();
            let announce = async {
                let Some(server) = server else {
                    return std::future::pending().await;
                };
                let list = async {
                    loop {
                        sleep(CATALOG_PAUSE).await;
                        if let Err(error) = announce::list_recent(&server).await {
                            tracing::debug!(%error, "could not list recent torrents");
                        }
                        self.0.catalog.notified().await;
                    }
                };
                tokio::join!(
                    announce::announce(&server, &*self.0.follower.client.swarm),
                    list
                )
                .0
            };
            tokio::select! {
                () = announce => {}
                _ = servers.changed() => {}
            }
        }
    }

    /// The status. This method blocks briefly.
    ///
    /// # Errors
    /// [`GitTorrentError`] of the store.
    pub fn view(&self) -> Result<GitTorrentView> {
        let library = self.library();
        let port = self.server().map(|server| server.port);
        let mut view = GitTorrentView::stored(&library.home)?;
        view.url = view.url.or(port.map(|_| gittorrent::url(library.own)));
        (view.port, view.problem) = (port, lock(&self.0.problem).clone());
        if let Some(own) = library.get(library.own).filter(|_| port.is_some()) {
            let restart_at = expiry::restart_at(&library.home.store().read()?, &own)?;
            view.restart_at = restart_at.filter(|at| *at > self.now());
        }
        for (account, kept) in library.all() {
            let manifest = kept.history.manifest.get();
            view.histories.push(HistoryView {
                account,
                head: manifest.head,
                commits: manifest.total(|pack| pack.commits),
                bytes: manifest.bytes(),
                packs: manifest.packs.iter().map(|pack| pack.infohash).collect(),
                seeding: kept.is_public && port.is_some(),
            });
        }
        for (account, feed) in lock(&self.0.follower.feeds).iter() {
            view.failures
                .extend(feed.problem.clone().map(|problem| FailureView {
                    account: *account,
                    problem,
                }));
        }
        (view.failures).retain(|it| self.0.follower.is_listed(it.account) == Some(true));
        Ok(view)
    }

    /// Magnet links for an account's feed, or for the attachments of one of its posts. The node
    /// announces these torrents from now on. `hosts` are its own addresses.
    ///
    /// # Errors
    /// [`GitTorrentError::Off`], or [`GitTorrentError::Unavailable`] if it lacks the data.
    pub async fn magnets(
        &self,
        account: Account,
        post: Option<ItemId>,
        hosts: &[IpAddr],
    ) -> Result<Vec<Magnet>> {
        let server = self.server().ok_or(GitTorrentError::Off)?;
        let library = self.library();
        let now = self.now();
        let sources = blocking(move || sources(&library, account, post, now)).await?;
        let peers: Vec<SocketAddr> = hosts.iter().map(|ip| (*ip, server.port).into()).collect();
        let mut magnets = Vec::new();
        for source in sources {
            let torrent = server.torrents.list(source, true).await?;
            magnets.push(Magnet {
                name: torrent.name().to_owned(),
                size: torrent.size(),
                infohash: torrent.infohash(),
                link: torrent.magnet(&peers),
            });
        }
        Ok(magnets)
    }
}

fn sources(
    library: &Library,
    account: Account,
    post: Option<ItemId>,
    now: u64,
) -> Result<Vec<Source>> {
    let unavailable = |why: &str| GitTorrentError::Unavailable(why.to_owned());
    let Some(id) = post else {
        if account == library.own {
            library.commit(now)?;
        }
        let why = "this node does not seed that feed; it seeds accounts that you follow publicly \
                   and that have GitTorrent on, within its storage limits";
        let history = library.public(account).ok_or_else(|| unavailable(why))?;
        return Ok(vec![Source::bundle(&history.manifest)]);
    };
    let item = library.home.store().read()?.item(account, id)?;
    let item = item.filter(|item| item.kind.is_post());
    let item = item.ok_or_else(|| unavailable("only public posts have magnet links"))?;
    if item.attachments.is_empty() {
        return Err(unavailable("this post has no attachments"));
    }
    let paths = item.attachments.into_iter().map(|it| it.file.path);
    Ok(paths.map(|path| Source::Media { account, path }).collect())
}
