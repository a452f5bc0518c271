//! `ourspace payments`: lists sent payments and received tips.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::{
    api::{Node, NotedPayment},
    payments::{Asset, PaymentView, Replacement, Status, TipStatus},
};
use ourspace_platform::task::block_on;
use ourspace_protocol::payment::TxHash;

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{harmless, local_date, push},
        parse,
        password::PasswordArgs,
        prompt, wallet,
    },
    failure::Failure,
};

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
Checks pending payments and new tips on chain first. Only payments made on this device and tips
are listed; for other transfers, use a block explorer.

Examples:
  ourspace payments
  ourspace payments --rpc http://127.0.0.1:8545
  ourspace payments --id 019b5a3c7e10c4f1d2a9b8e7 --tx 0x5c50…
  ourspace payments --id 019b5a3c7e10c4f1d2a9b8e7 --cancel")]
pub(crate) struct Arguments {
    /// Maximum number of payments to show
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = parse::limit)]
    limit: usize,
    /// Check through this RPC endpoint
    #[arg(long, value_name = "URL", value_parser = parse::web_url)]
    rpc: Option<String>,
    /// Payment to change with --cancel, --speed-up, --tx or --discard
    #[arg(long, requires = "change")]
    id: Option<String>,
    /// Cancel it while it is pending. This costs a fee, and fails if the payment is mined first
    #[arg(long, group = "change", requires = "id")]
    cancel: bool,
    /// Send it again with a higher fee
    #[arg(long, group = "change", requires = "id")]
    speed_up: bool,
    /// Don't ask for confirmation
    #[arg(long, short, requires = "id")]
    yes: bool,
    #[command(flatten)]
    password: PasswordArgs,
    /// Transaction with which another wallet paid it
    #[arg(long, value_name = "HASH", group = "change", requires = "id")]
    #[arg(value_parser = TxHash::pasted, help_heading = "Other wallet options")]
    tx: Option<TxHash>,
    /// Delete it if it was never sent, or note that the other wallet canceled it
    #[arg(
        long,
        group = "change",
        requires = "id",
        help_heading = "Other wallet options"
    )]
    discard: bool,
}

/// Lists them.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    match (&arguments.id, arguments.tx) {
        (Some(id), Some(hash)) => drop(block_on(node.payments().attach(id, hash, false, None))?),
        (Some(id), None) if arguments.cancel || arguments.speed_up => {
            replace(arguments, &node, id, context)?;
        }
        (Some(id), None) => node.payments().discard(id)?,
        (None, _) => {}
    }
    block_on(node.payments().sync(arguments.rpc.as_deref()))?;
    let all = node.snapshot()?.noted_payments(arguments.limit)?;
    let with_note = |one: &NotedPayment| match one.note.as_str() {
        "" => describe(&one.payment),
        note => format!("{}\n  note: {}", describe(&one.payment), harmless(note)),
    };
    let text = match all.as_slice() {
        [] => "no payments yet; send one with `ourspace pay`".to_owned(),
        all => all.iter().map(with_note).collect::<Vec<_>>().join("\n\n"),
    };
    context.output.answer(&all, text)?;
    Ok(ExitCode::SUCCESS)
}

fn replace(arguments: &Arguments, node: &Node, id: &str, context: &Context) -> Result<(), Failure> {
    let (kind, action) = match arguments.cancel {
        true => (Replacement::Cancel, "Cancel"),
        false => (Replacement::SpeedUp, "Speed up"),
    };
    let limit = node.payments().quote_replacement(id, kind)?;
    let payment = node.payments().stored(id)?;
    let question = format!(
        "{action} the payment of {} to {}, for a fee of up to {}?",
        payment.amount_text(),
        payment.recipient.account,
        Asset::native(&payment.chain).format(limit)
    );
    if !arguments.yes && !context.can_ask() {
        return Err(Failure::usage(
            "cannot ask for confirmation in non-interactive mode: add --yes",
        ));
    }
    if !arguments.yes && !prompt::yes(&question)? {
        return Err(Failure::refused(
            "nothing was changed; the payment is still pending",
        ));
    }
    let key = wallet::account_key(node.home(), &arguments.password, context)?;
    Ok(node.payments().replace(id, (kind, limit), &key).map(drop)?)
}

fn status(status: Status) -> &'static str {
    match status {
        Status::Prepared => "not sent",
        Status::AwaitingWallet => "waiting for the wallet",
        Status::Pending => "pending",
        Status::Confirmed => "confirmed",
        Status::Failed => "failed",
        Status::Replaced => "replaced",
        Status::Unconfirmed => "unconfirmed",
        Status::Invalid => "invalid",
    }
}

fn amount(view: &PaymentView) -> String {
    format!("{} {}", view.value.amount, view.value.asset)
}

/// What the sender of a tip did, for a notification.
pub(super) fn tipped(tip: &PaymentView) -> String {
    let amount = format!("{} on {}", amount(tip), tip.value.chain);
    let verb = if tip.parties.post.is_some() {
        "tipped"
    } else {
        "sent"
    };
    match tip.status {
        Status::Confirmed => format!("{verb} you {amount} (confirmed)"),
        Status::Invalid => "claimed a tip that is not valid".to_owned(),
        _ => format!("says they {verb} you {amount} (unconfirmed; `ourspace payments` checks it)"),
    }
}

/// A payment in a few lines.
pub(super) fn describe(view: &PaymentView) -> String {
    let parties = &view.parties;
    let transaction = &view.transaction;
    let (preposition, other) = match view.direction {
        "sent" => ("to", parties.to),
        _ => ("from", parties.from),
    };
    let mut text = format!(
        "{}: {} {preposition} {other}",
        status(view.status),
        amount(view)
    );
    let name = parties.name.as_ref().map(|name| name.display());
    let name = name.unwrap_or_else(|| harmless(&parties.display_name));
    if !name.is_empty() {
        push(&mut text, format_args!(" ({name})"));
    }
    let chain = &view.value.chain;
    let currency = &view.value.currency;
    push(
        &mut text,
        format_args!("\n  on {chain}, {}", local_date(&view.date)),
    );
    let unproven = parties.announcement == Some(TipStatus::Unproven);
    let unfinished = view.direction == "sent" && view.status != Status::Confirmed;
    let details = [
        transaction
            .nonce
            .filter(|_| unfinished)
            .map(|nonce| format!("nonce {nonce}")),
        transaction
            .tx_hash
            .map(|hash| format!("transaction {hash}")),
        unfinished.then(|| format!("ID {}", view.id)),
        transaction
            .fee
            .as_ref()
            .map(|fee| format!("fee {fee} {currency}")),
        parties.post.as_ref().map(|post| format!("tip for {post}")),
        unproven.then(|| "the author was not notified, because another address paid".to_owned()),
        transaction.error.as_deref().map(harmless),
    ];
    for detail in details.into_iter().flatten() {
        push(&mut text, format_args!("\n  {detail}"));
    }
    text
}
