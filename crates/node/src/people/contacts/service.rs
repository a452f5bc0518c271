//! The daemon's work for contact discovery: one loop derives keys, another queries the DHT.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex, PoisonError},
    thread,
    time::Duration,
};

use futures::future::join_all;
use ourspace_e2ee::{Key, contact::Hasher};
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    seams::{ContactDht, ContactLookup},
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{ContactTopic, Withdrawal};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Notify, oneshot},
    time::sleep,
};

use super::{
    error::ContactError,
    identifier::Identifier,
    topics::{self, Batch, Put, outgoing},
};
use crate::{
    home::{Home, changes::Changes},
    identity::Identity,
    sync::network::{Clock, EventBus, NodeEvent},
};

/// Queries that run at once.
const BATCH: usize = 16;
/// The pause for each query of a batch, which keeps within other nodes' rate limits.
const QUERY_PACE: Duration = Duration::from_millis(25);
/// The minimum interval between checks that the user has not caused, and the pause while offline.
const MIN_INTERVAL: Duration = Duration::from_secs(5);
/// The pause after an error.
const ERROR_DELAY: Duration = Duration::from_secs(30);

/// The condition of the background search.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum SearchState {
    /// The node is not running.
    #[default]
    Stopped,
    /// It works, or has nothing to do.
    Running,
    /// No node responded to its last queries.
    Offline,
    /// The slow hash cannot get its memory.
    LowMemory,
}

/// An account that claims the identifier of a single search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Sighting {
    /// The account.
    pub account: Account,
    /// Whether it has one of the user's identifiers in its address book.
    pub mutual: bool,
}

/// Contact discovery in a running node.
pub struct ContactService {
    home: Arc<Home>,
    dht: Arc<dyn ContactDht>,
    clock: Clock,
    events: EventBus,
    /// The one block of hashing memory, while it is needed. The lock is fair, so a single search
    /// waits for at most one background hash.
    hasher: Arc<tokio::sync::Mutex<Option<Hasher>>>,
    state: Mutex<SearchState>,
    keys_wanted: Notify,
    queries_wanted: Notify,
}

impl std::fmt::Debug for ContactService {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ContactService").finish_non_exhaustive()
    }
}

impl ContactService {
    /// A service that does nothing until it is [run](Self::run).
    #[must_use]
    pub fn new(home: Arc<Home>, dht: Arc<dyn ContactDht>, clock: Clock, events: EventBus) -> Self {
        Self {
            home,
            dht,
            clock,
            events,
            hasher: Arc::default(),
            state: Mutex::new(SearchState::Running),
            keys_wanted: Notify::new(),
            queries_wanted: Notify::new(),
        }
    }

    /// Reports that the store may have new work.
    pub fn wake(&self) {
        self.keys_wanted.notify_one();
        self.queries_wanted.notify_one();
    }

