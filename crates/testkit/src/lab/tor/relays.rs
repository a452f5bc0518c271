//! The authorities and relays of a private Tor network.

use std::{fs, net::Ipv4Addr, path::Path, process::Command, thread};

use anyhow::{Context as _, Result, anyhow};
use tempfile::TempDir;

use super::{
    EXIT_RESOLVER,
    process::{StockTor, data_folder, wait},
};
use crate::lab::space::{Space, output};

const AUTHORITIES: u8 = 3;
/// Enough for the five distinct hops of a circuit with full vanguards.
const RELAYS: u8 = 10;
const EXITS: u8 = 2;

const COMMON: &str = "\
TestingTorNetwork 1
PathsNeededToBuildCircuits 0.67
V3AuthNIntervalsValid 2
TestingDirAuthVoteHSDir *
TestingDirAuthVoteGuard *
TestingMinExitFlagThreshold 0
ShutdownWaitLength 0
";

/// Without `AssumeReachable`, relays wait for a self-test that a new network cannot route.
const RELAY: &str = "\
SocksPort 0
AssumeReachable 1
ContactInfo test
NumCPUs 1
ServerDNSDetectHijacking 0
ServerDNSTestAddresses
";

/// The authorities vote every ten seconds, until a consensus lists every relay.
///
/// Clients learn their timeouts from their first 100 circuits. Without `cbtmintimeout`, loopback
/// teaches them a few milliseconds, which is too short to fetch a descriptor.
const AUTHORITY: &str = "\
AuthoritativeDirectory 1
V3AuthoritativeDirectory 1
ConsensusParams cbtmintimeout=2000
TestingV3AuthInitialVotingInterval 5
TestingV3AuthInitialVoteDelay 2
TestingV3AuthInitialDistDelay 2
V3AuthVotingInterval 10
V3AuthVoteDelay 2
V3AuthDistDelay 2
";

/// Then they vote hourly. In a test network, C tor makes an onion service's time period 24 voting
/// intervals long. This makes it arti's one day, and keeps its end out of a test.
const SETTLED: &str = "V3AuthVotingInterval 3600\n";

/// A relay's address and fingerprints.
#[derive(Clone, Debug)]
struct Identity {
    address: Ipv4Addr,
    name: String,
    rsa: String,
    ed25519: String,
    /// An authority's signing identity.
    v3: Option<String>,
}

/// The running relays, the authorities first.
#[derive(Debug)]
pub(super) struct Relays {
    identities: Vec<Identity>,
    torrc: String,
    _processes: Vec<StockTor>,
}

impl Relays {
    pub(super) fn start(hub: &Space, folder: &Path) -> Result<Self> {
        let made = thread::scope(|scope| {
            let all: Vec<_> = (1..=RELAYS)
                .map(|at| scope.spawn(move || keys(hub, at)))
                .collect();
            let join = |made: thread::ScopedJoinHandle<'_, _>| {
                made.join()
                    .unwrap_or_else(|_| Err(anyhow!("making keys panicked")))
            };
            all.into_iter().map(join).collect::<Result<Vec<_>>>()
        })?;
        let (identities, folders): (Vec<Identity>, Vec<TempDir>) = made.into_iter().unzip();
        let authorities = identities.iter().filter_map(|one| {
            let Identity {
                address,
                name,
                rsa,
                v3,
                ..
            } = one;
            let v3 = v3.as_ref()?;
            Some(format!(
                "DirAuthority {name} orport=9001 no-v2 v3ident={v3} {address}:9030 {rsa}\n"
            ))
        });
        let torrc = COMMON.to_owned() + &authorities.collect::<String>();
        let resolver = folder.join("resolv.conf");
        fs::write(&resolver, format!("nameserver {EXIT_RESOLVER}\n"))?;
        let mut processes = Vec::new();
        for (identity, folder) in identities.iter().zip(folders) {
            let own = identity.torrc(&resolver);
            processes.push(StockTor::start(hub, folder, &(torrc.clone() + &own))?);
        }
        settle(&processes)?;
        Ok(Self {
            identities,
            torrc,
            _processes: processes,
        })
    }

    /// The lines that make a `tor` use this network.
    pub(super) fn torrc(&self) -> &str {
        &self.torrc
    }

    pub(super) fn addresses(&self) -> impl Iterator<Item = Ipv4Addr> {
        self.identities.iter().map(|one| one.address)
    }

    pub(super) fn bridge(&self) -> (String, Ipv4Addr) {
        let Identity { address, rsa, .. } = &self.identities[0];
        (format!("{address}:9001 {rsa}"), *address)
    }

    pub(super) fn arti_config(&self) -> String {
        let authorities = &self.identities[..AUTHORITIES.into()];
        let idents: Vec<&String> = authorities.iter().flat_map(|one| &one.v3).collect();
        let caches = authorities.iter().map(|one| {
            let Identity { address, rsa, ed25519, .. } = one;
            format!("  {{ rsa_identity = '{rsa}', ed_identity = '{ed25519}', orports = ['{address}:9001'] }},\n")
        });
        format!(
            "[tor_network]\n\
             authorities = {{ v3idents = {idents:?}, uploads = [], downloads = [], votes = [] }}\n\
             fallback_caches = [\n{}]\n",
            caches.collect::<String>()
        )
    }
}

