//! `ourspace connect`, `connections` and `disconnect`: accounts on Bluesky, Mastodon and Nostr.

use std::{
    io::{self, IsTerminal as _},
    process::ExitCode,
};

use clap::{Args, Subcommand};
use ourspace_node::{
    api::Node,
    foreign::{
        ConnectRequest, ConnectionView, CopyPreview, CopyState, CopyView, ForeignError, ListKind,
        ListVersion, Network,
    },
};
use ourspace_web::Explain;
use zeroize::Zeroizing;

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{self, harmless, push},
        prompt,
        secret_arg::SecretArg,
    },
    failure::Failure,
};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Connect a Bluesky, Mastodon or Nostr account
    Connect(Connect),
    /// Show connected accounts and what is being sent to them
    #[command(after_help = "Examples:
  ourspace connections
  ourspace connections refresh
  ourspace connections link bluesky")]
    Connections {
        #[command(subcommand)]
        action: Option<Action>,
    },
    /// Sign out of a connected account
    #[command(after_help = "\
Its cached posts are deleted. What you posted there stays, and so does a Nostr key.

Examples:
  ourspace disconnect mastodon")]
    Disconnect {
        /// bluesky, mastodon or nostr
        network: Network,
    },
}

#[derive(Debug, Args)]
#[command(after_help = "\
Its timeline and notifications then appear in yours, your replies and likes go back to it, and
`ourspace post --also` cross-posts. Bluesky asks for an app password, and Mastodon for the code
that your browser shows. Nostr needs no sign-up. Secrets are read from standard input.

Examples:
  ourspace connect bluesky ada.bsky.social
  ourspace connect mastodon @ada@mastodon.example
  ourspace connect nostr
  ourspace connect nostr --import-key --relay wss://relay.example")]
pub(crate) struct Connect {
    /// bluesky, mastodon or nostr
    network: Network,
    /// Your Bluesky handle, or your Mastodon handle or server
    handle: Option<SecretArg>,
    /// Your Bluesky or Mastodon server [default: found from the handle]
    #[arg(long, value_name = "URL", conflicts_with = "relays")]
    server: Option<String>,
    /// Nostr relay (repeatable) [default: three public relays]
    #[arg(long = "relay", value_name = "URL")]
    relays: Vec<String>,
    /// Blossom server for the files of Nostr posts
    #[arg(long, value_name = "URL")]
    media_server: Option<String>,
    /// Use your existing Nostr key (nsec) instead of a new one
    #[arg(long)]
    import_key: bool,
    /// Connect from a Tor-only account, through Tor
    #[arg(long)]
    over_tor: bool,
    /// Don't ask for confirmation
    #[arg(long)]
    yes: bool,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// Read timelines, notifications and follows now
    Refresh,
    /// Send pending and failed posts again now
    Retry,
    /// Name your OurSpace address in that account's bio, and link to it from your profile
    Link {
        /// bluesky, mastodon or nostr
        network: Network,
    },
    /// Undo `link`
    Unlink {
        /// bluesky, mastodon or nostr
        network: Network,
    },
    /// Print your secret Nostr keys, to use them in other apps
    NostrKey,
    /// List the kept versions of your Nostr follow list and profile
    Versions,
    /// Put one of those versions back
    Restore {
        /// The version's ID
        version: String,
    },
    /// Stop using and waiting for a Nostr relay that is gone
    ///
    /// Your next follow supersedes a newer follow list that only this relay has.
    SkipRelay {
        /// The relay's URL
        url: String,
        /// Use it again
        #[arg(long)]
        undo: bool,
    },
}

