//! Follows accounts over GitTorrent: finds their seeders, downloads their histories, and waits for
//! new commits.

use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::{Arc, Mutex, OnceLock},
    time::Duration,
};

use futures::{FutureExt as _, future::select_ok};
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    gittorrent::{
        self,
        manifest::{VerifiedManifest, Version},
        request::{Request, WAIT_SECONDS},
    },
    record::SignedRecord,
    seams::Push,
    verify::Verified,
};
use tokio::sync::{Semaphore, mpsc};

use super::{
    client::{Client, Offer, STALL_TIMEOUT},
    download::download,
    error::{GitTorrentError, Result, blocking},
    history::{Checkout, Draft},
    import::{self, Rebuilt},
    library::{Library, lock},
};
use crate::sync::{
    mirror,
    network::{EventBus, Input, NodeEvent, Transfers},
};

/// The transport's name in lookups and transfer counts.
pub const NAME: &str = "gittorrent";

/// Searches, and downloads of histories, that run at once.
const SEARCHES: usize = 3;
const DOWNLOADS: usize = 2;
/// Seeders of one account that are asked to report a new commit.
const WAITS: usize = 2;
/// Such requests to one seeder, for all accounts: well below its limit for one IP address.
const SEEDER_WAITS: usize = 24;

/// Where the results of a sync go.
#[derive(Clone)]
pub struct Outputs {
    /// The node runtime.
    pub inputs: mpsc::Sender<Input>,
    /// Its events.
    pub events: EventBus,
    /// Gossip, for followers that are connected over libp2p.
    pub push: Arc<dyn Push>,
    /// The transfer counts.
    pub transfers: Arc<Transfers>,
}

impl std::fmt::Debug for Outputs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Outputs").finish_non_exhaustive()
    }
}

/// What is known about one account.
#[derive(Debug, Default)]
pub(super) struct Feed {
    /// The seeders that answered last.
    pub(super) seeders: Vec<SocketAddr>,
    /// A tree that the mirror still has to take.
    pub(super) rebuilt: Option<Arc<Rebuilt>>,
    /// Why the last sync failed.
    pub(super) problem: Option<String>,
    /// An invalid history, which is not downloaded again.
    rejected: Option<(VerifiedManifest, gittorrent::Invalid)>,
    /// The last history that the storage limits left no room for.
    over_quota: Option<VerifiedManifest>,
    /// A version that was skipped once, because a newer one is expected.
    skipped: Option<Version>,
    /// Held during a sync.
    syncing: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Debug)]
pub(super) struct Follower {
    pub(super) library: Arc<Library>,
    pub(super) client: Client,
    pub(super) outputs: OnceLock<Outputs>,
    pub(super) feeds: Mutex<BTreeMap<Account, Feed>>,
    waits: Mutex<BTreeMap<SocketAddr, Arc<()>>>,
    searches: Semaphore,
    downloads: Semaphore,
}

impl Follower {
    pub(super) fn new(library: Arc<Library>, client: Client) -> Self {
        Self {
            library,
            client,
            outputs: OnceLock::new(),
            feeds: Mutex::default(),
            waits: Mutex::default(),
            searches: Semaphore::new(SEARCHES),
            downloads: Semaphore::new(DOWNLOADS),
        }
    }

    pub(super) fn feed<T>(&self, account: Account, with: impl FnOnce(&mut Feed) -> T) -> T {
        with(lock(&self.feeds).entry(account).or_default())
    }

    /// Whether an account's newest known record lists GitTorrent; `None` if there is no record.
    pub(super) fn is_listed(&self, account: Account) -> Option<bool> {
        let heads = self.library.home.store().read().ok()?.heads(account).ok()?;
        Some(gittorrent::is_listed(&heads.newest()?.record().locations))
    }

    /// Searches for an account's seeders, and remembers them.
    pub(super) async fn search(&self, account: Account) -> Result<Vec<Offer>> {
        let _permit = self.searches.acquire().await;
        let known = self.feed(account, |feed| feed.seeders.clone());
        let search = self.client.swarm.find(account, false);
        let offers = self.client.search(account, known, Some(search)).await?;
        let seeders = offers.iter().flat_map(|offer| offer.seeders.clone());
        self.feed(account, |feed| feed.seeders = seeders.collect());
        Ok(offers)
    }

