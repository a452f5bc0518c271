//! Finds seeders on the Mainline DHT and among an account's mirrors.

use std::{net::SocketAddr, path::PathBuf, sync::Arc, time::Duration};

use futures::StreamExt as _;
use ourspace_node::sync::gittorrent::Client;
use ourspace_p2p::Node;
use ourspace_protocol::{
    account::Account,
    seams::{BoxFuture, Mailer as _, PeerSearch, Swarm, SwarmKey},
};
use ourspace_torrent::{Downloads, Rendezvous};
use tokio::{
    sync::mpsc,
    task::JoinSet,
    time::{sleep, timeout},
};

use crate::{
    clock::now,
    net::{Net, ThisMachine},
};

/// Addresses that wait to be tried.
const WAITING: usize = 64;
/// How long a thorough search waits for a first mirror, and how often it checks.
const MIRROR_TIMEOUT: Duration = Duration::from_secs(6);
const MIRROR_POLL: Duration = Duration::from_millis(20);

/// A search whose results come from tasks. It ends when they all have.
#[derive(Debug)]
pub struct Found {
    addresses: mpsc::Receiver<SocketAddr>,
    _tasks: JoinSet<()>,
}

impl Found {
    /// Starts the tasks that `spawn` adds.
    pub fn start(spawn: impl FnOnce(&mut JoinSet<()>, mpsc::Sender<SocketAddr>)) -> Self {
        let (sender, addresses) = mpsc::channel(WAITING);
        let mut tasks = JoinSet::new();
        spawn(&mut tasks, sender);
        Self {
            addresses,
            _tasks: tasks,
        }
    }
}

impl PeerSearch for Found {
    fn next(&mut self) -> BoxFuture<'_, Option<SocketAddr>> {
        Box::pin(self.addresses.recv())
    }
}

/// The directories of seeders.
#[derive(Clone, Debug)]
pub struct Directories {
    pub mainline: Rendezvous,
    /// The libp2p node; a command may have none.
    pub node: Option<Node>,
    /// Whether only this computer may be contacted.
    pub local: bool,
}

impl Directories {
    /// Sends the seeders that the Mainline DHT has for an account.
    pub async fn on_mainline(self, account: Account, found: mpsc::Sender<SocketAddr>) {
        let mut peers = self.mainline.find_seeders(account, now());
        while let Some(peer) = peers.next().await {
            if found.send(peer).await.is_err() {
                return;
            }
        }
    }

    /// Sends the addresses of an account's mirrors that have GitTorrent on.
    pub async fn among_mirrors(
        node: Node,
        account: Account,
        thorough: bool,
        found: mpsc::Sender<SocketAddr>,
    ) {
        let has_peers = async { node.presence().await.is_ok_and(|it| it.peers > 0) };
        if thorough && node.members(account).await.is_empty() && has_peers.await {
            node.seek_members(account).await;
            let met = async {
                while node.members(account).await.is_empty() {
                    sleep(MIRROR_POLL).await;
                }
            };
            drop(timeout(MIRROR_TIMEOUT, met).await);
        }
        node.find_gittorrent(account, found).await;
    }
}

impl Swarm for Directories {
    fn find(&self, account: Account, thorough: bool) -> Box<dyn PeerSearch> {
        Box::new(Found::start(|tasks, found| {
            if let Some(node) = self.node.clone() {
                tasks.spawn(Self::among_mirrors(node, account, thorough, found.clone()));
            }
            tasks.spawn(self.clone().on_mainline(account, found));
        }))
    }

    fn announce(&self, key: SwarmKey, port: u16) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            let mainline = &self.mainline;
            mainline.connect().await && mainline.announce_seeder(key, port, now()).await.is_ok()
        })
    }
}

/// The adapters for downloads into `quarantine`. They connect directly, so a Tor-only home must not
/// have them.
pub fn client(directories: Directories, quarantine: PathBuf) -> Client {
    Client {
        net: match directories.local {
            true => Arc::new(ThisMachine),
            false => Arc::new(Net),
        },
        swarm: Arc::new(directories),
        downloader: Arc::new(Downloads::new(quarantine)),
        clock: Arc::new(now),
    }
}
