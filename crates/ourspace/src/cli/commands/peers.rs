//! `ourspace peers`: lists connected peers.

use std::{
    collections::BTreeSet,
    process::ExitCode,
    thread,
    time::{Duration, Instant},
};

use clap::Args;
use ourspace_daemon::{
    control::{Client, Request},
    status::NetworkView,
};

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{counted, push},
        parse,
    },
    failure::Failure,
};

/// Polling interval while waiting for a dialled peer.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long to wait for a dialled peer to connect.
const DIAL_TIMEOUT: Duration = Duration::from_secs(10);

/// Peers that are not OurSpace nodes are listed up to this many: a DHT lookup connects to dozens.
const IPFS_SHOWN: usize = 5;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace peers
  ourspace peers --dial /ip4/192.0.2.7/tcp/4011/p2p/12D3Koo…")]
pub(crate) struct Arguments {
    /// Connect to this peer first
    #[arg(long, value_name = "MULTIADDR", value_parser = parse::peer)]
    dial: Option<String>,
}

/// Connects to the running node.
///
/// # Errors
/// [`Failure`], with a hint, if none is running.
pub(super) fn node(context: &Context) -> Result<Client, Failure> {
    if let Some(node) = Client::connect(&context.home)? {
        return Ok(node);
    }
    // Report a missing data directory first.
    context.open_reader()?;
    Err(Failure::refused(
        "the node is not running: start it with `ourspace` in another terminal",
    ))
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let mut node = node(context)?;
    let view = match &arguments.dial {
        Some(address) => dial(&mut node, address)?,
        None => look(&mut node)?,
    };
    context.output.answer(&view.peers, describe(&view))?;
    Ok(ExitCode::SUCCESS)
}

pub(super) fn look(node: &mut Client) -> Result<NetworkView, Failure> {
    Ok(serde_json::from_value(node.one(&Request::Network)?)?)
}

/// Dials a peer and waits for the connection.
fn dial(node: &mut Client, address: &str) -> Result<NetworkView, Failure> {
    let named = address.rsplit_once("/p2p/").map(|(_, peer)| peer);
    let known: BTreeSet<String> = look(node)?.peers.into_iter().map(|one| one.peer).collect();
    let request = Request::Dial {
        address: address.to_owned(),
    };
    node.one(&request)?;
    let until = Instant::now() + DIAL_TIMEOUT;
    while Instant::now() < until {
        let view = look(node)?;
        let here = view.peers.iter().any(|one| match named {
            Some(peer) => one.peer == peer,
            // Without a peer ID, accept a peer at this address or any new OurSpace peer.
            None => one.address.starts_with(address) || one.ourspace && !known.contains(&one.peer),
        });
        if here {
            return Ok(view);
        }
        thread::sleep(POLL_INTERVAL);
    }
    Err(Failure::refused(format!(
        "could not connect to {address}: the peer may be offline, have a different peer ID, or \
         be behind a firewall"
    )))
}

fn describe(view: &NetworkView) -> String {
    if view.peers.is_empty() {
        return "not connected to any peers; run `ourspace doctor` for help".to_owned();
    }
    let mut lines = Vec::new();
    let (ours, ipfs): (Vec<_>, Vec<_>) = view.peers.iter().partition(|peer| peer.ourspace);
    for peer in ours
        .into_iter()
        .chain(ipfs.iter().copied().take(IPFS_SHOWN))
    {
        let mut line = format!("{}\n  {}  {}", peer.peer, peer.agent, peer.address);
        if let Some(time) = peer.round_trip_ms {
            push(&mut line, format_args!("  {time:.1} ms"));
        }
        if peer.overlap > 0 {
            push(
                &mut line,
                format_args!("  {} in common", counted(peer.overlap as u64, "follow")),
            );
        }
        if peer.relayed {
            line.push_str("  relayed");
        }
        if peer.punched {
            line.push_str("  direct (hole punched)");
        }
        lines.push(line);
    }
    if ipfs.len() > IPFS_SHOWN {
        let more = counted((ipfs.len() - IPFS_SHOWN) as u64, "more IPFS peer");
        lines.push(format!("and {more}; use --json to list all"));
    }
    lines.join("\n")
}
