//! The response of `/ourspace/peers/1` (spec 8.11): one multiaddr per line.

use ourspace_protocol::{link::Address, seams::is_public};

pub(crate) const MAX_BYTES: usize = 4096;
const MAX_PEERS: usize = 8;

/// The first eight direct addresses with a public IP address, at most one for each.
#[must_use]
pub fn peer_list(bytes: &[u8]) -> Vec<Address> {
    let mut peers: Vec<Address> = Vec::new();
    for line in String::from_utf8_lossy(bytes).lines() {
        if let Ok(peer) = line.parse::<Address>()
            && peers.len() < MAX_PEERS
            && is_public(peer.ip())
            && !line.contains("/p2p-circuit")
            && peers.iter().all(|other| other.ip() != peer.ip())
        {
            peers.push(peer);
        }
    }
    peers
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_names_no_private_host_and_no_host_twice() {
        let line = |host: &str| {
            format!("{host}/tcp/4001/p2p/QmaCpDMGvV2BGHeYERUEnRQAwe3N8SzbUtfsmvsqQLuvuJ\n")
        };
        let hosts = [
            "/ip4/192.168.1.1",
            "/ip6/::1",
            "/dns4/router",
            "/ip4/11.0.0.1",
            "/ip4/11.0.0.1",
        ];
        assert_eq!(peer_list(hosts.map(line).concat().as_bytes()).len(), 1);
        let many: String = (1..30).map(|n| line(&format!("/ip4/11.0.0.{n}"))).collect();
        assert_eq!(peer_list(many.as_bytes()).len(), MAX_PEERS);
    }
}
