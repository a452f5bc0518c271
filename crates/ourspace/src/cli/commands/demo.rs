//! `ourspace demo`: runs five demo accounts as real nodes on this machine.
//!
//! They use temporary data directories, and nothing about them is announced beyond this machine.

mod accounts;
mod samples;
mod social;

use std::{
    fs, io,
    process::ExitCode,
    sync::atomic::{AtomicBool, Ordering},
};

use clap::Args;
use ourspace_platform::process::StopSignals;
use ourspace_protocol::feed::model::Target;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::mpsc;

use self::{
    accounts::DemoAccount,
    samples::{Person, prepare},
};
use super::Outcome;
use crate::{
    cli::{context::Context, format::push},
    failure::Failure,
};

const PREFIX: &str = "ourspace-demo-";
/// The file that a running demo keeps locked.
const LOCK: &str = "demo.lock";

#[derive(Debug, Args)]
#[command(after_help = "\
The demo accounts only connect to each other on this computer. Their data is stored in a
temporary directory that is deleted when you press Ctrl-C.

Examples:
  ourspace demo
  ourspace demo --json")]
pub(crate) struct Arguments {
    /// Reply to the posts named on standard input, and exit when it closes (for a parent process)
    #[arg(long, hide = true)]
    attached: bool,
}

/// The JSON output, printed on one line.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Answer<'a> {
    /// The directory that contains their data directories; removed when the demo stops.
    folder: String,
    /// The demo accounts.
    people: Vec<PersonAnswer<'a>>,
}

/// A demo account.
#[derive(Debug, Serialize, JsonSchema)]
struct PersonAnswer<'a> {
    /// Display name.
    name: &'a str,
    /// Account address (EIP-55).
    #[schemars(with = "ourspace_protocol::account::Account")]
    account: String,
    /// Data directory, for use with --home.
    home: String,
    /// The link that opens this account's app in a browser on this computer.
    #[schemars(extend("format" = "uri"))]
    app: &'a str,
    /// The URL where the feed is served on this computer.
    #[schemars(extend("format" = "uri"))]
    url: &'a str,
    /// Addresses where other nodes on this computer can reach this node (multiaddrs with its peer
    /// ID).
    listen: &'a [String],
}

/// Runs the demo accounts until stopped.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    remove_abandoned();
    let folder = tempfile::Builder::new().prefix(PREFIX).tempdir()?;
    // The file gets its name only once it is locked.
    let lock = tempfile::NamedTempFile::new_in(folder.path())?;
    lock.as_file().lock()?;
    let lock = ourspace_platform::fs::persist(
        lock,
        &folder.path().join(LOCK),
        tempfile::NamedTempFile::persist,
    )?;
    let requests = arguments.attached.then(read_requests);
    let done = until_stopped(&runtime, context, folder.path(), requests);
    // Stop all tasks before deleting their directory.
    drop(runtime);
    drop(lock);
    folder.close()?;
    done
}

/// Deletes the folders of demos that were killed.
fn remove_abandoned() {
    for entry in fs::read_dir(std::env::temp_dir())
        .into_iter()
        .flatten()
        .flatten()
    {
        let lock = entry.path().join(LOCK);
        let is_abandoned = entry.file_name().to_string_lossy().starts_with(PREFIX)
            && lock.is_file()
            && fs::File::open(lock).is_ok_and(|file| file.try_lock().is_ok());
        if is_abandoned && let Err(error) = fs::remove_dir_all(entry.path()) {
            tracing::debug!(%error, "could not delete an earlier demo");
        }
    }
}

/// The posts named on standard input. A read cannot be cancelled, so it has a thread of its own.
fn read_requests() -> mpsc::Receiver<Target> {
    let (send, requests) = mpsc::channel(1);
    std::thread::spawn(move || {
        let mut posts = io::stdin()
            .lines()
            .map_while(Result::ok)
            .filter_map(|line| line.parse().ok());
        posts.try_for_each(|post| send.blocking_send(post))
    });
    requests
}

/// Signals, and the parent's requests.
struct Inputs {
    signals: StopSignals,
    requests: Option<mpsc::Receiver<Target>>,
}