    /// The condition of the background search.
    pub fn state(&self) -> SearchState {
        *self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Enters a state, or leaves it if it is the current one.
    fn set_state(&self, state: SearchState, applies: bool) {
        let mut current = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if applies || *current == state {
            *current = if applies { state } else { SearchState::Running };
        }
    }

    /// Works until the future is dropped.
    pub async fn run(&self) {
        tokio::join!(
            repeat(self.home.changes(), &self.keys_wanted, || self
                .derive_next()),
            repeat(self.home.changes(), &self.queries_wanted, || self
                .query_batch())
        );
    }

    /// Looks up one identifier now. Nothing is stored or published.
    ///
    /// # Errors
    /// [`ContactError::Offline`] if no node responds.
    pub async fn search(&self, identifier: &Identifier) -> Result<Vec<Sighting>, ContactError> {
        let other = identifier.uri().to_owned();
        let (own, mut wanted) = self
            .blocking(move |home, _| Ok((home.account()?, topics_of(home, &other)?)))
            .await?;
        wanted = self.derive(wanted, false).await?;
        let lookups = join_all(wanted.iter().map(|topic| self.look_up(topic))).await;
        let mut found = BTreeSet::new();
        for (topic, lookup) in wanted.iter().zip(&lookups) {
            let merge = |key| topics::merge_claims(topic, key, Vec::new(), lookup, (self.clock)());
            let accounts = topic
                .key
                .iter()
                .flat_map(merge)
                .filter_map(|claim| claim.account);
            let mutual = !topic.own.is_empty();
            found.extend(
                accounts
                    .filter(|account| *account != own)
                    .map(|account| Sighting { account, mutual }),
            );
        }
        match found.is_empty() && lookups.iter().all(|lookup| lookup.responses == 0) {
            true => Err(ContactError::Offline),
            false => Ok(found.into_iter().collect()),
        }
    }

    /// Derives the next missing key. Returns how long to wait before the next call.
    async fn derive_next(&self) -> Result<Duration, ContactError> {
        let next = self
            .blocking(|home, _| Ok(home.store().read()?.private()?.unhashed_contact_topic()?));
        let Some(topic) = next.await? else {
            *self.hasher.lock().await = None;
            return Ok(Duration::MAX);
        };
        let derived = self.derive(vec![topic], true).await;
        self.set_state(
            SearchState::LowMemory,
            matches!(derived, Err(ContactError::LowMemory)),
        );
        for ContactTopic {
            own, other, key, ..
        } in derived?
        {
            self.blocking(move |home, _| {
                home.store().write(|writer| {
                    let current = writer.private().contact_topic(&own, &other)?;
                    let save = |topic| {
                        writer
                            .private()
                            .update_contact_topic(&ContactTopic { key, ..topic })
                    };
                    Ok(current.map_or(Ok(()), save)?)
                })
            })
            .await?;
        }
        self.queries_wanted.notify_one();
        Ok(Duration::ZERO)
    }

    /// Fills in missing keys, on a thread of its own: a lowered priority cannot be raised again.
    async fn derive(
        &self,
        mut topics: Vec<ContactTopic>,
        background: bool,
    ) -> Result<Vec<ContactTopic>, ContactError> {
        let mut slot = Arc::clone(&self.hasher).lock_owned().await;
        let (tell, told) = oneshot::channel();
        let work = move || {
            if background {
                lower_priority();
            }
            let mut missing = topics.iter_mut().filter(|topic| topic.key.is_none());
            let done = missing
                .try_for_each(|topic| key_of(&mut slot, topic).map(|key| topic.key = Some(key)));
            if !background {
                *slot = None;
            }
            // The node may have stopped.
            drop(tell.send(done.map(|()| topics)));
        };
        thread::Builder::new()
            .name("contact-hash".to_owned())
            .spawn(work)
            .map_err(ContactError::other)?;
        told.await.map_err(ContactError::other)?
    }

    /// Runs the queries that are due. Returns how long to wait before the next call.
    async fn query_batch(&self) -> Result<Duration, ContactError> {
        let (withdrawals, topics, delay) = self.blocking(due).await?;
        let queries = withdrawals.len() + topics.len();
        if queries == 0 {
            self.set_state(SearchState::Offline, false);
            return Ok(delay);
        }
        let pace = sleep(QUERY_PACE * u32::try_from(queries).unwrap_or(u32::MAX));
        let (withdrew, looked_up, ()) =
            tokio::join!(self.withdraw(withdrawals), self.refresh(topics), pace);
        let is_online = withdrew? | looked_up?;
        self.set_state(SearchState::Offline, !is_online);
        Ok(if is_online {
            Duration::ZERO
        } else {
            MIN_INTERVAL
        })
    }

    /// Sends withdrawals. Returns whether any node has stored one.
    async fn withdraw(&self, withdrawals: Vec<Withdrawal>) -> Result<bool, ContactError> {
        let puts = withdrawals
            .iter()
            .map(topics::withdrawal_entry)
            .collect::<Result<_, _>>()?;
        let holders = self.put_all(puts).await;
        if withdrawals.is_empty() {
            return Ok(false);
        }
        let is_stored = holders.iter().any(|holders| *holders > 0);
        self.blocking(move |home, now| {
            let mut sent = withdrawals.iter().zip(holders);
            home.store().write(|writer| {
                sent.try_for_each(|(one, held)| topics::withdrawal_sent(writer, now, one, held))
            })
        })
        .await?;
        Ok(is_stored)
    }

    /// Looks topics up, and publishes the entries that are missing. Returns whether any node responded.
    async fn refresh(&self, topics: Vec<ContactTopic>) -> Result<bool, ContactError> {
        let lookups = join_all(topics.iter().map(|topic| self.look_up(topic))).await;
        let is_online = lookups.iter().any(|lookup| lookup.responses > 0);
        if !is_online && lookups.iter().all(|lookup| lookup.entries.is_empty()) {
            return Ok(false);
        }
        let events = self.events.clone();
        let recorded = self
            .blocking(move |home, now| record(home, now, topics.into_iter().zip(lookups), &events));
        let (topics, puts): (Vec<_>, Vec<_>) = recorded.await?.into_iter().unzip();
        if !topics.is_empty() {
            let holders = self.put_all(puts).await;
            self.blocking(move |home, now| {
                let own = home.account()?;
                home.store().write(|writer| {
                    let batch = Batch::new(writer, own, now)?;
                    topics
                        .iter()
                        .zip(holders)
                        .try_for_each(|(topic, held)| batch.published(topic, held))
                })
            })
            .await?;
        }
        Ok(is_online)
    }

    async fn look_up(&self, topic: &ContactTopic) -> ContactLookup {
        match &topic.key {
            Some(key) => self.dht.get(outgoing(topic).location(key)).await,
            None => ContactLookup::default(),
        }
    }

    async fn put_all(&self, puts: Vec<Put>) -> Vec<usize> {
        join_all(
            puts.into_iter()
                .map(|(location, entry)| self.dht.put(location, entry)),
        )
        .await
    }

    async fn blocking<T: Send + 'static>(
        &self,
        job: impl FnOnce(&Home, Millis) -> Result<T, ContactError> + Send + 'static,
    ) -> Result<T, ContactError> {
        let home = Arc::clone(&self.home);
        let now = (self.clock)();
        spawn_blocking(move || job(&home, now))
            .await
            .map_err(ContactError::other)?
    }
}

