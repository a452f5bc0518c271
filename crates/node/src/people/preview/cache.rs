//! The cache of previews, and the tasks that fill it.

use std::{
    collections::{BTreeMap, HashMap},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use ourspace_protocol::{
    account::Account,
    feed::model::{Attachment, ItemId},
    heads::Heads,
    record::Record,
    seams::{Resolver, Transport},
    time::Millis,
};
use tokio::{
    runtime::Handle,
    sync::{Notify, Semaphore},
    task::AbortHandle,
    time::{Instant, timeout, timeout_at},
};

use super::{
    fetch::{Tree, thumbnail},
    model::{Depth, Preview, PreviewError, PreviewStatus},
};
use crate::{
    home::Home,
    sync::network::{Clock, HedgedSession, ResolverKind, resolve},
};

/// The bounds of the cache. The entry that was requested longest ago goes first.
const MAX_ACCOUNTS: usize = 128;
const MAX_BYTES: usize = 32 << 20;
/// Fetches that run at once, of profiles and of posts.
const CONCURRENT: usize = 4;
/// The age at which posts are fetched again. A profile alone, or its failure, is kept longer.
const POSTS_MAX_AGE: Millis = 60_000;
const PROFILE_MAX_AGE: Millis = 600_000;
/// After the first record, newer ones are awaited for this long.
const SETTLE: Duration = Duration::from_millis(300);
const NAME_TIMEOUT: Duration = Duration::from_secs(2);
/// The images of posts in a preview.
const IMAGES: usize = 12;
/// The widths that avatars and other images are shown at.
const AVATAR_WIDTH: u32 = 224;
const IMAGE_WIDTH: u32 = 400;

/// The adapters that previews are fetched through.
pub struct PreviewSources {
    /// Resolvers that find the newest records.
    pub resolvers: Vec<Arc<dyn Resolver>>,
    /// Block transports, in order of preference.
    pub transports: Vec<Arc<dyn Transport>>,
    /// The timeout of a fetch.
    pub timeout: Duration,
}

impl std::fmt::Debug for PreviewSources {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PreviewSources").finish_non_exhaustive()
    }
}

/// The previews of a running node.
pub struct Previews {
    home: Arc<Home>,
    sources: PreviewSources,
    clock: Clock,
    runtime: Handle,
    entries: Mutex<HashMap<Account, Entry>>,
    /// Separate limits, so that a click never waits for a list's avatars.
    profile_slots: Semaphore,
    post_slots: Semaphore,
    changed: Notify,
}

impl std::fmt::Debug for Previews {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Previews").finish_non_exhaustive()
    }
}

struct Entry {
    status: PreviewStatus,
    depth: Depth,
    /// Whether the text that was asked for has arrived or failed. Images may still be loading.
    has_text: bool,
    requested: Millis,
    bytes: usize,
    task: AbortHandle,
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Entry {
    fn has_post(&self, id: ItemId) -> bool {
        self.status
            .preview
            .iter()
            .flat_map(|preview| &preview.posts)
            .any(|post| post.id == id)
    }

    fn satisfies(&self, depth: Depth, now: Millis) -> bool {
        let age = now.saturating_sub(self.requested);
        match depth {
            Depth::Profile => self.status.loading || age < PROFILE_MAX_AGE,
            _ if self.depth != depth && (depth != Depth::Posts || self.depth == Depth::Profile) => {
                false
            }
            Depth::Post(id) if !self.has_post(id) => self.status.loading,
            _ => self.status.loading || age < POSTS_MAX_AGE && self.status.error.is_none(),
        }
    }
}

impl Previews {
    /// An empty cache. Fetches run on the current runtime.
    #[must_use]
    pub fn new(home: Arc<Home>, sources: PreviewSources, clock: Clock) -> Self {
        Self {
            home,
            sources,
            clock,
            runtime: Handle::current(),
            entries: Mutex::default(),
            profile_slots: Semaphore::new(CONCURRENT),
            post_slots: Semaphore::new(CONCURRENT),
            changed: Notify::new(),
        }
    }

