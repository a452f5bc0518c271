//! The network options of `run`.

use clap::Args;
use ourspace_daemon::Options;

use crate::cli::parse;

/// The network options.
#[derive(Debug, Default, PartialEq, Eq, Args)]
#[group(skip)]
pub(crate) struct Network {
    /// Port for peer connections [default: 4011, or any free port]
    #[arg(long, value_name = "PORT", value_parser = parse::port, help_heading = "Network options")]
    node_port: Option<u16>,
    /// Connect to this peer at startup (repeatable)
    #[arg(long = "peer", value_name = "MULTIADDR", value_parser = parse::peer)]
    #[arg(help_heading = "Network options")]
    peers: Vec<String>,
    /// Also serve your feed at an onion address, and connect to those of others, during this run
    /// (`ourspace tor on` makes it permanent)
    #[arg(long, help_heading = "Network options")]
    tor: bool,
    /// Also publish your feed as a git history over BitTorrent, and seed the feeds you follow,
    /// during this run. Outside seeders may keep deleted posts (`ourspace gittorrent on` makes it
    /// permanent)
    #[arg(long, help_heading = "Network options")]
    gittorrent: bool,
    /// TCP port for GitTorrent [default: 4012, or any free port]
    #[arg(long, value_name = "PORT", value_parser = parse::port, help_heading = "Network options")]
    gittorrent_port: Option<u16>,
    /// Only listen on this computer (loopback), and don't search for peers
    #[arg(long, help_heading = "Network options")]
    local: bool,
    /// Don't search for peers on the local network
    #[arg(long, help_heading = "Peer discovery options")]
    no_mdns: bool,
    /// Don't ask the router to forward a port
    #[arg(long, help_heading = "Network options")]
    no_upnp: bool,
    /// Don't act as a relay for other peers
    #[arg(long, help_heading = "Network options")]
    no_relay: bool,
    /// Public address for port forwarding: IP or HOST (add :PORT if it differs from --node-port),
    /// or a multiaddr (repeatable)
    #[arg(
        long = "external-address",
        value_name = "ADDRESS",
        help_heading = "Network options"
    )]
    external_addresses: Vec<String>,
    /// Join IPFS through this peer instead of the standard bootstrap list (repeatable)
    #[arg(long = "ipfs-peer", value_name = "MULTIADDR", value_parser = parse::peer)]
    #[arg(help_heading = "Peer discovery options")]
    ipfs_peers: Vec<String>,
    /// Don't use the IPFS DHT. Behind NAT, others can then only find you through a reachable
    /// OurSpace peer that you both know
    #[arg(
        long,
        conflicts_with = "ipfs_peers",
        help_heading = "Peer discovery options"
    )]
    no_ipfs: bool,
    /// Don't use BitTorrent's Mainline DHT to find peers or announce your feed (announcing reveals
    /// your IP address to anyone who looks it up)
    #[arg(long, help_heading = "Peer discovery options")]
    no_rendezvous: bool,
    /// Join the Mainline DHT through this node (repeatable)
    #[arg(long = "dht-node", value_name = "HOST:PORT", value_parser = parse::host_and_port)]
    #[arg(help_heading = "Peer discovery options")]
    dht_nodes: Vec<String>,
    /// Never contact the built-in bootstrap hosts of IPFS, Mainline and Tox
    #[arg(long, help_heading = "Peer discovery options")]
    no_well_known_hosts: bool,
}

impl Network {
    /// The first option that asks for connections outside Tor.
    pub(super) fn direct_option(&self) -> Option<&'static str> {
        let direct = [
            ("--external-address", !self.external_addresses.is_empty()),
            ("--ipfs-peer", !self.ipfs_peers.is_empty()),
            ("--dht-node", !self.dht_nodes.is_empty()),
            ("--gittorrent", self.gittorrent),
        ];
        direct
            .into_iter()
            .find_map(|(option, given)| given.then_some(option))
    }

    pub(super) fn options(&self) -> Options {
        let mut options = Options::default();
        options.local = self.local;
        options.node_port = self.node_port;
        options.peers = self.peers.clone();
        options.external_addresses = self.external_addresses.clone();
        options.mdns = !self.no_mdns;
        options.upnp = !self.no_upnp;
        options.relay = !self.no_relay;
        options.well_known_hosts = !self.no_well_known_hosts;
        options.ipfs = !self.no_ipfs;
        options.ipfs_peers = self.ipfs_peers.clone();
        options.mainline = !self.no_rendezvous;
        options.mainline_nodes = self.dht_nodes.clone();
        options.tor = self.tor;
        options.gittorrent = self.gittorrent;
        options.gittorrent_port = self.gittorrent_port;
        options
    }
}
