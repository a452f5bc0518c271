//! Starts named services, restarts those that fail, and stops them in order.
//!
//! A restart waits 1 to 60 seconds; only `network` stays down. Services stop in three stages: those
//! that create posts and messages, those that deliver them, and the network.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use ourspace_node::home::health::{ServiceHealth, ServiceState};
use ourspace_protocol::{backoff::Backoff, seams::BoxFuture};
use tokio::{sync::broadcast, task::JoinSet, time::sleep};
use tokio_util::sync::CancellationToken;

use crate::{
    clock::now,
    error::{Describe as _, Result},
};

/// The delay before a restart. A run that outlasts the longest one resets it.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(60));

/// When a service stops. A stage ends before the next one begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Services that create posts and messages.
    Producers,
    /// Services that deliver them.
    Delivery,
    /// Services that those depend on.
    Network,
}

type Run = BoxFuture<'static, Result<()>>;

/// A named task. It runs until its token is canceled, or returns earlier if it has no more work. An
/// error or a panic is a failure.
pub struct Service {
    name: &'static str,
    stage: Stage,
    /// Creates the next run; `None` if the service cannot be restarted.
    next_run: Box<dyn FnMut(CancellationToken) -> Option<Run> + Send>,
}

ourspace_store::redacted_debug!(Service);

impl Service {
    /// A service that is restarted after a failure. Each run gets a clone of `state`.
    pub fn new<S: Clone + Send + 'static, F: Future<Output = Result<()>> + Send + 'static>(
        name: &'static str,
        stage: Stage,
        state: &S,
        run: impl Fn(S, CancellationToken) -> F + Send + 'static,
    ) -> Self {
        let state = state.clone();
        let next_run = Box::new(move |stop| Some(Box::pin(run(state.clone(), stop)) as Run));
        Self {
            name,
            stage,
            next_run,
        }
    }

    /// A service that stays down after a failure.
    pub fn once<S: Send + 'static, F: Future<Output = Result<()>> + Send + 'static>(
        name: &'static str,
        stage: Stage,
        state: S,
        run: fn(S, CancellationToken) -> F,
    ) -> Self {
        let mut state = Some(state);
        let next_run = Box::new(move |stop| Some(Box::pin(run(state.take()?, stop)) as Run));
        Self {
            name,
            stage,
            next_run,
        }
    }

    async fn supervise(mut self, health: Health, stop: CancellationToken) {
        let name = self.name;
        let mut delay = Duration::ZERO;
        loop {
            let token = stop.child_token();
            let Some(run) = (self.next_run)(token.clone()) else {
                return health.update(name, |one| one.state = ServiceState::Failed);
            };
            if !delay.is_zero() && stop.run_until_cancelled(sleep(delay)).await.is_none() {
                return;
            }
            let started = Instant::now();
            let run = health.with_faults(name, run);
            health.update(name, |one| one.state = ServiceState::Running);
            let error = match tokio::spawn(run).await {
                Ok(Ok(())) => return,
                Ok(Err(error)) => error.describe(),
                // The panic hook has printed the message.
                Err(_) => "it panicked".to_owned(),
            };
            // End what the failed run has started.
            token.cancel();
            tracing::error!(service = name, error, "a service failed");
            health.update(name, |one| {
                (one.state, one.failure_timestamp) = (ServiceState::Restarting, Some(now()));
                one.failures += 1;
            });
            delay = match started.elapsed() > BACKOFF.max {
                true => BACKOFF.first,
                false => BACKOFF.after(delay),
            };
        }
    }
}

/// The shared state of all services.
#[derive(Clone, Debug)]
pub struct Health {
    services: Arc<Mutex<BTreeMap<&'static str, ServiceHealth>>>,
    /// The names of services that a test wants to panic.
    pub faults: broadcast::Sender<String>,
}

impl Default for Health {
    fn default() -> Self {
        Self {
            services: Arc::default(),
            faults: broadcast::Sender::new(32),
        }
    }
}

impl Health {
    pub fn report(&self) -> Vec<ServiceHealth> {
        self.lock().values().cloned().collect()
    }

    fn update(&self, name: &'static str, change: impl FnOnce(&mut ServiceHealth)) {
        change(self.lock().entry(name).or_default());
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<&'static str, ServiceHealth>> {
        self.services.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn with_faults(&self, name: &'static str, run: Run) -> Run {
        let mut faults = self.faults.subscribe();
        Box::pin(async move {
            let inject = async {
                while let Ok(target) = faults.recv().await {
                    assert!(target != name, "injected panic in {name}");
                }
                std::future::pending().await
            };
            tokio::select! {
                result = run => result,
                never = inject => never,
            }
        })
    }
}

#[derive(Debug, Default)]
pub struct Supervisor {
    pub health: Health,
    stages: BTreeMap<Stage, (CancellationToken, JoinSet<()>)>,
}

impl Supervisor {
    pub fn start(&mut self, service: Service) {
        self.health
            .update(service.name, |one| one.name = service.name.to_owned());
        let (stop, tasks) = self.stages.entry(service.stage).or_default();
        tasks.spawn(service.supervise(self.health.clone(), stop.clone()));
    }

    /// Stops the stages up to and including `last`.
    pub async fn stop(&mut self, last: Stage) {
        for (_, (stop, tasks)) in self.stages.range_mut(..=last) {
            stop.cancel();
            while tasks.join_next().await.is_some() {}
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc::unbounded_channel;

    use super::*;

    #[tokio::test]
    async fn a_stage_stops_only_after_the_one_before_it() {
        let mut supervisor = Supervisor::default();
        let (log, mut stopped) = unbounded_channel();
        for (stage, millis) in [
            (Stage::Network, 0),
            (Stage::Producers, 40),
            (Stage::Delivery, 20),
        ] {
            supervisor.start(Service::new(
                "slow",
                stage,
                &log,
                move |log, stop| async move {
                    stop.cancelled().await;
                    sleep(Duration::from_millis(millis)).await;
                    Ok(log.send(stage)?)
                },
            ));
        }
        supervisor.stop(Stage::Network).await;
        let order: Vec<_> = std::iter::from_fn(|| stopped.try_recv().ok()).collect();
        assert_eq!(order, [Stage::Producers, Stage::Delivery, Stage::Network]);
    }

    #[tokio::test]
    async fn restarts_back_off_and_end_with_the_node() {
        let mut supervisor = Supervisor::default();
        let (log, mut runs) = unbounded_channel();
        supervisor.start(Service::new(
            "failing",
            Stage::Delivery,
            &log,
            |log, stop| async move {
                log.send((Instant::now(), stop))?;
                anyhow::bail!("broken")
            },
        ));
        let (first, token) = runs.recv().await.unwrap();
        let second = runs.recv().await.unwrap().0;
        let third = runs.recv().await.unwrap().0;
        assert!(second - first >= BACKOFF.first && third - second >= BACKOFF.first * 2);
        assert!(token.is_cancelled());
        supervisor.stop(Stage::Network).await;
        let health = supervisor.health.report().remove(0);
        assert_eq!(
            (health.state, health.failures),
            (ServiceState::Restarting, 3)
        );
    }
}
