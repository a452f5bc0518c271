//! Peer addresses in invite links.
//!
//! Selects which of this node's addresses go into a link, and which addresses from an untrusted
//! link are dialled.

use std::net::{IpAddr, Ipv4Addr};

use ourspace_node::{api, sync::network::Transfers};
use ourspace_protocol::{
    account::Account,
    link::{Address, Link},
    onion::Onion,
    seams::is_public,
};

use crate::status::NetworkView;

/// Builds an invite link. Addresses are ordered: confirmed external, relayed, LAN, then relayed on
/// the LAN. Loopback is used only if there is nothing else. The onion address comes last while Tor
/// is on.
pub fn of(account: Account, node: &NetworkView) -> Link {
    let url = node.connectivity.tor.url.as_deref();
    let link = without_onion(account, node);
    match url.and_then(|url| Onion::of_url(url).ok()?) {
        Some(onion) => link.with_onion(onion),
        None => link,
    }
}

/// The network as the node's API shows it, with the invite link.
pub fn network_summary(
    account: Account,
    network: NetworkView,
    transfers: &Transfers,
) -> api::NetworkView {
    let link = of(account, &network).to_string();
    let peers = network.peers.into_iter().map(|peer| api::PeerView {
        address: peer.address,
        agent: peer.agent,
        ourspace: peer.ourspace,
        relayed: peer.relayed,
        overlap: peer.overlap,
    });
    api::NetworkView {
        link,
        peers: peers.collect(),
        listen: network.listen,
        transfers: transfers.all(),
    }
}

/// The link with only IP addresses.
///
/// Beside the node's own addresses it has those of the user's mirror, which works while the node is
/// offline, and of IPFS peers, for a friend whose bootstrap hosts do not respond. A hidden node
/// gives none of its own.
fn without_onion(account: Account, node: &NetworkView) -> Link {
    let (best, others) = match node.is_hidden {
        true => (node.mirrors.clone(), &Vec::new()),
        false => (own_addresses(node), &node.mirrors),
    };
    let lists = [
        (&best, &[0, 2, 3, 6][..]),
        (others, &[1, 5]),
        (&node.ipfs_peers, &[4, 7]),
    ];
    let mut ranked: Vec<_> = lists
        .iter()
        .flat_map(|(list, ranks)| ranks.iter().zip(*list))
        .collect();
    ranked.sort();
    Link::new(
        account,
        ranked.into_iter().map(|(_, address)| address.as_str()),
    )
}

/// The node's addresses, the most useful first.
pub fn own_addresses(node: &NetworkView) -> Vec<String> {
    let mut all: Vec<(u8, Address)> = Vec::new();
    for text in node.confirmed.iter().chain(&node.listen) {
        let Ok(address) = text.parse::<Address>() else {
            continue;
        };
        let rank = match address.ip() {
            _ if node.confirmed.contains(text) => 0,
            ip if ip.is_loopback() => 4 + u8::from(relayed(text)),
            ip if relayed(text) && is_public(ip) => 1,
            // Nobody dials these from a link.
            ip if ip.is_ipv6() && !is_public(ip) => continue,
            _ => 2 + u8::from(relayed(text)),
        };
        if all.iter().all(|(_, known)| *known != address) {
            all.push((rank, address));
        }
    }
    all.sort_by_key(|(rank, address)| (*rank, address.ip().is_ipv6()));
    let best = all.first().map(|(rank, _)| *rank);
    all.retain(|(rank, _)| *rank < 4 || best >= Some(4));
    varied(&all).into_iter().map(str::to_owned).collect()
}

/// Orders ranked addresses so that the few in a link cover the most cases: one for each rank,
/// IP version and relay comes first. Relays alternate between QUIC and TCP, since some networks
/// block UDP, and each is named once.
fn varied(all: &[(u8, Address)]) -> Vec<&str> {
    fn relay(address: &Address) -> Option<&str> {
        let (relay, _) = address.as_str().split_once("/p2p-circuit")?;
        relay.rsplit('/').next()
    }
    let kind = |(rank, address): &(u8, Address)| match relay(address) {
        Some(relay) => (*rank, relay.to_owned()),
        None => (*rank, address.ip().is_ipv6().to_string()),
    };
    let mut first = Vec::new();
    let mut kinds = Vec::new();
    let mut relays = 0;
    for one in all {
        if kinds.contains(&kind(one)) {
            continue;
        }
        kinds.push(kind(one));
        let mut same = all.iter().filter(|other| kind(other) == kind(one));
        let quic = relay(&one.1).is_none() || relays % 2 == 0;
        relays += usize::from(relay(&one.1).is_some());
        let preferred = same.find(|(_, other)| {
            other.ip().is_ipv6() == one.1.ip().is_ipv6()
                && other.as_str().contains("/quic-v1") == quic
        });
        first.push(preferred.unwrap_or(one).1.as_str());
    }
    let direct = all.iter().map(|(_, address)| address.as_str());
    let rest: Vec<&str> = direct
        .filter(|one| !relayed(one) && !first.contains(one))
        .collect();
    [first, rest].concat()
}

