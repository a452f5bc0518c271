//! `ourspace run`, the default command: runs the node for this data directory.
//!
//! It also serves the web app and the user's feed on localhost.

mod forwarded;
mod network;
mod restart;

use std::{
    path::Path,
    process::{Command, ExitCode},
    sync::Arc,
};

use crate::daemon::messages::ToxOptions;
use clap::Args;
use ourspace_node::{
    Home, HomeError,
    account::{self, Place, Unfinished},
    disk::{self, Need},
    running::Running as Claim,
};
use ourspace_protocol::{account::Account, onion::Onion};
use ourspace_store::StoreError;
use ourspace_tox::BootstrapNode;
use serde::Serialize;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

pub(super) use self::forwarded::Forwarded;
use self::network::Network;
use super::Outcome;
use crate::{
    cli::{browser, context::Context, format::push, launch, parse},
    daemon::{
        internet::NetworkOptions,
        port::Port,
        setup_lock::SetupLock,
        tor::TorSwitch,
        web_server::{WebServer, new_key},
        wiring,
    },
    failure::Failure,
};

/// Preferred ports for the app and the feed, so that bookmarks keep working.
const APP: u16 = 7878;
const FEED: u16 = 7879;

/// Options of `run`, also accepted without a command.
#[derive(Debug, Default, PartialEq, Eq, Args)]
#[group(skip)]
pub(crate) struct Arguments {
    /// Port for the web app [default: 7878, or any free port]
    #[arg(long, value_name = "PORT", value_parser = parse::port, help_heading = "Web app options")]
    port: Option<u16>,
    /// Port for your feed as others see it [default: 7879, or any free port]
    #[arg(long, value_name = "PORT", value_parser = parse::port, help_heading = "Web app options")]
    feed_port: Option<u16>,
    /// Create a new sign-in link and sign out all browsers
    #[arg(long, help_heading = "Web app options")]
    new_link: bool,
    /// Don't open the browser on the first run
    #[arg(long, help_heading = "Web app options")]
    no_browser: bool,
    /// Print no sign-in link, which would end up in a log, and exit quietly if a node already runs
    #[arg(long, hide = true)]
    background: bool,
    #[command(flatten)]
    network: Network,

    /// Don't start Tox. Messages then travel in feeds only
    #[arg(long, help_heading = "Tox options")]
    no_tox: bool,

    /// Join Tox through this node instead of the public ones (repeatable)
    #[arg(
        long = "tox-node",
        value_name = "HOST:PORT:KEY",
        conflicts_with = "no_tox"
    )]
    #[arg(help_heading = "Tox options")]
    tox_nodes: Vec<BootstrapNode>,
}

impl Arguments {
    fn tox(&self) -> Result<Option<ToxOptions>, Failure> {
        let local = self.network.local;
        if local && !self.tox_nodes.iter().all(BootstrapNode::is_loopback) {
            return Err(Failure::usage(
                "with --local, --tox-node must be on this computer, such as 127.0.0.1",
            ));
        }
        let is_public = self.network.uses_well_known_hosts() && self.tox_nodes.is_empty();
        Ok((!self.no_tox).then(|| ToxOptions {
            nodes: if is_public {
                ourspace_tox::public_nodes()
            } else {
                self.tox_nodes.clone()
            },
            remembers: is_public,
            local,
        }))
    }

    /// Refuses the options that ask for connections outside Tor.
    fn check_tor_only(&self) -> Result<(), Failure> {
        let tox = (!self.tox_nodes.is_empty()).then_some("--tox-node");
        match tox.or(self.network.direct_option()) {
            Some(option) => Err(Failure::usage(format!(
                "{option} cannot be used, because this data directory is Tor-only"
            ))),
            None => Ok(()),
        }
    }

    fn app_port(&self) -> Port {
        Port {
            requested: restart::previous_port().or(self.port),
            usual: APP,
        }
    }

    fn feed_port(&self) -> Port {
        Port {
            requested: self.feed_port,
            usual: FEED,
        }
    }
}

