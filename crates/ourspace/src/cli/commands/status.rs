//! `ourspace status`: reports the status of this node.

use std::{collections::BTreeMap, process::ExitCode};

use clap::Args;
use ourspace_daemon::{control, status::RelayedView};
use ourspace_node::{
    account,
    api::AccountProblem,
    recovery::status::{self, GrantState, Status},
    sync::{follows, webfeeds},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::cli::{
    context::Context,
    format::{self, push},
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  ourspace status\n  ourspace status --json")]
pub(crate) struct Arguments {}

/// The JSON output.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Answer<'s> {
    #[serde(flatten)]
    status: &'s Status,
    /// Addresses where peers can reach this node (multiaddrs with its peer ID); empty if the node
    /// is not running.
    listen: Vec<String>,
    /// Connected nodes.
    peers: usize,
    /// Encrypted traffic on this node's own relayed connections since it started.
    relayed: RelayedView,
    /// Number of followed accounts.
    follows: usize,
    /// Number of followed accounts whose feed is stored.
    mirroring: usize,
    /// Number of followed web feeds.
    web_feeds: usize,
    /// The states of the account that the user has to act on, the most urgent first.
    problems: Vec<AccountProblem>,
    /// Counters of what the running node has done and refused since it started. Names may change
    /// between versions.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    counts: BTreeMap<String, u64>,
}

pub(crate) fn run(context: &Context) -> Outcome {
    let home = context.open_reader()?;
    let status = status::status(&home, context.now()?)?;
    let network = control::network(&context.home)?;
    let all = follows::list_all(&home)?;
    let answer = Answer {
        status: &status,
        peers: network.peers.len(),
        relayed: network.relayed,
        listen: network.listen,
        counts: network.counts,
        follows: all.len(),
        mirroring: all.iter().filter(|followed| followed.mirrored).count(),
        web_feeds: webfeeds::list_all(&home)?.len(),
        // The warnings say why, if the device key does not open.
        problems: account::problems_of(&home, context.now()?).unwrap_or_default(),
    };
    let mut text = describe(&status);
    push(
        &mut text,
        format_args!(
            "\nfollows   {}, {} fully mirrored",
            format::counted(answer.follows as u64, "account"),
            answer.mirroring
        ),
    );
    if answer.web_feeds > 0 {
        let feeds = format::counted(answer.web_feeds as u64, "web feed");
        push(&mut text, format_args!("; {feeds}"));
    }
    match answer.listen.first() {
        Some(address) => push(
            &mut text,
            format_args!(
                "\nnode      {}, listening on {address}",
                format::counted(answer.peers as u64, "peer")
            ),
        ),
        None => push(&mut text, format_args!("\nnode      not running")),
    }
    let RelayedView {
        bytes_in,
        bytes_out,
    } = answer.relayed;
    if bytes_in + bytes_out > 0 {
        push(
            &mut text,
            format_args!(
                "\nrelayed   {} in, {} out",
                format::size(bytes_in),
                format::size(bytes_out)
            ),
        );
    }
    context.output.answer(&answer, text)?;
    Ok(ExitCode::SUCCESS)
}

fn describe(status: &Status) -> String {
    let holdings = &status.holdings;
    let mut text = format!("account   {}\n", status.account);
    if let Some(root) = &status.root {
        push(&mut text, format_args!("root      {root}\n"));
    }
    push(
        &mut text,
        format_args!(
            "feed      {}, {}, {} deleted\n",
            format::counted(holdings.posts, "post"),
            format::counted(holdings.reactions, "reaction"),
            holdings.tombstones
        ),
    );
    push(
        &mut text,
        format_args!(
            "media     {}, {}\ndatabase  {}\noutbox    {} to announce\n",
            format::counted(holdings.media_files, "file"),
            format::size(holdings.media_bytes),
            format::size(holdings.database_bytes),
            status.outbox
        ),
    );
    let state = match status.grant.state {
        GrantState::Valid | GrantState::Ending => "authorized",
        GrantState::Ended => "authorization expired",
        GrantState::NotYet | GrantState::Missing => "not authorized yet",
        GrantState::Revoked => "revoked",
    };
    push(&mut text, format_args!("device    {state}"));
    if let Some(expires) = &status.grant.expires {
        push(
            &mut text,
            format_args!(", expiry date {}", format::local_date(expires)),
        );
    }
    push(
        &mut text,
        format_args!(
            "\ndata dir  {}\nversion   {}",
            status.home.display(),
            status.version
        ),
    );
    for warning in &status.warnings {
        push(&mut text, format_args!("\nwarning   {warning}"));
    }
    text
}
