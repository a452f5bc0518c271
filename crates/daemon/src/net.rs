//! The only module that opens sockets.
//!
//! Other crates are given their listeners and dialers, so that all network access can be audited
//! and replaced here.

use std::{
    io,
    net::{IpAddr, Ipv4Addr, SocketAddr},
    path::Path,
    time::Duration,
};

use ourspace_dns::Resolver;
use ourspace_platform::ipc;
use ourspace_protocol::{
    onion::is_onion_host,
    seams::{self, BoxFuture, Dial, Stream},
};
use tokio::{net::TcpStream, task::JoinSet, time};
use tokio_util::compat::TokioAsyncReadCompatExt as _;

pub type Listener = tokio::net::TcpListener;

/// The pause after `accept` has failed.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// Maximum addresses tried per host name.
const ADDRESSES: usize = 6;
/// Delay before trying the next address in parallel (RFC 8305).
const STAGGER: Duration = Duration::from_millis(250);
/// Timeout for a DNS lookup, and for connecting to an address.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The name server in `OURSPACE_DNS`, which replaces the system's for names and websites.
///
/// # Errors
/// If the variable is malformed.
pub fn name_server() -> io::Result<Option<SocketAddr>> {
    let text = std::env::var_os("OURSPACE_DNS").unwrap_or_default();
    let text = text.to_string_lossy();
    match text.trim() {
        "" => Ok(None),
        text => {
            let address = text
                .parse()
                .or_else(|_| text.parse().map(|ip| SocketAddr::new(ip, 53)));
            let malformed = "OURSPACE_DNS must be IP:PORT, such as 127.0.0.1:53";
            address.map(Some).map_err(|_| io::Error::other(malformed))
        }
    }
}

/// Whether `OURSPACE_LOCAL` keeps commands on this computer.
pub fn is_local_mode() -> bool {
    std::env::var_os("OURSPACE_LOCAL").is_some_and(|value| !value.is_empty() && value != "0")
}

/// Direct network access through the system's sockets.
#[derive(Debug, Clone, Copy, Default)]
pub struct Net;

impl Net {
    /// Listens for TCP connections.
    ///
    /// # Errors
    /// If binding fails.
    pub async fn listen(self, at: SocketAddr) -> io::Result<Listener> {
        Listener::bind(at).await
    }
}

/// A dialer restricted to loopback, regardless of what the caller allows.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ThisMachine;

/// A TCP port that is free now, to be used for UDP too.
pub(crate) fn free_port() -> io::Result<u16> {
    let probe = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    Ok(probe.local_addr()?.port())
}

/// This computer's private IPv4 addresses, without those of container and VM bridges. Home networks
/// come first, and shared address space (RFC 6598), which mesh VPNs use, last.
pub(crate) fn lan_addresses() -> Vec<Ipv4Addr> {
    const VIRTUAL: [&str; 7] = [
        "docker", "br-", "virbr", "lxdbr", "podman", "vboxnet", "vmnet",
    ];
    let mut interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    interfaces.retain(|one| !VIRTUAL.iter().any(|prefix| one.name.starts_with(prefix)));
    let private = interfaces.iter().filter_map(|one| match one.ip() {
        IpAddr::V4(ip) if ip.is_private() || matches!(ip.octets(), [100, 64..128, ..]) => Some(ip),
        _ => None,
    });
    let mut all: Vec<_> = private.collect();
    all.sort_by_key(|ip| (!ip.is_private(), ip.octets()[0] != 192, *ip));
    all.dedup();
    all
}

/// A listener for the streams that the Tor helper passes on.
pub(crate) struct LocalListener(ipc::Listener);

pub(crate) fn listen_local(path: &Path) -> io::Result<LocalListener> {
    ipc::Listener::bind(path).map(LocalListener)
}

impl axum::serve::Listener for LocalListener {
    type Io = ipc::Stream;
    type Addr = ();

    async fn accept(&mut self) -> (Self::Io, ()) {
        loop {
            match self.0.accept().await {
                Ok(stream) => return (stream, ()),
                Err(_) => time::sleep(ACCEPT_PAUSE).await,
            }
        }
    }

    fn local_addr(&self) -> io::Result<()> {
        Ok(())
    }
}

impl seams::Net for Net {
    fn dial<'a>(&'a self, to: Dial<'a>) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        Box::pin(async move {
            let stream = race(addresses(to).await?).await?;
            stream.set_nodelay(true)?;
            Ok(Box::new(stream.compat()) as Box<dyn Stream>)
        })
    }
}

