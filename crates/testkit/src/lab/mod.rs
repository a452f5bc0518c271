//! Simulated internet on the local machine: hosts and routers in network namespaces, joined by a
//! link with delay, loss and reordering.
//!
//! No traffic leaves the machine: the only routes lead to devices whose packets this process
//! forwards. The lab needs root, iproute2, nftables and Linux, and reports which is missing.
//! Dropping its values tears it down, including the processes in it. Leftovers of a killed process
//! are removed by the next one.

pub(crate) mod dns;
mod link;
mod nat;
mod probe;
mod space;
mod tor;

use std::{
    ffi::OsStr,
    net::{Ipv4Addr, TcpStream},
    process::Command,
    sync::atomic::{AtomicU32, Ordering},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};

pub use self::{
    dns::Dns,
    link::{Traffic, Weather},
    nat::Nat,
    probe::{Enters, Pinged, Probed},
    tor::{StockTor, TorNetwork},
};
use self::{link::Link, space::Space};

/// Counter that gives each lab in this process a unique name.
static LABS: AtomicU32 = AtomicU32::new(0);
/// Maximum hosts per lab.
const HOSTS: usize = 200;

/// A simulated internet.
#[derive(Debug)]
pub struct Lab {
    number: u32,
    hosts: usize,
    // Declared last, so the devices are dropped after the namespaces.
    link: Link,
}

/// A host, with its router if it has one.
#[derive(Debug)]
pub struct Host {
    own: Space,
    router: Option<Space>,
    address: Ipv4Addr,
}

impl Lab {
    /// Creates an empty lab.
    ///
    /// # Errors
    /// If a prerequisite is missing; the error names it.
    pub fn new(weather: Weather) -> Result<Self> {
        space::sweep()?;
        Ok(Self {
            number: LABS.fetch_add(1, Ordering::Relaxed),
            hosts: 0,
            link: Link::new(weather)?,
        })
    }

    /// Adds a host. Behind a router, it gets the common private address 192.168.1.2.
    ///
    /// # Errors
    /// If a system operation fails; the error names it.
    pub fn host(&mut self, nat: Nat) -> Result<Host> {
        ensure!(self.hosts < HOSTS, "a lab has at most {HOSTS} hosts");
        self.hosts += 1;
        let lab = self.number;
        let at = self.hosts;
        // One subnet per host, in a range that counts as public but is not announced on the
        // internet. No traffic leaves the machine in any case.
        let address = Ipv4Addr::new(11, u8::try_from(at)?, 0, 1);
        let own = Space::new(&format!("{lab}-{at}"))?;
        if nat == Nat::Open {
            self.connect(&own, address)?;
            return Ok(Host {
                own,
                router: None,
                address,
            });
        }
        let router = Space::new(&format!("{lab}-{at}r"))?;
        self.connect(&router, address)?;
        let ends = ["lan", "type", "veth", "peer", "name", "eth0", "netns"];
        router.ip(&[&["link", "add"], &ends[..], &[own.name()]].concat())?;
        router.ip(&["addr", "add", "192.168.1.1/24", "dev", "lan"])?;
        router.ip(&["link", "set", "lan", "up"])?;
        own.ip(&["addr", "add", "192.168.1.2/24", "dev", "eth0"])?;
        own.ip(&["link", "set", "eth0", "up"])?;
        own.ip(&["route", "add", "default", "via", "192.168.1.1"])?;
        nat.install(&router)?;
        own.settle()?;
        Ok(Host {
            own,
            router: Some(router),
            address,
        })
    }

    /// Adds two hosts on one LAN, 192.168.7.2 and 192.168.7.3. Each has a public address too.
    ///
    /// # Errors
    /// If the machine refuses.
    pub fn lan(&mut self) -> Result<[Host; 2]> {
        let hosts = [self.host(Nat::Open)?, self.host(Nat::Open)?];
        let link = "link add lan type veth peer name lan netns".split(' ');
        hosts[0]
            .own
            .ip(&link.chain([hosts[1].own.name()]).collect::<Vec<_>>())?;
        for (host, address) in hosts.iter().zip(["192.168.7.2/24", "192.168.7.3/24"]) {
            host.own.ip(&["addr", "add", address, "dev", "lan"])?;
            host.own.ip(&["link", "set", "lan", "up"])?;
        }
        hosts.iter().try_for_each(|host| host.own.settle())?;
        Ok(hosts)
    }