pub(crate) fn run(command: Command, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    match command {
        Command::Connect(arguments) => connect(arguments, &node, context)?,
        Command::Disconnect { network } => node.connections().disconnect(network)?,
        Command::Connections { action } => match action {
            None => {}
            Some(Action::Refresh) => node.refresh_connections(None)?,
            Some(Action::Retry) => node.connections().retry_outbox()?,
            Some(Action::Link { network }) => node.connections().link(network, true)?,
            Some(Action::Unlink { network }) => node.connections().link(network, false)?,
            Some(Action::Restore { version }) => {
                node.nostr().restore(&version)?;
                return versions(&node, context);
            }
            Some(Action::Versions) => return versions(&node, context),
            Some(Action::SkipRelay { url, undo }) => node.nostr().skip_relay(&url, !undo)?,
            Some(Action::NostrKey) => return keys(&node, context),
        },
    }
    let state = node.connections().all()?;
    let mut lines: Vec<_> = state.connections.iter().map(describe).collect();
    if lines.is_empty() {
        lines.push(
            "no account is connected; use `ourspace connect bluesky|mastodon|nostr`".to_owned(),
        );
    }
    lines.extend(
        state
            .outbox
            .iter()
            .filter(|one| one.state != CopyState::Sent || one.problem.is_some())
            .map(describe_copy),
    );
    lines.push(format!(
        "cache: {}, {} of {}",
        format::counted(state.cached_posts, "post"),
        format::size(state.cache_bytes),
        format::size(state.cache_limit)
    ));
    context.output.answer(&state, harmless(&lines.join("\n")))?;
    Ok(ExitCode::SUCCESS)
}

fn versions(node: &Node, context: &Context) -> Outcome {
    let state = node.connections().all()?;
    let describe = |version: &ListVersion| {
        let content = match version.kind {
            ListKind::Follows => format::counted(version.entries.into(), "follow"),
            _ => format!("profile: {}", version.summary),
        };
        let mark = if version.current { " (current)" } else { "" };
        format!("{:.8}  {:.19}  {content}{mark}\n", version.id, version.date)
    };
    let mut text: String = state.versions.iter().map(describe).collect();
    text.push_str(if text.is_empty() {
        "no version of a Nostr follow list or profile has been seen"
    } else {
        "to put one back, or to confirm the current one: ourspace connections restore ID"
    });
    context.output.answer(&state, harmless(&text))?;
    Ok(ExitCode::SUCCESS)
}