impl seams::Net for ThisMachine {
    fn dial<'a>(&'a self, to: Dial<'a>) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        Box::pin(async move {
            let has_local_dns = name_server()?.is_some_and(|server| server.ip().is_loopback());
            let may_be_here = has_local_dns || is_here(to.host);
            if may_be_here && !to.private {
                return Err(private_network(to.host));
            }
            let found = match may_be_here {
                true => look_up(to).await?,
                false => Vec::new(),
            };
            if found.is_empty() || !found.iter().all(|address| address.ip().is_loopback()) {
                return Err(io::Error::new(
                    io::ErrorKind::NetworkUnreachable,
                    format!(
                        "{} is not on this computer, and the node is in --local mode",
                        to.host
                    ),
                ));
            }
            let stream = race(by_turns(&found)).await?;
            stream.set_nodelay(true)?;
            Ok(Box::new(stream.compat()) as Box<dyn Stream>)
        })
    }
}

/// Whether a host can refer to this machine (RFC 6761, 6.3). Loopback-only mode sends no DNS
/// queries for other names.
fn is_here(host: &str) -> bool {
    let name = host.trim_end_matches('.').to_ascii_lowercase();
    name == "localhost" || name.ends_with(".localhost") || host.parse::<IpAddr>().is_ok()
}

/// Resolves a host to its permitted addresses. It is resolved only once, so DNS rebinding cannot
/// bypass the check.
async fn addresses(to: Dial<'_>) -> io::Result<Vec<SocketAddr>> {
    let found = look_up(to).await?;
    let may = |address: &SocketAddr| to.private || seams::is_public(address.ip());
    let allowed: Vec<_> = found.iter().copied().filter(may).collect();
    match (allowed.is_empty(), found.is_empty()) {
        (false, _) => Ok(by_turns(&allowed)),
        (true, true) => Err(not_found(to.host)),
        (true, false) => Err(private_network(to.host)),
    }
}

async fn look_up(to: Dial<'_>) -> io::Result<Vec<SocketAddr>> {
    if let Ok(address) = to.host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, to.port)]);
    }
    let name = to.host.trim_end_matches('.').to_ascii_lowercase();
    // Resolving an onion address would leak it to the DNS server (RFC 7686).
    if name.is_empty() || is_onion_host(&name) {
        return Err(not_found(to.host));
    }
    if let Some(server) = name_server()?.filter(|_| !is_here(to.host)) {
        let found = Resolver::Server(server).addresses(to.host).await;
        let found = found.map_err(io::Error::other)?;
        return match found.is_empty() {
            true => Err(not_found(to.host)),
            false => Ok(found
                .into_iter()
                .map(|ip| SocketAddr::new(ip, to.port))
                .collect()),
        };
    }
    let response = tokio::net::lookup_host((to.host, to.port));
    let found = time::timeout(CONNECT_TIMEOUT, response).await;
    Ok(found
        .map_err(|_| late(&format!("looking up {}", to.host)))??
        .collect())
}

/// Interleaves IPv6 and IPv4, starting with the system's preferred family.
fn by_turns(found: &[SocketAddr]) -> Vec<SocketAddr> {
    let first = found.first().is_some_and(SocketAddr::is_ipv6);
    let (preferred, other): (Vec<SocketAddr>, Vec<_>) =
        found.iter().partition(|address| address.is_ipv6() == first);
    let mut turns = Vec::new();
    for at in 0..preferred.len().max(other.len()) {
        turns.extend(preferred.get(at));
        turns.extend(other.get(at));
    }
    turns.dedup();
    turns.truncate(ADDRESSES);
    turns
}

/// Races staggered connection attempts and returns the first to succeed.
async fn race(addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    let mut waiting = addresses.into_iter();
    let mut attempts = JoinSet::new();
    let mut last = late("connecting");
    loop {
        if let Some(address) = waiting.next() {
            attempts.spawn(connect(address));
        }
        if attempts.is_empty() {
            return Err(last);
        }
        let stagger = async {
            match waiting.len() {
                0 => std::future::pending().await,
                _ => time::sleep(STAGGER).await,
            }
        };
        tokio::select! {
            Some(ended) = attempts.join_next() => match ended {
                Ok(Ok(stream)) => return Ok(stream),
                Ok(Err(error)) => last = error,
                Err(error) => last = io::Error::other(error),
            },
            () = stagger => {}
        }
    }
}

