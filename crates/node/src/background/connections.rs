//! The `connections` service. Each network's sending, polling and quiet follows run on threads of
//! their own, so a slow server delays nothing else.

use std::{collections::HashMap, sync::Arc, time::Duration};

use ourspace_protocol::time::Millis;
use tokio::{task::JoinSet, time::Instant};

use crate::{
    api::{Node, foreign_people::IMPORTED_HANDLES},
    foreign::{
        ForeignError, Network,
        connection::{Client, Connection},
        deliver, mutes, poll,
    },
};

/// The time between polls, which take turns reading the timeline and the notifications.
const POLL_INTERVAL: Duration = Duration::from_secs(60);
/// The least time between polls while the user opens pages.
const VIEW_INTERVAL: Duration = Duration::from_secs(15);
/// Polls between two readings of the follow list.
const FOLLOWS_EVERY: u32 = 180;
/// Polls between two readings of the user's mutes.
const MUTES_EVERY: u32 = 30;
/// The pause between two people's requests, and after an error of the store.
const PACE: Duration = Duration::from_secs(2);
const MIN_INTERVAL: Duration = Duration::from_millis(200);
/// Only a wrong clock puts a due time further ahead.
const MAX_AHEAD: Millis = 25 * 3_600_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Job {
    Send(Network),
    /// With the time of connecting, so that a new login starts over.
    Poll(Network, Millis),
    People(Network),
    ImportedHandles,
}

/// What passes from one run of a job to the next.
#[derive(Clone, Copy, Debug, Default)]
struct Schedule {
    running: bool,
    /// When the last run ended, and the pause after it.
    last: Option<Instant>,
    pause: Duration,
    polls: u32,
    /// The poll that reads the follow list next.
    follows_at: u32,
    /// The date of the newest post that polls have seen.
    newest: Millis,
    /// Whether the next poll reads both the timeline and the notifications.
    is_viewed: bool,
}

impl Node {
    /// Reads the connected accounts' timelines, notifications and follows now.
    ///
    /// # Errors
    /// The first [`ForeignError`], after every network was tried.
    pub fn refresh_connections(&self, only: Option<Network>) -> Result<(), ForeignError> {
        let mut all = Connection::all(self.home().store().read()?.private()?)?;
        all.retain(|one| only.is_none_or(|only| only == one.network));
        let results: Vec<_> = all
            .iter()
            .map(|one| self.poll_network(one.network, &mut Schedule::default()))
            .chain(only.is_none().then(|| self.refresh_quiet_follows()))
            .collect();
        self.connections().foreign_changed();
        results.into_iter().collect()
    }

    /// Polls the connected accounts soon, because the user is reading. It does not wait.
    pub fn refresh_connections_soon(&self) {
        self.foreign.viewed.notify_one();
    }

    pub(super) async fn watch_connections(self: &Arc<Self>) {
        let mut watcher = self.home().changes().watch_store(MIN_INTERVAL);
        let mut schedules = HashMap::<Job, Schedule>::new();
        let mut tasks = JoinSet::new();
        loop {
            let jobs = self.run_job(Self::foreign_jobs).await.unwrap_or_default();
            watcher.set_dormant(jobs.is_empty());
            for (job, delay) in jobs {
                let schedule = schedules.entry(job).or_default();
                let delay = delay.max(schedule.last.map_or(Duration::ZERO, |last| {
                    schedule.pause.saturating_sub(last.elapsed())
                }));
                if !delay.is_zero() {
                    watcher.wake_in(delay);
                } else if !schedule.running {
                    let node = Arc::clone(self);
                    let before = *schedule;
                    schedule.running = true;
                    tasks.spawn_blocking(move || (job, node.run_foreign_job(job, before)));
                }
            }
            tokio::select! {
                () = watcher.wait() => {}
                () = self.foreign.viewed.notified() => {
                    for schedule in schedules.values_mut().filter(|one| one.pause == POLL_INTERVAL) {
                        (schedule.pause, schedule.is_viewed) = (VIEW_INTERVAL, true);
                    }
                }
                Some(ended) = tasks.join_next() => match ended.map_err(tokio::task::JoinError::try_into_panic) {
                    Ok(ended) => schedules.extend([ended]),
                    Err(Ok(panic)) => std::panic::resume_unwind(panic),
                    Err(Err(_)) => return,
                }
            }
        }
    }

