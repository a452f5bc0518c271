//! `ourspace pay`: sends money to an account.

use std::{path::PathBuf, process::ExitCode, time::Duration};

use clap::Args;
use ourspace_node::{
    api::Node,
    payments::{Approval, PayError, PayRequest, Payment, PaymentView, Status, warning::Warning},
};
use ourspace_platform::task::block_on;
use schemars::JsonSchema;
use serde::Serialize;

use super::{Outcome, payments::describe};
use crate::{
    cli::{
        context::Context,
        format::{harmless, push},
        parse,
        password::PasswordArgs,
        prompt, qr, wallet,
    },
    failure::Failure,
};

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
Shows the recipient, the fee and the total, and asks before anything is signed. Payments are
public and cannot be undone.

If the command is interrupted, run it again: it finishes the earlier payment instead of making
a second one.

Examples:
  ourspace pay example.org 0.01
  ourspace pay 0x52908400098527886E0F7030069857D2E4169EE7 5 --token USDC --chain base
  ourspace pay example.org 1 --token USDC --chain base --post k3qxw2pl
  ourspace pay example.org 0.01 --link")]
pub(crate) struct Arguments {
    /// Address, domain, ENS name, invite link or ethereum: link
    #[arg(value_name = "WHO")]
    to: String,
    /// Amount, e.g. 0.5
    #[arg(allow_hyphen_values = true)]
    amount: String,
    /// Token symbol or contract address [default: ETH]
    #[arg(long, value_name = "SYMBOL|ADDRESS")]
    token: Option<String>,
    #[command(flatten)]
    network: NetworkArgs,
    /// Tip this post of theirs. This publishes a like that names the transaction
    #[arg(long, value_name = "ID")]
    post: Option<String>,
    /// A private note for the recipient, who is notified once the payment is confirmed
    #[arg(long, value_name = "TEXT", conflicts_with = "post")]
    note: Option<String>,
    /// Don't look for the recipient on OurSpace to notify them
    #[arg(long, conflicts_with_all = ["note", "post"])]
    no_notify: bool,
    #[command(flatten)]
    sending: SendingArgs,
    /// Send nothing; show a link and QR code for another wallet
    #[arg(long, conflicts_with = "yes", help_heading = "Other wallet options")]
    link: bool,
    /// Like --link, and save the QR code (.svg or .png)
    #[arg(
        long,
        value_name = "FILE",
        conflicts_with = "yes",
        help_heading = "Other wallet options"
    )]
    qr: Option<PathBuf>,
}

/// Selects a network.
#[derive(Debug, Args)]
pub(super) struct NetworkArgs {
    /// Network name or chain ID (see `ourspace chain`)
    #[arg(long, value_name = "NAME")]
    pub(super) chain: Option<String>,
    /// RPC endpoint to use; the network is whichever it reports
    #[arg(long, value_name = "URL", value_parser = parse::web_url)]
    pub(super) rpc: Option<String>,
}

#[derive(Debug, Args)]
struct SendingArgs {
    /// Don't ask for confirmation
    #[arg(long, short)]
    yes: bool,
    /// With --yes, pay even if the name or address is suspicious, or the fee is high
    #[arg(long, requires = "yes")]
    ignore_warnings: bool,
    /// How long to wait for the transaction to be confirmed
    #[arg(long, value_name = "SECONDS", default_value_t = 120)]
    wait: u32,
    #[command(flatten)]
    password: PasswordArgs,
}

impl Arguments {
    fn notify(&self, node: &Node, payment: &Payment) -> Result<(), Failure> {
        if !self.no_notify {
            node.payments()
                .notify_recipient(payment, self.note.as_deref().unwrap_or_default())?;
        }
        Ok(())
    }

    fn request(&self) -> PayRequest {
        PayRequest {
            to: self.to.clone(),
            amount: self.amount.clone(),
            token: self.token.clone(),
            chain: self.network.chain.clone(),
            rpc: self.network.rpc.clone(),
            post: self.post.clone(),
        }
    }
}

/// The output with `--json`.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Answer {
    #[serde(flatten)]
    payment: PaymentView,
    /// True if the same payment was already under way, so that nothing new was sent or prepared.
    resumed: bool,
    /// With `--link`: the EIP-681 request.
    #[serde(skip_serializing_if = "Option::is_none")]
    uri: Option<String>,
}

