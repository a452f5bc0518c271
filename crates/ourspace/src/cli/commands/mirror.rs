//! `ourspace mirror`: shows and configures the mirrors of other feeds and their storage use.

use std::{
    collections::BTreeMap,
    process::ExitCode,
    thread,
    time::{Duration, Instant},
};

use clap::{ArgGroup, Args};
use ourspace_daemon::control::{Client, Request};
use ourspace_node::{
    Home,
    api::{FollowOptions, FollowTarget},
    sync::{
        follows,
        mirror::{self, MirrorView, MirrorsView},
    },
};
use ourspace_protocol::account::Account;

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{self, push},
        parse,
        person::Person,
    },
    failure::Failure,
};
use ourspace_node::{
    home::disk::{self, Need},
    sync::mirror::DiskProblem,
};

/// Interval between progress checks.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Idle time after which to stop waiting, once the node has tried everything.
const IDLE_TIMEOUT: Duration = Duration::from_secs(3);
/// How long to wait without download progress before reporting a failure.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Args)]
#[command(
    group = ArgGroup::new("pin_or_not").args(["pin", "unpin"]),
    group = ArgGroup::new("media_or_not").args(["text_only", "with_media"]),
    group = ArgGroup::new("now_or_later").args(["pause", "resume"]),
    after_help = "Examples:
  ourspace mirror
  ourspace mirror --wait
  ourspace mirror 0x52908400098527886E0F7030069857D2E4169EE7 --pin
  ourspace mirror 0x52908400098527886E0F7030069857D2E4169EE7 --quota 200MB --json
  ourspace mirror --total 50GB
  ourspace mirror --pause"
)]
pub(crate) struct Arguments {
    /// Show or change only this followed account
    #[arg(value_name = "ADDRESS|NAME", value_parser = parse::who)]
    whom: Option<Person>,
    /// Never evict their media to free up space
    #[arg(long, requires = "whom", help_heading = "Options for one account")]
    pin: bool,
    /// Allow their media to be evicted again
    #[arg(long, requires = "whom", help_heading = "Options for one account")]
    unpin: bool,
    /// Delete their stored images, audio and video, and download no more
    #[arg(long, requires = "whom", help_heading = "Options for one account")]
    text_only: bool,
    /// Download their images, audio and video
    #[arg(long, requires = "whom", help_heading = "Options for one account")]
    with_media: bool,
    /// Storage limit for their media, e.g. 500MB or 2GiB; media over it is deleted
    #[arg(long, value_name = "SIZE", requires = "whom", value_parser = parse::size)]
    #[arg(help_heading = "Options for one account")]
    quota: Option<u64>,
    /// Pause media downloads (text keeps syncing)
    #[arg(
        long,
        conflicts_with = "whom",
        help_heading = "Options for all accounts"
    )]
    pause: bool,
    /// Resume media downloads
    #[arg(
        long,
        conflicts_with = "whom",
        help_heading = "Options for all accounts"
    )]
    resume: bool,
    /// Total storage limit, including your own media; disk usage can be up to twice this
    /// (initially 20GiB)
    #[arg(long, value_name = "SIZE", conflicts_with = "whom", value_parser = parse::size)]
    #[arg(help_heading = "Options for all accounts")]
    total: Option<u64>,
    /// Wait for downloads to finish, and show progress
    #[arg(long)]
    wait: bool,
}

impl Arguments {
    fn changes(&self) -> bool {
        self.pin || self.unpin || self.text_only || self.with_media || self.quota.is_some()
    }
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let whom = context.optional_account(arguments.whom.as_ref())?;
    if let Some(whom) = whom.filter(|_| arguments.changes()) {
        change(arguments, whom, context)?;
    }
    if let Some(total) = arguments.total {
        disk::make_room(&context.home, Need::Open);
        context.node()?.set_storage_limit(total)?;
    }
    if arguments.pause || arguments.resume {
        context.node()?.pause_media(arguments.pause)?;
    }
    context.notify_daemon()?;
    let home = context.open_reader()?;
    if arguments.wait {
        wait(whom, &home, context)?;
    }
    let shown = look(whom, &home)?;
    let mut said = text(&shown, Client::connect(&context.home)?.is_some());
    let problem = DiskProblem::of(&home)?.map(|problem| problem.to_string());
    if let Some(little) = problem.or_else(|| format::low_disk_warning(&context.home)) {
        push(&mut said, format_args!("\n{little}"));
    }
    context.output.answer(&shown, said)?;
    Ok(ExitCode::SUCCESS)
}