fn until_stopped(
    runtime: &tokio::runtime::Runtime,
    context: &Context,
    folder: &std::path::Path,
    requests: Option<mpsc::Receiver<Target>>,
) -> Outcome {
    // Closing the terminal sends SIGHUP, which must also trigger cleanup.
    let signals = runtime.block_on(async { StopSignals::new(true) })?;
    let mut inputs = Inputs { signals, requests };
    let path = folder.to_owned();
    let preparing = runtime.spawn_blocking(move || prepare(&path));
    let people = runtime.block_on(async {
        tokio::select! {
            _ = inputs.next() => None,
            people = preparing => Some(people),
        }
    });
    let Some(people) = people else {
        return Ok(ExitCode::SUCCESS);
    };
    let mut demo_accounts: Vec<DemoAccount> = Vec::new();
    for person in people?? {
        let peers = demo_accounts.iter().filter_map(|one| one.listen.first());
        let peers = peers.cloned().collect();
        demo_accounts.push(DemoAccount::start(person, peers, &context.program)?);
    }
    tell(context, folder, &demo_accounts)?;
    let nodes = Vec::from_iter(demo_accounts.iter().map(|one| one.daemon.node()));
    let is_stopped = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            if let [mara, teo, ines, ..] = &nodes[..]
                && let Err(error) =
                    social::play(mara, teo, ines, &|| is_stopped.load(Ordering::Relaxed))
            {
                tracing::debug!(?error, "the demo's conversations are incomplete");
            }
        });
        let mut posts =
            std::iter::from_fn(|| runtime.block_on(inputs.next()).zip(demo_accounts.first()));
        let result = posts.try_for_each(|(post, first)| first.welcome(post));
        is_stopped.store(true, Ordering::Relaxed);
        result
    })?;
    for demo_account in demo_accounts {
        // Their data is deleted, so nothing has to be delivered.
        demo_account.daemon.stop_by(async {});
    }
    Ok(ExitCode::SUCCESS)
}

impl Inputs {
    /// The next post to reply to; `None` if the demo is to stop.
    async fn next(&mut self) -> Option<Target> {
        let requests = async {
            match &mut self.requests {
                Some(requests) => requests.recv().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = self.signals.recv() => None,
            post = requests => post,
        }
    }
}

fn tell(
    context: &Context,
    folder: &std::path::Path,
    demo_accounts: &[DemoAccount],
) -> Result<(), Failure> {
    if context.json {
        let people = demo_accounts.iter().map(|one| PersonAnswer {
            name: &one.person.name,
            account: one.person.account.to_string(),
            home: one.person.home.display().to_string(),
            app: one.daemon.app_link(),
            url: one.daemon.feed_url(),
            listen: &one.listen,
        });
        let answer = Answer {
            folder: folder.display().to_string(),
            people: people.collect(),
        };
        let line = serde_json::to_string(&answer)?;
        return context.output.raw(&format!("{line}\n"));
    }
    let mut out = "Five demo accounts are running, on this computer only:\n\n".to_owned();
    for one in demo_accounts {
        let Person { name, account, .. } = &one.person;
        push(
            &mut out,
            format_args!("{name}\n  {account}\n  {}\n", one.daemon.app_link()),
        );
    }
    if let Some(first) = demo_accounts.first() {
        let home = first.person.home.display();
        push(
            &mut out,
            format_args!(
                "\nOpen this link to browse as {}:\n  {}\n",
                first.person.name,
                first.daemon.app_link()
            ),
        );
        push(
            &mut out,
            format_args!(
                "\nTry these in another terminal:\n  \
                 ourspace --home {home} timeline\n  \
                 ourspace --home {home} post \"Hello, everyone\"\n  \
                 ourspace --home {home} notifications\n"
            ),
        );
        if let Some(address) = first.listen.iter().find(|one| one.contains("/tcp/")) {
            push(
                &mut out,
                format_args!(
                    "Or from your own account (`ourspace init`, then `ourspace run --local`):\n  \
                     ourspace follow {} --peer {address}\n",
                    first.person.account
                ),
            );
        }
    }
    push(
        &mut out,
        format_args!("\nPress Ctrl-C to stop the demo and delete its data.\n"),
    );
    context.output.raw(&out)
}
