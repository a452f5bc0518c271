//! The list of a node's services.

mod messages;
mod monitor;

use std::{sync::Arc, time::Duration};

use axum::Router;
use ourspace_node::{
    api::Node,
    background::BackgroundCheck,
    sync::{
        gittorrent::Outputs,
        network::{Input, NEWS, Runtime},
        notices::{Letter, NoticeService},
    },
};
use ourspace_p2p::{Event, Task};
use ourspace_protocol::seams::Mailer as _;
use ourspace_web::Site;
use tokio::sync::{Mutex, mpsc};
use tokio_util::sync::CancellationToken;

use self::messages::Messages;
use crate::{
    control::{self, Control},
    error::Result,
    hosting,
    http::{WebServer, mastodon::MastodonServer, phone::PhoneServer},
    https,
    internet::presence,
    known_peers,
    options::Options,
    supervisor::{
        Service,
        Stage::{Delivery, Network, Producers},
    },
    tor::TorService,
    wiring::{Loops, Parts},
};

/// The minimum interval between notifications of network changes.
const CHANGE_INTERVAL: Duration = Duration::from_millis(250);

/// State that passes from one run of a service to the next. This lock is not poisoned by a panic.
type Shared<T> = Arc<Mutex<T>>;

/// Every service except [`mastodon`] and the two of [`http`], which also run without a writable data directory.
pub(crate) fn all(
    node: &Arc<Node>,
    control: &Control,
    site: &Arc<Site>,
    loops: Loops,
    options: &Options,
) -> Result<Vec<Service>> {
    let parts = &control.parts;
    let socket = (
        control.clone(),
        Arc::new(control::listen(parts.home.path())?),
    );
    let events = (Arc::clone(parts), shared(loops.network_events));
    let messages = Messages::new(Arc::clone(node), control, options);
    let tor = TorService {
        switch: parts.uplink.tor.clone(),
        site: Arc::clone(site),
        node: parts.node.clone(),
        inputs: parts.inputs.clone(),
    };
    let mut all = vec![
        // A panic can leave libp2p's state inconsistent, and every other service has a handle to it.
        Service::once("network", Network, loops.network, network),
        Service::new("tor", Network, &tor, TorService::run),
        Service::new("control", Network, &socket, |(control, listener), stop| {
            control::serve(control, listener, stop)
        }),
        Service::new("monitor", Delivery, control, monitor::run),
        Service::new("events", Delivery, &events, |(parts, events), stop| {
            route_events(parts, events, stop)
        }),
        Service::new("sync", Delivery, &shared(loops.sync), sync),
        Service::new("notices", Delivery, &shared(loops.notices), notices),
        Service::new("discovery", Delivery, parts, discovery),
        Service::new("mainline", Delivery, parts, mainline),
        Service::new("peers", Delivery, parts, peers),
        Service::new("gittorrent", Delivery, parts, gittorrent),
        check("account", node, BackgroundCheck::Account),
        check("alerts", node, BackgroundCheck::Alerts),
    ];
    if parts.home.is_mirror_only()? {
        let state = (Arc::clone(node), Arc::clone(parts));
        all.push(Service::new(
            "hosting",
            Producers,
            &state,
            |(node, parts), stop| hosting::serve(node, parts, stop),
        ));
        if let Some(https) = &parts.https {
            let server = Arc::new(https::Server::new(
                https,
                node,
                site,
                parts.websockets.clone(),
                parts.node.own(),
            ));
            let state = (Arc::clone(https), parts.uplink.tor.egress.clone());
            all.extend([
                Service::new("https", Network, &server, https::Server::run),
                Service::new(
                    "certificate",
                    Producers,
                    &state,
                    |(https, egress), stop| async move {
                        stop.run_until_cancelled(https.keep_certificate(&egress))
                            .await
                            .unwrap_or(Ok(()))
                    },
                ),
            ]);
        }
        return Ok(all);
    }
    all.extend([
        Service::new("contacts", Delivery, parts, contacts),
        Service::new("messages", Producers, &messages, Messages::run),
        Service::new("phone", Producers, &control.phone, PhoneServer::run),
        check("payments", node, BackgroundCheck::Payments),
        check("names", node, BackgroundCheck::Names),
        check("friends", node, BackgroundCheck::Friends),
        check("export", node, BackgroundCheck::Export),
        check("backups", node, BackgroundCheck::Backups),
        check("hosts", node, BackgroundCheck::Hosts),
        check("connections", node, BackgroundCheck::Connections),
        check("drafts", node, BackgroundCheck::Drafts),
        check("website", node, BackgroundCheck::Website),
    ]);
    Ok(all)
}

