//! Emulated link: forwards packets between the hosts' TUN devices in this process, with
//! configurable delay, loss and reordering.

use std::{
    cmp::Reverse,
    collections::{BinaryHeap, HashMap, HashSet},
    net::Ipv4Addr,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use anyhow::{Context as _, Result};
use tokio::{
    runtime::{Builder, Runtime},
    sync::mpsc,
    time::{Instant, sleep_until},
};
use tokio_tun::Tun;

use crate::random::Random;

/// Maximum packet size.
const PACKET: usize = 2_048;
/// Packet queue length per host, similar to a home router's. Excess packets are dropped.
const QUEUE_LEN: usize = 4_096;

/// Link conditions, the same in both directions and between all hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Weather {
    /// One-way delay.
    pub delay: Duration,
    /// Packets lost per thousand.
    pub lost: usize,
    /// Packets per thousand that get an extra delay, which reorders them.
    pub late: usize,
    /// The extra delay of a late packet.
    pub lateness: Duration,
}

impl Weather {
    /// No delay, loss or reordering.
    pub const FINE: Self = Self {
        delay: Duration::ZERO,
        lost: 0,
        late: 0,
        lateness: Duration::ZERO,
    };
}

/// Link statistics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// Packets forwarded, including late ones.
    pub carried: u64,
    /// Bytes forwarded, including IP headers.
    pub bytes: u64,
    /// Packets that were lost.
    pub lost: u64,
    /// Packets given an extra delay.
    pub late: u64,
    /// Packets addressed across a partition or to an unknown host.
    pub refused: u64,
}

#[derive(Debug)]
struct State {
    weather: Weather,
    /// Each host's partition. Hosts in different partitions cannot reach each other.
    parts: HashMap<Ipv4Addr, usize>,
    random: Random,
    ports: HashMap<Ipv4Addr, mpsc::Sender<Packet>>,
    traffic: Traffic,
    /// The source and destination of every packet so far.
    flows: HashSet<(Ipv4Addr, Ipv4Addr)>,
    order: u64,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Packet {
    due: Instant,
    order: u64,
    bytes: Vec<u8>,
}

/// The emulated link. Dropping it removes its devices.
#[derive(Debug)]
pub(super) struct Link {
    runtime: Option<Runtime>,
    state: Arc<Mutex<State>>,
}

impl Link {
    pub(super) fn new(weather: Weather) -> Result<Self> {
        let mut builder = Builder::new_multi_thread();
        let runtime = builder.worker_threads(1).enable_all().build();
        let state = State {
            weather,
            parts: HashMap::new(),
            random: Random::new(8),
            ports: HashMap::new(),
            traffic: Traffic::default(),
            flows: HashSet::new(),
            order: 0,
        };
        Ok(Self {
            runtime: Some(runtime.context("no runtime for the link")?),
            state: Arc::new(Mutex::new(state)),
        })
    }

    /// Creates a host's TUN device in this thread's network namespace.
    pub(super) fn plug(&self, name: &str, address: Ipv4Addr) -> Result<()> {
        let runtime = self.runtime.as_ref().context("the link has ended")?;
        let _inside = runtime.enter();
        let made = Tun::builder().name(name).up().build();
        let device = made
            .context("cannot make a TUN device: the lab needs root and /dev/net/tun")?
            .pop()
            .context("no TUN device")?;
        let device = Arc::new(device);
        let (send, come) = mpsc::channel(QUEUE_LEN);
        lock(&self.state).ports.insert(address, send);
        runtime.spawn(take(Arc::clone(&device), address, Arc::clone(&self.state)));
        runtime.spawn(give(device, come));
        Ok(())
    }

    /// Moves a device from address `old` to `new`. Packets for `old` are then dropped.
    pub(super) fn readdress(&self, old: Ipv4Addr, new: Ipv4Addr) {
        let mut state = lock(&self.state);
        if let Some(port) = state.ports.remove(&old) {
            state.ports.insert(new, port);
        }
    }