fn look(whom: Option<Account>, home: &Home) -> Result<MirrorsView, Failure> {
    let mut shown = mirror::mirrors(home)?;
    if let Some(whom) = whom
        && home.account()? == whom
    {
        return Err(own(whom));
    }
    if let Some(whom) = whom {
        shown.accounts.retain(|one| one.account == whom);
        if shown.accounts.is_empty() {
            return Err(not_followed(whom));
        }
    }
    Ok(shown)
}

fn not_followed(whom: Account) -> Failure {
    Failure::refused(format!(
        "you don't follow {whom}, so their feed is not mirrored; run `ourspace follow {whom}` \
         first"
    ))
}

/// The error for naming the user's own account, which is not a mirror.
fn own(whom: Account) -> Failure {
    Failure::refused(format!(
        "{whom} is your own account, which is always stored in full; run `ourspace status` to \
         see its size"
    ))
}

fn change(arguments: &Arguments, whom: Account, context: &Context) -> Result<(), Failure> {
    let node = context.signing_node()?;
    if node.account() == whom {
        return Err(own(whom));
    }
    let known = follows::options_of(node.home(), whom)?.ok_or_else(|| not_followed(whom))?;
    let options = FollowOptions {
        quiet: Some(known.quiet),
        pinned: parse::switch(arguments.pin, arguments.unpin),
        text_only: parse::switch(arguments.text_only, arguments.with_media),
        quota: arguments.quota.map(Some),
        ..FollowOptions::default()
    };
    node.follow(&FollowTarget::Account(whom), &options)?;
    if arguments.unpin {
        // Its files may now be evicted.
        node.set_storage_limit(mirror::mirrors(node.home())?.quota)?;
    }
    Ok(())
}

/// Waits while the node fetches.
fn wait(whom: Option<Account>, home: &Home, context: &Context) -> Result<(), Failure> {
    let bar = context.output.progress(0, "bytes of media");
    let shown = look(whom, home)?;
    let begun = came(&shown, context)?.ok_or_else(|| {
        Failure::refused("the node is not running: start it with `ourspace`, then try again")
    })?;
    if !context.json {
        context.output.say("waiting for the downloads to finish");
    }
    let first = media_here(&shown);
    let mut last = ((shown, first), Instant::now());
    loop {
        let shown = look(whom, home)?;
        let Some(came) = came(&shown, context)? else {
            bar.finish_and_clear();
            return Err(Failure::refused(
                "the node stopped: start it with `ourspace`, then try again",
            ));
        };
        let all = shown.accounts.iter().map(|one| one.media.media_bytes).sum();
        // Files count as stored only when complete, so add partial downloads to the progress.
        let coming = first.saturating_add(came.saturating_sub(begun));
        let now = (shown, coming.min(all));
        if now != last.0 {
            last = (now, Instant::now());
        }
        let (shown, coming) = &last.0;
        // A bar without a length would look full.
        bar.set_length(all.max(1));
        bar.set_position(media_here(shown).max(*coming));
        if shown
            .accounts
            .iter()
            .all(|one| one.is_whole() && !one.state.behind)
        {
            bar.finish_and_clear();
            return Ok(());
        }
        let quiet = last.1.elapsed();
        if quiet >= IDLE_TIMEOUT && shown.accounts.iter().all(settled) {
            bar.finish_and_clear();
            return Ok(());
        }
        if quiet >= IDLE_TIMEOUT && shown.paused {
            bar.finish_and_clear();
            return Err(Failure::refused(
                "media downloads are paused; run `ourspace mirror --resume` to continue",
            ));
        }
        if quiet >= STALL_TIMEOUT {
            bar.finish_and_clear();
            return Err(nothing_comes(shown));
        }
        thread::sleep(POLL_INTERVAL);
    }
}

