//! `ourspace device revoke`: revokes a device by having the wallet end its epoch.

use std::{fmt::Write as _, process::ExitCode};

use clap::Args;
use ourspace_node::{
    Home,
    account::devices::{self, Keep, Revocation},
    api::Intent,
};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_wallet::join;
use schemars::JsonSchema;
use serde::Serialize;

use super::{super::Outcome, address};
use crate::{
    cli::{
        context::Context,
        gate::Anyway,
        wallet::{Request, WalletArgs, elsewhere},
    },
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace device revoke 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266
  ourspace device revoke 0xf39F… --signature 0x… --signature 0x…   (external wallet)

This prints a new confirmation code for each of your other devices. Enter it on that
device with `ourspace device join --answer CODE`.")]
pub(super) struct Arguments {
    /// Address of the device to revoke
    device: String,
    /// Use this device's copy of your feed, even if newer posts may exist elsewhere
    #[arg(long)]
    as_here: bool,
    #[command(flatten)]
    wallet: WalletArgs,
}

/// A remaining device and its new confirmation code.
#[derive(Serialize, JsonSchema)]
struct Staying {
    /// The device's address.
    device: Account,
    /// The confirmation code to pass to `device join --answer` on that device.
    answer: String,
}

/// `spec/schemas/device-revoke.json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Answer {
    /// The device being revoked.
    device: Account,
    /// Whether the wallet has signed, and the device is revoked.
    complete: bool,
    /// The account's next epoch.
    epoch: u64,
    /// Root of the feed version that is retained.
    #[schemars(with = "ourspace_protocol::dag::Cid")]
    root: String,
    /// When the revocation was signed (Unix milliseconds).
    timestamp: Millis,
    /// The other remaining devices, with their codes for `device join --answer`.
    staying: Vec<Staying>,
    /// The requests for the external wallet to sign: the revocation, then an authorization for each
    /// remaining device, starting with this one.
    requests: Vec<Request>,
}

const LIMITS: &str = "\
Once a node receives this revocation, it rejects anything new signed by that device, even
if backdated. Until then, it may still accept it. Everything in your feed now is preserved;
posts that existed only on the revoked device are lost.";

/// Revokes a device.
pub(super) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let device = address(&arguments.device)?;
    // A wallet's signatures are for the feed as it was when they were requested.
    if !arguments.as_here && !arguments.wallet.has_signatures() {
        drop(context.gated_node(Intent::Revoke(device), Anyway::default())?);
    }
    let home = context.open()?;
    let now = context.signing_time()?;
    let keep = match arguments.as_here {
        true => Keep::AsHere,
        false => Keep::Newest,
    };
    devices::may_revoke(&home, (device, keep), now)?;
    let wallet = arguments.wallet.open(&home, context)?;
    let revocation = devices::draft_revocation(&home, (device, keep), now)?;
    match wallet.consent() {
        None => ask(arguments, &home, &revocation, context),
        Some(consent) => {
            let grants = devices::revoke(&home, &revocation, consent, now)?;
            let others = grants.iter().skip(1).map(|grant| Staying {
                device: grant.get().grant.device,
                answer: join::encode_answer(grant.get()),
            });
            done(&revocation, others.collect(), context)
        }
    }
}

fn answer(revocation: &Revocation) -> Answer {
    Answer {
        device: revocation.device,
        complete: false,
        epoch: revocation.record.epoch,
        root: revocation.record.root.to_string(),
        timestamp: revocation.record.timestamp,
        staying: Vec::new(),
        requests: Vec::new(),
    }
}

/// Prints the signing requests.
fn ask(arguments: &Arguments, home: &Home, revocation: &Revocation, context: &Context) -> Outcome {
    let mut texts = vec![arguments.wallet.request(&revocation.record)?];
    let mut requests = vec![Request::of(&revocation.record)];
    for grant in &revocation.grants {
        texts.push(arguments.wallet.request(grant)?);
        requests.push(Request::of(grant));
    }
    let value = Answer {
        requests,
        ..answer(revocation)
    };
    context.output.answer(&value, texts.join("\n\n"))?;
    let again = match arguments.as_here {
        true => format!("device revoke --as-here {}", revocation.device),
        false => format!("device revoke {}", revocation.device),
    };
    if let Some(hint) = elsewhere(home, &again)? {
        context.output.say(hint);
    }
    context.output.say(format!(
        "Sign all {} requests with {} ({}): the revocation, then an authorization for each \
         remaining device, starting with this one. Then run: ourspace {again} --signature 0x… \
         --signature 0x…",
        texts.len(),
        revocation.record.account,
        arguments.wallet.method(),
    ));
    Ok(ExitCode::SUCCESS)
}

fn done(
    revocation: &Revocation,
    staying: Vec<Staying>,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let mut text = format!("revoked  {}\n\n{LIMITS}", revocation.device);
    if !staying.is_empty() {
        text.push_str(
            "\n\nEnter each confirmation code on its device (device join --answer CODE):",
        );
    }
    // Writing to a `String` cannot fail.
    for other in &staying {
        write!(text, "\n{}\n{}", other.device, other.answer).unwrap_or(());
    }
    for grant in revocation.grants.iter().skip(1) {
        if !staying.iter().any(|other| other.device == grant.device) {
            write!(
                text,
                "\nStill needs authorization: ourspace device renew {}",
                grant.device
            )
            .unwrap_or(());
        }
    }
    let value = Answer {
        complete: true,
        staying,
        ..answer(revocation)
    };
    context.output.done(&value, &text)?;
    Ok(ExitCode::SUCCESS)
}