    pub(super) fn traffic(&self) -> Traffic {
        lock(&self.state).traffic
    }

    pub(super) fn has_sent(&self, from: Ipv4Addr, to: Ipv4Addr) -> bool {
        lock(&self.state).flows.contains(&(from, to))
    }

    pub(super) fn set_weather(&self, weather: Weather) {
        lock(&self.state).weather = weather;
    }

    /// Partitions these hosts from all others, in both directions.
    pub(super) fn cut(&self, off: &[Ipv4Addr]) {
        let mut state = lock(&self.state);
        state.parts = off.iter().map(|address| (*address, 1)).collect();
    }

    /// Removes the partition.
    pub(super) fn heal(&self) {
        lock(&self.state).parts.clear();
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

fn lock(state: &Mutex<State>) -> std::sync::MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Reads and routes a host's outgoing packets.
async fn take(device: Arc<Tun>, from: Ipv4Addr, state: Arc<Mutex<State>>) {
    let mut buffer = vec![0; PACKET];
    while let Ok(len) = device.recv(&mut buffer).await {
        if let Some(to) = destination(&buffer[..len]) {
            lock(&state).carry(from, to, &buffer[..len]);
        }
    }
}

/// The destination address of an IPv4 packet.
fn destination(packet: &[u8]) -> Option<Ipv4Addr> {
    let is_v4 = packet.first()? >> 4 == 4;
    let bytes: [u8; 4] = packet.get(16..20)?.try_into().ok()?;
    is_v4.then(|| Ipv4Addr::from(bytes))
}

impl State {
    fn carry(&mut self, from: Ipv4Addr, to: Ipv4Addr, bytes: &[u8]) {
        self.flows.insert((from, to));
        let part = |host: Ipv4Addr| self.parts.get(&host).copied().unwrap_or(0);
        let Some(port) = self.ports.get(&to).filter(|_| part(from) == part(to)) else {
            self.traffic.refused += 1;
            return;
        };
        let Weather {
            delay,
            lost,
            late,
            lateness,
        } = self.weather;
        if self.random.below(1_000) < lost {
            self.traffic.lost += 1;
            return;
        }
        let is_late = self.random.below(1_000) < late;
        let more = if is_late { lateness } else { Duration::ZERO };
        self.order += 1;
        let packet = Packet {
            due: Instant::now() + delay + more,
            order: self.order,
            bytes: bytes.to_vec(),
        };
        if port.try_send(packet).is_err() {
            self.traffic.lost += 1;
            return;
        }
        self.traffic.late += u64::from(is_late);
        self.traffic.carried += 1;
        self.traffic.bytes += bytes.len() as u64;
    }
}

/// Delivers a host's incoming packets when they are due.
async fn give(device: Arc<Tun>, mut come: mpsc::Receiver<Packet>) {
    let mut waiting: BinaryHeap<Reverse<Packet>> = BinaryHeap::new();
    loop {
        let due = waiting.peek().map(|Reverse(packet)| packet.due);
        let wait = async {
            match due {
                Some(due) => sleep_until(due).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            () = wait => {
                if let Some(Reverse(packet)) = waiting.pop() {
                    // If the device is down, the packet is lost.
                    drop(device.send(&packet.bytes).await);
                }
            }
            packet = come.recv() => match packet {
                Some(packet) => waiting.push(Reverse(packet)),
                None => return,
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn destination_is_parsed_from_ipv4_packets() {
        let mut packet = vec![0x45; 20];
        packet[16..].copy_from_slice(&[11, 1, 0, 1]);
        assert_eq!(destination(&packet), Some(Ipv4Addr::new(11, 1, 0, 1)));
        packet[0] = 0x60;
        assert_eq!(destination(&packet), None);
        assert_eq!(destination(&[0x45; 19]), None);
    }
}
