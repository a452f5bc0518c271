//! `ourspace chain`: lists and edits the networks for payments.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::payments::chains::{Chain, ChainEdit, ChainView};
use ourspace_platform::task::block_on;
use ourspace_protocol::account::Account;

use super::Outcome;
use crate::cli::{context::Context, format::push, parse};

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
With no subcommand, lists the networks. The first one is the default.

Examples:
  ourspace chain
  ourspace chain set base --default
  ourspace chain set ethereum --rpc http://127.0.0.1:8545
  ourspace chain set ethereum --add-token 0x6B175474E89094C44Da98b954EedeAC495271d0F")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Change a network, or add one with --rpc
    Set(Set),
    /// Remove a network
    #[command(after_help = "Examples:\n  ourspace chain remove optimism")]
    Remove {
        /// Network name or chain ID
        name: String,
    },
    /// Restore the built-in networks, and remove all others
    #[command(after_help = "Examples:\n  ourspace chain reset")]
    Reset,
}

#[derive(Debug, Args)]
#[command(after_help = "\
An RPC URL that contains an API key is better entered in the web app, because other programs can
read command arguments.

Examples:
  ourspace chain set Gnosis --rpc https://rpc.example.org --currency xDAI")]
struct Set {
    /// Network name or chain ID
    name: String,
    /// RPC endpoint
    #[arg(long, value_name = "URL", value_parser = parse::web_url)]
    rpc: Option<String>,
    /// Symbol of the native currency [default: ETH]
    #[arg(long, value_name = "SYMBOL")]
    currency: Option<String>,
    /// Add the ERC-20 token with this contract address
    #[arg(long, value_name = "ADDRESS", value_parser = parse::account)]
    add_token: Option<Account>,
    /// Remove a token
    #[arg(long, value_name = "SYMBOL")]
    remove_token: Option<String>,
    /// Resolve ENS names with this registry on this network, instead of on Ethereum
    #[arg(long, value_name = "ADDRESS", value_parser = parse::account)]
    ens_registry: Option<Account>,
    /// Undo --ens-registry
    #[arg(long, conflicts_with = "ens_registry")]
    no_ens_registry: bool,
    /// Make it the default network
    #[arg(long)]
    default: bool,
}

/// Makes the change, and lists the networks.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    match &arguments.action {
        Some(Action::Set(set)) => {
            let edit = ChainEdit {
                rpc: set.rpc.clone(),
                currency: set.currency.clone(),
                add_token: set.add_token,
                remove_token: set.remove_token.clone(),
                ens_registry: set
                    .ens_registry
                    .map(Some)
                    .or(set.no_ens_registry.then_some(None)),
                default: set.default,
            };
            block_on(node.payments().edit_chain(&set.name, &edit))?;
        }
        Some(Action::Remove { name }) => node.payments().remove_chain(name)?,
        Some(Action::Reset) => node.payments().reset_chains()?,
        None => {}
    }
    let chains: Vec<ChainView> = node.snapshot()?.chains()?.iter().map(Chain::view).collect();
    let lines: Vec<String> = chains.iter().map(describe).collect();
    context.output.done(&chains, &lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

fn describe(chain: &ChainView) -> String {
    let ChainView {
        name,
        chain_id,
        rpc_host,
        currency,
        ..
    } = chain;
    let mut text = format!("{name} (chain {chain_id}, {currency}) through {rpc_host}");
    for token in &chain.tokens {
        push(
            &mut text,
            format_args!("\n  {} {}", token.symbol, token.address),
        );
    }
    if let Some(registry) = chain.ens_registry {
        push(&mut text, format_args!("\n  ENS registry {registry}"));
    }
    text
}