impl Identity {
    fn torrc(&self, resolver: &Path) -> String {
        let Self { address, name, .. } = self;
        let exit = match address.octets()[1] > RELAYS - EXITS {
            true => "ExitRelay 1\nExitPolicy accept *:*\n",
            false => "ExitRelay 0\n",
        };
        let authority = self.v3.as_ref().map_or("", |_| AUTHORITY);
        format!(
            "{RELAY}{exit}{authority}Nickname {name}\nAddress {address}\n\
             OutboundBindAddress {address}\nORPort {address}:9001\nDirPort {address}:9030\n\
             ServerDNSResolvConfFile {}\n",
            resolver.display()
        )
    }
}

/// Waits until every relay has a consensus that lists them all and lasts an hour.
fn settle(relays: &[StockTor]) -> Result<()> {
    let is_complete = |text: &str| text.matches("\nr ").count() == usize::from(RELAYS);
    wait("a Tor consensus", || is_complete(&relays[0].consensus()))?;
    for authority in &relays[..AUTHORITIES.into()] {
        authority.reconfigure(SETTLED)?;
    }
    let is_settled = |tor: &StockTor| {
        let text = tor.consensus();
        let minutes = |key| {
            text.lines()
                .find_map(|line| line.strip_prefix(key)?.split_once(':'))
        };
        let times = minutes("valid-after").zip(minutes("fresh-until"));
        is_complete(&text) && times.is_some_and(|(from, until)| from.1 == until.1)
    };
    wait("a lasting Tor consensus", || relays.iter().all(is_settled))
}

/// Gives relay number `at` its address and its keys.
fn keys(hub: &Space, at: u8) -> Result<(Identity, TempDir)> {
    let address = Ipv4Addr::new(12, at, 0, 1);
    let name = format!("relay{at}");
    hub.ip(&["addr", "add", &address.to_string(), "dev", "lo"])?;
    let folder = data_folder()?;
    let mut tor = hub.command("tor".as_ref());
    tor.args(["--quiet", "--ignore-missing-torrc", "-f"])
        .arg(folder.path().join("torrc"))
        .args([
            "--list-fingerprint",
            "--Nickname",
            &name,
            "--SocksPort",
            "0",
        ])
        .args(["--ORPort", &format!("{address}:9001"), "--DataDirectory"])
        .arg(folder.path());
    output(&mut tor)?;
    let field = |file: &str, before: &str| -> Result<String> {
        let text = fs::read_to_string(folder.path().join(file))?;
        let value = text.lines().find_map(|line| line.strip_prefix(before));
        Ok(value
            .with_context(|| format!("no {before} in {file}"))?
            .trim()
            .to_owned())
    };
    let mut v3 = None;
    if at <= AUTHORITIES {
        let mut certify = Command::new("tor-gencert");
        certify.args(["--create-identity-key", "--passphrase-fd", "0", "-a"]);
        output(
            certify
                .arg(format!("{address}:9030"))
                .current_dir(folder.path().join("keys")),
        )?;
        v3 = Some(field("keys/authority_certificate", "fingerprint")?);
    }
    let identity = Identity {
        address,
        rsa: field("fingerprint", &name)?,
        ed25519: field("fingerprint-ed25519", &name)?,
        v3,
        name,
    };
    Ok((identity, folder))
}
