//! `ourspace run`, the default command: runs the node for this data directory.
//!
//! It also serves the web app and the user's feed on localhost.

mod forwarded;
mod https;
mod mirror;
mod network;

use std::{future::pending, process::ExitCode, time::Duration};

use clap::Args;
use ourspace_daemon::{Handle, Launch, Options, tor::TorSwitch};
use ourspace_node::HomeError;
use ourspace_node::account::encryption;
use ourspace_platform::process::StopSignals;
use ourspace_protocol::{account::Account, onion::Onion};
use ourspace_tox::BootstrapNode;
use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::unlock::unlock_for_return;
use tokio_util::sync::CancellationToken;

use self::network::Network;
pub(super) use self::{forwarded::Forwarded, mirror::with_environment};
use super::Outcome;
use crate::{
    cli::{browser, context::Context, format::push, launch, parse},
    failure::Failure,
};

/// Lets the browser that asked for a restart load its answer.
const RESTART_DELAY: Duration = Duration::from_millis(500);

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
    /// Serve the API for Mastodon apps on this port
    #[arg(long, value_name = "PORT", value_parser = parse::port, help_heading = "Mastodon app options")]
    mastodon_port: Option<u16>,
    /// URL of an HTTPS proxy in front of that API, which phone apps need
    #[arg(long, value_name = "URL", help_heading = "Mastodon app options")]
    external_url: Option<String>,
    /// Print no sign-in link, which would end up in a log, and exit quietly if a node already runs
    #[arg(long, hide = true)]
    background: bool,
    #[command(flatten)]
    network: Network,
    #[command(flatten)]
    https: https::Https,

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
    fn options(&self, context: &Context, previous_port: Option<u16>) -> Result<Options, Failure> {
        let mut options = self.network.options();
        options.program = context.program.clone();
        options.app_port = previous_port.or(self.port);
        options.feed_port = self.feed_port;
        options.mastodon_port = self.mastodon_port;
        options.external_url = self.external_url.clone();
        options.new_link = self.new_link && previous_port.is_none();
        options.https = self.https.options()?;
        options.proxies.clone_from(&self.https.proxies);
        options.tox = !self.no_tox;
        options.tox_nodes = self.tox_nodes.clone();
        options
            .validate()
            .map_err(|error| Failure::usage(error.to_string()))?;
        Ok(options)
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
}

/// The JSON output, printed on one line.
#[derive(Default, Serialize, JsonSchema)]
pub(super) struct Answer<'a> {
    /// The URL where your feed is served on this computer; absent until there is an account.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "uri"))]
    url: Option<&'a str>,
    /// The feed's account (EIP-55); absent until there is an account.
    #[serde(skip_serializing_if = "Option::is_none")]
    account: Option<Account>,
    /// Addresses where peers can reach this node (multiaddrs with its peer ID); empty if the data
    /// directory is read-only.
    listen: Vec<String>,
    /// The URL of your feed's onion service; absent while Tor is off.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "uri"))]
    onion: Option<String>,
    /// Your feed's URL for `git clone`; absent while GitTorrent is off.
    #[serde(skip_serializing_if = "Option::is_none")]
    gittorrent: Option<String>,
    /// The URL of the Mastodon API, with `--mastodon-port`.
    #[serde(skip_serializing_if = "Option::is_none")]
    mastodon: Option<&'a str>,
    /// The link that opens the app in a browser on this computer. Anyone with this link has access.
    #[schemars(extend("format" = "uri"))]
    app: &'a str,
}

