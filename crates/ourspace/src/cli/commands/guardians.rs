//! `ourspace guardians`: splits the successor phrase among friends, and releases their shares.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::recovery::guardians::Guardians;
use ourspace_protocol::account::Account;

use super::{Outcome, friend::accounts, init::phrase};
use crate::{
    cli::{
        context::Context,
        format::{harmless, local_date},
        parse,
        password::PasswordArgs,
        person::Person,
        prompt,
        secret_arg::SecretArg,
    },
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
Guardians are friends who each hold a share of your successor phrase. If you lose everything, enough of
them can give you codes for `ourspace recover`. With no subcommand, lists your guardians and the friends
whom you guard.

Examples:
  ourspace guardians set Ada Ben Cleo --threshold 2
  ourspace guardians release Ada")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Choose your guardians; this asks for your successor phrase
    #[command(after_help = "\
Enough guardians together can take over your account, and a share cannot be taken back.

Examples:
  ourspace guardians set Ada Ben Cleo --threshold 2
  ourspace guardians set Ada Ben Cleo --threshold 2 --mnemonic - < successor.txt")]
    Set {
        /// Two to ten of your friends
        #[arg(required = true, value_name = "ADDRESS|NAME", value_parser = parse::who)]
        who: Vec<Person>,
        /// How many of them are needed to recover
        #[arg(long, value_name = "K")]
        threshold: u8,
        /// Read the successor phrase from standard input (only `-` is accepted)
        #[arg(long, value_name = "-")]
        mnemonic: Option<SecretArg>,
    },
    /// Get the recovery code of a friend who has lost their account
    #[command(after_help = "\
This tells your friend's devices, and shows the code when you repeat it after 48 hours. Give the code
only to your friend, in person or in a call that you started.

Examples:
  ourspace guardians release Ada
  ourspace guardians release Ada --in-person")]
    Release {
        /// The friend
        #[arg(value_name = "ADDRESS|NAME", value_parser = parse::who)]
        who: Person,
        /// Show the code now, because your friend is with you
        #[arg(long, conflicts_with = "cancel")]
        in_person: bool,
        /// Cancel the release
        #[arg(long)]
        cancel: bool,
    },
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    match &arguments.action {
        None => {}
        Some(Action::Set {
            who,
            threshold,
            mnemonic,
        }) => {
            SecretArg::check(mnemonic.as_ref(), &[])?;
            let guardians = accounts(context, who)?;
            let text = match context.can_ask() {
                true => prompt::hidden("Successor phrase (input hidden): ")?,
                false if mnemonic.is_some() => prompt::piped("a successor phrase")?,
                false => {
                    return Err(Failure::usage(
                        "the successor phrase is required: use --mnemonic - and provide it on standard input",
                    ));
                }
            };
            let phrase = phrase::parse(&text, "invalid successor phrase")?;
            context
                .signing_node()?
                .recovery()
                .set_guardians(&guardians, *threshold, &phrase)?;
        }
        Some(Action::Release {
            who, cancel: true, ..
        }) => {
            let friend = context.account_of(who)?;
            context.node()?.recovery().cancel_release(friend)?;
        }
        Some(Action::Release { who, in_person, .. }) => {
            return release(context, context.account_of(who)?, *in_person);
        }
    }
    let all = context.read_only_node()?.snapshot()?.guardians()?;
    context.output.answer(&all, describe(&all))?;
    Ok(ExitCode::SUCCESS)
}

fn release(context: &Context, friend: Account, in_person: bool) -> Outcome {
    PasswordArgs::default().confirm(context)?;
    let release = context
        .signing_node()?
        .recovery()
        .release_share(friend, in_person)?;
    if release.codes.is_empty() {
        let date = local_date(&release.release_after);
        context.output.done(&release, &format!(
            "your node is telling {friend}; run this again after {date} for the code, or add --in-person if they are with you"
        ))?;
    } else {
        context.output.answer(&release, release.codes.join("\n"))?;
        context.output.say("Give this only to your friend. They enter it in `ourspace recover`, with the other guardians' codes.");
    }
    Ok(ExitCode::SUCCESS)
}

fn describe(all: &Guardians) -> String {
    let mut lines = vec![match all.threshold {
        Some(threshold) => format!("any {threshold} of these guardians can recover your account:"),
        None => {
            "no guardians were set on this device; see `ourspace guardians set --help`".to_owned()
        }
    }];
    for one in &all.guardians {
        let state = match (one.releasing, one.stored) {
            (true, _) => "RELEASING their share: contact them unless you asked for it",
            (_, true) => "has their share",
            _ => "has not confirmed yet",
        };
        lines.push(format!(
            "{}  {state}  {}",
            one.account,
            harmless(&one.display_name)
        ));
    }
    for one in &all.guarding {
        let release = one
            .release_after
            .as_deref()
            .map(|date| format!("  (release after {})", local_date(date)));
        lines.push(format!(
            "you guard {}  {}{}",
            one.account,
            harmless(&one.display_name),
            release.unwrap_or_default()
        ));
    }
    lines.join("\n")
}
