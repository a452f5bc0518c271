//! Public internet integration: the node's peer discovery directories and connectivity report.

use std::{collections::BTreeSet, sync::Arc};

use ourspace_node::{
    Home,
    hosting::{is_hidden, mirror_addresses},
    sync::{
        connectivity::{Connectivity, Dht, DhtState, Party, Reach, ThirdParty},
        discovery::{Connected, Directory, Discovery, Method, Outcome},
        gittorrent::{GitTorrentError, GitTorrentView},
    },
};
use ourspace_p2p::{Internet, Ipfs, IpfsState, Node, NodeError, Searched, Status, Switches};
use ourspace_protocol::{
    account::Account,
    link::Address,
    seams::{BoxFuture, is_public},
};
use tokio_util::sync::CancellationToken;

use crate::{
    adapters::doh_servers,
    bootstrap::{Bootstrap, MainlineOptions},
    error::Result,
    gittorrent::GitTorrentSwitch,
    invite_link::relayed,
    options::Options,
    people::People,
    status::NetworkView,
    tor::{OnionDirectory, TorSwitch},
};

/// The network options in effect.
#[derive(Clone, Debug)]
pub(crate) struct NetworkOptions {
    /// Use loopback only.
    pub(crate) local: bool,
    /// Listen port.
    pub(crate) port: Option<u16>,
    /// Bootstrap peers.
    pub(crate) peers: Vec<String>,
    /// Enabled network features.
    pub(crate) switches: Switches,
    /// Options for finding the first peer.
    pub(crate) mainline: MainlineOptions,
    /// IPFS bootstrap peers and external addresses.
    pub(crate) internet: Internet,
}

impl NetworkOptions {
    /// Adds the Tor transport. In a Tor-only home, it turns off everything else.
    pub(crate) fn new(options: &Options, tor: &TorSwitch) -> Result<Self> {
        let mut network = Self {
            local: options.local,
            port: options.required_node_port(),
            peers: options.peers.clone(),
            switches: options.switches(),
            mainline: options.mainline(),
            internet: options.internet()?,
        };
        if tor.egress.tor_only {
            (network.switches, network.internet) = (Switches::OFF, Internet::default());
            network.mainline.on = false;
        }
        network.internet.tor = Some(tor.egress.for_peers(tor.address().is_some()));
        Ok(network)
    }
}

/// Provider records in the IPFS DHT as a directory.
struct IpfsDirectory(Node);

impl Directory for IpfsDirectory {
    fn method(&self) -> Method {
        Method::Ipfs
    }

    fn search(&self, account: Option<Account>) -> BoxFuture<'_, Outcome> {
        Box::pin(async move {
            match self.0.search_ipfs(account).await {
                Ok(Some(Searched { found: 0, .. })) => Outcome::NotFound,
                Ok(Some(Searched { connected: 0, .. })) => Outcome::Unreachable,
                Ok(Some(_)) => Outcome::Connected,
                Ok(None) | Err(_) => Outcome::Offline,
            }
        })
    }
}

/// Everything that finds other nodes or is found by them.
#[derive(Clone)]
pub(crate) struct Uplink {
    pub(crate) node: Node,
    pub(crate) mainline: Bootstrap,
    pub(crate) discovery: Discovery,
    pub(crate) options: Arc<NetworkOptions>,
    pub(crate) tor: TorSwitch,
    pub(crate) people: People,
    /// `None` in a Tor-only home.
    pub(crate) gittorrent: Option<GitTorrentSwitch>,
}

impl Uplink {
    /// Runs peer discovery until it is told to stop.
    pub(crate) async fn discover(self, home: Arc<Home>, stop: CancellationToken) {
        let onions = OnionDirectory::new(home, self.node.clone(), self.tor.egress.tor.clone());
        let mut directories: Vec<Arc<dyn Directory>> = vec![Arc::new(onions)];
        let connectivity = self.node.connectivity().await;
        if connectivity.is_ok_and(|known| known.ipfs.state != IpfsState::Off) {
            directories.push(Arc::new(IpfsDirectory(self.node.clone())));
        }
        if self.mainline.is_on() {
            directories.push(Arc::new(self.mainline));
        }
        self.discovery
            .run(directories, presence(self.node), stop)
            .await;
    }

    /// Searches for a followed account again at once. `is_new` if the user has just followed it.
    pub(crate) fn search(&self, account: Account, is_new: bool) {
        match is_new {
            true => self.discovery.followed(account),
            false => self.discovery.retry(account),
        }
        if let Some(switch) = &self.gittorrent {
            switch.service.retry(account);
        }
    }

    /// Applies changed follows, deny-lists and quotas to what GitTorrent keeps, and changed contacts.
    pub(crate) fn review(&self) {
        self.people.contacts.wake();
        if let Some(switch) = &self.gittorrent {
            switch.service.review();
        }
    }

    pub(crate) fn gittorrent(&self) -> Result<&GitTorrentSwitch, GitTorrentError> {
        self.gittorrent.as_ref().ok_or(GitTorrentError::TorOnly)
    }

