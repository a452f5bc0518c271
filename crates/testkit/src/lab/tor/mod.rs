//! A private Tor network of Debian's `tor`, and hosts around it, in network namespaces.
//!
//! The relays live in a hub, each in its own /16 of 12.0.0.0/8, so that clients' ordinary path
//! rules hold. Hosts are joined to the hub by veth pairs. The hub has no route to anywhere else.

mod process;
mod relays;

use std::{
    fs,
    net::Ipv4Addr,
    path::{Path, PathBuf},
    sync::atomic::{AtomicU8, Ordering},
};

use anyhow::{Context as _, Result};
use tempfile::TempDir;

pub use self::process::StockTor;
use self::relays::Relays;
use super::{Host, LABS, Lab, Nat, Weather, space, space::Space};

/// The hub's address on every link.
const GATEWAY: &str = "12.0.0.1";
/// The name server that exits use. A test may start one on the first host.
const EXIT_RESOLVER: Ipv4Addr = Ipv4Addr::new(11, 1, 0, 1);

/// Three directory authorities and some relays, two of which are exits. It ends when dropped.
#[derive(Debug)]
pub struct TorNetwork {
    relays: Relays,
    hub: Space,
    number: u32,
    hosts: AtomicU8,
    folder: TempDir,
}

impl TorNetwork {
    /// Starts it, and waits until its consensus lists every relay.
    ///
    /// # Errors
    /// If `tor` or the namespaces are not available, or there is no consensus in time.
    pub fn start() -> Result<Self> {
        space::sweep()?;
        let number = LABS.fetch_add(1, Ordering::Relaxed);
        let hub = Space::new(&format!("{number}-hub"))?;
        let folder = tempfile::tempdir()?;
        hub.within(|| fs::write("/proc/sys/net/ipv4/ip_forward", "1"))??;
        for scope in ["all", "default"] {
            hub.within(|| fs::write(format!("/proc/sys/net/ipv4/conf/{scope}/rp_filter"), "0"))??;
        }
        hub.ip(&["addr", "add", GATEWAY, "dev", "lo"])?;
        let relays = Relays::start(&hub, folder.path())?;
        fs::write(folder.path().join("arti.toml"), relays.arti_config())?;
        Ok(Self {
            relays,
            hub,
            number,
            hosts: AtomicU8::new(0),
            folder,
        })
    }

    /// The value for `OURSPACE_TOR_CONFIG`.
    #[must_use]
    pub fn arti_config(&self) -> PathBuf {
        self.folder.path().join("arti.toml")
    }

    /// A bridge line for one of the relays, and its address.
    #[must_use]
    pub fn bridge(&self) -> (String, Ipv4Addr) {
        self.relays.bridge()
    }

    /// Adds a host with a public address, which reaches the relays and all other such hosts.
    ///
    /// # Errors
    /// If `ip` fails.
    pub fn host(&self) -> Result<Host> {
        self.attach("default")
    }

    /// Adds a host that reaches only the relays. Its default route and its name server lead into a
    /// dead end, where [`Host::leaked`] counts the packets.
    ///
    /// # Errors
    /// If `ip` fails.
    pub fn sealed_host(&self) -> Result<Host> {
        let host = self.attach("12.0.0.0/8")?;
        // IPv6 would send packets of its own when the link comes up.
        let setting = Path::new("/proc/sys/net/ipv6/conf/default/disable_ipv6");
        if setting.exists() {
            host.within(|| fs::write(setting, "1"))??;
        }
        for command in [
            "link add trap type veth peer name void",
            "addr add 192.168.77.2/24 dev trap",
            "link set trap up",
            "link set void up",
            "neigh add 192.168.77.1 lladdr 02:00:00:00:00:01 dev trap",
            "route add default via 192.168.77.1",
        ] {
            run(&host.own, command)?;
        }
        host.own.set_resolv_conf("nameserver 192.168.77.1\n")?;
        Ok(host)
    }

    /// Adds a host that reaches only the relays, over a link with `weather`. The link lasts as long
    /// as the returned lab.
    ///
    /// # Errors
    /// If `ip` fails.
    pub fn distant_host(&self, weather: Weather) -> Result<(Host, Lab)> {
        let at = self.hosts.fetch_add(1, Ordering::Relaxed) + 1;
        let mut lab = Lab::new(weather)?;
        lab.hosts = usize::from(at) - 1;
        let host = lab.host(Nat::Open)?;
        for (index, relay) in self.relays.addresses().enumerate() {
            self.hub
                .within(|| lab.link.plug(&format!("far{at}-{index}"), relay))??;
        }
        run(
            &self.hub,
            &format!("route add {} dev far{at}-0", host.address),
        )?;
        Ok((host, lab))
    }

    fn attach(&self, route: &str) -> Result<Host> {
        let at = self.hosts.fetch_add(1, Ordering::Relaxed) + 1;
        let address = Ipv4Addr::new(11, at, 0, 1);
        let own = Space::new(&format!("{}-{at}", self.number))?;
        let name = own.name();
        run(
            &self.hub,
            &format!("link add host{at} type veth peer name wan netns {name}"),
        )?;
        run(&self.hub, &format!("link set host{at} up"))?;
        run(&self.hub, &format!("route add {address} dev host{at}"))?;
        run(&own, &format!("addr add {address}/32 dev wan"))?;
        run(&own, "link set wan up")?;
        run(
            &own,
            &format!("route add {route} via {GATEWAY} dev wan onlink"),
        )?;
        Ok(Host {
            own,
            router: None,
            address,
        })
    }

    /// Starts a stock client on a host and waits for its bootstrap. Its SOCKS port is 9050, and its
    /// onion service has the `HiddenService…` options given, if there are any.
    ///
    /// # Errors
    /// If it does not bootstrap in time.
    pub fn stock_client(&self, host: &Host, service: &[&str]) -> Result<StockTor> {
        StockTor::client(&host.own, self.relays.torrc(), service)
    }
}

fn run(space: &Space, command: &str) -> Result<()> {
    space.ip(&command.split(' ').collect::<Vec<_>>())
}

impl Host {
    /// The packets that a [sealed host](TorNetwork::sealed_host) has sent to anywhere but Tor.
    ///
    /// # Errors
    /// If it is not such a host.
    pub fn leaked(&self) -> Result<u64> {
        let mut ip = self.command("ip");
        let output = space::output(ip.args(["-json", "-stats", "link", "show", "trap"]))?;
        let output: serde_json::Value = serde_json::from_str(&output)?;
        let packets = output[0]["stats64"]["tx"]["packets"].as_u64();
        packets.context("ip printed no packet count")
    }

    /// Runs `ip` with space-separated arguments on it.
    ///
    /// # Errors
    /// If `ip` fails.
    pub fn ip(&self, arguments: &str) -> Result<()> {
        run(&self.own, arguments)
    }
}
