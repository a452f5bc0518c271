//! `ourspace device add` and `renew`: authorize a device with a grant signed by the wallet.

use std::{
    io::{self, IsTerminal as _},
    path::PathBuf,
    process::ExitCode,
};

use anyhow::Context as _;
use clap::Args;
use ourspace_media::Qr;
use ourspace_node::{Home, account::devices, identity::Identity};
use ourspace_platform::task::block_on;
use ourspace_protocol::{account::Account, grant::Grant, time::rfc3339};
use ourspace_wallet::{fingerprint::fingerprint, join::Request as JoinRequest};
use schemars::JsonSchema;
use serde::Serialize;

use super::{super::Outcome, address};
use crate::{
    cli::{
        context::Context,
        prompt, qr,
        wallet::{Request, Wallet, WalletArgs, elsewhere},
    },
    failure::Failure,
};

#[derive(Debug, Default, Args)]
#[command(after_help = "Examples:
  ourspace device add ourspace-join:AbCd…
  ourspace device add ourspace-join:AbCd… --qr confirmation.png
  ourspace device add ourspace-join:AbCd… --yes --password-file password.txt --json

Check that both devices show the same six verification words. This command then prints a
confirmation code. Enter it on the new device with `ourspace device join --answer CODE`.")]
pub(super) struct AddArguments {
    /// Link code shown on the new device, or the address from `device link --status`
    code: String,
    #[command(flatten)]
    wallet: WalletArgs,
    /// Don't ask you to compare the verification words
    #[arg(long)]
    yes: bool,
    /// Save the confirmation code as a QR code (.svg or .png)
    #[arg(long, value_name = "FILE")]
    qr: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace device renew
  ourspace device renew 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266

Renewing another device prints a confirmation code. Enter it on that device with
`ourspace device join --answer CODE`.")]
pub(super) struct RenewArguments {
    /// Address or link code of the device to renew [default: this device]
    device: Option<String>,
    #[command(flatten)]
    wallet: WalletArgs,
    /// Save the confirmation code as a QR code (.svg or .png)
    #[arg(long, value_name = "FILE")]
    qr: Option<PathBuf>,
}

/// `spec/schemas/device-add.json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Answer {
    /// The device's address.
    device: Account,
    /// Six verification words derived from the device's address. Compare them on both devices.
    fingerprint: String,
    /// Whether the wallet has signed.
    complete: bool,
    /// When the authorization expires.
    #[schemars(extend("format" = "date-time"))]
    expires: String,
    /// The confirmation code to pass to `device join --answer` on the other device; null for this
    /// device, and until the wallet has signed.
    answer: Option<String>,
    /// The request for the external wallet to sign; null once signed.
    request: Option<Request>,
}

impl AddArguments {
    pub(super) fn of(phone: Account) -> Self {
        Self {
            code: phone.to_string(),
            ..Self::default()
        }
    }
}

/// Authorizes a new device.
pub(super) fn add(arguments: &AddArguments, context: &Context) -> Outcome {
    let (device, delivery) = match arguments.code.parse() {
        Ok(phone) if context.read_only_node()?.phone_link().is_for(phone)? => {
            (phone, Delivery::Mirror)
        }
        _ => (
            JoinRequest::decode(&arguments.code)?.device(),
            Delivery::ByHand,
        ),
    };
    if let Some(path) = &arguments.qr {
        qr::check(path)?;
    }
    let home = context.open()?;
    if !arguments.yes && !arguments.wallet.signed() {
        if !context.can_ask() {
            return Err(Failure::usage(format!(
                "check that the new device shows the verification words \"{}\", then add --yes",
                fingerprint(&device)
            )));
        }
        context.output.say(format!(
            "Verification words: {}\n\
             If the new device shows different words, the link code is from another device.",
            fingerprint(&device)
        ));
        if !prompt::yes("Do the words match?")? {
            return Err(Failure::refused("canceled; the device was not authorized"));
        }
    }
    let granting = Granting {
        home: &home,
        context,
        wallet: &arguments.wallet,
        qr: arguments.qr.as_ref(),
        delivery,
    };
    granting.run(device, false, "device add CODE")
}