fn keys(node: &Node, context: &Context) -> Outcome {
    let keys = node.connections().nostr_keys()?;
    keys.first()
        .ok_or(ForeignError::NotConnected(Network::Nostr))?;
    let lines: Vec<_> = keys
        .iter()
        .map(|key| format!("{}\n  secret key: {}", key.npub, *key.nsec))
        .collect();
    context.output.answer(&keys, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

impl Connect {
    fn check(&self, node: &Node, context: &Context) -> Result<(), Failure> {
        let has_nostr_options =
            self.import_key || self.media_server.is_some() || !self.relays.is_empty();
        let misuse = match self.network {
            Network::Nostr if self.handle.is_some() => Some(
                "Nostr takes no handle; to use your own key, add --import-key and enter it when asked",
            ),
            Network::Nostr => None,
            _ if has_nostr_options => {
                Some("--relay, --media-server and --import-key are only for Nostr")
            }
            _ => None,
        };
        misuse.map_or(Ok(()), |why| Err(Failure::usage(why)))?;
        if node.home().is_tor_only()? && !self.over_tor {
            return Err(ForeignError::TorOnly.into());
        }
        if self.yes {
            return Ok(());
        }
        let disclosure = Explain::english().connecting(self.network, node.home().is_tor_only()?);
        if !context.can_ask() {
            return Err(Failure::usage(format!(
                "{disclosure} To agree in non-interactive mode, add --yes"
            )));
        }
        context.output.say(disclosure);
        prompt::yes("Connect?")?
            .then_some(())
            .ok_or_else(|| Failure::refused("canceled; nothing was connected"))
    }
}

fn secret(what: &str) -> Result<Zeroizing<String>, Failure> {
    let text = match io::stdin().is_terminal() {
        true => prompt::hidden(&format!("Enter the {what}: "))?,
        false => prompt::piped(what)?,
    };
    match text.trim() {
        "" => Err(Failure::usage(format!(
            "no {what} was given on standard input"
        ))),
        text => Ok(text.to_owned().into()),
    }
}

fn connect(arguments: Connect, node: &Node, context: &Context) -> Result<(), Failure> {
    arguments.check(node, context)?;
    let network = arguments.network;
    let mut request = ConnectRequest {
        handle: match &arguments.handle {
            Some(handle) => handle.or_stdin("the handle")?.to_string(),
            None if network == Network::Nostr
                || network == Network::Mastodon && arguments.server.is_some() =>
            {
                String::new()
            }
            None if context.can_ask() => {
                prompt::line(&format!("Your {network} handle: "))?.to_string()
            }
            None => return Err(Failure::usage(format!("give your {network} handle"))),
        },
        servers: arguments
            .server
            .into_iter()
            .chain(arguments.relays)
            .collect(),
        ..ConnectRequest::default()
    };
    (request.media_server, request.over_tor) = (arguments.media_server, arguments.over_tor);
    if network == Network::Bluesky {
        request.secret = secret("app password")?;
    } else if arguments.import_key {
        request.secret = secret("secret key")?;
    }
    if let Some(url) = node.connections().connect(network, &request)? {
        let browser = if arguments.over_tor {
            "Tor Browser"
        } else {
            "your browser"
        };
        context.output.tell(&format!(
            "Open this page in {browser}, and authorize OurSpace:\n{url}\n"
        ))?;
        request.secret = secret("authorization code")?;
        node.connections().connect(network, &request)?;
    }
    // The account's status shows a failure.
    drop(node.refresh_connections(Some(network)));
    Ok(())
}

fn describe(connection: &ConnectionView) -> String {
    let ConnectionView {
        network,
        handle,
        servers,
        ..
    } = connection;
    let mut text = format!("{network}: {handle} on {}", servers.join(", "));
    if connection.linked {
        text.push_str(", linked to your profile");
    }
    if connection.signed_out {
        push(
            &mut text,
            format_args!(
                "\n  the login has expired or was revoked; run `ourspace connect {}` again",
                network.key()
            ),
        );
    } else if let Some(error) = &connection.error {
        push(&mut text, format_args!("\n  could not sync: {error}"));
    }
    let relays = connection.relays.iter().map(|relay| {
        relay
            .problem
            .clone()
            .unwrap_or_else(|| format!("{} is skipped", relay.url))
    });
    for line in relays.chain(connection.warnings.iter().cloned()) {
        push(&mut text, format_args!("\n  {line}"));
    }
    text
}

pub(super) fn describe_preview(copy: &CopyPreview) -> String {
    let mut lines = Vec::new();
    for (number, post) in (1..).zip(&copy.posts) {
        lines.push(format!(
            "{}, post {number} of {}:",
            copy.network,
            copy.posts.len()
        ));
        lines.extend(
            post.warning
                .iter()
                .map(|warning| format!("  [content warning: {warning}]")),
        );
        lines.extend(post.text.lines().map(|line| format!("  {line}")));
        lines.extend(
            (post.files > 0).then(|| format!("  [{}]", format::counted(post.files as u64, "file"))),
        );
        lines.extend(post.embeds.iter().map(|url| format!("  [card: {url}]")));
    }
    lines.extend(
        copy.notes
            .iter()
            .chain(&copy.error)
            .map(|note| format!("{}: {note}", copy.network)),
    );
    harmless(&lines.join("\n"))
}

pub(super) fn describe_copy(copy: &CopyView) -> String {
    let state = match (copy.state, copy.deleted) {
        (CopyState::Pending, false) => "queued for",
        (CopyState::Pending, true) => "to be deleted on",
        (CopyState::Failed, false) => "failed on",
        (CopyState::Failed, true) => "not deleted on",
        _ => "sent to",
    };
    let problem = copy
        .problem
        .as_ref()
        .map(|problem| format!(": {problem}"))
        .unwrap_or_default();
    let item = copy.item.to_string();
    format!(
        "{} {state} {}{problem}",
        item.rsplit('/').next().unwrap_or_default(),
        copy.network
    )
}
