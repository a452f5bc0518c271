//! How a node joins the public internet, and what it reports about that.

use std::{fmt, sync::Arc};

use ourspace_protocol::{seams::Net, time::Millis};

/// The standard bootstrap peers of the public IPFS DHT, as Kubo 0.40 lists them.
pub const IPFS_BOOTSTRAP: [&str; 7] = [
    "/dnsaddr/bootstrap.libp2p.io/p2p/QmNnooDu7bfjPFoTZYxMNLWUQJyrVwtbZg5gBMjTezGAJN",
    "/dnsaddr/bootstrap.libp2p.io/p2p/QmQCU2EcMqAqQPR2i9bChDtGNJchTbq5TbXJJ16u19uLTa",
    "/dnsaddr/bootstrap.libp2p.io/p2p/QmbLHAnMoJPWSCR5Zhtx6BHJX9KiKNN6tpvbUcqanj75Nb",
    "/dnsaddr/bootstrap.libp2p.io/p2p/QmcZf59bWwK5XFi76CZX8cbJ4BhTzzA3gU1ZjYZcYW3dwt",
    "/dnsaddr/va1.bootstrap.libp2p.io/p2p/12D3KooWKnDdG3iXw9eTFijk3EWSunZcFi54Zka4wmtqtt6rPxc8",
    "/ip4/104.131.131.82/tcp/4001/p2p/QmaCpDMGvV2BGHeYERUEnRQAwe3N8SzbUtfsmvsqQLuvuJ",
    "/ip4/104.131.131.82/udp/4001/quic-v1/p2p/QmaCpDMGvV2BGHeYERUEnRQAwe3N8SzbUtfsmvsqQLuvuJ",
];

/// Peers in the same DHT that other projects run and list in their software, as of mid-2026: Aleph,
/// and two of Peergos, which also have IPv6.
pub const INDEPENDENT_BOOTSTRAP: &[&str] = &[
    "/ip4/46.255.204.209/tcp/4001/p2p/12D3KooWHWNCn8t9NKQPBPZU61Fq6BoVw9XV37YsWTuMLwZXrEtj",
    "/ip4/172.104.143.23/tcp/4001/p2p/12D3KooWFv6ZcoUKyaDBB7nR5SQg6HpmEbDXad48WyFSyEk7xrSR",
    "/ip4/172.104.157.121/tcp/4001/p2p/QmVdFZgHnEgcedCS2G2ZNiEN59LuVrnRm7z3yXtEBv2XiF",
    "/ip6/2a01:7e01::f03c:92ff:fee5:154a/tcp/4001/p2p/12D3KooWFv6ZcoUKyaDBB7nR5SQg6HpmEbDXad48WyFSyEk7xrSR",
    "/ip6/2a01:7e01::f03c:92ff:fe26:f671/tcp/4001/p2p/QmVdFZgHnEgcedCS2G2ZNiEN59LuVrnRm7z3yXtEBv2XiF",
];

/// Options for [`Task::with_internet`](crate::Task::with_internet), all of them multiaddrs. The
/// default contacts nobody.
#[derive(Clone, Debug, Default)]
pub struct Internet {
    /// IPFS peers that the user named. They may be in a private network.
    pub ipfs_peers: Vec<String>,
    /// IPFS peers that answered in the last run ([`IpfsStatus::peers`]).
    pub remembered_ipfs_peers: Vec<String>,
    /// IPFS peers that are dialled only when none of the others answers.
    pub fallback_ipfs_peers: Vec<String>,
    /// Addresses at which the user says that this node is reachable.
    pub external_addresses: Vec<String>,
    /// Listen addresses that are skipped if they cannot be opened: not every system has IPv6.
    pub optional_listen: Vec<String>,
    /// The way to Tor.
    pub tor: Option<TorOptions>,
}

/// How a node uses Tor.
#[derive(Clone)]
pub struct TorOptions {
    /// Dials through Tor.
    pub net: Arc<dyn Net>,
    /// Whether onion addresses are dialled from the start, and not only while the node has one
    /// ([`Node::set_onion`](crate::Node::set_onion)).
    pub on: bool,
    /// Whether everything goes through Tor. The node then opens no socket of its own, whatever its
    /// other options say, and reaches public TCP addresses through exits.
    pub only: bool,
}

impl fmt::Debug for TorOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut options = f.debug_struct("TorOptions");
        options.field("only", &self.only).finish_non_exhaustive()
    }
}

/// How the node can be reached, beside the addresses in [`Status`](crate::Status).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Connectivity {
    /// Whether AutoNAT probes of the IPv4 address have failed repeatedly.
    pub probes_failed: bool,
    /// Why the last relay refused or dropped this node.
    pub relay_error: Option<String>,
    /// Whether a relay holds a reservation for this node.
    pub has_relay: bool,
    /// Configured external addresses at which probes do not reach the node.
    pub failed_external: Vec<String>,
    /// Membership in the IPFS DHT.
    pub ipfs: IpfsStatus,
}

/// Membership in the IPFS DHT.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IpfsStatus {
    /// Whether the node has joined.
    pub state: IpfsState,
    /// Why bootstrap peers failed, as `ADDRESS: CAUSE`.
    pub errors: Vec<String>,
    /// When the own account was last announced; none if not with the current addresses.
    pub announced: Option<Millis>,
    /// DHT servers that answered recently, to bootstrap from in the next run.
    pub peers: Vec<String>,
}

/// Whether a node has joined the IPFS DHT.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IpfsState {
    /// Switched off, or limited to this machine.
    #[default]
    Off,
    /// There is no peer to bootstrap from.
    NoPeers,
    /// The first attempt is running.
    Joining,
    /// DHT servers answer.
    Joined,
    /// No bootstrap peer answered; the node retries with backoff.
    Failed,
}

/// The result of a provider search in the IPFS DHT.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Searched {
    /// Providers that the DHT named.
    pub found: usize,
    /// Those that are now connected and speak the OurSpace protocol.
    pub connected: usize,
}

#[cfg(test)]
mod tests {
    use libp2p::{Multiaddr, multiaddr::Protocol};

    use super::INDEPENDENT_BOOTSTRAP;

    #[test]
    fn two_independent_hosts_have_ipv6() {
        let addresses = INDEPENDENT_BOOTSTRAP
            .iter()
            .map(|text| text.parse::<Multiaddr>().unwrap());
        let is_ipv6 = |address: &Multiaddr| matches!(address.iter().next(), Some(Protocol::Ip6(_)));
        assert!(addresses.filter(is_ipv6).count() >= 2);
    }
}
