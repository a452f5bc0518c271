//! `ourspace purge`: erases an account's data or a file immediately, and adds it to the deny-list.

use std::{
    process::ExitCode,
    thread,
    time::{Duration, Instant},
};

use clap::Args;
use ourspace_node::{
    api::{Among, Node, Snapshot},
    sync::mirror::Purge,
};
use ourspace_protocol::dag::Cid;
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::{
    cli::{context::Context, parse, person::Person},
    failure::Failure,
};

/// Polling interval while waiting for the node to erase purged data.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long to wait for the node to erase purged data.
const ERASE_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, Args)]
#[command(after_help = "\
Your node won't download, store or serve a purged account or file until you unblock it with
--undo. A purged account is also removed from your public following list.

Examples:
  ourspace purge 0x52908400098527886E0F7030069857D2E4169EE7
  ourspace purge bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy
  ourspace purge 0x52908400098527886E0F7030069857D2E4169EE7 --undo")]
pub(crate) struct Arguments {
    /// Account address or file CID
    #[arg(value_name = "ADDRESS|CID")]
    what: String,
    /// Unblock the account or file
    #[arg(long)]
    undo: bool,
}

/// The JSON output.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Answer {
    /// The address or CID.
    purged: String,
    /// Whether it was removed from the denylist.
    undone: bool,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let what = named(&arguments.what, context)?;
    let node = match (what, arguments.undo) {
        (Purge::Account(_), false) => context.signing_node()?,
        _ => context.node()?,
    };
    let (denied, is_whole) = known(&node.snapshot()?, what)?;
    let erased = match arguments.undo {
        true if !denied => {
            let what = &arguments.what;
            return Err(Failure::refused(format!("{what} is not blocked")));
        }
        true => node.moderation().unblock(what).map(|()| true)?,
        false => {
            node.moderation().block(what)?;
            // The daemon must stop serving it before the slow part.
            context.notify_daemon()?;
            node.moderation().erase_purged()?
        }
    };
    // The daemon can erase its part only after this process has released the write lock.
    drop(node);
    context.notify_daemon()?;
    let at_once = arguments.undo || wait(&context.read_only_node()?)? && erased;
    let answer = Answer {
        purged: arguments.what.clone(),
        undone: arguments.undo,
    };
    let text = match arguments.undo {
        true => "unblocked",
        false if !is_whole => {
            "blocked: it won't be downloaded or served. No stored attachment has this CID, so \
             any post or file that contains it remains: purge that file or its account instead"
        }
        false if at_once => "blocked and deleted",
        false => "blocked; its data will be deleted from disk the next time the node starts",
    };
    context.output.done(&answer, text)?;
    Ok(ExitCode::SUCCESS)
}

/// Whether the target is on the deny-list, and whether it can be deleted on its own, which a page
/// or file chunk cannot.
fn known(snapshot: &Snapshot<'_>, what: Purge) -> Result<(bool, bool), Failure> {
    Ok(match what {
        Purge::Account(account) => (snapshot.is_blocked(account)?, true),
        Purge::Cid(cid) => (snapshot.is_file_blocked(&cid)?, snapshot.has_file(cid)?),
    })
}

/// Waits for the running node to rewrite its packs. Returns false on timeout.
fn wait(node: &Node) -> Result<bool, Failure> {
    let until = Instant::now() + ERASE_TIMEOUT;
    while node.snapshot()?.has_pending_purges()? {
        if Instant::now() >= until {
            return Ok(false);
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(true)
}

fn named(text: &str, context: &Context) -> Result<Purge, Failure> {
    match parse::who(text) {
        Ok(Person::DisplayName(_)) => {}
        Ok(who) => return Ok(Purge::Account(context.account_of(&who)?)),
        // The user meant an address.
        Err(why) if text.starts_with("0x") => return Err(Failure::usage(why.to_string())),
        Err(_) => {}
    }
    match text.strip_prefix("ipfs://").unwrap_or(text).parse::<Cid>() {
        Ok(cid) => Ok(Purge::Cid(cid)),
        Err(_) => {
            let expected = format!(
                "{text:?} is not an address or a CID; to remove a web feed, use `ourspace unfollow`"
            );
            context
                .account_named(text, Among::Everyone, &expected)
                .map(Purge::Account)
        }
    }
}
