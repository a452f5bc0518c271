//! Dialling `/dns`, `/dns4`, `/dns6` and `/dnsaddr` addresses.
//!
//! libp2p-dns 0.45 is not used: it panics on an answer that holds only a CNAME, reads the system's
//! configuration once although laptops change networks, and looks up names for transports that we
//! lack. Here a name may lead into a private network only if the user gave it.

use std::{
    collections::HashSet,
    io,
    net::{IpAddr, Ipv4Addr},
    pin::Pin,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::{Context, Poll},
    time::Duration,
};

use futures::{
    FutureExt as _,
    future::{join_all, select_ok},
};
use hickory_resolver::{TokioResolver, config::LookupIpStrategy, net::NetError, proto::rr::RData};
use libp2p::{
    Multiaddr, PeerId, Transport,
    core::{
        muxing::StreamMuxerBox,
        transport::{Boxed, DialOpts, ListenerId, TransportError, TransportEvent},
    },
    multiaddr::Protocol,
};

use crate::{
    address::{host_name, is_outside, is_supported, relay_part},
    dial_filter::{Neighbours, is_relayed},
};

/// Lookups for one address, nested `/dnsaddr` records included.
const LOOKUPS: usize = 32;
/// Resolved addresses that are dialled, and records of one answer that are read.
const ADDRESSES: usize = 16;
/// Timeout of one query to one name server.
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout of all lookups for one address.
const TIMEOUT: Duration = Duration::from_secs(12);

type Output = (PeerId, StreamMuxerBox);
type Inner = Boxed<Output>;

/// A transport that resolves names before it dials.
pub(crate) struct Dns {
    inner: Arc<Mutex<Inner>>,
    neighbours: Neighbours,
}

impl Dns {
    pub(crate) fn new(inner: Inner, neighbours: Neighbours) -> Self {
        let inner = Arc::new(Mutex::new(inner));
        Self { inner, neighbours }
    }
}

fn lock(inner: &Mutex<Inner>) -> MutexGuard<'_, Inner> {
    inner.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Transport for Dns {
    type Output = Output;
    type Error = io::Error;
    type ListenerUpgrade = <Inner as Transport>::ListenerUpgrade;
    type Dial = <Inner as Transport>::Dial;

    fn listen_on(
        &mut self,
        id: ListenerId,
        at: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        lock(&self.inner).listen_on(id, at)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        lock(&self.inner).remove_listener(id)
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        options: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        let Some(name) = host_name(&address) else {
            return lock(&self.inner).dial(address, options);
        };
        // A node that keeps to this machine asks no name server.
        if !is_supported(&address) || self.neighbours.is_local() && name != "localhost" {
            return Err(TransportError::MultiaddrNotSupported(address));
        }
        let inner = Arc::clone(&self.inner);
        let neighbours = self.neighbours.clone();
        Ok(async move {
            let resolved = resolve(address).await?;
            let trusted = neighbours.is_named_host(&name);
            let dial = |address: Multiaddr| {
                if trusted {
                    neighbours.trust(&address);
                } else if !is_outside(&address) {
                    return None;
                }
                let dial = lock(&inner).dial(address.clone(), options).ok()?;
                Some(dial.map(|done| done.map(|output| (output, address))))
            };
            let dials: Vec<_> = resolved.into_iter().filter_map(dial).collect();
            if dials.is_empty() {
                return Err(failed(&name, "it does not resolve to a public address"));
            }
            let ((output, address), _) = select_ok(dials).await?;
            if !is_relayed(&address) {
                neighbours.connected(output.0, &relay_part(&address));
            }
            Ok(output)
        }
        .boxed())
    }

    fn poll(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        Pin::new(&mut *lock(&self.inner)).poll(cx)
    }
}

fn failed(name: &str, why: &str) -> io::Error {
    io::Error::other(format!("DNS lookup of {name} failed: {why}"))
}

/// The IP addresses that an address stands for.
pub(crate) async fn resolve(address: Multiaddr) -> io::Result<Vec<Multiaddr>> {
    let name = host_name(&address).unwrap_or_default();
    let resolved = tokio::time::timeout(TIMEOUT, resolve_nested(address)).await;
    resolved.map_err(|_| failed(&name, "it timed out"))?
}

