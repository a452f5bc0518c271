//! Lists the user's mirrors among the locations of the account's record (spec 8.14).
//!
//! Readers then find the feed without the user's devices, and friends know which node may be told that they follow it.

use ourspace_protocol::{limits, seams::is_public};

use super::Host;

/// The most nodes among the locations, which leaves room for a website, Tor and GitTorrent.
const MAX_NODES: usize = 3;

fn names(location: &str, peer: &str) -> bool {
    location
        .rsplit_once("/p2p/")
        .is_some_and(|(_, last)| last == peer)
}

/// The locations that could stand for a mirror, the best first. A private address would tell where the user lives.
fn of(host: &Host) -> Vec<String> {
    let addresses = host
        .ip_addresses()
        .filter(|one| is_public(one.ip()) || one.ip().is_loopback());
    let mut all = Vec::from_iter(addresses.map(|one| one.as_str().to_owned()));
    all.retain(|one| one.len() <= limits::LOCATION_BYTES);
    if all.is_empty() {
        all.push(format!("/p2p/{}", host.peer));
    }
    all
}

/// Updates a record's locations. `former` are mirrors that this device has just dropped.
///
/// A mirror that does not respond stays as it is, since another device of the user's may still reach it.
pub(crate) fn update(locations: &mut Vec<String>, hosts: &[Host], former: &[Host]) {
    let is_left =
        |host: &&Host| !host.is_active() || host.successor.is_some() && host.is_unreachable();
    for host in hosts.iter().filter(is_left).chain(former) {
        locations.retain(|one| !names(one, &host.peer));
    }
    for host in hosts
        .iter()
        .filter(|host| host.is_active() && host.failure.is_none())
    {
        let current = of(host);
        locations.retain(|one| !names(one, &host.peer) || current.contains(one));
        if !locations.iter().any(|one| names(one, &host.peer))
            && locations.iter().filter(|one| one.contains("/p2p/")).count() < MAX_NODES
            && locations.len() < limits::LOCATIONS
        {
            locations.extend(current.into_iter().next());
        }
    }
}
