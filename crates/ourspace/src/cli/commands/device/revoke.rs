//! `ourspace device revoke`: revokes a device by having the wallet end its epoch.

use std::{fmt::Write as _, process::ExitCode};

use clap::Args;
use ourspace_node::{
    Home,
    account::devices::{self, Revocation},
    api::{HeldItem, Intent, Sent},
};
use ourspace_protocol::{account::Account, time::Millis};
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

The revocation keeps what the device has given to your mirror, other devices or followers. It waits
until one of them answers. Your other devices carry on once they have synced.")]
pub(super) struct Arguments {
    /// Address of the device to revoke
    device: String,
    /// Do not wait: keep only the posts that this device has, even if newer ones may exist elsewhere
    #[arg(long, visible_alias = "anyway")]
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
    /// Root of the feed when the wallet signed. What arrived while the revocation waited is retained too.
    #[schemars(with = "ourspace_protocol::dag::Cid")]
    root: String,
    /// When the revocation was signed (Unix milliseconds).
    timestamp: Millis,
    /// The other remaining devices. Each finds its new grant in the feed, or takes it from `device join --answer`.
    staying: Vec<Staying>,
    /// The requests for the external wallet to sign: the revocation, then an authorization for each
    /// remaining device, starting with this one.
    requests: Vec<Request>,
    /// Present if the wallet has signed, and the revocation waits for a source.
    #[serde(skip_serializing_if = "Option::is_none")]
    waiting: Option<Box<HeldItem>>,
}

const LIMITS: &str = "\
Once a node receives this revocation, it rejects anything new signed by that device, even
if backdated. Everything in your feed now is preserved.";

/// Revokes a device.
pub(super) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let device = address(&arguments.device)?;
    let node = match arguments.as_here {
        true => context.signing_node()?.anyway(true),
        false => context.gated_node(Intent::Revoke(device), Anyway::default())?,
    };
    let home = node.home();
    devices::may_revoke(home, device, node.now())?;
    let wallet = arguments.wallet.open(home, context)?;
    let Some(consent) = wallet.consent() else {
        let revocation = devices::draft_revocation(home, device, node.now())?;
        return ask(arguments, home, &revocation, context);
    };
    match node.devices().revoke(device, consent)? {
        (revocation, Sent::Done(())) => {
            let others = devices::list(home, node.now())?
                .into_iter()
                .filter_map(|one| {
                    Some(Staying {
                        device: one.device,
                        answer: one.answer?,
                    })
                });
            done(&revocation, others.collect(), context)
        }
        (revocation, Sent::Waiting(item)) => {
            let text = format!(
                "{device} gets nothing new from this device, and its revocation is waiting: {}\n\
                 it goes by itself while your node runs; `ourspace held send {}` sends it now, and \
                 keeps only the posts that are here",
                item.problem.as_deref().or(item.waiting).unwrap_or_default(),
                item.id
            );
            let value = Answer {
                waiting: Some(item),
                ..answer(&revocation)
            };
            context.output.done(&value, &text)?;
            Ok(ExitCode::SUCCESS)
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
        waiting: None,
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
    // Writing to a `String` cannot fail.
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