    fn entries(&self) -> MutexGuard<'_, HashMap<Account, Entry>> {
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The cached state of an account. It fetches nothing.
    pub fn status(&self, account: Account) -> Option<PreviewStatus> {
        self.entries()
            .get(&account)
            .map(|entry| entry.status.clone())
    }

    /// Drops the previews that may hold something that the user has just blocked.
    pub fn clear(&self) {
        self.entries().clear();
        self.changed.notify_waiters();
    }

    /// Starts a fetch, unless a recent one covers it. Call it only when the user asks: peers and
    /// web hosts learn that this node is interested in the account.
    pub fn request(self: &Arc<Self>, account: Account, depth: Depth) {
        let now = (self.clock)();
        let mut entries = self.entries();
        if entries
            .get(&account)
            .is_some_and(|entry| entry.satisfies(depth, now))
        {
            return;
        }
        let old = entries
            .remove(&account)
            .map(|old| (old.status.preview.clone(), old.bytes));
        let (preview, bytes) = old.unwrap_or_default();
        let entry = Entry {
            status: PreviewStatus {
                preview,
                wants_posts: depth != Depth::Profile,
                loading: true,
                error: None,
            },
            depth,
            has_text: false,
            requested: now,
            bytes,
            task: self
                .runtime
                .spawn(Arc::clone(self).run(account, depth))
                .abort_handle(),
        };
        entries.insert(account, entry);
        evict(&mut entries, account);
    }

    /// Requests a preview and waits for its text.
    pub async fn get(
        self: &Arc<Self>,
        account: Account,
        depth: Depth,
    ) -> Result<Arc<Preview>, PreviewError> {
        self.request(account, depth);
        loop {
            let changed = self.changed.notified();
            match self.entries().get(&account) {
                Some(entry) if !entry.has_text => {}
                Some(Entry {
                    status:
                        PreviewStatus {
                            error: Some(error), ..
                        },
                    ..
                }) => return Err(error.clone()),
                entry => {
                    return entry
                        .and_then(|entry| entry.status.preview.clone())
                        .ok_or(PreviewError::Unreachable);
                }
            }
            changed.await;
        }
    }

    /// The display names of those accounts whose profile arrives within two seconds.
    pub async fn names(self: &Arc<Self>, accounts: &[Account]) -> BTreeMap<Account, String> {
        let name = |account: Account| async move {
            let preview = timeout(NAME_TIMEOUT, self.get(account, Depth::Profile))
                .await
                .ok()?
                .ok()?;
            Some((account, preview.profile.display_name.value.clone()))
        };
        let names = accounts.iter().take(MAX_ACCOUNTS / 2).copied().map(name);
        futures::future::join_all(names)
            .await
            .into_iter()
            .flatten()
            .collect()
    }

    async fn run(self: Arc<Self>, account: Account, depth: Depth) {
        let slots = if depth == Depth::Profile {
            &self.profile_slots
        } else {
            &self.post_slots
        };
        let _slot = slots.acquire().await;
        let fetched = timeout(self.sources.timeout, Box::pin(self.fetch(account, depth))).await;
        self.update(account, |entry| {
            if !entry.has_text {
                entry.status.error = fetched.unwrap_or(Err(PreviewError::Unreachable)).err();
            }
            (entry.status.loading, entry.has_text) = (false, true);
        });
    }

    /// Changes the entry of the task that calls it.
    fn update(&self, account: Account, change: impl FnOnce(&mut Entry)) {
        let mut entries = self.entries();
        if let Some(entry) = entries
            .get_mut(&account)
            .filter(|entry| entry.task.id() == tokio::task::id())
        {
            change(entry);
            evict(&mut entries, account);
        }
        self.changed.notify_waiters();
    }

