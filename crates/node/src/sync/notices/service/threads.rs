//! Fetches and serves the notices that mailboxes have no place for, or no longer have (spec 8.13).
//!
//! A reader fetches a thread when it is opened. An account's own nodes and mirrors collect all of its threads.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    limits,
    machine::mailbox::Key,
    message::Short,
    seams::{Mailer, Member},
    thread_sync::{FETCH_IDS, MAX_BYTES, Message, PAGE_IDS},
    time::Millis,
};
use ourspace_store::Reader;
use tokio::sync::Notify;

use super::IngestState;
use crate::{
    HomeError,
    home::Home,
    publishing::mailbox::{Handed, kept},
    reading::read::ReadError,
    sync::network::{Clock, EventBus, NodeEvent},
};

/// The peers that are asked for a thread, and for everything about an account whose mailbox is crowded.
const FEW_PEERS: usize = 4;
const MANY_PEERS: usize = 32;
/// The shortest time between two fetches of a thread, and between two collections for a mailbox that is not crowded.
const FETCH_INTERVAL: Millis = 60_000;
const COLLECT_INTERVAL: Millis = 30 * 60 * 1000;
/// With this many notices, other copies of a mailbox may have overflowed.
const CROWDED: usize = limits::MAILBOX_STRANGERS / 2;
/// The most that is taken from a peer in one go.
const MAX_DOWNLOAD_BYTES: usize = 32 * 1024 * 1024;
/// The most entries of each table in memory.
const MAX_TRACKED: usize = 4_096;

/// An account's post, or all of its posts.
type Subject = (Account, Option<ItemId>);

/// The peers to ask for the missing part of a thread.
enum Source {
    /// The post is not stored, or its author's mailbox has room and time for the whole thread.
    Nobody,
    /// The author's followers, and the nodes among these locations.
    Swarm(Vec<String>),
    /// For a quiet follow, whose author and followers must not learn what the user reads.
    OwnMirrors,
}

#[derive(Default)]
struct State {
    last_started: BTreeMap<Subject, Millis>,
    /// How far each peer's list for an account has been read.
    cursors: BTreeMap<(Account, String), u64>,
    /// The accounts to collect for, from one peer or from those that are connected.
    queue: BTreeSet<(Account, Option<String>)>,
    /// The accounts whose notices are served, with the revision of the follows.
    served: Option<(i64, BTreeSet<Account>)>,
}

/// The client and server of `/ourspace/thread/1`.
pub struct ThreadSync {
    home: Arc<Home>,
    mailer: Arc<dyn Mailer>,
    clock: Clock,
    events: EventBus,
    ingest: Arc<IngestState>,
    state: Mutex<State>,
    queued: Notify,
}

ourspace_store::redacted_debug!(ThreadSync);

