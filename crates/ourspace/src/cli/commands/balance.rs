//! `ourspace balance`: shows the account's balances and its receive code.

use std::{path::PathBuf, process::ExitCode};

use clap::Args;

use super::{Outcome, pay::NetworkArgs};
use crate::{
    cli::{context::Context, format::push, qr},
    failure::Failure,
};
use ourspace_platform::task::block_on;

const PHRASES_FIRST: &str =
    "before you receive money, write down your recovery phrase: run `ourspace phrases`";

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
Asks the RPC endpoint of each network, which learns your address and IP address.

Examples:
  ourspace balance
  ourspace balance --chain base
  ourspace balance --qr receive.png")]
pub(crate) struct Arguments {
    #[command(flatten)]
    network: NetworkArgs,
    /// Save the QR code for receiving money (.svg or .png)
    #[arg(long, value_name = "FILE")]
    qr: Option<PathBuf>,
}

/// Shows them. It fails only if no network answers.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let NetworkArgs { chain, rpc } = &arguments.network;
    let is_pending = node.phrases().are_pending()?;
    if let Some(path) = &arguments.qr {
        if is_pending {
            return Err(Failure::refused(PHRASES_FIRST));
        }
        qr::show(&node.payments().receive_uri(), Some(path))?;
    }
    let wallet = block_on(node.payments().wallet(chain.as_deref(), rpc.as_deref()))?;
    let mut text = String::new();
    for one in &wallet.chains {
        let held = one
            .balances
            .iter()
            .map(|held| format!("{} {}", held.amount, held.asset));
        let parts: Vec<String> = held.chain(one.error.clone()).collect();
        push(
            &mut text,
            format_args!("{:<12} {}\n", one.chain, parts.join(", ")),
        );
    }
    if wallet.chains.iter().all(|one| one.balances.is_empty()) {
        return Err(Failure::refused(format!(
            "no blockchain answered:\n{text}To use another endpoint, run `ourspace chain set NAME --rpc URL`."
        )));
    }
    match is_pending {
        true => text.push_str(PHRASES_FIRST),
        false => push(&mut text, format_args!("Receive at {}", wallet.account)),
    }
    context.output.answer(&wallet, text)?;
    Ok(ExitCode::SUCCESS)
}