async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    match time::timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await {
        Ok(connected) => connected,
        Err(_) => Err(late(&format!("connecting to {address}"))),
    }
}

fn late(what: &str) -> io::Error {
    let timeout = CONNECT_TIMEOUT.as_secs();
    let text = format!("{what} timed out after {timeout} seconds");
    io::Error::new(io::ErrorKind::TimedOut, text)
}

fn private_network(host: &str) -> io::Error {
    let text = format!("{host} is on a private network, which is blocked for untrusted URLs");
    io::Error::new(io::ErrorKind::PermissionDenied, text)
}

fn not_found(host: &str) -> io::Error {
    let text = format!("could not resolve {host}");
    io::Error::new(io::ErrorKind::NotFound, text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ourspace_protocol::seams::Net as _;
    use tokio::io::AsyncReadExt as _;
    use tokio_util::compat::FuturesAsyncReadCompatExt as _;

    fn to(host: &str, port: u16, private: bool) -> Dial<'_> {
        Dial {
            host,
            port,
            private,
        }
    }

    async fn refusal(host: &str, private: bool) -> io::ErrorKind {
        let dialled = Net.dial(to(host, 9, private)).await;
        dialled.err().unwrap().kind()
    }

    #[tokio::test]
    async fn untrusted_dials_to_private_addresses_are_denied() {
        for host in [
            "127.0.0.1",
            "127.1.2.3",
            "10.0.0.1",
            "192.168.1.1",
            "169.254.169.254",
            "100.64.0.1",
            "0.0.0.0",
            "::1",
            "::ffff:127.0.0.1",
            "fe80::1",
            "fd00::1",
            "localhost",
        ] {
            // Without dialling, so that a broken guard sends nothing.
            let kind = addresses(to(host, 9, false)).await.unwrap_err().kind();
            assert_eq!(kind, io::ErrorKind::PermissionDenied, "{host}");
        }
        assert_eq!(
            refusal("localhost", false).await,
            io::ErrorKind::PermissionDenied
        );
    }

    #[tokio::test]
    async fn onion_names_are_never_resolved() {
        for host in ["abc.onion", "ABC.ONION.", "onion", "."] {
            let kind = refusal(host, true).await;
            assert_eq!(kind, io::ErrorKind::NotFound, "{host}");
        }
    }

    #[tokio::test]
    async fn private_address_is_dialed_when_allowed() {
        let listener = Net.listen("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let greeter = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            tokio::io::AsyncWriteExt::write_all(&mut stream, b"hello")
                .await
                .unwrap();
        });
        let stream = Net.dial(to("localhost", port, true)).await.unwrap();
        let mut output = String::new();
        stream.compat().read_to_string(&mut output).await.unwrap();
        assert_eq!(output, "hello");
        greeter.await.unwrap();
        // The listener is now closed.
        let refused = Net.dial(to("127.0.0.1", port, true)).await.err().unwrap();
        assert_eq!(refused.kind(), io::ErrorKind::ConnectionRefused);
    }

    #[tokio::test]
    async fn local_mode_rejects_remote_hosts_without_dns_lookup() {
        // A DNS lookup of these would take longer and give a different error.
        for host in [
            "name.invalid",
            "example.com",
            "10.0.0.1",
            "localhost.example.",
        ] {
            let dialled = ThisMachine.dial(to(host, 9, true)).await;
            let error = dialled.err().unwrap();
            assert!(
                error.to_string().contains("--local mode"),
                "{host}: {error}"
            );
        }
        let dialled = ThisMachine.dial(to("localhost", 9, true)).await;
        assert_eq!(
            dialled.err().unwrap().kind(),
            io::ErrorKind::ConnectionRefused
        );
    }

    #[test]
    fn ipv6_and_ipv4_addresses_are_interleaved() {
        let address = |text: &str| text.parse::<SocketAddr>().unwrap();
        let found = ["[2001:4860::1]:1", "[2001:4860::2]:1", "1.1.1.1:1"].map(address);
        let turns = ["[2001:4860::1]:1", "1.1.1.1:1", "[2001:4860::2]:1"].map(address);
        assert_eq!(by_turns(&found), turns);
        assert_eq!(by_turns(&[address("1.1.1.1:1"); 3]).len(), 1);
    }
}