/// Whether the address goes through a relay.
pub fn relayed(address: &str) -> bool {
    address.contains("/p2p-circuit/")
}

/// Filters an untrusted link's peers to public addresses and this node's own subnets. Otherwise a
/// link could make the node probe other private hosts.
pub fn worth_dialling<'l>(peers: &'l [Address], listen: &[String]) -> Vec<&'l Address> {
    let own: Vec<IpAddr> = listen
        .iter()
        .filter_map(|text| text.parse().ok())
        .map(|address: Address| address.ip())
        .collect();
    let local = !own.is_empty() && own.iter().all(IpAddr::is_loopback);
    let near = |ip: IpAddr| match ip {
        ip if ip.is_loopback() => local,
        IpAddr::V4(ip) => own.iter().any(|own| beside(*own, ip)),
        IpAddr::V6(_) => false,
    };
    peers
        .iter()
        .filter(|peer| is_public(peer.ip()) || near(peer.ip()))
        .collect()
}

/// Whether both are in the same /24.
fn beside(one: IpAddr, other: Ipv4Addr) -> bool {
    matches!(one, IpAddr::V4(one) if one.octets()[..3] == other.octets()[..3])
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: &str = "12D3KooWLCY4gacWkCSKCwveJb5322AwXdZDL29g7Gos3zHT9SvW";

    fn at(ip: &str) -> String {
        format!("/ip4/{ip}/udp/4011/quic-v1/p2p/{PEER}")
    }

    fn texts(link: &Link) -> Vec<&str> {
        link.peers().iter().map(Address::as_str).collect()
    }

    #[test]
    fn addresses_are_ordered_by_reachability() {
        let relayed = format!("{}/p2p-circuit/p2p/{PEER}", at("11.1.0.1"));
        let listen = [
            at("127.0.0.1"),
            at("192.168.1.2"),
            relayed.clone(),
            at("11.2.0.1"),
        ];
        let mut node = NetworkView {
            listen: listen.to_vec(),
            confirmed: vec![at("11.2.0.1")],
            ..NetworkView::default()
        };
        let account = Account([1; 20]);
        let best = [at("11.2.0.1"), relayed, at("192.168.1.2")];
        assert_eq!(texts(&of(account, &node)), best);
        let near = format!("{}/p2p-circuit/p2p/{PEER}", at("127.0.0.1"));
        node.listen = vec![near.clone(), at("127.0.0.1")];
        node.confirmed = Vec::new();
        assert_eq!(texts(&of(account, &node)), [at("127.0.0.1"), near]);
        assert_eq!(
            of(account, &NetworkView::default()).to_string(),
            format!("ourspace:{account}")
        );
    }

    #[test]
    fn a_link_names_each_relay_once_and_keeps_room_for_the_local_network() {
        let other = PEER.replace("SvW", "SvX");
        let tcp = |address: String| address.replace("udp/4011/quic-v1", "tcp/4011");
        let circuit = |relay: String| format!("{relay}/p2p-circuit/p2p/{PEER}");
        let one = at("11.1.0.1");
        let two = at("11.2.0.1").replace(PEER, &other);
        let lan = at("192.168.1.2");
        let relays = [tcp(one.clone()), one.clone(), two.clone(), tcp(two.clone())];
        let mut listen = vec![tcp(lan.clone()), lan.clone()];
        listen.extend(relays.map(circuit));
        listen.push(format!("/ip6/fd00::2/tcp/4011/p2p/{PEER}"));
        let node = NetworkView {
            listen,
            ..NetworkView::default()
        };
        let expected = [circuit(one), circuit(tcp(two)), lan.clone(), tcp(lan)];
        assert_eq!(texts(&of(Account([1; 20]), &node)), expected);
    }

    #[test]
    fn private_link_addresses_are_dialed_only_on_same_network() {
        let addresses = ["127.0.0.1", "192.168.1.7", "10.0.0.1", "11.2.0.1"].map(at);
        let link = Link::new(Account([1; 20]), addresses.iter().map(String::as_str));
        let worth = |listen: &[&str]| -> Vec<IpAddr> {
            let listen: Vec<String> = listen.iter().map(|ip| at(ip)).collect();
            let worth = worth_dialling(link.peers(), &listen);
            worth.into_iter().map(Address::ip).collect()
        };
        let ips =
            |all: &[&str]| -> Vec<IpAddr> { all.iter().map(|ip| ip.parse().unwrap()).collect() };
        assert_eq!(worth(&[]), ips(&["11.2.0.1"]));
        assert_eq!(
            worth(&["127.0.0.1", "192.168.1.2"]),
            ips(&["192.168.1.7", "11.2.0.1"])
        );
        assert_eq!(worth(&["127.0.0.1"]), ips(&["127.0.0.1", "11.2.0.1"]));
    }
}