/// The JSON output, printed on one line.
#[derive(Debug, Serialize)]
struct Answer<'a> {
    /// URL of the user's feed; absent until there is an account.
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    account: Option<Account>,
    listen: Vec<String>,
    /// The feed's URL in Tor.
    #[serde(skip_serializing_if = "Option::is_none")]
    onion: Option<String>,
    /// The feed's URL for `git clone`, while GitTorrent is on.
    #[serde(skip_serializing_if = "Option::is_none")]
    gittorrent: Option<String>,
    /// The app's sign-in link.
    app: &'a str,
}

/// Runs the node until stopped.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let options = arguments.network.options()?;
    arguments.tox()?;
    let opened = match open(context) {
        Err(_) | Ok(None) if arguments.background && launch::link(&context.home).is_some() => {
            return Ok(ExitCode::SUCCESS);
        }
        opened => opened?,
    };
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()?;
    let again = runtime.block_on(serve(arguments, &options, context, opened))?;
    drop(runtime);
    again.map_or(Ok(ExitCode::SUCCESS), |command| Err(restart::exec(command)))
}

/// A data directory and the lock for running its node; no lock if it is read-only.
type Opened = (Arc<Home>, Option<Claim>);

/// Opens the data directory. Returns `None` if the account has yet to be set up in the browser.
fn open(context: &Context) -> Result<Option<Opened>, Failure> {
    disk::make_room(&context.home, Need::Open);
    let reader = match Home::open_reader(&context.home) {
        Ok(home) => home,
        Err(HomeError::NoAccount(_) | HomeError::Store(StoreError::Absent(_)))
            if begins_in_browser(&context.home)? =>
        {
            return Ok(None);
        }
        Err(_) => context.open_reader()?,
    };
    match Claim::claim(&reader) {
        Ok(running) => {
            let home = Home::open_resident(&context.home)?;
            crate::daemon::shutdown::truncate_log(&home);
            Ok(Some((Arc::new(home), Some(running))))
        }
        // Nothing can be stored, so do not contact peers.
        Err(error) if error.is_read_only() => Ok(Some((Arc::new(reader), None))),
        Err(error) => Err(error.into()),
    }
}

/// Whether setup can run in the browser, because no CLI setup is pending. An unanswered wallet
/// request from a browser is repeated.
fn begins_in_browser(home: &Path) -> Result<bool, Failure> {
    Ok(match account::place(home)? {
        Place::Free => true,
        Place::Begun => !matches!(account::unfinished(home)?, Some(Unfinished::Wallet(_))),
    })
}

/// Runs the node. Returns the command that starts it again, if it has to restart.
async fn serve(
    arguments: &Arguments,
    options: &NetworkOptions,
    context: &Context,
    opened: Option<Opened>,
) -> Result<Option<Command>, Failure> {
    // Before any output, so that no signal is missed.
    let signaled = stopping()?;
    let stop = signaled.child_token();
    let home = opened.as_ref().map(|(home, _)| &**home);
    let mut pages = listen(arguments, context, home, &stop).await?;
    let opened = match opened {
        Some(opened) => Some(opened),
        None => begin(&pages, arguments, context, &stop).await?,
    };
    let Some((home, running)) = opened else {
        pages.ended().await;
        return Ok(None);
    };
    arguments.app_port().remember(home.path(), pages.port());
    if home.is_tor_only()? {
        arguments.check_tor_only()?;
    }
    let restart = tokio::spawn(restart::stop_when_needed(pages.port(), stop.clone()));
    let node = running.as_ref().map(|_| wiring::start(&home, options));
    let node = node.transpose()?;
    let gittorrent = super::gittorrent::start(context, node.as_ref()).await?;
    let (port, tox) = (arguments.feed_port(), arguments.tox()?);
    let url = pages
        .open(Arc::clone(&home), node.as_ref(), port, tox)
        .await?;
    let link = pages.link();
    if let Some(running) = &running {
        running.announce(&link)?;
    }
    let listen = listen_addresses(node.as_ref()).await;
    let tor = node.as_ref().map(|node| &node.uplink.tor);
    let answer = Answer {
        app: &link,
        url: Some(&url),
        account: Some(home.account()?),
        listen,
        onion: tor.and_then(TorSwitch::address).map(Onion::url),
        gittorrent,
    };
    if !arguments.background && restart::previous_port().is_none() {
        tell(context, &answer)?;
    }
    if let Some(tor) = tor {
        stop.run_until_cancelled(super::tor::show_progress(context, tor))
            .await;
    }
    pages.ended().await;
    if let Some(node) = node {
        shut_down(node, &home).await;
    }
    Ok(restart.await?.filter(|_| !signaled.is_cancelled()))
}