/// Calls `step` again after the pause that it returns, or when woken.
async fn repeat<F: Future<Output = Result<Duration, ContactError>>>(
    changes: &Changes,
    wake: &Notify,
    step: impl Fn() -> F,
) {
    let mut watcher = changes.watch_store(MIN_INTERVAL).ignoring_messages();
    loop {
        let pause = step().await.unwrap_or_else(|error| {
            tracing::warn!(%error, "contact discovery failed; retrying");
            ERROR_DELAY
        });
        if !pause.is_zero() {
            watcher.wake_in(pause);
            tokio::select! {
                () = wake.notified() => {}
                () = watcher.wait() => {}
            }
        }
    }
}

/// The withdrawals and topics that are due, and the time until the first one is.
fn due(
    home: &Home,
    now: Millis,
) -> Result<(Vec<Withdrawal>, Vec<ContactTopic>, Duration), ContactError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let topic = private
        .due_contact_topics(MAX_MILLIS, 1)?
        .pop()
        .map(|one| one.due);
    let withdrawal = private
        .due_withdrawals(MAX_MILLIS, 1)?
        .pop()
        .map(|one| one.due);
    let first = topic
        .into_iter()
        .chain(withdrawal)
        .min()
        .unwrap_or(MAX_MILLIS);
    Ok((
        private.due_withdrawals(now, BATCH / 2)?,
        private.due_contact_topics(now, BATCH)?,
        Duration::from_millis(first.saturating_sub(now)),
    ))
}

/// The topics of a single search, with the keys that are known.
fn topics_of(home: &Home, other: &str) -> Result<Vec<ContactTopic>, ContactError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let own = private
        .own_identifiers()?
        .into_iter()
        .map(|own| own.identifier);
    let topic = |own: String| {
        let known = private.contact_topic(&own, other)?;
        Ok(known.unwrap_or(ContactTopic {
            own,
            other: other.to_owned(),
            ..ContactTopic::default()
        }))
    };
    own.filter(|own| own != other)
        .chain([String::new()])
        .map(topic)
        .collect()
}

/// Records lookups in one transaction, and returns the entries to publish.
fn record(
    home: &Home,
    now: Millis,
    lookups: impl Iterator<Item = (ContactTopic, ContactLookup)>,
    events: &EventBus,
) -> Result<Vec<(ContactTopic, Put)>, ContactError> {
    let own = home.account()?;
    let identity = Identity::load(home)
        .ok()
        .filter(|identity| now < identity.grant.get().grant.expires_at);
    let (puts, changed) = home.store().write(|writer| {
        let mut batch = Batch::new(writer, own, now)?;
        let mut puts = Vec::new();
        for (topic, lookup) in lookups {
            puts.extend(
                batch
                    .looked_up(&topic, &lookup, identity.as_ref())?
                    .map(|put| (topic, put)),
            );
        }
        Ok::<_, ContactError>((puts, batch.changed))
    })?;
    if changed {
        events.tell(NodeEvent::Notices(own));
    }
    Ok(puts)
}

fn key_of(slot: &mut Option<Hasher>, topic: &ContactTopic) -> Result<Key, ContactError> {
    let hasher = match slot {
        Some(hasher) => hasher,
        None => slot.insert(Hasher::new().map_err(|_| ContactError::LowMemory)?),
    };
    hasher.key(outgoing(topic)).map_err(ContactError::other)
}

fn lower_priority() {
    if let Err(error) = ourspace_platform::process::lower_thread_priority() {
        tracing::debug!(%error, "could not lower the priority of contact hashing");
    }
}
