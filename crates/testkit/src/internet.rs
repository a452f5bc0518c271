//! A lab with the public infrastructure that OurSpace relies on, and no OurSpace node.

use std::time::Duration;

use anyhow::Result;

use crate::{
    lab::{Dns, Host, Lab, Nat, Weather},
    peers::PublicKubo,
};

/// The IPFS network of the lab, with its DNS server.
#[derive(Debug)]
pub struct Internet {
    /// DHT servers and relays, all connected to each other.
    pub kubos: Vec<PublicKubo>,
    /// It resolves [`BOOTSTRAP`](Self::BOOTSTRAP).
    pub dns: Dns,
    /// Its links delay packets by 50 ms one way.
    pub lab: Lab,
}

impl Internet {
    /// Leads to the first Kubo through two levels of `/dnsaddr` and a `/dns4` name, as the public
    /// bootstrap list does.
    pub const BOOTSTRAP: &'static str = "/dnsaddr/bootstrap.lab";

    /// Starts some Kubos, and a DNS server with further `records` (see [`Dns::start`]).
    ///
    /// # Errors
    /// When the lab or a program does not start.
    pub fn start(kubos: usize, records: &[&str]) -> Result<Self> {
        let mut lab = Lab::new(Weather::FINE)?;
        let mut started: Vec<PublicKubo> = Vec::new();
        for _ in 0..kubos {
            let mut kubo = PublicKubo::start(lab.host(Nat::Open)?)?;
            for other in &started {
                kubo.connect(&other.addresses[0])?;
            }
            started.push(kubo);
        }
        let mut records: Vec<String> = records.iter().map(|one| (*one).to_owned()).collect();
        records.extend(started.first().map(bootstrap_records).unwrap_or_default());
        let dns = Dns::start(lab.host(Nat::Open)?, &records)?;
        lab.set_weather(Weather {
            delay: Duration::from_millis(50),
            ..Weather::FINE
        });
        Ok(Self {
            kubos: started,
            dns,
            lab,
        })
    }

    /// Adds a host that uses the DNS server.
    ///
    /// # Errors
    /// When the machine refuses.
    pub fn host(&mut self, nat: Nat) -> Result<Host> {
        let host = self.lab.host(nat)?;
        self.dns.serve(&host)?;
        Ok(host)
    }
}

fn bootstrap_records(kubo: &PublicKubo) -> Vec<String> {
    let ip = kubo.host.address();
    let id = &kubo.id;
    let named = |address: &String| {
        let address = address.replace(&format!("/ip4/{ip}"), "/dns4/one.lab");
        format!("txt-record=_dnsaddr.one.lab,dnsaddr={address}")
    };
    let mut records = vec![
        format!("txt-record=_dnsaddr.bootstrap.lab,dnsaddr=/dnsaddr/one.lab/p2p/{id}"),
        format!("host-record=one.lab,{ip}"),
    ];
    records.extend(kubo.addresses.iter().map(named));
    records
}
