//! `ourspace resolve`: looks up an account's latest record.

use std::process::ExitCode;

use clap::Args;
use ourspace_daemon::{
    control::{Client, Request},
    resolve::{Resolution, TemporaryNode},
    status::{LookupStepView, RecordView},
    tor::CommandEgress,
};
use ourspace_node::sync::addresses::{FeedAddress, addresses};
use ourspace_protocol::account::Account;
use ourspace_web::Explain;
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{self, push},
        parse,
        person::Person,
    },
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace resolve 0x52908400098527886E0F7030069857D2E4169EE7
  ourspace resolve 0x52908400098527886E0F7030069857D2E4169EE7 --trace

Uses your running node, or starts a temporary one for the lookup.")]
pub(crate) struct Arguments {
    /// Account to look up
    #[arg(value_name = "ADDRESS|NAME", value_parser = parse::who)]
    account: Person,
    /// Website that may host their feed (repeatable)
    #[arg(long = "at", value_name = "URL", value_parser = parse::web_url)]
    locations: Vec<String>,
    /// Connect to this peer if your node isn't running (repeatable)
    #[arg(long = "peer", value_name = "MULTIADDR", value_parser = parse::peer)]
    peers: Vec<String>,
    /// Only search this computer if your node isn't running
    #[arg(long)]
    local: bool,
    /// Show each step of the lookup
    #[arg(long)]
    trace: bool,
}

/// The JSON output.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Answer {
    #[serde(flatten)]
    record: RecordView,
    addresses: Vec<FeedAddress>,
    /// The source that returned it first.
    source: String,
    /// Time until it was found, in milliseconds.
    elapsed_ms: f64,
    /// Each step, with --trace.
    trace: Vec<LookupStepView>,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let account = context.account_of(&arguments.account)?;
    if context.read_only_node()?.snapshot()?.is_blocked(account)? {
        return Err(Failure::refused(format!(
            "{account} is blocked; run `ourspace purge {account} --undo` to unblock it"
        )));
    }
    let mut steps: Vec<LookupStepView> = Vec::new();
    let mut take = |step: LookupStepView| {
        if arguments.trace && !context.json {
            context.output.say(line(&step));
        }
        steps.push(step);
    };
    match Client::connect(&context.home)? {
        Some(mut node) => {
            let request = Request::Resolve {
                account,
                locations: arguments.locations.clone(),
            };
            node.ask::<Failure>(&request, |part| {
                take(serde_json::from_value(part)?);
                Ok(())
            })?;
        }
        None => visit(arguments, account, context, &mut take)?,
    }
    // Each record found is newer than, or concurrent with, the earlier ones.
    let newest = steps
        .iter()
        .filter_map(|step| Some((step.record.as_ref()?, step)));
    let newest = newest.max_by_key(|(record, _)| record.timestamp);
    let Some((record, step)) = newest else {
        let tor = |why: &&str| why.contains("Tor") || why.contains("onion");
        if let Some(why) = steps
            .iter()
            .filter_map(|step| step.why.as_deref())
            .find(tor)
        {
            let why = format::harmless(why);
            return Err(Failure::refused(format!("could not find {account}: {why}")));
        }
        return Err(Failure::refused(format!(
            "could not find {account}; the account may be new, or its node and its followers \
             may be offline: try again later"
        )));
    };
    let answer = Answer {
        record: record.clone(),
        addresses: addresses(record.root.parse()?, &record.locations),
        source: step.source.clone(),
        elapsed_ms: step.elapsed_ms,
        trace: steps.clone(),
    };
    context.output.answer(&answer, describe(&answer))?;
    Ok(ExitCode::SUCCESS)
}

/// Runs the lookup on a temporary node, for when none is running.
fn visit(
    arguments: &Arguments,
    account: Account,
    context: &Context,
    take: &mut dyn FnMut(LookupStepView),
) -> Result<(), Failure> {
    let home = context.open_reader()?;
    let ways = CommandEgress::new(&context.home, &context.program, arguments.local, None)?;
    let tor = ways.egress.tor.status();
    if ways.egress.tor_only && !tor.is_ready() {
        return Err(Failure::refused(Explain::english().tor_status(&tor)));
    }
    ways.runtime.block_on(async {
        let visitor = TemporaryNode::enter(&context.home, &arguments.peers, &ways.egress).await?;
        let wanted = (account, arguments.locations.clone());
        let mut looking = Resolution::begin(&home, &visitor.ways, wanted)?;
        while let Some(step) = looking.next().await {
            take(step);
        }
        visitor.leave().await;
        Ok(())
    })
}

fn line(step: &LookupStepView) -> String {
    let mut text = format!(
        "{:9.1} ms  {:6} {}",
        step.elapsed_ms, step.source, step.step
    );
    if let Some(record) = &step.record {
        push(
            &mut text,
            format_args!("  {} {}", record.timestamp, record.root),
        );
    }
    if let Some(from) = &step.from {
        push(&mut text, format_args!("  from {}", format::harmless(from)));
    }
    if let Some(why) = &step.why {
        push(&mut text, format_args!("  {}", format::harmless(why)));
    }
    text
}

fn describe(answer: &Answer) -> String {
    let record = &answer.record;
    let mut text = format!(
        "account    {}\nroot       {}\nsigned     {}\nsigner     {}\nfound by   {} in {:.1} ms",
        record.account,
        record.root,
        format::local_date(&ourspace_protocol::time::rfc3339(record.timestamp)),
        record.signer,
        answer.source,
        answer.elapsed_ms
    );
    for FeedAddress { transport, address } in &answer.addresses {
        push(
            &mut text,
            format_args!("\n{:10} {}", transport.name(), format::harmless(address)),
        );
    }
    let is_shown = |location: &&String| answer.addresses.iter().any(|it| it.address == **location);
    for location in record.locations.iter().filter(|it| !is_shown(it)) {
        push(
            &mut text,
            format_args!("\nlocation   {}", format::harmless(location)),
        );
    }
    text
}