    async fn fetch(&self, account: Account, depth: Depth) -> Result<(), PreviewError> {
        if self.is_blocked(|reader| reader.denies_account(account)) {
            return Err(PreviewError::Blocked);
        }
        let record = self
            .newest_record(account)
            .await
            .ok_or(PreviewError::NotFound)?;
        let locations = if depth == Depth::Profile {
            &[][..]
        } else {
            &record.locations
        };
        let sessions = self
            .sources
            .transports
            .iter()
            .map(|transport| transport.open(Some(account), locations));
        let session = Box::new(HedgedSession::new(sessions.collect()));
        let mut tree = Tree::new(record, session);
        let profile = tree.profile().await?;
        let posts = match depth {
            Depth::Profile => Vec::new(),
            Depth::Posts => tree.posts(None).await?,
            Depth::Post(id) => tree.posts(Some(id)).await?,
        };
        let avatar = profile
            .avatar
            .value
            .iter()
            .map(|avatar| (avatar.clone(), AVATAR_WIDTH));
        let others = posts
            .iter()
            .flat_map(|item| &item.attachments)
            .map(|one| (one.clone(), IMAGE_WIDTH));
        let wanted: Vec<_> = avatar.chain(others.take(IMAGES)).collect();
        let preview = Arc::new(Preview {
            profile,
            posts,
            images: BTreeMap::new(),
        });
        self.update(account, |entry| {
            (entry.status.preview, entry.has_text, entry.bytes) = (Some(preview), true, tree.bytes)
        });
        self.fetch_images(account, &mut tree, wanted).await;
        Ok(())
    }

    /// Adds a small version of each attachment to the preview, as it arrives.
    async fn fetch_images(
        &self,
        account: Account,
        tree: &mut Tree,
        wanted: Vec<(Attachment, u32)>,
    ) {
        for (attachment, width) in wanted {
            let allowed = thumbnail(&attachment, width)
                .filter(|(_, cid)| !self.is_blocked(|reader| reader.denies(cid)));
            if let Some(file) = allowed
                && let Some(image) = tree.image(file).await
            {
                self.update(account, |entry| {
                    entry.bytes = tree.bytes;
                    if let Some(preview) = &mut entry.status.preview {
                        Arc::make_mut(preview)
                            .images
                            .insert(attachment.file.path, image);
                    }
                });
            }
        }
    }

    /// A store that cannot be read counts as a block.
    fn is_blocked(
        &self,
        test: impl FnOnce(&ourspace_store::Reader<'_>) -> Result<bool, ourspace_store::StoreError>,
    ) -> bool {
        self.home
            .store()
            .read()
            .and_then(|reader| test(&reader))
            .unwrap_or(true)
    }

    async fn newest_record(&self, account: Account) -> Option<Record> {
        self.heads(account)
            .await
            .newest()
            .map(|head| head.record().clone())
    }

    /// Looks up the newest records of an account's devices.
    pub(crate) async fn heads(&self, account: Account) -> Heads {
        let mut results = resolve(
            &self.sources.resolvers,
            account,
            (Heads::new(), Vec::new()),
            (self.clock)(),
        );
        let mut heads = Heads::new();
        let mut deadline = Instant::now() + self.sources.timeout / 2;
        while let Ok(Some(result)) = timeout_at(deadline, results.recv()).await {
            if let ResolverKind::Found(found) = result {
                heads.insert(found.record);
                deadline = deadline.min(Instant::now() + SETTLE);
            }
        }
        heads
    }
}

/// Removes the oldest entries other than `keep` until the cache is within its bounds.
fn evict(entries: &mut HashMap<Account, Entry>, keep: Account) {
    while entries.len() > MAX_ACCOUNTS
        || entries.values().map(|entry| entry.bytes).sum::<usize>() > MAX_BYTES
    {
        let others = entries.iter().filter(|(account, _)| **account != keep);
        let Some((&oldest, _)) = others.min_by_key(|(_, entry)| entry.requested) else {
            return;
        };
        entries.remove(&oldest);
    }
}