    /// Downloads an account's newest history, from one seeder or after a search. Says whether there
    /// was a new one.
    pub(super) async fn sync(self: &Arc<Self>, account: Account, from: Option<SocketAddr>) -> bool {
        let this = Arc::clone(self);
        // A sync writes files, so it must not be canceled and leave its lock early.
        let task = tokio::spawn(async move {
            let syncing = this.feed(account, |feed| Arc::clone(&feed.syncing));
            let _syncing = syncing.lock().await;
            let result = this.sync_locked(account, from).await;
            let problem = result.as_ref().err().map(ToString::to_string);
            tracing::debug!(%account, ?problem, "GitTorrent sync ended");
            this.feed(account, |feed| feed.problem = problem);
            result.unwrap_or(false)
        });
        task.await.unwrap_or(false)
    }

    async fn sync_locked(
        self: &Arc<Self>,
        account: Account,
        from: Option<SocketAddr>,
    ) -> Result<bool> {
        let this = Arc::clone(self);
        if blocking(move || this.rebuild_kept(account)).await? {
            return Ok(true);
        }
        let offers = match from {
            Some(seeder) => self.client.search(account, vec![seeder], None).await?,
            None => self.search(account).await?,
        };
        let kept = self.library.get(account).map(|it| it.manifest.version());
        let mut first_error = None;
        for offer in offers
            .iter()
            .filter(|it| Some(it.manifest.version()) > kept)
        {
            match self.take(offer).await {
                Ok(taken) => return Ok(taken),
                Err(error) => {
                    if let GitTorrentError::Invalid(why) = &error {
                        let rejected = (offer.manifest.clone(), why.clone());
                        self.feed(account, |feed| feed.rejected = Some(rejected));
                    }
                    if let GitTorrentError::Quota { .. } = error {
                        self.feed(account, |feed| {
                            feed.over_quota = Some(offer.manifest.clone())
                        });
                    }
                    first_error.get_or_insert(error);
                }
            }
        }
        first_error.map_or(Ok(false), Err)
    }

    /// Rebuilds the kept history if the mirror lacks its tree, as it may after a restart.
    fn rebuild_kept(&self, account: Account) -> Result<bool> {
        let Some(kept) = self.library.get(account) else {
            return Ok(false);
        };
        let root = kept.manifest.record().record().root;
        let built = self.feed(account, |feed| feed.rebuilt.as_ref().map(|it| it.root));
        if built == Some(root) || !self.is_awaited(account)? {
            return Ok(false);
        }
        let rebuilt = Rebuilt::of(&kept.draft()?, &self.library.quarantine()?)?;
        self.feed(account, |feed| feed.rebuilt = Some(Arc::new(rebuilt)));
        if let Ok(announcement) = Announcement::of(kept.manifest.record().clone(), None) {
            self.send(Input::News(Arc::new(announcement)));
        }
        self.send(Input::Find(account, Vec::new()));
        Ok(true)
    }

    async fn take(self: &Arc<Self>, offer: &Offer) -> Result<bool> {
        let this = Arc::clone(self);
        let manifest = offer.manifest.clone();
        if !blocking(move || this.wants(&manifest)).await? {
            return Ok(false);
        }
        let _permit = self.downloads.acquire().await;
        let account = offer.manifest.account();
        let quarantine = self.library.quarantine()?;
        let draft = download(&self.client, offer, self.library.get(account), &quarantine).await?;
        let this = Arc::clone(self);
        let applied = blocking(move || this.import(draft)).await?;
        if let Some((announcement, outputs)) = applied.zip(self.outputs.get()) {
            outputs.events.tell(NodeEvent::Feed(account));
            outputs.push.learnt(announcement).await;
        }
        Ok(true)
    }

    /// Whether to download a history now.
    fn wants(&self, manifest: &VerifiedManifest) -> Result<bool> {
        let account = manifest.account();
        let version = manifest.version();
        let rejected = self.feed(account, |feed| feed.rejected.clone());
        if let Some((_, why)) = rejected.filter(|(rejected, _)| rejected == manifest) {
            return Err(why.into());
        }
        (self.library).admit(manifest, &Checkout::new(), (self.client.clock)())?;
        // A history that is behind the mirror can only be verified by rebuilding the whole feed.
        let heads = self.library.home.store().read()?.heads(account)?;
        let is_behind = heads
            .newest()
            .is_some_and(|it| it.order() > manifest.record().order());
        let was_skipped = self.feed(account, |feed| feed.skipped.replace(version)) == Some(version);
        Ok(!is_behind || was_skipped)
    }

