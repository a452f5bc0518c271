//! Multiaddrs: reading the ones that people type, and classifying the ones that peers send.

use std::net::{IpAddr, SocketAddr};

use libp2p::{Multiaddr, PeerId, multiaddr::Protocol};
use ourspace_protocol::{
    onion::{Onion, OnionError, PEER_PORT, is_onion_host},
    seams::is_public,
};

use crate::error::NodeError;

/// Parses a multiaddr.
pub(crate) fn parse(address: &str) -> Result<Multiaddr, NodeError> {
    let wrong = |why: String| NodeError::Address(address.to_owned(), why);
    let parsed: Multiaddr = address
        .parse()
        .map_err(|error: libp2p::multiaddr::Error| wrong(error.to_string()))?;
    match parsed.iter().next() {
        Some(Protocol::Onion(..)) => Err(wrong(OnionError::Version2.to_string())),
        Some(Protocol::Onion3(host)) => match Onion::from_bytes(host.hash()) {
            Ok(_) => Ok(parsed),
            Err(error) => Err(wrong(error.to_string())),
        },
        Some(
            Protocol::Ip4(_)
            | Protocol::Ip6(_)
            | Protocol::Dns(_)
            | Protocol::Dns4(_)
            | Protocol::Dns6(_)
            | Protocol::Dnsaddr(_)
            | Protocol::Memory(_),
        ) => Ok(parsed),
        _ => Err(wrong("it does not start with a host".to_owned())),
    }
}

/// Maximum length of a user-supplied address, in bytes.
const MAX_BYTES: usize = 512;

/// Validates a node address: a multiaddr that starts with a host and has one port, or a `/dnsaddr`.
///
/// # Errors
/// [`NodeError::Address`], which describes the expected format.
pub fn check_address(address: &str) -> Result<(), NodeError> {
    let wrong = |why: &str| {
        let shown: String = address.chars().take(64).collect();
        NodeError::Address(shown, why.to_owned())
    };
    if address.len() > MAX_BYTES {
        return Err(wrong("it is too long"));
    }
    let parsed = parse(address)?;
    if host_name(&parsed).is_some_and(|name| is_onion_host(&name)) {
        return Err(wrong("an onion address is written /onion3/ADDRESS:PORT"));
    }
    // Anything after `/p2p-circuit` addresses the peer behind the relay.
    let own = |part: &Protocol<'_>| !matches!(part, Protocol::P2pCircuit);
    let ports = parsed.iter().take_while(own).filter(is_port).count();
    match ports {
        0 if matches!(parsed.iter().next(), Some(Protocol::Dnsaddr(_))) => Ok(()),
        0 => Err(wrong("it has no port")),
        1 => Ok(()),
        _ => Err(wrong("it has more than one port")),
    }
}

fn is_port(part: &Protocol<'_>) -> bool {
    matches!(
        part,
        Protocol::Tcp(1..) | Protocol::Udp(1..) | Protocol::Onion3(_)
    )
}

/// Expands an external address as a user gives it: `IP`, `HOST`, either with `:PORT`, or a
/// multiaddr. Without a port, `port` is used. A host stands for both QUIC and TCP.
///
/// # Errors
/// [`NodeError::Address`].
pub fn external_addresses(text: &str, port: u16) -> Result<Vec<String>, NodeError> {
    let wrong = |why: &str| NodeError::Address(text.chars().take(64).collect(), why.to_owned());
    let all = match text.starts_with('/') {
        true => vec![text.to_owned()],
        false => {
            let (host, port) = host_and_port(text, port)
                .ok_or_else(|| wrong("expected IP, HOST, IP:PORT, HOST:PORT or a multiaddr"))?;
            let tcp = format!("{host}/tcp/{port}");
            vec![format!("{host}/udp/{port}/quic-v1"), tcp]
        }
    };
    let check = |text: &String| {
        check_address(text)?;
        let address = without_peer(&parse(text)?);
        if ip(&address).is_some_and(|ip| !is_public(ip)) {
            return Err(wrong("it is not a public IP address"));
        }
        match is_supported(&address) && !is_relayed(&address) {
            true => Ok(address.to_string()),
            false => Err(wrong("peers cannot dial it over TCP or QUIC")),
        }
    };
    all.iter().map(check).collect()
}

/// The host as the start of a multiaddr, and the port.
fn host_and_port(text: &str, port: u16) -> Option<(String, u16)> {
    let host = |ip: IpAddr| Multiaddr::from(ip).to_string();
    if let Ok(ip) = text.trim_matches(['[', ']']).parse() {
        return Some((host(ip), port));
    }
    if let Ok(socket) = text.parse::<SocketAddr>() {
        return Some((host(socket.ip()), socket.port()));
    }
    let (name, port) = match text.rsplit_once(':') {
        Some((name, port)) => (name, port.parse().ok()?),
        None => (text, port),
    };
    let is_label = |label: &str| {
        !label.is_empty() && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    };
    let (_, top) = name.rsplit_once('.')?;
    let is_name = name.split('.').all(is_label) && top.contains(char::is_alphabetic);
    is_name.then(|| (format!("/dns/{}", name.to_ascii_lowercase()), port))
}