/// Quotes, confirms, sends and waits.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    if arguments.link || arguments.qr.is_some() {
        return link(arguments, &node, context);
    }
    let mut payment = block_on(node.payments().quote(&arguments.request())).map_err(explained)?;
    let resumed = payment.progress.status != Status::Prepared;
    if resumed {
        context.output.say(match payment.progress.status {
            Status::Confirmed => {
                "Nothing new was sent: an earlier run of this command made the \
                payment below. To pay a second time, run it again."
            }
            _ => "Nothing new was sent: this payment is already under way.",
        });
    } else {
        arguments.notify(&node, &payment)?;
        payment = send(&arguments.sending, &node, &payment, context)?;
    }
    if let (Some(hash), Status::Pending, false) = (
        payment.progress.tx_hash,
        payment.progress.status,
        context.json,
    ) {
        context
            .output
            .say(format!("Waiting for transaction {hash}…"));
    }
    let payment = block_on(
        node.payments()
            .await_outcome(payment, Duration::from_secs(arguments.sending.wait.into())),
    );
    let view = PaymentView::sent(node.account(), &payment);
    let status = view.status;
    let mut text = describe(&view);
    if status == Status::Pending {
        text.push_str("\nIt is not confirmed yet. Don't send it again; check, speed up or cancel it with `ourspace payments`.");
    }
    let answer = Answer {
        payment: view,
        resumed,
        uri: None,
    };
    context.output.done(&answer, &text)?;
    // Last, so that a command that is killed before its output can be repeated safely.
    if let Err(error) = node.payments().acknowledge(&payment) {
        tracing::warn!(%error, "could not mark the payment as seen");
    }
    match (status, payment.progress.error) {
        (Status::Failed | Status::Replaced, why) => Err(Failure::refused(format!(
            "the payment did not go through as sent: {}",
            why.unwrap_or_default()
        ))),
        _ => Ok(ExitCode::SUCCESS),
    }
}

fn send(
    arguments: &SendingArgs,
    node: &Node,
    payment: &Payment,
    context: &Context,
) -> Result<Payment, Failure> {
    if !node.home().keystore_path().exists() {
        return Err(Failure::refused(
            "this device doesn't have the account key: use --link to pay with another wallet",
        ));
    }
    payment.check_funds()?;
    if !context.json {
        context.output.say(summary(payment));
    }
    let accepts_warnings = match arguments.yes {
        true => arguments.ignore_warnings,
        false if !context.can_ask() => {
            return Err(Failure::usage(
                "cannot ask for confirmation in non-interactive mode: add --yes",
            ));
        }
        false if prompt::yes("Send this payment?")? => true,
        false => return Err(Failure::refused("canceled; nothing was sent")),
    };
    let key = wallet::account_key(node.home(), &arguments.password, context)?;
    let approval = Approval {
        key: &key,
        quoted_at: payment.quote.at,
        accepts_warnings,
    };
    node.payments().send(payment, approval).map_err(explained)
}

/// Stores the payment, so that its transaction can be added later.
fn link(arguments: &Arguments, node: &Node, context: &Context) -> Outcome {
    arguments.qr.as_deref().map(qr::check).transpose()?;
    let payment = block_on(node.payments().prepare(&arguments.request())).map_err(explained)?;
    arguments.notify(node, &payment)?;
    if payment.progress.status != Status::Prepared {
        node.payments().acknowledge(&payment)?;
        let earlier = describe(&PaymentView::sent(node.account(), &payment));
        return Err(Failure::refused(format!(
            "this payment was already started: {earlier}"
        )));
    }
    let uri = payment.request().to_string();
    let text = format!(
        "{}\n{}{uri}\nYour wallet may get only an address: check the asset, the amount, the blockchain and the recipient there.\nAfter paying, add it to your history: ourspace payments --id {} --tx HASH",
        summary(&payment),
        qr::show(&payment.request().qr_text(), arguments.qr.as_deref())?,
        payment.id
    );
    let answer = Answer {
        payment: PaymentView::sent(node.account(), &payment),
        resumed: false,
        uri: Some(uri),
    };
    context.output.answer(&answer, text)?;
    Ok(ExitCode::SUCCESS)
}

/// What the user confirms.
fn summary(payment: &Payment) -> String {
    let recipient = &payment.recipient;
    let mut text = String::new();
    let unverified = |warning: &Warning| matches!(warning, Warning::UnverifiedName { .. });
    let name =
        recipient
            .name
            .as_ref()
            .map(|name| match payment.quote.warnings.iter().any(unverified) {
                true => format!("({}, not verified)", name.display()),
                false => format!("@{}", name.display()),
            });
    let called = format!(
        "{} {}",
        harmless(&recipient.display_name),
        name.unwrap_or_default()
    );
    let post = payment
        .tip
        .as_ref()
        .map(|tip| format!("post {}, announced publicly", tip.post));
    for (label, value) in [
        ("To", called.trim().replace(['\n', '\t'], " ")),
        ("Address", recipient.account.to_string()),
        ("Amount", payment.amount_text()),
        (
            "Token",
            payment
                .asset
                .token
                .map(|token| token.to_string())
                .unwrap_or_default(),
        ),
        ("Chain", payment.chain.name.clone()),
        ("Tip for", post.unwrap_or_default()),
        ("Fee", format!("up to {}", payment.fee_text())),
        ("Total", format!("up to {}", payment.total_text())),
    ] {
        if !value.is_empty() {
            push(&mut text, format_args!("{label:<9}{value}\n"));
        }
    }
    for warning in &payment.quote.warnings {
        push(&mut text, format_args!("warning: {warning}\n"));
    }
    text.trim_end().to_owned()
}

fn explained(error: PayError) -> Failure {
    match error {
        PayError::Amount(_) | PayError::Recipient(_) => Failure::usage(error.to_string()),
        PayError::Unaccepted(_) => {
            Failure::refused(format!("{error}; to pay anyway, add --ignore-warnings"))
        }
        PayError::Post(error) => error.into(),
        error => error.into(),
    }
}