async fn resolve_nested(address: Multiaddr) -> io::Result<Vec<Multiaddr>> {
    let name = host_name(&address).unwrap_or_default();
    if name == "localhost" {
        return Ok(with_ip(&address, Ipv4Addr::LOCALHOST.into())
            .into_iter()
            .collect());
    }
    let resolver = resolver().map_err(|_| failed(&name, "no DNS server is configured"))?;
    let mut seen = HashSet::from([address.clone()]);
    let mut open = vec![address];
    let mut resolved = Vec::new();
    let mut lookups = 0;
    let mut error = failed(&name, "no TCP or QUIC address is listed");
    while !open.is_empty() && resolved.len() < ADDRESSES {
        open.truncate(LOOKUPS - lookups);
        lookups += open.len();
        let answers = join_all(open.drain(..).map(|next| look_up(&resolver, next))).await;
        for answer in answers {
            let found = answer.unwrap_or_else(|failure| {
                error = failure;
                Vec::new()
            });
            for address in found {
                if host_name(&address).is_none() {
                    resolved.push(address);
                } else if lookups < LOOKUPS && seen.insert(address.clone()) {
                    open.push(address);
                } else {
                    error = failed(&name, "its records loop or are nested too deeply");
                }
            }
        }
    }
    resolved.truncate(ADDRESSES);
    match resolved.is_empty() {
        true => Err(error),
        false => Ok(resolved),
    }
}

/// A resolver with the system's current configuration.
fn resolver() -> Result<TokioResolver, NetError> {
    let mut builder = TokioResolver::builder_tokio()?;
    let options = builder.options_mut();
    options.timeout = QUERY_TIMEOUT;
    options.ip_strategy = LookupIpStrategy::Ipv4AndIpv6;
    builder.build()
}

/// One step: the addresses that replace the name at the start of `address`.
async fn look_up(resolver: &TokioResolver, address: Multiaddr) -> io::Result<Vec<Multiaddr>> {
    let name = host_name(&address).unwrap_or_default();
    let explain = |error: NetError| match error.is_no_records_found() {
        true => failed(&name, "no such name"),
        false => failed(&name, &error.to_string()),
    };
    // RFC 7686: these names must never reach DNS.
    if name.trim_end_matches('.').ends_with(".onion") {
        return Err(failed(&name, "it is an onion address"));
    }
    if !matches!(address.iter().next(), Some(Protocol::Dnsaddr(_))) {
        let ips = resolver.lookup_ip(name.as_str()).await.map_err(explain)?;
        let all = ips.iter().filter_map(|ip| with_ip(&address, ip));
        return Ok(all.take(ADDRESSES).collect());
    }
    let query = format!("_dnsaddr.{}.", name.trim_end_matches('.'));
    let answer = resolver.txt_lookup(query).await.map_err(explain)?;
    let records = answer.answers().iter();
    let listed = records.filter_map(|record| match &record.data {
        RData::TXT(text) => parse_record(&text.txt_data.concat()),
        _ => None,
    });
    // What follows the name, a peer id, selects among the records.
    let suffix: Multiaddr = address.iter().skip(1).collect();
    let selected = listed.filter(|listed| listed.ends_with(&suffix));
    Ok(selected.take(ADDRESSES).collect())
}

/// `address` with its name replaced, unless it asks for the other IP version.
fn with_ip(address: &Multiaddr, ip: IpAddr) -> Option<Multiaddr> {
    address.replace(0, |name| match (name, ip) {
        (Protocol::Dns4(_), IpAddr::V6(_)) | (Protocol::Dns6(_), IpAddr::V4(_)) => None,
        _ => Some(ip.into()),
    })
}

fn parse_record(text: &[u8]) -> Option<Multiaddr> {
    let address = str::from_utf8(text).ok()?.strip_prefix("dnsaddr=")?;
    let address: Multiaddr = address.parse().ok()?;
    let in_memory = matches!(address.iter().next(), Some(Protocol::Memory(_)));
    (is_supported(&address) && !in_memory).then_some(address)
}

/// The address in a `_dnsaddr` TXT record, if it is one that a node would dial.
#[must_use]
pub fn dnsaddr_record(text: &[u8]) -> Option<String> {
    parse_record(text).map(|address| address.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_replaced_by_addresses_of_their_ip_version() {
        let replaced = |kind: &str, ip: &str| {
            let address = format!("/{kind}/a.example/tcp/1").parse().unwrap();
            with_ip(&address, ip.parse().unwrap()).map(|address| address.to_string())
        };
        assert_eq!(replaced("dns", "2a00::1").unwrap(), "/ip6/2a00::1/tcp/1");
        assert_eq!(replaced("dns4", "11.0.0.1").unwrap(), "/ip4/11.0.0.1/tcp/1");
        assert_eq!(replaced("dns4", "2a00::1"), None);
        assert_eq!(replaced("dns6", "11.0.0.1"), None);
    }
}
