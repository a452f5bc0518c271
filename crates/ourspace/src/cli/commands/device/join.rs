//! `ourspace device join`: links this machine to an existing account as a device.

use std::{
    io::{self, IsTerminal as _},
    path::PathBuf,
    process::ExitCode,
};

use clap::Args;
use ourspace_media::Qr;
use ourspace_node::{
    Home,
    account::{self, InitError, Place, devices},
};
use ourspace_protocol::{account::Account, time::rfc3339};
use ourspace_wallet::{fingerprint::fingerprint, join::Request};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    super::{Outcome, init},
    address,
};
use crate::{
    cli::{context::Context, prompt, qr},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace --home new-device device join
  ourspace device join --account 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266 --qr code.png
  ourspace device join --answer ourspace-grant:AbCd…

Run this without --answer to get a link code. Pass that to `ourspace device add` on your
existing device, then enter its confirmation code here with --answer. Confirmation codes
from `ourspace device renew` are entered the same way.")]
pub(super) struct Arguments {
    /// Confirmation code from your existing device (`-` for standard input)
    #[arg(long, value_name = "CODE")]
    answer: Option<String>,
    /// Only accept a confirmation code from this account
    #[arg(long, value_name = "ADDRESS")]
    account: Option<String>,
    /// Save the link code as a QR code (.svg or .png)
    #[arg(long, value_name = "FILE", conflicts_with = "answer")]
    qr: Option<PathBuf>,
    /// Send nothing outside Tor from this data directory, ever
    #[arg(long, conflicts_with = "answer")]
    tor_only: bool,
}

/// `spec/schemas/device-join.json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Answer {
    /// This computer's device key.
    device: Account,
    /// Six verification words derived from the device's address. Compare them on both devices.
    fingerprint: String,
    /// The link code to pass to `device add` on the first device; null once confirmed.
    code: Option<String>,
    /// Whether this device is now linked to the account.
    complete: bool,
    /// The account; null until confirmed.
    account: Option<Account>,
    /// When the device authorization expires; null until confirmed.
    #[schemars(extend("format" = "date-time"))]
    expires: Option<String>,
}

/// Shows the link code, or accepts a confirmation code.
pub(super) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let expected = arguments.account.as_deref().map(address).transpose()?;
    if let Some(text) = &arguments.answer {
        let answer = match text.as_str() {
            "-" => prompt::piped("a confirmation code")?.to_string(),
            text => text.to_owned(),
        };
        return take(&waiting(context)?, &answer, expected, context);
    }
    if let Some(path) = &arguments.qr {
        qr::check(path)?;
    }
    let home = init::begin(context, arguments.tor_only)?;
    let request = devices::ask_to_join(&home)?;
    let code = request.encode();
    // The code is case-insensitive, and uppercase allows QR's denser alphanumeric mode.
    let qr = Qr::of(&code.to_ascii_uppercase())?;
    if let Some(path) = &arguments.qr {
        qr::write(&qr, path)?;
    }
    show(&request, &qr, context)?;
    if !context.can_ask() {
        return Ok(ExitCode::SUCCESS);
    }
    let typed =
        prompt::line("Paste the confirmation code (Enter to finish later with --answer): ")?;
    match typed.is_empty() {
        true => Ok(ExitCode::SUCCESS),
        false => take(&home, &typed, expected, context),
    }
}

/// Opens a data directory that awaits a confirmation code. If it already has an account, the code
/// renews its grant.
fn waiting(context: &Context) -> Result<Home, Failure> {
    match account::place(&context.home) {
        Ok(Place::Free) => Err(Failure::refused(format!(
            "{} is not waiting for a confirmation code: run `ourspace device join` first to get \
             a link code",
            context.home.display()
        ))),
        Ok(Place::Begun) => Ok(account::begin(&context.home)?),
        Err(InitError::Exists { .. }) => context.open(),
        Err(error) => Err(error.into()),
    }
}

fn show(request: &Request, qr: &Qr, context: &Context) -> Result<(), Failure> {
    let device = request.device();
    let code = request.encode();
    let mut text = String::new();
    if io::stdout().is_terminal() {
        text.push_str(&qr.terminal());
    }
    text.push_str(&code);
    let value = Answer {
        device,
        fingerprint: fingerprint(&device),
        code: Some(code),
        complete: false,
        account: None,
        expires: None,
    };
    context.output.answer(&value, text)?;
    context.output.say(format!(
        "On your existing device, run: ourspace device add LINK_CODE\n\
         Check that it shows these verification words: {}\n\
         Then run here: ourspace device join --answer CONFIRMATION_CODE",
        fingerprint(&device)
    ));
    Ok(())
}

fn take(home: &Home, answer: &str, expected: Option<Account>, context: &Context) -> Outcome {
    let joined = devices::join(home, answer, expected, context.signing_time()?)?;
    let grant = &joined.grant.get().grant;
    let value = Answer {
        device: grant.device,
        fingerprint: fingerprint(&grant.device),
        code: None,
        complete: true,
        account: Some(grant.account),
        expires: Some(rfc3339(grant.expires_at)),
    };
    let text = format!(
        "account      {}\nfingerprint  {}\ndevice       {}\nauthorized   until {}",
        grant.account,
        fingerprint(&grant.account),
        grant.device,
        rfc3339(grant.expires_at)
    );
    context.output.done(&value, &text)?;
    if joined.new {
        context.output.say(
            "Start the node (`ourspace`) to sync your existing posts. Anything you post here is \
             added to them; nothing is replaced.",
        );
    }
    if joined.new && home.is_tor_only()? {
        context.output.say(
            "This device is Tor-only, like the other. To connect the two, run `ourspace follow \
             LINK` here, with the other device's invite link.",
        );
    }
    Ok(ExitCode::SUCCESS)
}
