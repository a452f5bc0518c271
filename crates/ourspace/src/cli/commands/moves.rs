//! `ourspace moves`: lists, confirms and undoes the moves of recovered accounts.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::recovery::moves::{MoveState, MoveView, Review, Unreviewed};
use ourspace_protocol::{account::Account, feed::model::ItemId, time::Millis};

use super::Outcome;
use crate::{
    cli::{context::Context, format::harmless, parse, person::Person},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
When someone you follow recovers their account, your follow moves to the new one by itself.
Friends-only posts, messages and payments to the old account stop. With no subcommand, lists the moves.

Examples:
  ourspace moves
  ourspace moves accept 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Confirm the new account, which gets your friendship, groups and conversation
    #[command(
        after_help = "Examples:\n  ourspace moves accept 0xf39F…\n  ourspace moves accept 0xf39F… --to 0x7099…"
    )]
    Accept {
        #[command(flatten)]
        old: Old,
        /// The new address, if the move could not be verified; ask its owner
        #[arg(long, value_name = "ADDRESS")]
        to: Option<Account>,
    },
    /// Reject a move, and stop following the new account
    #[command(after_help = "Examples:\n  ourspace moves undo 0xf39F…")]
    Undo(Old),
    /// Reject a move, and send friends-only posts and messages to the old account again
    #[command(after_help = "Examples:\n  ourspace moves trust 0xf39F…")]
    Trust(Old),
    /// After `recover`, import more of your old account's posts and follows
    #[command(after_help = "\
Your node imports by itself what your devices are known to have signed. See the rest with
`ourspace moves review`.

Examples:
  ourspace moves import --until 2026-05-01
  ourspace moves import --reviewed")]
    Import {
        /// Import what was written before this date
        #[arg(long, value_name = "DATE", value_parser = parse::date)]
        until: Option<Millis>,
        /// Also import what `moves review` lists
        #[arg(long)]
        reviewed: bool,
        /// Leave out this entry of that list (repeatable)
        #[arg(long, value_name = "ID", requires = "reviewed")]
        except: Vec<ItemId>,
    },
    /// After `recover`, list what a thief could have added to your old account
    #[command(after_help = "Examples:\n  ourspace moves review")]
    Review {
        /// List what was written before this date [default: the recovery]
        #[arg(long, value_name = "DATE", value_parser = parse::date)]
        until: Option<Millis>,
    },
}

#[derive(Debug, Args)]
struct Old {
    /// The old account
    #[arg(value_name = "ADDRESS|NAME", value_parser = parse::who)]
    account: Person,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let done = match &arguments.action {
        None => None,
        Some(Action::Accept { old, to }) => {
            let old = context.account_of(&old.account)?;
            Some(format!(
                "confirmed {}",
                context.signing_node()?.recovery().accept_move(old, *to)?
            ))
        }
        Some(action @ (Action::Undo(old) | Action::Trust(old))) => {
            let old = context.account_of(&old.account)?;
            let trust = matches!(action, Action::Trust(_));
            context.signing_node()?.recovery().undo_move(old, trust)?;
            Some(match trust {
                true => format!("{old} gets your friends-only posts and messages again"),
                false => format!(
                    "undone; {old} gets no friends-only posts or messages unless you run `ourspace moves trust`"
                ),
            })
        }
        Some(Action::Import {
            until,
            reviewed,
            except,
        }) => return import(*until, *reviewed, except, context),
        Some(Action::Review { until }) => return review(*until, context),
    };
    let node = context.read_only_node()?;
    let moves = node.snapshot()?.moves()?;
    let lines: Vec<String> = moves
        .iter()
        .map(|one| describe(one, node.account()))
        .collect();
    match done {
        Some(done) => context.output.done(&moves, &done)?,
        None if moves.is_empty() => context
            .output
            .answer(&moves, "none of the accounts you follow has moved")?,
        None => context.output.answer(&moves, lines.join("\n\n"))?,
    }
    Ok(ExitCode::SUCCESS)
}

fn import(
    until: Option<Millis>,
    is_reviewed: bool,
    except: &[ItemId],
    context: &Context,
) -> Outcome {
    let node = context.signing_node()?;
    let mut review = Review::default();
    if is_reviewed {
        review
            .accept
            .extend(node.recovery().unreviewed(until)?.iter().map(|one| one.id));
        review.reject.extend(except);
    }
    if let Some(id) = review.reject.iter().find(|id| !review.accept.remove(id)) {
        return Err(Failure::refused(format!(
            "{id} is not in `ourspace moves review`"
        )));
    }
    let added = node.recovery().import_old_account(until, review)?;
    let text = format!(
        "posts imported: {}\nfollows imported: {}\nlater posts left out: {}\nwaiting for review: {}",
        added.posts, added.follows, added.skipped, added.held
    );
    context.output.done(&added, &text)?;
    Ok(ExitCode::SUCCESS)
}

fn review(until: Option<Millis>, context: &Context) -> Outcome {
    let all = context.read_only_node()?.recovery().unreviewed(until)?;
    let line = |one: &Unreviewed| {
        format!(
            "{}  {}  {}\n  {}",
            one.id,
            one.kind,
            one.date,
            harmless(&one.text)
        )
    };
    let text = match all.is_empty() {
        true => "nothing waits for review".to_owned(),
        false => Vec::from_iter(all.iter().map(line)).join("\n"),
    };
    context.output.answer(&all, text)?;
    if !all.is_empty() {
        context.output.say("Import these with `ourspace moves import --reviewed`, and add --except ID for each that is not yours.");
    }
    Ok(ExitCode::SUCCESS)
}

fn describe(one: &MoveView, own: Account) -> String {
    let old = one.account;
    let claims: String = one
        .candidates
        .iter()
        .map(|new| ["\n  claimed by ", &new.to_string()].concat())
        .collect();
    let state = match (one.state, one.successor) {
        _ if old == own => format!("this account was recovered{claims}"),
        (_, Some(new)) if new == own && one.proven => "your old account".to_owned(),
        (_, Some(new)) if new == own => {
            "your old account; no record that names your successor phrase has arrived yet"
                .to_owned()
        }
        (_, Some(new)) if one.unconfirmed => {
            format!("moved to {new}\n  confirm it with `ourspace moves accept {old}`")
        }
        (_, Some(new)) => format!("moved to {new}"),
        (MoveState::Undone, _) => format!("you have undone this move{claims}"),
        (MoveState::Trusted, _) => {
            format!("you trust this account, although its key was reported lost or stolen{claims}")
        }
        _ => format!(
            "its key is lost or stolen, and its new address cannot be verified{claims}\n  \
             ask its owner, then run `ourspace moves accept {old} --to ADDRESS`"
        ),
    };
    format!(
        "{}\n  {state}",
        format!("{old}  {}", harmless(&one.display_name)).trim_end()
    )
}