/// Whether our transports can dial it: TCP or QUIC, directly or through one relay. IPFS peers also
/// list WebSocket, WebTransport and WebRTC addresses.
pub(crate) fn is_supported(address: &Multiaddr) -> bool {
    use Protocol as P;
    let parts: Vec<Protocol<'_>> = address.iter().take(8).collect();
    let is_host = |part: &P<'_>| {
        matches!(
            part,
            P::Ip4(_) | P::Ip6(_) | P::Dns(_) | P::Dns4(_) | P::Dns6(_)
        )
    };
    let rest = match parts.as_slice() {
        [P::Dnsaddr(_) | P::Memory(_), rest @ ..] => rest,
        [host, P::Tcp(1..), rest @ ..] | [host, P::Udp(1..), P::QuicV1, rest @ ..]
            if is_host(host) =>
        {
            rest
        }
        _ => return false,
    };
    matches!(
        rest,
        [] | [P::P2p(_)] | [P::P2p(_), P::P2pCircuit] | [P::P2p(_), P::P2pCircuit, P::P2p(_)]
    )
}

/// The first IP address, which is the relay's in a relayed address.
pub(crate) fn ip(address: &Multiaddr) -> Option<IpAddr> {
    address.iter().find_map(|part| match part {
        Protocol::Ip4(ip) => Some(IpAddr::V4(ip)),
        Protocol::Ip6(ip) => Some(IpAddr::V6(ip)),
        _ => None,
    })
}

/// The first peer ID, which is the relay's in a relayed address.
pub(crate) fn peer(address: &Multiaddr) -> Option<PeerId> {
    address.iter().find_map(|part| match part {
        Protocol::P2p(peer) => Some(peer),
        _ => None,
    })
}

/// Whether an address leads through a relay.
pub(crate) fn is_relayed(address: &Multiaddr) -> bool {
    address.iter().any(|part| part == Protocol::P2pCircuit)
}

/// The remote address of connections to the onion service, whose origin is unknown.
pub(crate) fn anonymous() -> Multiaddr {
    Protocol::Unix("tor".into()).into()
}

/// Whether it leads to an onion service, or is [`anonymous`].
pub(crate) fn is_onion(address: &Multiaddr) -> bool {
    match address.iter().next() {
        Some(Protocol::Onion3(_)) => true,
        Some(Protocol::Unix(name)) => name == "tor",
        _ => false,
    }
}

/// The onion service that an address leads to without a relay.
pub(crate) fn onion(address: &Multiaddr) -> Option<Onion> {
    match address.iter().next().filter(|_| !is_relayed(address))? {
        Protocol::Onion3(host) => Onion::from_bytes(host.hash()).ok(),
        _ => None,
    }
}

/// The address of the node behind an onion service.
pub(crate) fn of_onion(onion: Onion) -> Multiaddr {
    Protocol::Onion3((onion.to_bytes(), PEER_PORT).into()).into()
}

/// Replaces QUIC with TCP on the same port, where OurSpace and Kubo also listen.
pub(crate) fn over_tcp(address: &Multiaddr) -> Multiaddr {
    let parts = address.iter().filter_map(|part| match part {
        Protocol::Udp(port) => Some(Protocol::Tcp(port)),
        Protocol::QuicV1 => None,
        other => Some(other),
    });
    parts.collect()
}

/// Leaves out each direct QUIC address whose IP address also has a TCP one.
pub(crate) fn prefer_tcp(mut addresses: Vec<Multiaddr>) -> Vec<Multiaddr> {
    let tcp = Vec::from_iter(addresses.iter().filter(|one| is_tcp(one)).filter_map(ip));
    addresses.retain(|one| {
        !is_quic(one) || is_relayed(one) || ip(one).is_none_or(|ip| !tcp.contains(&ip))
    });
    addresses
}

/// Whether it uses plain TCP, without a relay.
pub(crate) fn is_tcp(address: &Multiaddr) -> bool {
    let mut parts = address.iter().skip(1);
    matches!(parts.next(), Some(Protocol::Tcp(_))) && !is_websocket(address) && !is_relayed(address)
}

/// The name that an address starts with.
pub(crate) fn host_name(address: &Multiaddr) -> Option<String> {
    match address.iter().next()? {
        Protocol::Dns(name)
        | Protocol::Dns4(name)
        | Protocol::Dns6(name)
        | Protocol::Dnsaddr(name) => Some(name.to_ascii_lowercase()),
        _ => None,
    }
}

/// Whether it starts with an IP address of the public internet.
pub(crate) fn is_outside(address: &Multiaddr) -> bool {
    ip(address).is_some_and(is_public)
}