/// Opens the app's port.
async fn listen(
    arguments: &Arguments,
    context: &Context,
    home: Option<&Home>,
    stop: &CancellationToken,
) -> Result<WebServer, Failure> {
    if let Some(home) = home.filter(|_| arguments.new_link && restart::previous_port().is_none()) {
        new_key()?.replace(home)?;
        ourspace_node::access::sign_out_all(home.path())?;
    }
    let mut pages =
        WebServer::listen((arguments.app_port(), &context.home), home, stop.clone()).await?;
    let options = std::env::args_os()
        .skip(1)
        .map(|word| word.to_string_lossy().into_owned());
    pages.autostart = launch::service(&context.home, options).ok();
    Ok(pages)
}

async fn listen_addresses(node: Option<&wiring::Running>) -> Vec<String> {
    match node {
        Some(node) => node.listening().await,
        None => Vec::new(),
    }
}

async fn shut_down(node: wiring::Running, home: &Home) {
    let served = Arc::clone(&node.served);
    node.stop().await;
    // Old versions are served from snapshots, which pin the write-ahead log.
    served.forget_past();
    crate::daemon::shutdown::truncate_log(home);
}

/// Returns a token that SIGINT or SIGTERM cancels.
fn stopping() -> Result<CancellationToken, Failure> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let stop = CancellationToken::new();
    let told = stop.clone();
    tokio::spawn(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
        told.cancel();
    });
    Ok(stop)
}

/// Waits for the user to create an account in the browser; `None` if stopped first.
async fn begin(
    pages: &WebServer,
    arguments: &Arguments,
    context: &Context,
    stop: &CancellationToken,
) -> Result<Option<Opened>, Failure> {
    let mut made = pages.begin(context.home.clone());
    let link = pages.link();
    let _lock = SetupLock::create(&context.home, &link)
        .inspect_err(|error| tracing::warn!(%error, "`ourspace open` will not find this node"));
    let answer = Answer {
        app: &link,
        url: None,
        account: None,
        listen: Vec::new(),
        onion: None,
        gittorrent: None,
    };
    if !arguments.background {
        tell(context, &answer)?;
    }
    if !(arguments.background || arguments.no_browser || context.json) {
        tokio::spawn(browser::open(link));
    }
    tokio::select! {
        () = stop.cancelled() => Ok(None),
        _ = made.recv() => open(context),
    }
}

fn tell(context: &Context, answer: &Answer<'_>) -> Result<(), Failure> {
    if context.json {
        let line = serde_json::to_string(answer)?;
        return context.output.raw(&format!("{line}\n"));
    }
    let Some(url) = answer.url else {
        return context.output.raw(&format!(
            "Open this link in your browser to get started:\n{}\nPress Ctrl-C to stop.\n",
            answer.app
        ));
    };
    let mut text = format!(
        "Open OurSpace in a browser on this computer (keep this link private):\n{}\n",
        answer.app
    );
    push(
        &mut text,
        format_args!("Your feed, as others see it:\n{url}\n"),
    );
    if let Some(onion) = &answer.onion {
        push(&mut text, format_args!("Your feed in Tor:\n{onion}\n"));
    }
    if let Some(url) = &answer.gittorrent {
        push(
            &mut text,
            format_args!("Your feed for `git clone`:\n{url}\n"),
        );
    }
    if !answer.listen.is_empty() {
        let all = answer.listen.join("\n");
        push(&mut text, format_args!("Listening for peers on:\n{all}\n"));
    }
    push(&mut text, format_args!("Press Ctrl-C to stop.\n"));
    context.output.raw(&text)
}
