//! The network options of `run`.

use clap::Args;
use ourspace_p2p::{IPFS_BOOTSTRAP, Internet, Ipfs, NodeError, Switches, external_addresses};

use crate::{
    cli::parse,
    daemon::{
        bootstrap::MainlineOptions, gittorrent::GitTorrentOptions, internet::NetworkOptions, wiring,
    },
    failure::Failure,
};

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
    #[command(flatten)]
    transports: Transports,
    /// Only listen on this computer (loopback), and don't search for peers
    #[arg(long, help_heading = "Network options")]
    pub(super) local: bool,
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
    #[command(flatten)]
    ipfs: IpfsOptions,
    #[command(flatten)]
    meeting: Meet,
}

/// Options for the transports that are off by default.
#[derive(Debug, Default, PartialEq, Eq, Args)]
#[group(skip)]
struct Transports {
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
}

/// Options for the public IPFS network.
#[derive(Debug, Default, PartialEq, Eq, Args)]
#[group(skip)]
struct IpfsOptions {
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
}

/// Options for the Mainline DHT and the built-in bootstrap hosts.
#[derive(Debug, Default, PartialEq, Eq, Args)]
#[group(skip)]
struct Meet {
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

impl Meet {
    fn options(&self, local: bool) -> MainlineOptions {
        MainlineOptions {
            on: !self.no_rendezvous,
            dht_nodes: self.dht_nodes.clone(),
            well_known: !local && !self.no_well_known_hosts,
            private: local,
        }
    }
}

impl Network {
    /// Whether the built-in bootstrap hosts may be contacted.
    pub(super) fn uses_well_known_hosts(&self) -> bool {
        !self.local && !self.meeting.no_well_known_hosts
    }

    /// The first option that asks for connections outside Tor.
    pub(super) fn direct_option(&self) -> Option<&'static str> {
        let direct = [
            ("--external-address", !self.external_addresses.is_empty()),
            ("--ipfs-peer", !self.ipfs.ipfs_peers.is_empty()),
            ("--dht-node", !self.meeting.dht_nodes.is_empty()),
            ("--gittorrent", self.transports.gittorrent),
        ];
        direct
            .into_iter()
            .find_map(|(option, given)| given.then_some(option))
    }

    fn internet(&self) -> Result<Internet, Failure> {
        let IpfsOptions {
            ipfs_peers,
            no_ipfs,
        } = &self.ipfs;
        let ruled_out = self.local || *no_ipfs || self.meeting.no_well_known_hosts;
        let standard = IPFS_BOOTSTRAP
            .iter()
            .filter(|_| !ruled_out && ipfs_peers.is_empty());
        let mut external = Vec::new();
        for text in &self.external_addresses {
            let expanded = external_addresses(text, self.node_port.unwrap_or(wiring::PORT));
            external.extend(expanded.map_err(|error| {
                Failure::usage(match error {
                    NodeError::Address(_, why) => format!("--external-address {text:?}: {why}"),
                    error => error.to_string(),
                })
            })?);
        }
        Ok(Internet {
            ipfs_peers: ipfs_peers.clone(),
            fallback_ipfs_peers: standard.map(|peer| (*peer).to_owned()).collect(),
            external_addresses: external,
            ..Internet::default()
        })
    }

    pub(super) fn options(&self) -> Result<NetworkOptions, Failure> {
        let mut switches = match self.local {
            true => wiring::loopback(),
            false => Switches {
                mdns: !self.no_mdns,
                upnp: !self.no_upnp,
                relay: !self.no_relay,
                ..Switches::default()
            },
        };
        if self.ipfs.no_ipfs {
            switches.ipfs = Ipfs::Off;
        }
        // A forwarded port leads to this one, so any other free port would be of no use.
        let forwarded = (!self.external_addresses.is_empty()).then_some(wiring::PORT);
        Ok(NetworkOptions {
            local: self.local,
            port: self.node_port.or(forwarded),
            internet: self.internet()?,
            peers: self.peers.clone(),
            switches,
            meeting: self.meeting.options(self.local),
            tor: self.transports.tor,
            gittorrent: GitTorrentOptions {
                on: self.transports.gittorrent,
                port: self.transports.gittorrent_port,
                upnp: switches.upnp,
                local: self.local,
            },
        })
    }
}