/// Whether it starts with an IPv6 address.
pub(crate) fn is_ipv6(address: &Multiaddr) -> bool {
    ip(address).is_some_and(|ip| ip.is_ipv6())
}

/// Whether it uses a secure WebSocket.
pub(crate) fn is_websocket(address: &Multiaddr) -> bool {
    let mut parts = address.iter().skip(2);
    matches!(
        (parts.next(), parts.next()),
        (Some(Protocol::Tls), Some(Protocol::Ws(_))) | (Some(Protocol::Wss(_)), _)
    )
}

/// Whether it uses QUIC.
pub(crate) fn is_quic(address: &Multiaddr) -> bool {
    address.iter().any(|part| part == Protocol::QuicV1)
}

/// Its first TCP or UDP port.
pub(crate) fn port(address: &Multiaddr) -> Option<u16> {
    address.iter().find_map(|part| match part {
        Protocol::Tcp(port) | Protocol::Udp(port) => Some(port),
        _ => None,
    })
}

/// The address without the peer id at its end.
pub(crate) fn without_peer(address: &Multiaddr) -> Multiaddr {
    let mut bare = address.clone();
    if let Some(Protocol::P2p(_)) = address.iter().last() {
        bare.pop();
    }
    bare
}

/// The address of the relay in a relayed address.
pub(crate) fn relay_part(address: &Multiaddr) -> Multiaddr {
    let parts = address.iter();
    parts
        .take_while(|part| *part != Protocol::P2pCircuit)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_tcp_and_quic_are_supported() {
        let supported = |text: &str| is_supported(&text.parse().unwrap());
        let relayed = format!("/ip4/11.0.0.1/tcp/1/p2p/{PEER}/p2p-circuit/p2p/{PEER}");
        for text in [
            &relayed,
            "/dnsaddr/a.example",
            "/dns6/a.example/udp/1/quic-v1",
        ] {
            assert!(supported(text), "{text}");
        }
        for text in [
            "/dns4/a.example/tcp/443/tls/ws",
            "/ip4/11.0.0.1/udp/1/quic-v1/webtransport",
            "/ip4/11.0.0.1/udp/1/webrtc-direct",
            "/ip4/11.0.0.1/tcp/1/p2p-circuit",
            &format!("{relayed}/p2p-circuit/p2p/{PEER}"),
        ] {
            assert!(!supported(text), "{text}");
        }
    }

    #[test]
    fn external_addresses_are_expanded() {
        for (text, host, port) in [
            ("11.0.0.1", "/ip4/11.0.0.1", 4011),
            ("11.0.0.1:5000", "/ip4/11.0.0.1", 5000),
            ("2a00::1", "/ip6/2a00::1", 4011),
            ("[2a00::1]:5000", "/ip6/2a00::1", 5000),
            ("Home.example:5000", "/dns/home.example", 5000),
        ] {
            let expected = [
                format!("{host}/udp/{port}/quic-v1"),
                format!("{host}/tcp/{port}"),
            ];
            assert_eq!(external_addresses(text, 4011).unwrap(), expected);
        }
        let tcp = "/ip4/11.0.0.1/tcp/1";
        let with_peer = external_addresses(&format!("{tcp}/p2p/{PEER}"), 4011);
        assert_eq!(with_peer.unwrap(), [tcp]);
        for text in [
            "",
            "home",
            "0.0.0.0",
            "192.168.1.2",
            "11.0.0.300",
            "11.0.0.1:0",
            "a.example/tcp/1",
            "/ip4/11.0.0.1/tcp/1/ws",
        ] {
            assert!(external_addresses(text, 4011).is_err(), "{text}");
        }
    }

    const PEER: &str = "12D3KooWLCY4gacWkCSKCwveJb5322AwXdZDL29g7Gos3zHT9SvW";

    #[test]
    fn peer_addresses_require_a_host_and_port() {
        for right in [
            "/ip4/192.0.2.7/tcp/4011".to_owned(),
            format!("/ip6/2001:db8::7/udp/4011/quic-v1/p2p/{PEER}"),
            format!("/dns4/node.example/tcp/4011/p2p/{PEER}"),
            format!("/dnsaddr/node.example/p2p/{PEER}"),
            format!("/ip4/192.0.2.7/tcp/4011/p2p/{PEER}/p2p-circuit/p2p/{PEER}"),
        ] {
            assert!(check_address(&right).is_ok(), "{right}");
        }
        for wrong in [
            "".to_owned(),
            "garbage".to_owned(),
            "/ip4/192.0.2.7".to_owned(),
            "/ip4/192.0.2.7/tcp/0".to_owned(),
            "/memory/3".to_owned(),
            format!("/p2p/{PEER}"),
            "/ip4/192.0.2.7/tcp/4011".repeat(2),
            "/ip4/192.0.2.7/tcp/4011".repeat(3_000),
        ] {
            let message = check_address(&wrong).unwrap_err().to_string();
            assert!(message.len() < 300, "{message}");
        }
    }
}
