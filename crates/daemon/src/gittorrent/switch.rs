//! The GitTorrent switch of a running node: while it is on, the node listens and seeds.

use std::{
    collections::HashMap,
    net::{IpAddr, Ipv4Addr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use ourspace_node::{
    Home,
    sync::{
        gittorrent::{self, GitTorrent, GitTorrentError, GitTorrentView, Magnet, Server},
        mirror::Served,
    },
};
use ourspace_p2p::Node;
use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    link::Address,
    seams::{PeerSearch, Swarm as _, is_public},
};
use ourspace_torrent::Seeding;
use tokio::{sync::Mutex, task::JoinSet, time::sleep};
use tokio_util::{compat::TokioAsyncReadCompatExt as _, task::AbortOnDropHandle};

use super::swarm::Directories;
use crate::{
    bootstrap::Bootstrap,
    error::{Describe as _, Result},
    net::Listener,
    port::Port,
};

/// The port that is tried first.
const PORT: u16 = 4012;
/// Open connections: in all, and from one IP address.
const CONNECTIONS: usize = 512;
const IP_CONNECTIONS: usize = 64;
/// The pause after `accept` has failed.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// The GitTorrent options of `run`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct GitTorrentOptions {
    pub(crate) port: Option<u16>,
    /// Asks the router to forward the port.
    pub(crate) upnp: bool,
    /// Stays on this computer.
    pub(crate) local: bool,
}

#[derive(Clone)]
pub(crate) struct GitTorrentSwitch {
    pub(crate) service: GitTorrent,
    home: Arc<Home>,
    directories: Directories,
    node: Node,
    served: Arc<Served>,
    options: GitTorrentOptions,
    listener: Arc<Mutex<Option<AbortOnDropHandle<()>>>>,
}

impl GitTorrentSwitch {
    /// A switch that is off.
    pub(crate) fn new(
        home: &Arc<Home>,
        served: &Arc<Served>,
        node: &Node,
        bootstrap: &Bootstrap,
        options: GitTorrentOptions,
    ) -> Result<Self> {
        let directories = Directories {
            mainline: bootstrap.rendezvous.clone(),
            node: Some(node.clone()),
            local: options.local,
        };
        let client = super::swarm::client(directories.clone(), gittorrent::quarantine(home.path()));
        Ok(Self {
            service: GitTorrent::new(Arc::clone(home), client)?,
            home: Arc::clone(home),
            directories,
            node: node.clone(),
            served: Arc::clone(served),
            options,
            listener: Arc::default(),
        })
    }

    pub(crate) async fn set(&self, on: bool) -> Result<()> {
        let mut listener = self.listener.lock().await;
        if !on {
            *listener = None;
            self.service.stop_seeding();
            self.node.set_gittorrent_port(0).await;
        } else if listener.is_none() {
            let report =
                |failure: &anyhow::Error| self.service.set_problem(Some(failure.describe()));
            *listener = Some(self.listen().await.inspect_err(report)?);
        }
        Ok(())
    }

    async fn listen(&self) -> Result<AbortOnDropHandle<()>> {
        let port = Port {
            requested: self.options.port,
            usual: PORT,
        };
        let host = match self.directories.local {
            true => Ipv4Addr::LOCALHOST,
            false => Ipv4Addr::UNSPECIFIED,
        };
        let listener = port.listen(host, self.home.path()).await?;
        let port = listener.local_addr()?.port();
        let seeder = Arc::new(Seeding::start(port, self.options.upnp).await?);
        let server = self
            .service
            .start_seeding(seeder, port, self.served.clone());
        self.node.set_gittorrent_port(port).await;
        Ok(AbortOnDropHandle::new(tokio::spawn(accept(
            listener, server,
        ))))
    }

    pub(crate) fn view(&self) -> GitTorrentView {
        self.service.view().unwrap_or_default()
    }

    /// The seeders of an account, for the git helper: this node, and a search for others. For its
    /// own account, this node is up to date.
    pub(crate) fn seeders(
        &self,
        account: Account,
        own: Account,
    ) -> (Option<SocketAddr>, Option<Box<dyn PeerSearch>>) {
        let here = self.service.port_for(account);
        let here = here.map(|port| (Ipv4Addr::LOCALHOST, port).into());
        let is_enough = here.is_some() && account == own;
        (
            here,
            (!is_enough).then(|| self.directories.find(account, true)),
        )
    }

    /// Magnet links, which name this node's public IPv4 addresses as peers.
    pub(crate) async fn magnets(
        &self,
        account: Account,
        post: Option<ItemId>,
    ) -> Result<Vec<Magnet>, GitTorrentError> {
        let status = self.node.status().await.or(Err(GitTorrentError::Off))?;
        let own = status.confirmed.iter().chain(&status.listen);
        let own = own.filter(|address| !address.contains("/p2p-circuit"));
        let mut hosts: Vec<IpAddr> = own
            .filter_map(|it| Some(it.parse::<Address>().ok()?.ip()))
            .collect();
        hosts.retain(|ip| ip.is_ipv4() && (self.directories.local || is_public(*ip)));
        hosts.sort();
        hosts.dedup();
        self.service.magnets(account, post, &hosts).await
    }
}

/// Serves connections until it is dropped, which closes them.
async fn accept(listener: Listener, server: Arc<Server>) {
    let mut connections = JoinSet::new();
    // Each connection holds a reference to its address's entry.
    let mut by_ip: HashMap<IpAddr, Arc<()>> = HashMap::new();
    loop {
        let Ok((stream, peer)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        while connections.try_join_next().is_some() {}
        by_ip.retain(|_, open| Arc::strong_count(open) > 1);
        let open = by_ip.entry(peer.ip()).or_default();
        if connections.len() >= CONNECTIONS || Arc::strong_count(open) > IP_CONNECTIONS {
            continue;
        }
        let server = Arc::clone(&server);
        let slot = Arc::clone(open);
        connections.spawn(async move {
            drop(stream.set_nodelay(true));
            if let Err(error) = server.serve(Box::new(stream.compat())).await {
                tracing::debug!(%peer, %error, "a GitTorrent connection ended");
            }
            drop(slot);
        });
    }
}
