//! Finds the seeders for a URL: through the running node, or else by itself.

use std::{
    env,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};

use ourspace_daemon::{
    bootstrap::MainlineOptions,
    control::{self, Request},
    egress::Egress,
    gittorrent::{self, Directories, Found},
    net::is_local_mode,
    resolve::TemporaryNode,
};
use ourspace_node::{
    Home, HomeError,
    account::encryption::{self, KeyringError},
    sync::{
        connectivity::Reach,
        gittorrent::{Client, GitTorrentError, Offer},
    },
};
use ourspace_protocol::{account::Account, gittorrent::SCHEME};
use ourspace_store::{NetworkStore, StoreError};
use tokio::sync::mpsc;

use crate::{cli::parse, failure::Failure};

/// Mainline nodes that replace the built-in bootstrap hosts, separated by commas.
const DHT_NODES: &str = "OURSPACE_DHT_NODES";

/// `gittorrent://ADDRESS`, optionally with `?peer=IP:PORT&peer=…` for known seeders.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Remote {
    pub(super) account: Account,
    peers: Vec<SocketAddr>,
}

impl Remote {
    pub(super) fn parse(url: &str) -> Result<Self, Failure> {
        let rest = url.strip_prefix(SCHEME).unwrap_or(url);
        let (account, query) = rest.split_once('?').unwrap_or((rest, ""));
        let account = account.trim_end_matches('/').trim_end_matches(".git");
        let malformed = |why: &dyn std::fmt::Display| Failure::usage(format!("{url:?}: {why}"));
        let peer = |pair: &str| {
            let peer = pair.strip_prefix("peer=").and_then(|it| it.parse().ok());
            peer.ok_or_else(|| malformed(&"expected peer=IP:PORT, such as peer=192.0.2.1:4012"))
        };
        Ok(Self {
            account: account.parse().map_err(|error| malformed(&error))?,
            peers: query
                .split_terminator('&')
                .map(peer)
                .collect::<Result<_, _>>()?,
        })
    }
}

/// What the data directory has to help a search.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Help {
    Nothing,
    /// The peers of its node's last run.
    KnownPeers,
    RunningNode,
}

pub(super) struct Search {
    pub(super) client: Client,
    directories: Directories,
    home: PathBuf,
    help: Help,
}

impl Search {
    /// Refuses to work for a Tor-only home, and for one that may be but cannot be read.
    pub(super) fn new(home: &Path, quarantine: PathBuf) -> Result<Self, Failure> {
        if let Some(cause) = encryption::locked(home)
            && !control::borrow_key(home)
            && !(cause == KeyringError::Locked && encryption::ask_keyring(home, Duration::MAX))
        {
            tracing::debug!("no running node has the key of the data directory");
        }
        let help = match Home::open_reader(home) {
            Ok(opened) if opened.is_tor_only()? => return Err(GitTorrentError::TorOnly.into()),
            Ok(_) if control::Client::connect(home)?.is_some() => Help::RunningNode,
            Ok(_) => Help::KnownPeers,
            Err(HomeError::NoAccount(_) | HomeError::Store(StoreError::Absent(_))) => Help::Nothing,
            Err(error) => return Err(error.into()),
        };
        let local = is_local_mode()
            || help == Help::RunningNode
                && control::network(home)?.connectivity.reach == Reach::Local;
        let named = env::var(DHT_NODES).unwrap_or_default();
        let named = named.split(',').map(str::trim).filter(|it| !it.is_empty());
        let dht_nodes: Result<Vec<_>, _> = named.map(parse::host_and_port).collect();
        let dht_nodes = dht_nodes.map_err(|why| Failure::usage(format!("{DHT_NODES}: {why}")))?;
        let options = MainlineOptions {
            on: help != Help::RunningNode,
            well_known: !local && dht_nodes.is_empty(),
            dht_nodes,
            private: local,
        };
        let store = (help == Help::KnownPeers).then(|| NetworkStore::open(home)?.mainline());
        let directories = Directories {
            mainline: options.client(store.and_then(Result::ok).unwrap_or_default()),
            node: None,
            local,
        };
        Ok(Self {
            client: gittorrent::client(directories.clone(), quarantine),
            directories,
            home: home.to_owned(),
            help,
        })
    }

    /// The newest history on offer. Seeders in the URL replace the search.
    pub(super) async fn newest(&self, remote: &Remote) -> Result<Offer, Failure> {
        let account = remote.account;
        let home = self.home.clone();
        let start = || {
            Found::start(|tasks, found| {
                tasks.spawn(self.directories.clone().on_mainline(account, found.clone()));
                match self.help {
                    Help::RunningNode => {
                        drop(tasks.spawn_blocking(move || ask_node(&home, account, &found)))
                    }
                    Help::KnownPeers => {
                        drop(tasks.spawn(ask_peers(home, account, self.directories.local, found)))
                    }
                    Help::Nothing => {}
                }
            })
        };
        let search = remote.peers.is_empty().then(|| Box::new(start()) as _);
        let offers = self
            .client
            .search(account, remote.peers.clone(), search)
            .await?;
        Ok(offers
            .into_iter()
            .next()
            .ok_or(GitTorrentError::NoSeeder(account))?)
    }
}

fn ask_node(home: &Path, account: Account, found: &mpsc::Sender<SocketAddr>) {
    if let Ok(Some(mut node)) = control::Client::connect(home) {
        let send = |part| Ok(found.blocking_send(serde_json::from_value(part)?)?);
        // It fails when the search has ended first.
        drop(node.ask::<Failure>(&Request::Seeders { account }, send));
    }
}

/// Joins the OurSpace network with a temporary node, and asks the account's mirrors.
async fn ask_peers(home: PathBuf, account: Account, local: bool, found: mpsc::Sender<SocketAddr>) {
    let egress = Egress {
        local,
        tor_only: false,
        tor: ourspace_tor::Tor::default(),
    };
    // The node has to outlive its requests, so it runs until the helper exits.
    if let Ok(visitor) = TemporaryNode::enter(&home, &[], &egress).await {
        Directories::among_mirrors(visitor.node.clone(), account, true, found).await;
        std::future::pending::<()>().await;
    }
}