    /// Verifies a history against its record, and keeps it. Returns the record if the mirror was
    /// updated directly.
    fn import(&self, draft: Draft) -> Result<Option<Arc<Announcement>>> {
        let home = &self.library.home;
        let account = draft.manifest.account();
        let now = (self.client.clock)();
        self.library.admit(&draft.manifest, &draft.files, now)?;
        let announcement = Announcement::of(draft.manifest.record().clone(), None);
        let announcement = announcement.ok().map(Arc::new);
        let applied = !import::is_stored(home.store(), &draft)? && import::apply(home, &draft)?;
        let is_stored = import::is_stored(home.store(), &draft)?;
        let rebuilt = match is_stored {
            true => None,
            false => Some(Arc::new(Rebuilt::of(&draft, &self.library.quarantine()?)?)),
        };
        if let Some(outputs) = self.outputs.get().filter(|_| applied) {
            (outputs.transfers).came(account, NAME, draft.new_bytes() as usize);
        }
        self.library.save(draft, now)?;
        self.feed(account, |feed| feed.rebuilt = rebuilt);
        if let Some(announcement) = announcement.clone().filter(|_| !applied) {
            self.send(Input::News(announcement));
        }
        if !is_stored || applied && mirror::is_missing(home, account)? {
            self.send(Input::Find(account, Vec::new()));
        }
        Ok(announcement.filter(|_| applied))
    }

    fn send(&self, input: Input) {
        if let Some(outputs) = self.outputs.get() {
            // The node may be stopping.
            drop(outputs.inputs.blocking_send(input));
        }
    }

    /// Waits until a seeder has a newer history, and returns it. `None` if none can be asked,
    /// none has reported one in time, or the kept history is dropped.
    pub(super) async fn wait(&self, account: Account) -> Option<SocketAddr> {
        let request = Request::Wait(account, self.library.get(account)?.manifest.version());
        let longest_wait = Duration::from_secs(WAIT_SECONDS) + STALL_TIMEOUT;
        let seeders = self.feed(account, |feed| feed.seeders.clone());
        let free = seeders
            .into_iter()
            .filter_map(|it| Some((it, self.reserve_wait(it)?)));
        let wait = |(seeder, slot)| {
            let response = self.client.ask(seeder, &request, 1, longest_wait);
            Box::pin(response.map(move |answer| answer.map(|_| (seeder, slot))))
        };
        let waits: Vec<_> = free.take(WAITS).map(wait).collect();
        let waits = Some(waits).filter(|waits| !waits.is_empty())?;
        let mut kept = self.library.subscribe();
        tokio::select! {
            answer = select_ok(waits) => answer.ok().map(|((seeder, _), _)| seeder),
            _ = kept.wait_for(|all| !all.contains_key(&account)) => None,
        }
    }

    /// One of a seeder's slots, which is free again when it is dropped.
    fn reserve_wait(&self, seeder: SocketAddr) -> Option<Arc<()>> {
        let mut waits = lock(&self.waits);
        waits.retain(|_, slots| Arc::strong_count(slots) > 1);
        let slots = waits.entry(seeder).or_default();
        (Arc::strong_count(slots) <= SEEDER_WAITS).then(|| Arc::clone(slots))
    }

    /// Whether the mirror lacks the tree of the kept history, or has yet to hear of its record.
    fn is_awaited(&self, account: Account) -> Result<bool> {
        let Some(kept) = self.library.get(account) else {
            return Ok(false);
        };
        let home = &self.library.home;
        let record = kept.manifest.record();
        let heads = home.store().read()?.heads(account)?;
        let is_it = |head: &Verified<SignedRecord>| head.record().root == record.record().root;
        Ok(heads.iter().all(|head| head.order() < record.order())
            || mirror::wanted(home, account)?.iter().any(is_it))
    }

    /// The accounts whose history had no room, and has now. Each is returned once.
    pub(super) fn now_within_quota(&self) -> Vec<Account> {
        let now = (self.client.clock)();
        let fits =
            |it: &mut VerifiedManifest| self.library.admit(it, &Checkout::new(), now).is_ok();
        let mut feeds = lock(&self.feeds);
        let admitted = feeds
            .values_mut()
            .filter_map(|feed| feed.over_quota.take_if(fits));
        admitted.map(|manifest| manifest.account()).collect()
    }

    /// Drops rebuilt trees that the mirror has taken, and all about accounts that are not followed.
    pub(super) fn forget_finished(&self) -> Result<()> {
        let accounts: Vec<Account> = lock(&self.feeds).keys().copied().collect();
        for account in accounts {
            if self.library.home.store().read()?.follow(account)?.is_none() {
                lock(&self.feeds).remove(&account);
            } else if let Some(rebuilt) = self.feed(account, |feed| feed.rebuilt.clone())
                && !self.is_awaited(account)?
            {
                self.feed(account, |feed| {
                    feed.rebuilt.take_if(|it| Arc::ptr_eq(it, &rebuilt))
                });
            }
        }
        Ok(())
    }
}
