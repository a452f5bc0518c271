//! Measures a router's actual NAT behavior and the link's latency.

use std::{
    net::{Ipv4Addr, SocketAddr, UdpSocket},
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};

use super::Host;

/// How long to wait for a packet, apart from the link's own delay. Allows for a busy machine.
const PACKET_TIMEOUT: Duration = Duration::from_millis(400);
/// Send attempts per packet, to tolerate loss.
const TRIES: u32 = 5;
const PING_INTERVAL: Duration = Duration::from_millis(20);
/// After this long without a reply, the remaining pings are lost.
const REPLY_TIMEOUT: Duration = Duration::from_secs(2);

/// NAT filtering behavior: which senders can reach a mapped port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Enters {
    /// Any sender.
    Anybody,
    /// The contacted host, from any port.
    SameHost,
    /// Only the contacted host and port.
    SamePort,
}

/// Observed NAT behavior.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Probed {
    /// Whether two destinations see the same port.
    pub same_port: bool,
    /// Filtering behavior.
    pub enters: Enters,
}

/// Statistics of round trips.
#[derive(Clone, Copy, Debug)]
pub struct Pinged {
    /// The shortest round trip, in milliseconds.
    pub least: f64,
    /// The mean round trip, in milliseconds.
    pub mean: f64,
    /// Number of replies received.
    pub answers: u32,
}

impl Host {
    /// Detects the mapping and filtering behavior of this host's router, using two hosts without
    /// NAT.
    ///
    /// # Errors
    /// If no packet gets out.
    pub fn probe(&self, first: &Self, second: &Self) -> Result<Probed> {
        let inside = self.socket()?;
        let written_to = first.socket()?;
        let beside = first.socket()?;
        let stranger = second.socket()?;
        let mapped = seen(&inside, first.address(), &written_to)?;
        let enters = if enters(&stranger, mapped, &inside)? {
            Enters::Anybody
        } else if enters(&beside, mapped, &inside)? {
            Enters::SameHost
        } else {
            Enters::SamePort
        };
        ensure!(
            self::enters(&written_to, mapped, &inside)?,
            "an answer does not come back"
        );
        let again = seen(&inside, second.address(), &stranger)?;
        Ok(Probed {
            same_port: mapped == again,
            enters,
        })
    }

    fn socket(&self) -> Result<UdpSocket> {
        let socket = self.within(|| UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)))??;
        socket.set_read_timeout(Some(PACKET_TIMEOUT))?;
        Ok(socket)
    }

    /// Measures the round trip to a host without NAT. The `ping` program would count a last reply as lost if it is a
    /// few milliseconds late.
    ///
    /// # Errors
    /// If there is no reply.
    pub fn ping(&self, other: &Self, times: u32) -> Result<Pinged> {
        let near = self.socket()?;
        let far = other.socket()?;
        near.connect((other.address(), far.local_addr()?.port()))?;
        near.set_read_timeout(Some(REPLY_TIMEOUT))?;
        let is_done = AtomicBool::new(false);
        let start = Instant::now();
        let now = || start.elapsed().as_secs_f64() * 1e3;
        let round_trips = thread::scope(|scope| {
            scope.spawn(|| echo(&far, &is_done));
            scope.spawn(|| {
                for _ in 0..times {
                    drop(near.send(&now().to_be_bytes()));
                    thread::sleep(PING_INTERVAL);
                }
            });
            let mut sent = [0; 8];
            let round_trips = Vec::from_iter((0..times).map_while(|_| {
                near.recv(&mut sent).ok()?;
                Some(now() - f64::from_be_bytes(sent))
            }));
            is_done.store(true, Ordering::Relaxed);
            round_trips
        });
        let answers = u32::try_from(round_trips.len())?;
        Ok(Pinged {
            mean: round_trips.iter().sum::<f64>() / f64::from(answers),
            least: round_trips
                .into_iter()
                .reduce(f64::min)
                .context("no reply")?,
            answers,
        })
    }
}

/// Sends each packet back.
fn echo(socket: &UdpSocket, is_done: &AtomicBool) {
    let mut packet = [0; 8];
    while !is_done.load(Ordering::Relaxed) {
        if let Ok((_, sender)) = socket.recv_from(&mut packet) {
            drop(socket.send_to(&packet, sender));
        }
    }
}

/// The address of `from` as observed by `socket`.
fn seen(from: &UdpSocket, to: Ipv4Addr, socket: &UdpSocket) -> Result<SocketAddr> {
    let port = socket.local_addr()?.port();
    for _ in 0..TRIES {
        from.send_to(b"who am I?", (to, port))?;
        if let Ok((_, seen)) = socket.recv_from(&mut [0; 64]) {
            return Ok(seen);
        }
    }
    anyhow::bail!("nothing gets out to {to}")
}

/// Whether a packet to a mapped port reaches the inside socket.
fn enters(from: &UdpSocket, mapped: SocketAddr, inside: &UdpSocket) -> Result<bool> {
    let word = format!("from {}", from.local_addr()?);
    for _ in 0..TRIES {
        from.send_to(word.as_bytes(), mapped)?;
    }
    let mut buffer = [0; 64];
    // Skip leftover packets from earlier probes.
    while let Ok((len, _)) = inside.recv_from(&mut buffer) {
        if buffer.get(..len) == Some(word.as_bytes()) {
            return Ok(true);
        }
    }
    Ok(false)
}
