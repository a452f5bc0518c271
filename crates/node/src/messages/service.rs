//! The daemon's message loop: it handles the Tox client's events, and sends what is queued.

mod calls;
mod events;
mod publishing;
mod sleep;

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        mpsc::{Receiver, RecvTimeoutError},
    },
};

use ourspace_platform::task::recv_timeout;
use ourspace_protocol::{seams::Tox, time::Millis, tox::ToxKey};
use ourspace_store::Private;

use super::{
    ChatStatus, MessageError,
    calls::Calls,
    changes, contacts,
    downloads::Downloads,
    inbox,
    link::{Link, ToxAudience},
    messenger::{Input, Inputs, Messenger, ToxState},
    outbox::{self, Here},
    requests,
    uploads::Uploads,
    view,
};
use crate::{home::Home, identity::Identity, people::friends::FriendError};

/// How often progress is reported, and how often downloads are checked without a cause.
const PROGRESS_INTERVAL: Millis = 250;
/// The most inputs between two rounds of sending.
const BATCH: usize = 64;
/// The shortest time between two checks of follows and friends, and two versions of the outbox.
const MIN_INTERVAL: Millis = 1_000;
/// How often grants and queued messages are checked for expiry.
const EXPIRY_INTERVAL: Millis = 3_600_000;
/// How long the outbox is checked after an input, and how often at most without one.
const ACTIVE: Millis = 5_000;
const IDLE_INTERVAL: Millis = 30_000;
/// The shortest time between two attempts to empty the log, during which writes wait.
const ERASURE_INTERVAL: Millis = 30_000;

/// The rest of the daemon.
pub(crate) trait Host: Sync {
    fn now(&self) -> Millis;
    /// The time for what is signed without the user.
    fn signing_time(&self) -> Millis;
    /// The time by the peers' clocks, as far as it is known.
    fn network_time(&self) -> Millis;
    /// Reports that the feed or the follows have changed.
    fn published(&self);
    /// Reports a change to the number of unread conversations.
    fn unread_changed(&self);
    /// Ends long-lived reads of the store.
    fn release_snapshots(&self);
}

struct Service<'a> {
    home: &'a Home,
    host: &'a dyn Host,
    messenger: &'a Messenger,
    here: Here,
    link: Link,
    uploads: Uploads,
    downloads: Downloads,
    calls: Calls,
    progress: BTreeMap<String, u64>,
    due: Schedule,
    /// The opposite of `Home::may_sign_unasked`.
    is_paused: bool,
}

#[derive(Default)]
struct Schedule {
    /// The store's generation when the friend list, and this device's Tox ID, were last up to date.
    configured: Option<(Option<u64>, ToxAudience)>,
    announced: Option<u64>,
    next_refresh: Millis,
    next_publish: Millis,
    next_expiry: Millis,
    next_files: Millis,
    next_progress: Millis,
    next_upkeep: Millis,
    next_erasure: Millis,
    planned: Option<publishing::Planned>,
    /// The store's commits at the last refresh of contacts, upkeep and check of downloads.
    refreshed: Option<u64>,
    maintained: Option<u64>,
    files_checked: Option<u64>,
    /// The same for the check of what is due to be signed.
    signed: Option<u64>,
    /// When a message disappears.
    next_timer: Option<Millis>,
    /// The store's generation when the prekey was last checked.
    rotated: Option<u64>,
    /// The loop ticks until then, and sleeps afterwards.
    awake_until: Millis,
    /// Since when every round has had an error.
    failing_since: Option<Millis>,
    /// The last input, and the store's generation then.
    last_input: (Millis, u64),
}

impl Schedule {
    /// Makes every job run again, although the store may not have changed.
    fn forget_state(&mut self) {
        self.planned = None;
        self.refreshed = None;
        self.maintained = None;
        self.signed = None;
    }
}

/// Runs until the messenger is stopped.
pub(crate) async fn run(
    home: &Arc<Home>,
    host: &dyn Host,
    messenger: &Messenger,
    inputs: Inputs,
    tox: Option<Box<dyn Tox>>,
) -> Result<(), MessageError> {
    let mut link = Link::default();
    link.status.state = if tox.is_some() {
        ToxState::Connecting
    } else {
        ToxState::Off
    };
    link.tox = tox.map(Arc::from);
    let device = crate::identity::device_key_of(home)
        .map_err(FriendError::from)
        .map(|key| key.address());
    let (Ok(own), Ok(device)) = (home.account(), &device) else {
        drop(inputs);
        return device.map(drop).map_err(Into::into);
    };
    let mut service = Service {
        here: Here {
            own,
            device: *device,
            now: host.now(),
        },
        uploads: Uploads::default(),
        downloads: Downloads::new(Arc::clone(home)),
        calls: Calls::default(),
        progress: BTreeMap::new(),
        due: Schedule::default(),
        is_paused: false,
        home,
        host,
        messenger,
        link,
    };
    service.calls.is_tor_only = home.is_tor_only()?;
    service.serve(inputs).await;
    (service.here.now, service.due) = (host.now(), Schedule::default());
    service.calls.fail(&service.link, service.here.now);
    service.disconnect(|_| false);
    *messenger.media() = None;
    log(service
        .calls
        .record(home, host.now())
        .map(drop)
        .map_err(Into::into));
    service.publish()
}

