//! Assembles a node whose only link is a WebSocket, and starts its services.

use std::{sync::Arc, time::Duration};

use ourspace_dns::{DOH_SERVERS, Doh};
use ourspace_node::{
    Home,
    api::Node,
    background::BackgroundCheck,
    messages::Messenger,
    people::preview::{PreviewSources, Previews},
    sync::{
        mirror::{PeerBlocks, Served},
        network::{Adapters, Player, Transfers},
        services::Services,
    },
};
use ourspace_p2p::{Config, Task};
use ourspace_services::{
    clock::now,
    delivery::{Loops, check, watch_for_messages},
    error::Result,
    feed_access::FeedAccess,
    mirror_resolver::MirrorResolver,
    supervisor::{Service, Stage, Supervisor},
};
use ourspace_store::NetworkStore;
use tokio::{runtime::Handle, time::timeout};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::{
    daemon::{BrowserDaemon, NetworkState},
    fetch::BrowserHttp,
    socket::BrowserNet,
};

const PREVIEW_TIMEOUT: Duration = Duration::from_secs(25);
/// The first page may itself wait for the network.
const FIRST_PAGE_TIMEOUT: Duration = Duration::from_secs(1);

/// A node that runs until this is dropped.
pub(crate) struct Running {
    pub(crate) node: Arc<Node>,
    pub(crate) served: Arc<Served>,
    _stop: DropGuard,
}

impl Running {
    /// With `first_page`, the network and the background checks wait for that, since they share its thread.
    pub(crate) fn start(home: Home, first_page: Option<CancellationToken>) -> Result<Self> {
        let home = Arc::new(home);
        home.changes().set_monitored();
        let served = Arc::new(Served::new(Arc::clone(&home))?);
        let (daemon, loops, resolver) = assemble(&home, &served)?;
        let node = Arc::new(Node::new(home, daemon.clone())?);
        resolver.connect(&node);
        let mut services = loops.into_services();
        services.push(Service::new(
            "monitor",
            Stage::Delivery,
            &daemon,
            BrowserDaemon::monitor,
        ));
        let mut supervisor = Supervisor::default();
        if !node.home().is_mirror_only()? {
            supervisor.start(Service::new("messages", Stage::Producers, &node, messages));
            services.extend([
                check("account", &node, BackgroundCheck::Account),
                check("friends", &node, BackgroundCheck::Friends),
                check("hosts", &node, BackgroundCheck::Hosts),
                check("drafts", &node, BackgroundCheck::Drafts),
                check("payments", &node, BackgroundCheck::Payments),
                check("names", &node, BackgroundCheck::Names),
            ]);
        }
        let stop = CancellationToken::new();
        let stopped = stop.clone().cancelled_owned();
        tokio::spawn(async move {
            if let Some(answered) = first_page {
                timeout(FIRST_PAGE_TIMEOUT, answered.cancelled()).await.ok();
            }
            for service in services {
                supervisor.start(service);
            }
            stopped.await;
            supervisor.stop(Stage::Network).await;
        });
        Ok(Self {
            node,
            served,
            _stop: stop.drop_guard(),
        })
    }
}

fn assemble(
    home: &Arc<Home>,
    served: &Arc<Served>,
) -> Result<(Arc<BrowserDaemon>, Loops, Arc<MirrorResolver>)> {
    let network_store = Arc::new(NetworkStore::open(home.path())?);
    let seed = random()?;
    let mut config = Config::alone(network_store.seed(|| seed)?, Arc::new(now));
    config.blocks = Arc::new(PeerBlocks::new(Arc::clone(served)));
    let (node, events, task) = Task::new(&config)?;
    task.websockets().set_dialer(Arc::new(BrowserNet));
    let resolver = Arc::new(MirrorResolver::new(node.dht(), task.websockets()));
    let transfers = Arc::new(Transfers::default());
    let state = NetworkState::default();
    let adapters = Adapters {
        home: Arc::clone(home),
        push: Arc::new(node.clone()),
        transports: vec![
            transfers.over(Arc::new(node.clone())),
            transfers.over(Arc::new(node.ranges())),
        ],
        ways: vec![Arc::new(node.swarm()), resolver.clone()],
        web: Arc::new(BrowserNet),
        mirrors: state.mirror_counter(),
        peers: state.peer_counter(),
        clock: Arc::new(now),
    };
    let sources = PreviewSources {
        resolvers: adapters.ways.clone(),
        transports: vec![Arc::new(node.clone())],
        timeout: PREVIEW_TIMEOUT,
    };
    let loops = Loops::new(&node, events, task, &adapters, &network_store, transfers)?;
    let daemon = BrowserDaemon {
        delivery: loops.delivery.clone(),
        feeds: FeedAccess {
            inputs: loops.delivery.inputs.clone(),
            served: Arc::clone(served),
            player: Player::new(&adapters),
            previews: Arc::new(Previews::new(Arc::clone(home), sources, Arc::new(now))),
        },
        messenger: Messenger::new().0,
        services: services(),
        state,
    };
    Ok((Arc::new(daemon), loops, resolver))
}

/// The adapters for payments and names.
fn services() -> Services {
    let web = Arc::new(BrowserHttp);
    Services {
        ethereum: Arc::new(ourspace_chain::Client::new(web.clone())),
        dns: Arc::new(Doh {
            web: web.clone(),
            servers: DOH_SERVERS.map(str::to_owned).into(),
        }),
        web,
        local: false,
        tor_only: false,
        runtime: Handle::current(),
        stop: CancellationToken::new(),
    }
}

async fn messages(node: Arc<Node>, stop: CancellationToken) -> Result<()> {
    if let Some(messenger) = node.daemon().messenger() {
        let watcher = watch_for_messages(node.home());
        tokio::select! {
            result = node.messages().serve(messenger.reset(), None) => result?,
            _ = stop.run_until_cancelled(messenger.forward_changes(watcher)) => {}
        }
    }
    Ok(())
}

pub(crate) fn random() -> Result<[u8; 32]> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).map_err(anyhow::Error::msg)?;
    Ok(bytes)
}