    /// The jobs that have work, each with the time until it is due.
    fn foreign_jobs(&self) -> Result<Vec<(Job, Duration)>, ForeignError> {
        let reader = self.home().store().read()?;
        let now = self.now();
        let mut jobs = Vec::new();
        let private = reader.private()?;
        let mut add = |job, due: Option<Millis>| {
            let delay = due.map(|due| due.saturating_sub(now));
            jobs.extend(delay.map(|delay| {
                (
                    job,
                    Duration::from_millis(if delay > MAX_AHEAD { 0 } else { delay }),
                )
            }));
        };
        for connection in Connection::all(private)? {
            if connection.is_usable(self.home().is_tor_only()?) {
                add(
                    Job::Send(connection.network),
                    private.next_copy_due(connection.account())?,
                );
                add(Job::Poll(connection.network, connection.since), Some(0));
            }
        }
        for network in Network::all() {
            add(
                Job::People(network),
                private
                    .next_foreign_person(network)?
                    .and_then(|(_, person)| person.due),
            );
        }
        add(
            Job::ImportedHandles,
            private
                .setting::<Vec<String>>(IMPORTED_HANDLES)?
                .and_then(|all| all.first().map(|_| 0)),
        );
        Ok(jobs)
    }

    fn run_foreign_job(&self, job: Job, mut schedule: Schedule) -> Schedule {
        let (result, pause) = match job {
            Job::Send(network) => {
                let result = self
                    .connections()
                    .signed_in_client(network)
                    .and_then(|mut client| deliver::run(&mut client, || self.now()));
                self.refresh_clients();
                (result, Duration::ZERO)
            }
            Job::Poll(network, _) => (self.poll_network(network, &mut schedule), POLL_INTERVAL),
            Job::People(network) => (self.check_next_person(network), PACE),
            Job::ImportedHandles => (self.upgrade_imported_handle(), PACE),
        };
        let backoff = result.map_or_else(
            |error| {
                tracing::debug!(%error, ?job, "a request to another network failed");
                PACE.max(Duration::from_millis(error.retry_after()))
            },
            |()| Duration::ZERO,
        );
        Schedule {
            last: Some(Instant::now()),
            pause: pause.max(backoff),
            is_viewed: false,
            ..schedule
        }
    }

    fn poll_network(&self, network: Network, schedule: &mut Schedule) -> Result<(), ForeignError> {
        let mut client = self.connections().signed_in_client(network)?;
        let result = self.poll_round(&mut client, schedule);
        schedule.polls += 1;
        if !matches!(result, Err(ForeignError::Offline(_))) {
            client.update(|connection| {
                connection.error = result.as_ref().err().map(ForeignError::cause)
            })?;
        }
        result
    }

    fn poll_round(
        &self,
        client: &mut Client<'_>,
        schedule: &mut Schedule,
    ) -> Result<(), ForeignError> {
        let reads_follows = schedule.polls >= schedule.follows_at;
        let reads_all = schedule.polls == 0 || schedule.is_viewed;
        let is_even = schedule.polls.is_multiple_of(2);
        // A Nostr timeline is made from the follows. Elsewhere they can wait for the posts.
        let follows_first = client.network == Network::Nostr;
        if reads_follows && follows_first {
            poll::follows(client)?;
            (schedule.follows_at, schedule.newest) = (schedule.polls + FOLLOWS_EVERY, 0);
        }
        if schedule.polls.is_multiple_of(MUTES_EVERY)
            || client.session.warnings.contains_key(mutes::TOPIC)
        {
            mutes::refresh(client)?;
        }
        if reads_all || is_even {
            poll::home(client, &mut schedule.newest, || self.refresh_clients())?;
        }
        if (reads_all || !is_even) && poll::notifications(client)? {
            self.refresh_clients();
        }
        if reads_follows && !follows_first {
            schedule.follows_at = schedule.polls + FOLLOWS_EVERY;
            poll::follows(client)?;
        }
        Ok(())
    }
}