/// The server of the app or of the feed.
pub(crate) fn http(name: &'static str, server: &WebServer, router: Router) -> Service {
    Service::new(name, Producers, server, move |server, stop| {
        server.serve(router.clone(), stop)
    })
}

pub(crate) fn mastodon(server: &MastodonServer) -> Service {
    Service::new("mastodon", Producers, server, MastodonServer::run)
}

fn check(name: &'static str, node: &Arc<Node>, check: BackgroundCheck) -> Service {
    Service::new(name, Producers, node, move |node, stop| async move {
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

async fn discovery(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    parts
        .uplink
        .clone()
        .discover(Arc::clone(&parts.home), stop)
        .await;
    Ok(())
}

async fn mainline(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    stop.run_until_cancelled(parts.uplink.mainline.keep_announcing(&parts.home))
        .await;
    Ok(())
}

async fn peers(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    stop.run_until_cancelled(known_peers::run(&parts))
        .await
        .unwrap_or(Ok(()))
}

async fn contacts(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    stop.run_until_cancelled(Box::pin(parts.uplink.people.contacts.run()))
        .await;
    Ok(())
}

async fn gittorrent(parts: Arc<Parts>, stop: CancellationToken) -> Result<()> {
    if let Some(switch) = &parts.uplink.gittorrent {
        let outputs = Outputs {
            inputs: parts.inputs.clone(),
            events: parts.events.clone(),
            push: Arc::clone(&parts.adapters.push),
            transfers: Arc::clone(&parts.transfers),
        };
        let run = switch.service.run(outputs, presence(parts.node.clone()));
        stop.run_until_cancelled(Box::pin(run)).await;
    }
    Ok(())
}

/// Passes network events on to the other services.
async fn route_events(
    parts: Arc<Parts>,
    events: Shared<mpsc::Receiver<Event>>,
    stop: CancellationToken,
) -> Result<()> {
    let mut events = events.lock().await;
    let mut changes = parts.node.changes();
    let messages = async {
        while let Some(event) = events.recv().await {
            route(&parts, event).await;
        }
    };
    let changes = async {
        while changes.changed().await.is_ok() {
            parts.home.changes().notify_network();
            tokio::time::sleep(CHANGE_INTERVAL).await;
        }
    };
    stop.run_until_cancelled(async { tokio::join!(messages, changes) })
        .await;
    Ok(())
}

/// A slow notice service never blocks this, since mailboxes are resynced later.
async fn route(parts: &Parts, event: Event) {
    let input = match event {
        Event::News {
            news: announcement, ..
        } => {
            parts.transfers.came(
                announcement.record().record().account,
                NEWS,
                announcement.size(),
            );
            // It fails only during shutdown.
            drop(
                parts
                    .inputs
                    .send(Input::News(Arc::clone(&announcement)))
                    .await,
            );
            Letter::News(announcement)
        }
        Event::Mail { from, origin, mail } => Letter::Mail { from, origin, mail },
        Event::Met { peer, accounts } => {
            parts.home.changes().note_provider(&accounts);
            Letter::Met { peer, accounts }
        }
    };
    if parts.notices.try_send(input).is_err() {
        tracing::debug!("dropped a notification message");
    }
}
