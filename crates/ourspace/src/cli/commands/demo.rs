//! `ourspace demo`: runs five demo accounts as real nodes on this machine.
//!
//! They use temporary data directories, and nothing about them is announced beyond this machine.

mod accounts;
mod samples;

use std::{io, process::ExitCode};

use clap::Args;
use serde::Serialize;
use tokio::{
    signal::unix::{Signal, SignalKind, signal},
    sync::oneshot,
};

use self::{
    accounts::DemoAccount,
    samples::{Person, prepare},
};
use super::Outcome;
use crate::{
    cli::{context::Context, format::push},
    failure::Failure,
};

/// What it takes.
#[derive(Debug, Args)]
#[command(after_help = "\
The demo accounts only connect to each other on this computer. Their data is stored in a
temporary directory that is deleted when you press Ctrl-C.

Examples:
  ourspace demo
  ourspace demo --json")]
pub(crate) struct Arguments {
    /// Exit when standard input closes (for use by a parent process)
    #[arg(long, hide = true)]
    attached: bool,
}

/// What it answers, on one line.
#[derive(Debug, Serialize)]
struct Answer<'a> {
    folder: String,
    people: Vec<PersonAnswer<'a>>,
}

/// A neighbour.
#[derive(Debug, Serialize)]
struct PersonAnswer<'a> {
    name: &'a str,
    account: String,
    home: String,
    app: &'a str,
    url: &'a str,
    listen: &'a [String],
}

/// Runs them until it is told to stop.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()?;
    let folder = tempfile::Builder::new()
        .prefix("ourspace-demo-")
        .tempdir()?;
    let let_go = arguments.attached.then(let_go);
    let done = runtime.block_on(until_stopped(context, folder.path(), let_go));
    // Whatever still reads there has ended.
    drop(runtime);
    folder.close()?;
    done
}

/// Ends when standard input does. In a thread of its own: whoever waits there cannot be ended.
fn let_go() -> oneshot::Receiver<()> {
    let (tell, told) = oneshot::channel();
    std::thread::spawn(move || {
        // What is said there, and how it ends, is all the same.
        drop(io::copy(&mut io::stdin(), &mut io::sink()));
        drop(tell);
    });
    told
}

/// Whatever ends a demo.
struct Ends {
    signals: [Signal; 3],
    let_go: Option<oneshot::Receiver<()>>,
}

async fn until_stopped(
    context: &Context,
    folder: &std::path::Path,
    let_go: Option<oneshot::Receiver<()>>,
) -> Outcome {
    // A window that is closed hangs up: what was made goes then, too.
    let signals = [
        signal(SignalKind::interrupt())?,
        signal(SignalKind::terminate())?,
        signal(SignalKind::hangup())?,
    ];
    let mut ends = Ends { signals, let_go };
    let steps = context.output.progress(samples::steps(), "setting up");
    let (path, bar) = (folder.to_owned(), steps.clone());
    let preparing = tokio::task::spawn_blocking(move || prepare(&path, &|| bar.inc(1)));
    let people = tokio::select! {
        () = ends.stopped() => None,
        people = preparing => Some(people.map_err(|error| Failure::refused(error.to_string()))??),
    };
    steps.finish_and_clear();
    let Some(people) = people else {
        return Ok(ExitCode::SUCCESS);
    };
    let mut demo_accounts: Vec<DemoAccount> = Vec::new();
    for person in people {
        let peers = demo_accounts.iter().filter_map(|one| one.listen.first());
        let peers = peers.cloned().collect();
        demo_accounts.push(DemoAccount::start(person, peers).await?);
    }
    tell(context, folder, &demo_accounts)?;
    ends.stopped().await;
    for demo_account in demo_accounts {
        demo_account.stop().await;
    }
    Ok(ExitCode::SUCCESS)
}

impl Ends {
    async fn stopped(&mut self) {
        let [interrupt, terminate, hangup] = &mut self.signals;
        let let_go = async {
            match &mut self.let_go {
                // Nothing is ever said there: it ends.
                Some(let_go) => drop(let_go.await),
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
            () = let_go => {}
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
            app: &one.app,
            url: &one.url,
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
            format_args!("{name}\n  {account}\n  {}\n", one.app),
        );
    }
    if let Some(first) = demo_accounts.first() {
        let home = first.person.home.display();
        push(
            &mut out,
            format_args!(
                "\nOpen this link to browse as {}:\n  {}\n",
                first.person.name, first.app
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
