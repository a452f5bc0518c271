//! `ourspace whoami`: shows the user's account address and device.

use std::{
    io::{self, IsTerminal as _},
    path::PathBuf,
    process::ExitCode,
};

use clap::Args;
use ourspace_daemon::{control, invite_link};
use ourspace_media::Qr;
use ourspace_node::{
    account::{
        self, WalletPlace, Whoami,
        devices::{self, DeviceState},
    },
    identity::recover,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::{
    cli::{context::Context, format::push, output_file, qr},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
While your node is running, the invite link includes up to four of its network addresses, so
others can connect to it directly with `ourspace follow LINK`.

Examples:
  ourspace whoami
  ourspace whoami --link-qr link.svg
  ourspace whoami --qr card.svg
  ourspace whoami --statement succession.cbor
  ourspace whoami --json")]
pub(crate) struct Arguments {
    /// Save your address as a QR code (.svg or .png)
    #[arg(long, value_name = "FILE")]
    qr: Option<PathBuf>,
    /// Save your invite link as a QR code (.svg or .png)
    #[arg(long, value_name = "FILE")]
    link_qr: Option<PathBuf>,
    /// Save the succession statement created by `ourspace recover`
    #[arg(long, value_name = "FILE")]
    statement: Option<PathBuf>,
}

/// The JSON output.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Answer {
    #[serde(flatten)]
    whoami: Whoami,
    /// The invite link: the account address and peers to connect to (spec 8.6). It lists no peers
    /// if the node is not running.
    #[schemars(pattern("^ourspace:0x[0-9A-Fa-f]{40}"))]
    link: String,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let home = context.open_reader()?;
    let whoami = account::whoami(&home, context.now()?)?;
    if let Some(path) = &arguments.statement {
        let statement = recover::kept(&home)?.ok_or_else(|| {
            Failure::refused(
                "this account has no succession statement, because it was not created with \
                 `ourspace recover`",
            )
        })?;
        output_file::write_new(path, &statement.to_bytes())?;
    }
    // EIP-681, which every wallet can scan. The chain ID 1 has no significance here.
    let qr = Qr::of(&format!("ethereum:{}@1", whoami.account))?;
    if let Some(path) = &arguments.qr {
        qr::write(&qr, path)?;
    }
    let network = control::network(&context.home)?;
    let link = invite_link::of(whoami.account, &network).to_string();
    if let Some(path) = &arguments.link_qr {
        qr::write(&Qr::of(&link)?, path)?;
    }
    let mut text = String::new();
    if io::stdout().is_terminal() {
        text.push_str(&qr.terminal());
    }
    let devices = devices::list(&home, context.now()?)?;
    let this = devices.iter().find(|device| device.this);
    text.push_str(&describe(&whoami, this.map(|device| device.state)));
    push(&mut text, format_args!("\ninvite link  {link}"));
    context.output.answer(&Answer { whoami, link }, text)?;
    if let Some(path) = &arguments.link_qr {
        let message = format!("saved the invite link QR code to {}", path.display());
        context.output.say(message);
    }
    if let Some(path) = &arguments.qr {
        let message = format!("saved the address QR code to {}", path.display());
        context.output.say(message);
    }
    if let Some(path) = &arguments.statement {
        let message = format!("saved the succession statement to {}", path.display());
        context.output.say(message);
    }
    Ok(ExitCode::SUCCESS)
}

/// Formats the text output.
fn describe(whoami: &Whoami, state: Option<DeviceState>) -> String {
    let mut text = format!(
        "account      {}\nfingerprint  {}\ndevice       {}\n",
        whoami.account, whoami.fingerprint, whoami.device
    );
    let wallet = match whoami.wallet {
        WalletPlace::Here => "on this computer, encrypted with your password",
        WalletPlace::Elsewhere => "external",
    };
    let expires = &whoami.grant.expires;
    let authorized = match state {
        Some(DeviceState::Revoked) => "no: this device was revoked".to_owned(),
        Some(DeviceState::Expired) => format!("no: expired {expires}"),
        Some(DeviceState::Valid) | None => format!("until {expires}"),
    };
    push(
        &mut text,
        format_args!("wallet       {wallet}\nauthorized   {authorized}"),
    );
    text
}
