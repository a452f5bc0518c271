//! The services that carry posts and notices between the store and the network.

use std::{sync::Arc, time::Duration};

use ourspace_node::{
    Home,
    api::Node,
    background::BackgroundCheck,
    home::changes::Watcher,
    hosting,
    sync::{
        network::{Adapters, EventBus, Input, NEWS, Runtime, Transfers},
        notices::{Letter, NoticeService, ThreadSync},
    },
};
use ourspace_p2p::{Event, Task};
use ourspace_platform::task::spawn_blocking;
use ourspace_store::NetworkStore;
use tokio::sync::{Mutex, mpsc};
use tokio_util::sync::CancellationToken;

use crate::{
    clock::now,
    error::Result,
    supervisor::{Service, Stage},
};

/// The minimum interval between notifications of network changes.
const CHANGE_INTERVAL: Duration = Duration::from_millis(250);
/// The minimum interval between wake-ups for commits that are not known to concern messages.
const COMMIT_INTERVAL: Duration = Duration::from_secs(2);
/// The minimum interval between updates of what peers may learn.
const PRIVACY_INTERVAL: Duration = Duration::from_millis(250);

/// State that passes from one run of a service to the next. This lock is not poisoned by a panic.
type Shared<T> = Arc<Mutex<T>>;

/// The handles of the loops.
#[derive(Clone)]
pub struct Delivery {
    pub home: Arc<Home>,
    pub node: ourspace_p2p::Node,
    /// The input channels of the sync loop and the notice service.
    pub inputs: mpsc::Sender<Input>,
    pub notices: mpsc::Sender<Letter>,
    pub threads: Arc<ThreadSync>,
    pub transfers: Arc<Transfers>,
    pub events: EventBus,
}

/// The event loops, which have not started.
pub struct Loops {
    pub delivery: Delivery,
    peer: String,
    network: Box<Task>,
    network_events: mpsc::Receiver<Event>,
    sync: Runtime,
    notices: NoticeService,
}

ourspace_store::redacted_debug!(Delivery, Loops);

impl Loops {
    pub fn new(
        node: &ourspace_p2p::Node,
        network_events: mpsc::Receiver<Event>,
        mut task: Task,
        adapters: &Adapters,
        network_store: &Arc<NetworkStore>,
        transfers: Arc<Transfers>,
    ) -> Result<Self> {
        let home = Arc::clone(&adapters.home);
        let peer = task.peer();
        task.set_privacy(hosting::privacy(&home, &peer)?);
        let (sync, inputs, events) = Runtime::new(adapters.clone())?;
        let (notice_service, notices) = NoticeService::new(
            home.clone(),
            network_store.clone(),
            Arc::new(node.clone()),
            Arc::new(now),
            events.clone(),
        );
        Ok(Self {
            delivery: Delivery {
                home,
                node: node.clone(),
                inputs,
                notices,
                threads: notice_service.threads(),
                transfers,
                events,
            },
            peer,
            network: Box::new(task),
            network_events,
            sync,
            notices: notice_service,
        })
    }

    pub fn into_services(self) -> Vec<Service> {
        let delivery = Arc::new(self.delivery);
        let events = (Arc::clone(&delivery), shared(self.network_events));
        vec![
            // A panic can leave libp2p's state inconsistent, and every other service has a handle to it.
            Service::once("network", Stage::Network, self.network, network),
            Service::new(
                "events",
                Stage::Delivery,
                &events,
                |(delivery, events), stop| route_events(delivery, events, stop),
            ),
            Service::new(
                "privacy",
                Stage::Delivery,
                &(delivery, self.peer),
                |(delivery, peer), stop| async move {
                    stop.run_until_cancelled(apply_privacy(&delivery, &peer))
                        .await
                        .unwrap_or(Ok(()))
                },
            ),
            Service::new("sync", Stage::Delivery, &shared(self.sync), sync),
            Service::new("notices", Stage::Delivery, &shared(self.notices), notices),
        ]
    }
}

/// A background check as a service.
pub fn check(name: &'static str, node: &Arc<Node>, check: BackgroundCheck) -> Service {
    Service::new(name, Stage::Producers, node, move |node, stop| async move {
        node.run_check(check, stop).await;
        Ok(())
    })
}

fn shared<T>(state: T) -> Shared<T> {
    Arc::new(Mutex::new(state))
}

async fn network(task: Box<Task>, stop: CancellationToken) -> Result<()> {
    task.run(stop).await;
    Ok(())
}

async fn sync(runtime: Shared<Runtime>, stop: CancellationToken) -> Result<()> {
    Ok(runtime.lock().await.serve(stop).await?)
}

async fn notices(service: Shared<NoticeService>, stop: CancellationToken) -> Result<()> {
    service.lock().await.serve(stop).await;
    Ok(())
}

/// Tells the network layer what peers may learn, whenever that changes.
async fn apply_privacy(delivery: &Delivery, peer: &str) -> Result<()> {
    let mut watcher = delivery
        .home
        .changes()
        .watch_store(PRIVACY_INTERVAL)
        .ignoring_messages();
    let mut last = None;
    loop {
        let (home, peer) = (Arc::clone(&delivery.home), peer.to_owned());
        let privacy = spawn_blocking(move || hosting::privacy(&home, &peer)).await??;
        if last.as_ref() != Some(&privacy) {
            delivery
                .node
                .set_privacy(last.insert(privacy).clone())
                .await;
        }
        watcher.wait().await;
    }
}

/// Passes network events on to the other services.
async fn route_events(
    delivery: Arc<Delivery>,
    events: Shared<mpsc::Receiver<Event>>,
    stop: CancellationToken,
) -> Result<()> {
    let mut events = events.lock().await;
    let mut changes = delivery.node.changes();
    let messages = async {
        while let Some(event) = events.recv().await {
            route(&delivery, event).await;
        }
    };
    let changes = async {
        while changes.changed().await.is_ok() {
            delivery.home.changes().notify_network();
            tokio::time::sleep(CHANGE_INTERVAL).await;
        }
    };
    let threads = async {
        let mut requests = delivery.node.serve_threads().await;
        while let Some((_, request, respond)) = requests.recv().await {
            // The peer may have given up.
            drop(respond.send(delivery.threads.respond(request).await));
        }
    };
    stop.run_until_cancelled(async { tokio::join!(messages, changes, threads) })
        .await;
    Ok(())
}

/// Passes one event on. A slow notice service never blocks this, since mailboxes are resynced later.
async fn route(delivery: &Delivery, event: Event) {
    let input = match event {
        Event::News {
            news: announcement, ..
        } => {
            delivery.transfers.came(
                announcement.record().record().account,
                NEWS,
                announcement.size(),
            );
            // Sending fails only during shutdown.
            drop(
                delivery
                    .inputs
                    .send(Input::News(Arc::clone(&announcement)))
                    .await,
            );
            Letter::News(announcement)
        }
        Event::Acknowledged(record) => {
            // Sending fails only during shutdown.
            return drop(delivery.inputs.send(Input::Acknowledged(record)).await);
        }
        Event::Mail { from, origin, mail } => Letter::Mail { from, origin, mail },
        Event::Met { peer, accounts } => {
            delivery.home.changes().note_provider(&accounts);
            Letter::Met { peer, accounts }
        }
    };
    if delivery.notices.try_send(input).is_err() {
        tracing::debug!("dropped a notification message");
    }
}

/// Watches the store for the changes that the message service is not told of directly.
pub fn watch_for_messages(home: &Home) -> Watcher {
    home.changes()
        .watch_store(COMMIT_INTERVAL)
        .ignoring_messages()
}