fn log(result: Result<(), MessageError>) {
    if let Err(error) = result {
        tracing::debug!(%error, "could not sync messages");
    }
}

impl Service<'_> {
    /// Drops the inputs at the end, also in a panic, so that the client's last events cannot block
    /// its shutdown.
    async fn serve(&mut self, Inputs(mut inputs): Inputs) {
        while self.round(&mut inputs).await {}
    }

    /// Sends what is due, then waits for inputs and handles them. False once it is stopped.
    async fn round(&mut self, inputs: &mut Receiver<Input>) -> bool {
        let results = [
            self.sync(),
            self.sync_files(),
            self.sync_call(),
            self.upkeep(),
            self.publish(),
        ];
        let since = self.due.failing_since.unwrap_or(self.here.now);
        self.due.failing_since = results.iter().any(Result::is_err).then_some(since);
        if self.due.failing_since.is_some() || self.is_paused {
            self.due.forget_state();
        }
        results.into_iter().for_each(log);
        self.report();
        let first = match recv_timeout(inputs, &self.messenger.sent, self.timeout()).await {
            Ok(input) => Some(input),
            Err(RecvTimeoutError::Timeout) => None,
            Err(RecvTimeoutError::Disconnected) => return false,
        };
        let before = std::mem::replace(&mut self.here.now, self.host.now());
        if self.here.now + MIN_INTERVAL < before {
            // The clock was set back.
            self.due = Schedule::default();
        }
        for input in first.into_iter().chain(inputs.try_iter()).take(BATCH) {
            self.due.awake_until = self.here.now + ACTIVE;
            if !matches!(input, Input::Committed) {
                self.due.last_input.0 = self.here.now;
            }
            match input {
                Input::Committed => {}
                Input::Stop => return false,
                Input::Changed => self.due.next_files = 0,
                Input::Call(client, action, reply) => {
                    let result = self.instruct(client, action);
                    log(self.sync_call());
                    self.report();
                    reply.send(result).unwrap_or(());
                }
                Input::Typing(peer) => self.link.start_typing(peer, self.here.now),
                Input::Tox(event) => {
                    if let Err(error) = self.handle(event) {
                        tracing::warn!(%error, "could not store a Tox message or request");
                    }
                }
            }
        }
        true
    }

    /// Identifies the state of the store, if all changes to it are reported.
    fn commits(&self) -> Option<u64> {
        let changes = self.home.changes();
        changes.is_monitored().then(|| changes.commits())
    }

    fn has_changed_since(&self, commits: Option<u64>) -> bool {
        commits.is_none() || commits != self.commits()
    }

    fn changed(&self) {
        self.messenger.notify();
        self.host.unread_changed();
    }

    fn sync(&mut self) -> Result<(), MessageError> {
        let home = self.home;
        let here = self.here;
        if std::mem::replace(&mut self.is_paused, !home.may_sign_unasked()?) {
            self.due.last_input.0 = here.now;
        }
        self.link.expire_typing(here.now);
        if here.now >= self.due.next_expiry {
            (self.due.next_expiry, self.due.configured) = (here.now + EXPIRY_INTERVAL, None);
            self.due.rotated = None;
            self.due.forget_state();
            outbox::expire(
                home,
                Here {
                    now: self.host.signing_time(),
                    ..here
                },
            )?;
        }
        if here.now >= self.due.next_refresh && self.has_changed_since(self.due.refreshed) {
            self.due.refreshed = self.commits();
            self.due.next_refresh = here.now + MIN_INTERVAL;
            if contacts::refresh(home, here.own, here.now)? {
                self.messenger.notify();
            }
            outbox::backfill(home, here)?;
        }
        let mut signals = Vec::new();
        let has_read = inbox::read(home, here, &mut signals);
        self.receive_signals(signals)?;
        if has_read? {
            (self.due.next_files, self.due.last_input.0) = (0, here.now);
            self.changed();
        }
        let (Some(id), reader) = (self.link.status.tox_id, home.store().read()?) else {
            return Ok(());
        };
        let generation = Some(reader.private()?.generation()?);
        let inputs = (
            generation,
            ToxAudience::load(home, reader.private()?, here.now)?,
        );
        if self.due.configured.as_ref() != Some(&inputs) {
            self.link.configure(
                &reader,
                &Identity::load(home).map_err(FriendError::from)?,
                id,
                here,
                &inputs.1,
            )?;
            self.due.configured = Some(inputs);
            self.disconnect(|_| true);
        }
        if home.changes().is_starting() {
            return Ok(());
        }

        for (key, message) in self.link.deliver(reader.private()?, here)? {
            self.uploads.offer(&self.link, key, message);
        }
        drop(reader);
        if self.link.status.state == ToxState::Online
            && self.due.announced != generation
            && !self.is_paused
        {
            if outbox::publish_tox_id(home, id, self.host.signing_time())? {
                self.host.published();
            }
            self.due.announced = generation;
        }
        Ok(())
    }

    /// Runs the timers of messages, and signs what is due.
    fn upkeep(&mut self) -> Result<(), MessageError> {
        let home = self.home;
        let now = self.here.now;
        let has_fired = self.due.next_timer.take_if(|at| *at <= now).is_some();
        if (now < self.due.next_upkeep || !self.has_changed_since(self.due.maintained))
            && !has_fired
        {
            return Ok(());
        }
        self.due.maintained = self.commits();
        self.due.next_upkeep = now + MIN_INTERVAL;
        let has_expired = changes::run_timers(home, now)?;
        self.due.next_timer = home.store().read()?.private()?.next_message_timer(now)?;
        if home
            .store()
            .read()?
            .setting::<bool>(Private::ERASED)?
            .is_some()
        {
            if now >= self.due.next_erasure {
                self.due.next_erasure = now + ERASURE_INTERVAL;
                self.host.release_snapshots();
                changes::empty_log(home)?;
            } else {
                self.due.next_timer = self
                    .due
                    .next_timer
                    .into_iter()
                    .chain([self.due.next_erasure])
                    .min();
            }
        }
        if has_expired || has_fired {
            (self.due.last_input.0, self.due.awake_until) = (now, now + ACTIVE);
            self.changed();
        }
        if !self.is_paused && (has_fired || self.has_changed_since(self.due.signed)) {
            self.due.signed = self.commits();
            self.sign_due()?;
        }
        Ok(())
    }

    /// Rotates the prekey, and sends requests.
    fn sign_due(&mut self) -> Result<(), MessageError> {
        let home = self.home;
        let own = self.here.own;
        let generation = Some(home.store().read()?.private()?.generation()?);
        let signing_time = self.host.signing_time();
        if self.due.rotated != generation
            && outbox::rotate(
                home,
                Here {
                    now: signing_time,
                    ..self.here
                },
            )?
        {
            self.host.published();
        }
        self.due.rotated = generation;
        if requests::send(home, own, signing_time)? {
            self.host.published();
            self.messenger.notify();
        }

        Ok(())
    }

    fn sync_files(&mut self) -> Result<(), MessageError> {
        if self.here.now >= self.due.next_files || self.downloads.is_storing() {
            self.due.files_checked = self.commits();
            self.due.next_files = self.here.now + PROGRESS_INTERVAL;
            self.uploads
                .prune(&self.link, self.home.store().read()?.private()?);
            if self.downloads.check(&self.link, self.here)? {
                self.due.next_progress = 0;
                self.messenger.notify();
            }
        }
        Ok(())
    }

    fn report(&mut self) {
        if self.here.now >= self.due.next_progress {
            self.due.next_progress = self.here.now + PROGRESS_INTERVAL;
            let running = self.uploads.progress().chain(self.downloads.progress());
            self.progress = running
                .map(|(id, bytes)| (view::id_text(id), bytes))
                .collect();
        }
        let transfers = self.progress.clone();
        let call = self.calls.view.clone();
        self.messenger.set_status(&ChatStatus {
            transfers,
            call,
            ..self.link.chat_status()
        });
    }

    /// Drops connections, and the transfers and calls that have lost theirs.
    fn disconnect(&mut self, stays: impl Fn(&ToxKey) -> bool) {
        self.link.connections.retain(|key, _| stays(key));
        let is_connected = |key: &ToxKey| self.link.connections.contains_key(key);
        self.uploads.retain(is_connected);
        self.downloads.retain(is_connected);
        self.calls.retain(&self.link, is_connected, self.here.now);
    }
}