impl ThreadSync {
    pub(super) fn new(
        home: Arc<Home>,
        mailer: Arc<dyn Mailer>,
        clock: Clock,
        events: EventBus,
        ingest: Arc<IngestState>,
    ) -> Arc<Self> {
        Arc::new(Self {
            home,
            mailer,
            clock,
            events,
            ingest,
            state: Mutex::default(),
            queued: Notify::new(),
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes a start, unless the last one was less than `interval` ago.
    fn start(&self, subject: Subject, interval: Millis) -> bool {
        let now = (self.clock)();
        let started = &mut self.state().last_started;
        if started
            .get(&subject)
            .is_some_and(|at| at.abs_diff(now) < interval)
        {
            return false;
        }
        if started.len() >= MAX_TRACKED {
            started.clear();
        }
        started.insert(subject, now);
        true
    }

    /// Runs database work off the runtime's threads.
    async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> Result<T, ReadError> + Send + 'static,
    ) -> Option<T> {
        let this = Arc::clone(self);
        let result = spawn_blocking(move || work(&this)).await.ok()?;
        result
            .inspect_err(|error| tracing::warn!(%error, "could not sync a thread"))
            .ok()
    }

    fn serves(&self, reader: &Reader<'_>, account: Account) -> Result<bool, ReadError> {
        let revision = reader.follows_revision()?;
        let served = &mut self.state().served;
        if served.as_ref().is_none_or(|(read, _)| *read != revision) {
            *served = Some((revision, kept(&self.home)?));
        }
        Ok(served
            .as_ref()
            .is_some_and(|(_, all)| all.contains(&account)))
    }

    /// Whether this is the account's own node, or has pinned it as its mirror does.
    fn is_home_of(&self, reader: &Reader<'_>, account: Account) -> Result<bool, HomeError> {
        Ok(
            account == self.home.account()?
                || reader.follow(account)?.is_some_and(|one| one.pinned),
        )
    }

    fn oldest_in_mailbox(&self) -> Millis {
        (self.clock)().saturating_sub(limits::NOTICE_LIFE)
    }

    fn is_crowded(&self, reader: &Reader<'_>, account: Account) -> Result<bool, HomeError> {
        Ok(reader.has_recent_notices(account, self.oldest_in_mailbox(), CROWDED)?)
    }

    /// The response to a peer's request; empty if that is invalid.
    pub async fn respond(self: &Arc<Self>, request: Vec<u8>) -> Vec<u8> {
        let response = self.blocking(move |this| this.response(&request)).await;
        response
            .flatten()
            .map(|one| one.to_bytes())
            .unwrap_or_default()
    }

    fn response(&self, request: &[u8]) -> Result<Option<Message>, ReadError> {
        let reader = self.home.store().read()?;
        Ok(match Message::from_bytes(request) {
            Ok(Message::List {
                account,
                post,
                after,
            }) if self.serves(&reader, account)? => {
                let listed = match post {
                    Some(post) => reader.post_notice_ids((account, post), after, PAGE_IDS)?,
                    None if self.is_home_of(&reader, account)? => {
                        reader.account_notice_ids(account, 0, after, PAGE_IDS)?
                    }
                    None => reader.account_notice_ids(
                        account,
                        self.oldest_in_mailbox(),
                        after,
                        PAGE_IDS,
                    )?,
                };
                Some(Message::Page {
                    next: listed.last().map_or(after, |(_, position)| *position),
                    ids: listed.into_iter().map(|(id, _)| id).collect(),
                })
            }
            Ok(Message::Fetch { account, ids }) if self.serves(&reader, account)? => {
                Some(notices(&reader, account, &ids)?)
            }
            _ => None,
        })
    }

    /// Starts to fetch what is missing of a thread. The future ends with that or after `wait`, and need not be polled.
    pub fn sync(self: &Arc<Self>, post: Key, wait: Duration) -> impl Future<Output = ()> + use<> {
        let fetch = tokio::spawn(Arc::clone(self).fetch(post));
        async move { drop(tokio::time::timeout(wait, fetch).await) }
    }

    async fn fetch(self: Arc<Self>, post: Key) {
        let (account, id) = post;
        let holders = match self.blocking(move |this| this.source(post)).await {
            None | Some(Source::Nobody) => return,
            Some(Source::Swarm(locations)) => self.mailer.holders(account, locations).await,
            Some(Source::OwnMirrors) => self.mailer.mirrors().await,
        };
        let subject = (account, Some(id));
        if holders.is_empty() || !self.start(subject, FETCH_INTERVAL) {
            return;
        }
        // Each takes its turn when it has answered, so one that is offline holds up nobody.
        let turn = tokio::sync::Mutex::new(());
        let pulls = holders
            .iter()
            .take(FEW_PEERS)
            .map(|peer| self.pull(peer, subject, 0, &turn));
        futures::future::join_all(pulls).await;
    }

    fn source(&self, post: Key) -> Result<Source, ReadError> {
        let reader = self.home.store().read()?;
        let (account, id) = post;
        let Some(item) = reader.item(account, id)? else {
            return Ok(Source::Nobody);
        };
        if !self.serves(&reader, account)? {
            return Ok(Source::OwnMirrors);
        }
        if item.date >= self.oldest_in_mailbox() && !self.is_crowded(&reader, account)? {
            return Ok(Source::Nobody);
        }
        let heads = reader.heads(account)?;
        let locations = heads.newest().map(|head| head.record().locations.clone());
        Ok(Source::Swarm(locations.unwrap_or_default()))
    }

    /// Has an account's own node or mirror collect from a peer that it has met, or else from those that are connected.
    pub(super) fn collect_soon(
        &self,
        account: Account,
        peer: Option<String>,
    ) -> Result<(), HomeError> {
        let reader = self.home.store().read()?;
        let is_due = self.is_home_of(&reader, account)?
            && (self.is_crowded(&reader, account)?
                || peer.is_none() && self.start((account, None), COLLECT_INTERVAL));
        let queue = &mut self.state().queue;
        if is_due && queue.len() < MAX_TRACKED {
            queue.insert((account, peer));
            self.queued.notify_one();
        }
        Ok(())
    }

    /// Works through the queue, forever.
    pub(super) async fn collect_queued(self: &Arc<Self>) {
        loop {
            let next = self.state().queue.pop_first();
            match next {
                Some((account, peer)) => self.collect(account, peer).await,
                None => self.queued.notified().await,
            }
        }
    }

    async fn collect(self: &Arc<Self>, account: Account, only: Option<String>) {
        let is_crowded =
            self.blocking(move |this| Ok(this.is_crowded(&this.home.store().read()?, account)?));
        let count = if is_crowded.await == Some(true) {
            MANY_PEERS
        } else {
            FEW_PEERS
        };
        let mut holders = self.mailer.holders(account, Vec::new()).await;
        holders.retain(|one| only.as_ref().is_none_or(|only| *only == one.peer));
        let turn = tokio::sync::Mutex::new(());
        let pulls = holders.iter().take(count).map(async |holder| {
            let key = (account, holder.peer.clone());
            let after = self.state().cursors.get(&key).copied().unwrap_or(0);
            let next = self.pull(holder, (account, None), after, &turn).await;
            let cursors = &mut self.state().cursors;
            if cursors.len() >= MAX_TRACKED {
                cursors.pop_first();
            }
            cursors.insert(key, next);
        });
        futures::future::join_all(Vec::from_iter(pulls)).await;
    }

    async fn ask(&self, peer: &Member, request: &Message, budget: &mut usize) -> Option<Message> {
        let response = self
            .mailer
            .request_thread(peer.peer.clone(), request.to_bytes())
            .await?;
        // Small responses count too, which bounds their number.
        *budget = budget.checked_sub(response.len().max(MAX_BYTES / 2))?;
        Message::from_bytes(&response).ok()
    }

    /// Takes what a peer lists after a cursor, and returns the cursor of its last complete page.
    async fn pull(
        self: &Arc<Self>,
        peer: &Member,
        subject: Subject,
        mut after: u64,
        turn: &tokio::sync::Mutex<()>,
    ) -> u64 {
        let (account, post) = subject;
        let mut budget = MAX_DOWNLOAD_BYTES;
        while let Some(Message::Page { ids, next }) = self
            .ask(
                peer,
                &Message::List {
                    account,
                    post,
                    after,
                },
                &mut budget,
            )
            .await
        {
            let is_last = ids.len() < PAGE_IDS;
            if self
                .take_page(peer, account, ids, &mut budget, turn)
                .await
                .is_none()
            {
                break;
            }
            after = next;
            if is_last {
                break;
            }
        }
        after
    }

    async fn take_page(
        self: &Arc<Self>,
        peer: &Member,
        account: Account,
        mut ids: Vec<Short>,
        budget: &mut usize,
        turn: &tokio::sync::Mutex<()>,
    ) -> Option<()> {
        while !ids.is_empty() {
            // Peers take turns, so that no notice comes twice.
            let _turn = turn.lock().await;
            let mut wanted = Vec::new();
            while wanted.len() < FETCH_IDS && !ids.is_empty() {
                let part = Vec::from_iter(ids.drain(..ids.len().min(FETCH_IDS)));
                let missing = move |this: &Self| {
                    Ok(this.home.store().read()?.missing_notices(account, &part)?)
                };
                wanted.extend(self.blocking(missing).await?);
            }
            if wanted.is_empty() {
                break;
            }
            let request = Message::Fetch {
                account,
                ids: wanted.iter().take(FETCH_IDS).copied().collect(),
            };
            let Message::Notices { covered, notices } = self.ask(peer, &request, budget).await?
            else {
                return None;
            };
            let covered = usize::try_from(covered).ok()?.clamp(1, FETCH_IDS);
            ids.splice(..0, wanted.into_iter().skip(covered));
            self.store(peer, account, notices).await?;
        }
        Some(())
    }

    async fn store(
        self: &Arc<Self>,
        peer: &Member,
        target: Account,
        notices: Vec<[Vec<u8>; 2]>,
    ) -> Option<()> {
        let handed = Vec::from_iter(notices.into_iter().map(|[record, delta]| Handed {
            target,
            record,
            delta,
            origin: peer.origin,
            is_requested: true,
        }));
        let take = move |this: &Self| {
            this.ingest
                .store(&this.home, target, handed.iter(), (this.clock)())
        };
        let taken = self.blocking(take).await?;
        if taken.iter().any(|one| one.rows > 0) {
            self.events.tell(NodeEvent::Notices(target));
        }
        match taken
            .iter()
            .find_map(|one| one.answer.err().filter(|fault| fault.is_theirs))
        {
            Some(fault) => {
                self.mailer.fault(peer.peer.clone(), fault.name).await;
                None
            }
            None => Some(()),
        }
    }
}

/// As many of the notices as fit in a message.
fn notices(reader: &Reader<'_>, account: Account, ids: &[Short]) -> Result<Message, ReadError> {
    let mut notices = Vec::new();
    let mut covered = 0;
    let mut bytes = 0;
    for id in ids {
        if let Some(notice) = reader.notice_by_id(account, *id)? {
            bytes += notice.record.len() + notice.delta.len() + 16;
            if bytes > MAX_BYTES {
                break;
            }
            notices.push([notice.record, notice.delta]);
        }
        covered += 1;
    }
    Ok(Message::Notices { covered, notices })
}