/// Renews a device's grant.
pub(super) fn renew(arguments: &RenewArguments, context: &Context) -> Outcome {
    if let Some(path) = &arguments.qr {
        qr::check(path)?;
    }
    super::super::doctor::check_clock(context)?;
    let home = context.open()?;
    let device = match &arguments.device {
        None => Identity::load(&home)?.device.address(),
        Some(text) if text.starts_with("0x") => address(text)?,
        Some(text) => JoinRequest::decode(text)?.device(),
    };
    let granting = Granting {
        home: &home,
        context,
        wallet: &arguments.wallet,
        qr: arguments.qr.as_ref(),
        delivery: Delivery::ByHand,
    };
    granting.run(device, true, &format!("device renew {device}"))
}

/// How another device gets its grant.
#[derive(PartialEq)]
enum Delivery {
    ByHand,
    Mirror,
}

struct Granting<'g> {
    delivery: Delivery,
    home: &'g Home,
    context: &'g Context,
    wallet: &'g WalletArgs,
    qr: Option<&'g PathBuf>,
}

impl Granting<'_> {
    fn run(&self, device: Account, known: bool, command: &str) -> Outcome {
        if self.wallet.signed() {
            devices::waits(self.home, device)?;
        }
        let now = self.context.signing_time()?;
        // Validate before prompting for the password.
        devices::propose(self.home, device, known, now)?;
        let wallet = self.wallet.open(self.home, self.context)?;
        let draft = devices::draft(self.home, device, known, now)?;
        match wallet.consent() {
            Some(consent) => {
                let grant = devices::grant(self.home, draft, consent)?;
                self.done(
                    &grant.get().grant,
                    devices::confirmation_code(self.home, grant.get())?,
                )
            }
            None => self.wait(&draft, command),
        }
    }

    fn done(&self, grant: &Grant, answer: String) -> Outcome {
        let this = Identity::load(self.home)?.device.address() == grant.device;
        let mut text = format!(
            "device       {}\nauthorized   until {}",
            grant.device,
            rfc3339(grant.expires_at)
        );
        if self.delivery == Delivery::Mirror {
            block_on(self.context.read_only_node()?.phone_link().sync()).context("the phone is authorized, but does not know it yet; run `ourspace device link --status` to try again")?;
            text.push_str(
                "\n\nKeep the node running and the phone open until your messages appear there.",
            );
        } else if !this {
            if let Some(path) = self.qr {
                qr::write(&Qr::of(&answer)?, path)?;
            }
            text.push_str("\n\nEnter this confirmation code on that device (it is not secret):\n");
            if io::stdout().is_terminal() {
                text.push_str(&Qr::of(&answer)?.terminal());
            }
            text.push_str(&answer);
        }
        let value = Answer {
            device: grant.device,
            fingerprint: fingerprint(&grant.device),
            complete: true,
            expires: rfc3339(grant.expires_at),
            answer: (!this).then_some(answer),
            request: None,
        };
        self.context.output.done(&value, &text)?;
        Ok(ExitCode::SUCCESS)
    }

    /// Prints the signing request and, on a terminal, waits for the signature.
    fn wait(&self, grant: &Grant, command: &str) -> Outcome {
        let value = Answer {
            device: grant.device,
            fingerprint: fingerprint(&grant.device),
            complete: false,
            expires: rfc3339(grant.expires_at),
            answer: None,
            request: Some(Request::of(grant)),
        };
        let output = &self.context.output;
        output.answer(&value, self.wallet.request(grant)?)?;
        if let Some(hint) = elsewhere(self.home, command)? {
            output.say(hint);
        }
        output.say(format!(
            "Sign this with {} ({}), then run: ourspace {command} --signature 0x…",
            grant.account,
            self.wallet.method(),
        ));
        if !self.context.can_ask() {
            return Ok(ExitCode::SUCCESS);
        }
        let typed = prompt::line("Or paste the signature here (Enter to finish later): ")?;
        if typed.is_empty() {
            return Ok(ExitCode::SUCCESS);
        }
        let signed = Wallet::Signed(vec![typed.to_string()]);
        let consent = signed
            .consent()
            .ok_or_else(|| Failure::usage("no signature"))?;
        let grant = devices::grant(self.home, grant.clone(), consent)?;
        self.done(
            &grant.get().grant,
            devices::confirmation_code(self.home, grant.get())?,
        )
    }
}
