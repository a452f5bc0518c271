//! Lends a network lab to tests in other languages: `lab NAT...`, with `open`, `cone`, `restricted` or `symmetric`.
//!
//! It prints a line of JSON with each host's public address and the words that run a command there. An input line
//! with a host's index gives that host another address, and prints the hosts again. The lab ends with the input.

use std::io::{self, Write as _};

use anyhow::{Context as _, Result, bail};
use ourspace_testkit::lab::{Host, Lab, Nat, Weather};
use serde_json::{Value, json};

fn describe(host: &Host) -> Value {
    let command = host.command("env");
    let words = [command.get_program()]
        .into_iter()
        .chain(command.get_args());
    let words = Vec::from_iter(words.map(|word| word.to_string_lossy()));
    json!({ "address": host.address(), "prefix": words })
}

fn main() -> Result<()> {
    let mut lab = Lab::new(Weather::FINE)?;
    let mut hosts = Vec::new();
    for name in std::env::args().skip(1) {
        hosts.push(lab.host(match name.as_str() {
            "open" => Nat::Open,
            "cone" => Nat::Cone,
            "restricted" => Nat::PortRestricted,
            "symmetric" => Nat::Symmetric,
            _ => bail!("there is no NAT called {name}"),
        })?);
    }
    let mut lines = io::stdin().lines();
    loop {
        writeln!(
            io::stdout(),
            "{}",
            Value::from_iter(hosts.iter().map(describe))
        )?;
        let Some(line) = lines.next() else {
            return Ok(());
        };
        let index: usize = line?.parse()?;
        lab.readdress(hosts.get_mut(index).context("no such host")?)?;
    }
}