    /// The node's status with its connectivity report.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub(crate) async fn view(&self) -> Result<NetworkView, NodeError> {
        let mut status = self.node.status().await?;
        for peer in &mut status.peers {
            // It has only moved from a relay to another Tor circuit.
            peer.punched &= !self.tor.egress.tor_only;
        }
        let network = self.node.connectivity().await?;
        let ipfs = Dht {
            state: match network.ipfs.state {
                IpfsState::Off => DhtState::Off,
                IpfsState::NoPeers => DhtState::NoPeers,
                IpfsState::Joining => DhtState::Joining,
                IpfsState::Joined => DhtState::Joined,
                IpfsState::Failed => DhtState::Failed,
            },
            errors: network.ipfs.errors,
            announced: network.ipfs.announced,
        };
        let mut tor = self.tor.view();
        tor.waiting = tor.only && !status.peers.iter().any(|peer| peer.speaks);
        tor.relayed = tor.only && network.has_relay;
        let gittorrent = self
            .gittorrent
            .as_ref()
            .map(GitTorrentSwitch::view)
            .unwrap_or_default();
        let connectivity = Connectivity {
            reach: match self.options.local {
                _ if tor.only => Reach::Tor,
                true => Reach::Local,
                false => reach(&status, network.probes_failed),
            },
            hidden: status.is_hidden,
            relay_error: network.relay_error,
            failed_external_addresses: network.failed_external,
            third_parties: self.third_parties(&status, ipfs.state, &gittorrent),
            gittorrent,
            ipfs,
            tor,
            mainline: self.mainline.status(),
            searches: self.discovery.searches(),
            media_waiting: self.discovery.media_waiting(),
        };
        Ok(NetworkView {
            // The network layer hears of a change a moment later.
            is_hidden: status.is_hidden || is_hidden(&self.tor.home).unwrap_or(true),
            mirrors: mirror_addresses(&self.tor.home).unwrap_or_default(),
            ipfs_peers: network.ipfs.peers,
            ..NetworkView::new(&status, connectivity)
        })
    }

    fn third_parties(
        &self,
        status: &Status,
        ipfs: DhtState,
        gittorrent: &GitTorrentView,
    ) -> Vec<ThirdParty> {
        let options = &self.options;
        if options.local {
            return Vec::new();
        }
        if self.tor.egress.tor_only {
            let resolvers = hosts(doh_servers().unwrap_or_default().iter());
            let all = [
                (Party::Tor, Vec::new()),
                (Party::TorExits, Vec::new()),
                (Party::DohResolvers, resolvers),
            ];
            return all.map(|(kind, hosts)| ThirdParty { kind, hosts }).into();
        }
        let named = &options.internet.ipfs_peers;
        let fallback = &options.internet.fallback_ipfs_peers;
        let bootstrap = hosts(named.iter().chain(fallback));
        let relays = hosts(status.listen.iter().filter(|address| relayed(address)));
        let on_ipfs = options.switches.ipfs != Ipfs::Off && ipfs != DhtState::NoPeers;
        let on_mainline = self.mainline.is_on();
        let mainline = options.mainline.hosts();
        let all = [
            (Party::IpfsBootstrap, !bootstrap.is_empty(), bootstrap),
            (Party::IpfsDht, on_ipfs, Vec::new()),
            (Party::Relays, !relays.is_empty(), relays),
            (
                Party::MainlineBootstrap,
                on_mainline && !mainline.is_empty(),
                mainline,
            ),
            (Party::MainlineDht, on_mainline, Vec::new()),
            (Party::Peers, true, Vec::new()),
            (
                Party::BittorrentPeers,
                gittorrent.port.is_some() || !gittorrent.histories.is_empty(),
                Vec::new(),
            ),
            (Party::LocalNetwork, options.switches.mdns, Vec::new()),
            (Party::Router, options.switches.upnp, Vec::new()),
            (Party::WebHosts, true, Vec::new()),
            (Party::Tor, self.tor.address().is_some(), Vec::new()),
        ];
        let contacted = all.into_iter().filter(|(_, contacted, _)| *contacted);
        contacted
            .map(|(kind, _, hosts)| ThirdParty { kind, hosts })
            .collect()
    }
}

/// Reads the connected peers and mirrors.
pub(crate) fn presence(node: Node) -> Connected {
    Arc::new(move || {
        let node = node.clone();
        Box::pin(async move { node.presence().await.ok() })
    })
}

/// The different hosts of multiaddrs or URLs.
fn hosts<'a>(addresses: impl Iterator<Item = &'a String>) -> Vec<String> {
    let hosts: BTreeSet<&str> = addresses.filter_map(|one| one.split('/').nth(2)).collect();
    hosts.into_iter().map(str::to_owned).collect()
}

fn reach(status: &Status, probes_failed: bool) -> Reach {
    let public = |text: &String| text.parse().is_ok_and(|one: Address| is_public(one.ip()));
    let has_relay = status.listen.iter().any(|one| relayed(one) && public(one));
    if status.confirmed.iter().any(|one| !one.starts_with("/ip6/")) {
        Reach::Direct
    } else if has_relay {
        Reach::Relayed
    } else if !status.confirmed.is_empty() {
        Reach::Ipv6Only
    } else if probes_failed {
        Reach::Unreachable
    } else {
        Reach::Unknown
    }
}
