//! `ourspace gittorrent`: shows GitTorrent's status, turns it on or off, and prints magnet links.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_daemon::control;
use ourspace_node::{Home, reading::item_ref, sync::gittorrent::GitTorrentView};
use ourspace_web::Explain;

use super::Outcome;
use crate::{
    cli::{context::Context, format, parse, person::Person, prompt},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
With GitTorrent on, your feed is also a git history that is seeded over BitTorrent, and your node
seeds the feeds that you follow. Anyone can then run `git clone gittorrent://ADDRESS`.

Examples:
  ourspace gittorrent
  ourspace gittorrent on
  ourspace gittorrent magnet
  ourspace gittorrent magnet k3qx")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Publish and seed, now and in later runs
    On {
        /// Don't ask for confirmation
        #[arg(long, short)]
        yes: bool,
    },
    /// Stop publishing and seeding, and delete your feed's git history
    Off,
    /// Print magnet links for a post's attachments, or for a feed
    Magnet {
        /// A post's ID (at least the first 4 characters) or link [default: your feed]
        post: Option<String>,
        /// The feed of an account that you follow
        #[arg(long, value_name = "ADDRESS|NAME", value_parser = parse::who, conflicts_with = "post")]
        account: Option<Person>,
    },
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let explain = Explain::english();
    let status =
        || Ok::<_, Failure>(node.gittorrent(&control::network(&context.home)?.connectivity)?);
    match &arguments.action {
        Some(Action::Magnet { post, account }) => {
            return magnet(context, post.as_deref(), account.as_ref());
        }
        Some(Action::On { yes }) => {
            if status()?.available {
                context.output.say(explain.gittorrent_warning());
                if !yes && context.can_ask() && !prompt::yes("Turn on GitTorrent?")? {
                    return Err(Failure::refused("canceled; nothing was changed"));
                }
            }
            node.set_gittorrent(true)?;
        }
        Some(Action::Off) => node.set_gittorrent(false)?,
        None => {}
    }
    // The status reports a port that cannot be opened.
    drop(context.notify_daemon());
    let view = status()?;
    let findings = explain.gittorrent(&view, context.now()?).into_iter();
    let mut lines: Vec<String> = findings.map(|it| format::harmless(&it.text)).collect();
    lines.extend(view.url.iter().map(|url| format!("git clone {url}")));
    context.output.answer(&view, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

fn magnet(context: &Context, post: Option<&str>, account: Option<&Person>) -> Outcome {
    let node = context.read_only_node()?;
    let magnets = match post {
        Some(post) => {
            let (account, id) = item_ref::item(node.home(), post)?;
            node.magnets(account, Some(id))?
        }
        None => node.magnets(
            context
                .optional_account(account)?
                .unwrap_or(node.home().account()?),
            None,
        )?,
    };
    let links: Vec<&str> = magnets.iter().map(|magnet| magnet.link.as_str()).collect();
    context.output.answer(&magnets, links.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

/// Warns about seeding, if only `--gittorrent` asks for it.
pub(super) fn warn_unless_enabled(context: &Context, home: &Home) -> Result<(), Failure> {
    if !GitTorrentView::stored(home)?.enabled {
        context.output.say(Explain::english().gittorrent_warning());
    }
    Ok(())
}
