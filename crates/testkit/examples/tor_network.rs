//! Starts a private Tor network for trying OurSpace by hand, and runs until it is killed.
//!
//! `cargo run -p ourspace-testkit --example tor_network`, as root.

use std::{io::Write as _, thread};

use anyhow::Result;
use ourspace_testkit::lab::{Host, TorNetwork};

fn main() -> Result<()> {
    let network = TorNetwork::start()?;
    let open = [network.host()?, network.host()?, network.host()?];
    let sealed = [network.sealed_host()?, network.sealed_host()?];
    let _client = network.stock_client(&open[0], &[])?;
    let mut out = std::io::stdout();
    writeln!(
        out,
        "export OURSPACE_TOR_CONFIG={}",
        network.arti_config().display()
    )?;
    let mut list = |hosts: &[Host], what: &str| {
        hosts.iter().try_for_each(|host| {
            let command = format!("{:?}", host.command("PROGRAM")).replace('"', "");
            writeln!(out, "{command}  # {}, {what}", host.address())
        })
    };
    list(
        &open[..1],
        "with a stock tor's SOCKS port at 127.0.0.1:9050",
    )?;
    list(&open[1..], "an ordinary host")?;
    list(
        &sealed,
        "reaches only Tor; `ip -s link show trap` counts other packets",
    )?;
    loop {
        thread::park();
    }
}