/// Whether nothing is left to download, apart from files excluded by the quota or deny-list.
fn settled(one: &MirrorView) -> bool {
    !one.state.behind && (one.state.settled || one.is_whole())
}

/// Bytes of media stored locally.
fn media_here(shown: &MirrorsView) -> u64 {
    let accounts = shown.accounts.iter();
    accounts.map(|one| one.media.media_bytes_here).sum()
}

/// Bytes downloaded for these accounts since the node started; `None` if it is not running.
fn came(shown: &MirrorsView, context: &Context) -> Result<Option<u64>, Failure> {
    let Some(mut node) = Client::connect(&context.home)? else {
        return Ok(None);
    };
    let all: BTreeMap<Account, u64> = serde_json::from_value(node.one(&Request::Came)?)?;
    let accounts = shown.accounts.iter();
    Ok(Some(accounts.filter_map(|one| all.get(&one.account)).sum()))
}

/// The stall error: lists the incomplete accounts, with reasons where known.
fn nothing_comes(shown: &MirrorsView) -> Failure {
    let mut message = format!(
        "no progress for {} seconds (the node will keep trying); still missing:",
        STALL_TIMEOUT.as_secs()
    );
    let missing = shown.accounts.iter();
    for one in missing.filter(|one| !settled(one)) {
        let files = one.media.media_files - one.media.media_files_here.min(one.media.media_files);
        let what = match one.mirrored {
            true if one.state.behind => "the newest posts".to_owned(),
            true => format::counted(files, "file"),
            false => "everything".to_owned(),
        };
        push(
            &mut message,
            format_args!("\n  {what} from {}", one.account),
        );
        if let Some(trouble) = &one.state.trouble {
            push(
                &mut message,
                format_args!(": {}", format::harmless(trouble)),
            );
        }
    }
    Failure::refused(message)
}

fn text(shown: &MirrorsView, is_running: bool) -> String {
    let mut out = String::new();
    if shown.accounts.is_empty() {
        out.push_str("you don't follow any accounts yet; use `ourspace follow ADDRESS`\n");
    }
    for one in &shown.accounts {
        let media = &one.media;
        push(&mut out, format_args!("{}", one.account));
        if !one.display_name.is_empty() {
            let name = format::harmless(&one.display_name);
            push(&mut out, format_args!("  {name}"));
        }
        let posts = format::counted(one.posts, "post");
        push(
            &mut out,
            format_args!(
                "\n  {posts}, media {} of {} files, {} of {}",
                media.media_files_here,
                media.media_files,
                format::size(media.media_bytes_here),
                format::size(media.media_bytes)
            ),
        );
        let away = media.media_files - media.media_files_here.min(media.media_files);
        let size = (media.media_bytes - media.media_bytes_here.min(media.media_bytes))
            .checked_div(away)
            .unwrap_or(0);
        // Full means less free space than an average missing file, or than 10% of the limit.
        let full = |kept: u64, most: u64| most.saturating_sub(kept) < size.max(most / 10);
        let left_out = one.state.settled && away > 0;
        let no_room =
            full(shown.media_bytes, shown.quota) || full(media.media_bytes_here, one.quota);
        let notes = [
            (left_out && no_room, "storage limit reached"),
            (!one.mirrored && is_running, "syncing"),
            (
                !one.mirrored && !is_running,
                "waiting for your node to start",
            ),
            (!one.served, "quiet (not served to peers)"),
            (one.pinned, "pinned"),
            (one.text_only, "text only"),
        ];
        for (_, note) in notes.iter().filter(|(on, _)| *on) {
            push(&mut out, format_args!(", {note}"));
        }
        if let Some(trouble) = &one.state.trouble {
            push(
                &mut out,
                format_args!("\n  could not download from {}", format::harmless(trouble)),
            );
        }
        out.push('\n');
    }
    push(
        &mut out,
        format_args!(
            "storage used: {} of {}",
            format::size(shown.media_bytes),
            format::size(shown.quota)
        ),
    );
    if shown.paused {
        out.push_str("\nmedia downloads are paused; run `ourspace mirror --resume` to continue");
    }
    out
}