/// Runs the node until stopped.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    unlock_for_return(context)?;
    let mut port = run_once(arguments, context, None)?;
    while port.is_some() {
        port = run_once(arguments, context, port)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Runs the node until it stops. If it has to start again, returns the app's port, so that its link stays.
fn run_once(
    arguments: &Arguments,
    context: &Context,
    previous_port: Option<u16>,
) -> Result<Option<u16>, Failure> {
    let mut options = arguments.options(context, previous_port)?;
    let words = std::env::args_os()
        .skip(1)
        .map(|word| word.to_string_lossy().into_owned());
    options.autostart = launch::service(&context.home, words).ok();
    let seeds = options.gittorrent;
    if arguments.https.mirror_only {
        ourspace_node::hosting::init(&context.home)?;
    }
    let launch = Launch::new(&context.home, options);
    let has_home = launch.as_ref().is_ok_and(|launch| launch.home().is_some());
    if !has_home && arguments.background && launch::link(&context.home).is_some() {
        return Ok(None);
    }
    if launch.as_ref().is_err_and(|error| error.is::<HomeError>()) {
        // Its error says what to do.
        context.open_reader()?;
    }
    let mut launch = launch?;
    // Before any output, so that no signal is missed.
    let signaled = stop_on_signal(&launch)?;
    set_up(&mut launch, arguments, context, previous_port.is_some())?;
    let Some(home) = launch.home() else {
        return Ok(None);
    };
    if home.is_tor_only()? {
        arguments.check_tor_only()?;
    }
    if seeds {
        super::gittorrent::warn_unless_enabled(context, home)?;
    }
    let node = launch.start()?;
    if !arguments.background && previous_port.is_none() {
        let answer = Answer {
            app: node.app_link(),
            url: Some(node.feed_url()),
            account: Some(node.node().account()),
            listen: node.listen_addresses(),
            onion: node.tor().and_then(TorSwitch::address).map(Onion::url),
            gittorrent: node.gittorrent_url(),
            mastodon: node.mastodon_url(),
        };
        // The sign-in link of a server's status page must stay out of its logs.
        if context.json || !arguments.https.mirror_only {
            print(context, &answer)?;
        }
    }
    if arguments.https.mirror_only && previous_port.is_none() {
        mirror::report(&node, arguments.background, context)?;
    }
    let restarts = node.runtime().block_on(wait(&node, context));
    let app_port = node.app_port();
    // A second Ctrl-C skips the wait for peers.
    node.stop_by(tokio::signal::ctrl_c());
    Ok((restarts && !signaled.is_cancelled()).then_some(app_port))
}

/// Shows Tor's progress until the node has to stop. Returns whether it has to start again.
async fn wait(node: &Handle, context: &Context) -> bool {
    let progress = async {
        if let Some(tor) = node.tor() {
            super::tor::show_progress(context, tor).await;
        }
        pending().await
    };
    tokio::select! {
        () = node.stop_token().cancelled() => false,
        () = node.clock_set_back() => {
            tracing::warn!("the clock was set back; restarting the node");
            true
        }
        () = node.restart_requested() => {
            tokio::time::sleep(RESTART_DELAY).await;
            true
        }
        never = progress => never,
    }
}

/// Requests a stop on SIGINT or SIGTERM, and returns a token that only those cancel.
fn stop_on_signal(launch: &Launch) -> Result<CancellationToken, Failure> {
    let _runtime = launch.runtime().enter();
    let mut signals = StopSignals::new(false)?;
    let signaled = CancellationToken::new();
    let tokens = [signaled.clone(), launch.stop_token().clone()];
    tokio::spawn(async move {
        signals.recv().await;
        tokens.iter().for_each(CancellationToken::cancel);
    });
    Ok(signaled)
}

/// If there is no account, waits for the user to create one in the browser.
fn set_up(
    launch: &mut Launch,
    arguments: &Arguments,
    context: &Context,
    is_restart: bool,
) -> Result<(), Failure> {
    let runtime = launch.runtime().clone();
    launch.set_up(|app| {
        // The browser is already there.
        if is_restart {
            return Ok(());
        }
        if let Some(cause) = encryption::locked(&context.home) {
            context.output.say(format!(
                "Your data is encrypted, and {cause}. The node stays offline until you enter your \
                 password in the app."
            ));
        }
        if !arguments.background {
            print(
                context,
                &Answer {
                    app,
                    ..Answer::default()
                },
            )?;
        }
        if !(arguments.background || arguments.no_browser || context.json) {
            runtime.spawn(browser::open(app.to_owned()));
        }
        Ok(())
    })
}

fn print(context: &Context, answer: &Answer<'_>) -> Result<(), Failure> {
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
    if context.is_mirror_only() {
        return context.output.raw(&format!(
            "The mirror is running. Add a user with `ourspace host pair`.\n\
             Its status page, on this computer (keep this link private):\n{}\nPress Ctrl-C to stop.\n",
            answer.app
        ));
    }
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
    text.extend(
        answer
            .mastodon
            .map(|url| format!("Server for Mastodon apps:\n{url}\n")),
    );
    if !answer.listen.is_empty() {
        let all = answer.listen.join("\n");
        push(&mut text, format_args!("Listening for peers on:\n{all}\n"));
    }
    push(&mut text, format_args!("Press Ctrl-C to stop.\n"));
    context.output.raw(&text)
}