    /// Attaches a namespace to the link with a public address.
    fn connect(&self, space: &Space, address: Ipv4Addr) -> Result<()> {
        space.within(|| self.link.plug("wan", address))??;
        space.ip(&["addr", "add", &format!("{address}/32"), "dev", "wan"])?;
        space.ip(&["route", "add", "default", "dev", "wan"])?;
        space.settle()
    }

    /// Gives a host, or its router, another public address, as an ISP may at night. Packets to the
    /// old one are lost, and the router forgets its mappings.
    ///
    /// # Errors
    /// If a system operation fails; the error names it.
    pub fn readdress(&self, host: &mut Host) -> Result<()> {
        let [network, at, _, last] = host.address.octets();
        let new = Ipv4Addr::new(network, at, 0, last.checked_add(1).context("no more")?);
        let change = |what: &str, address: Ipv4Addr| {
            let address = format!("{address}/32");
            host.edge().ip(&["addr", what, &address, "dev", "wan"])
        };
        change("add", new)?;
        self.link.readdress(host.address, new);
        change("del", host.address)?;
        host.address = new;
        Ok(())
    }

    /// Changes the link conditions.
    pub fn set_weather(&self, weather: Weather) {
        self.link.set_weather(weather);
    }

    /// Partitions these hosts from all others. They can still reach each other.
    pub fn cut(&self, off: &[&Host]) {
        let off: Vec<Ipv4Addr> = off.iter().map(|host| host.address).collect();
        self.link.cut(&off);
    }

    /// Removes the partition.
    pub fn heal(&self) {
        self.link.heal();
    }

    /// Whether one host has addressed a packet to another.
    #[must_use]
    pub fn has_sent(&self, from: &Host, to: &Host) -> bool {
        self.link.has_sent(from.address(), to.address())
    }

    /// Link statistics so far.
    #[must_use]
    pub fn traffic(&self) -> Traffic {
        self.link.traffic()
    }
}

impl Host {
    /// The public address of the host or its router.
    #[must_use]
    pub fn address(&self) -> Ipv4Addr {
        self.address
    }

    /// The namespace that has the public address.
    fn edge(&self) -> &Space {
        self.router.as_ref().unwrap_or(&self.own)
    }

    /// Forwards a TCP and UDP port from the router to this host.
    ///
    /// # Errors
    /// When the host has no router, or nft fails.
    pub fn forward(&self, port: u16) -> Result<()> {
        let router = self.router.as_ref().context("the host has no router")?;
        let rule = format!(
            "add rule ip router pre iifname wan meta l4proto {{ tcp, udp }} \
             th dport {port} dnat to 192.168.1.2"
        );
        space::output(router.command("nft".as_ref()).arg(rule)).map(drop)
    }

    /// Bytes of IP packets that its internet link has sent and received.
    ///
    /// # Errors
    /// When `ip` fails.
    pub fn bytes(&self) -> Result<u64> {
        let mut ip = self.edge().command("ip".as_ref());
        let output = space::output(ip.args(["-json", "-stats", "link", "show", "wan"]))?;
        let output: serde_json::Value = serde_json::from_str(&output)?;
        let count = |way: &str| output[0]["stats64"][way]["bytes"].as_u64();
        let both = count("rx").zip(count("tx")).map(|(rx, tx)| rx + tx);
        both.context("ip printed no byte counts")
    }

    /// Builds a command that runs on this host.
    #[must_use]
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        self.own.command(program.as_ref())
    }

    /// Copies a command to run on this host, with the same arguments and working directory. It gets
    /// only the environment variables that were set explicitly.
    #[must_use]
    pub fn moved(&self, command: &Command) -> Command {
        let mut moved = self.command(command.get_program());
        moved.args(command.get_args()).env_clear();
        for (name, value) in command.get_envs() {
            if let Some(value) = value {
                moved.env(name, value);
            }
        }
        if let Some(folder) = command.get_current_dir() {
            moved.current_dir(folder);
        }
        moved
    }

    /// Connects from this host to `IP:PORT`. Reads time out after a minute.
    ///
    /// # Errors
    /// When the connection fails.
    pub fn connect(&self, address: &str) -> Result<TcpStream> {
        let stream = self.within(|| TcpStream::connect(address))??;
        stream.set_read_timeout(Some(Duration::from_secs(60)))?;
        Ok(stream)
    }

    /// Runs `act` on a thread in this host's namespace. Sockets that it opens stay there.
    ///
    /// # Errors
    /// If the namespace cannot be entered.
    pub fn within<T: Send>(&self, act: impl FnOnce() -> T + Send) -> Result<T> {
        self.own.within(act)
    }
}
