//! `ourspace follow`: follows an account or web feed and keeps a local copy of it.

use std::process::ExitCode;

use clap::Args;
use ourspace_daemon::{
    control::{self, Client, Request},
    status::NetworkView,
};
use ourspace_node::{
    api::{FollowOptions, FollowTarget, Followed, FollowsError},
    payments::warning::Warning,
    sync::{
        connectivity::{Dht, DhtState},
        tor::TorView,
    },
};
use ourspace_protocol::{account::Account, onion::Onion};
use ourspace_store::NetworkStore;
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::{
    cli::{context::Context, parse},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
Follows are public by default: they appear in your feed, and your node announces that it
mirrors the account. A quiet follow is not published or announced, so new posts can take up
to 25 minutes to arrive, or longer with over 150 quiet follows. The peers and DHT servers
that your node queries can still see which account it is looking up.

A domain that names an account follows that account; any other follows its website's feed.
Write https://example.org to always mean the website.

A Bluesky or Mastodon handle, an npub or a NIP-05 name is followed with your connected account on
that network. Without one, or with --quiet, this device reads their public posts.

If you already follow the account, only the options you specify are changed.

Examples:
  ourspace follow 0x52908400098527886E0F7030069857D2E4169EE7
  ourspace follow 0x52908400098527886E0F7030069857D2E4169EE7 --quiet
  ourspace follow 0x52908400098527886E0F7030069857D2E4169EE7 --at https://example.org/feed/
  ourspace follow example.org
  ourspace follow https://example.org/podcast.xml
  ourspace follow @ada@mastodon.example
  ourspace follow @ada.bsky.social
  ourspace follow npub1…
  ourspace follow http://ADDRESS.onion/
  ourspace follow 'ourspace:0x52908400098527886E0F7030069857D2E4169EE7?peer=/ip4/…'
  ourspace follow 0x52908400098527886E0F7030069857D2E4169EE7 --peer /ip4/192.0.2.7/tcp/4011/p2p/12D3Koo…")]
pub(crate) struct Arguments {
    /// Account address, name, invite link, handle, or URL of a web feed or website (if the site hosts an
    /// OurSpace feed, its account is followed)
    #[arg(value_name = "ADDRESS|NAME|LINK|URL")]
    whom: String,
    #[command(flatten)]
    manner: Manner,
    /// Website that hosts their feed (repeatable)
    #[arg(long = "at", value_name = "URL", value_parser = parse::web_url)]
    #[arg(help_heading = "Source options")]
    locations: Vec<String>,
    /// Peer that has their feed (repeatable)
    #[arg(long = "peer", value_name = "MULTIADDR", value_parser = parse::peer)]
    #[arg(help_heading = "Source options")]
    peers: Vec<String>,
}

/// Follow options.
#[derive(Debug, Args)]
#[group(skip)]
struct Manner {
    /// Follow without publishing or announcing it
    #[arg(long, conflicts_with = "public", help_heading = "Visibility options")]
    quiet: bool,
    /// Make a quiet follow public
    #[arg(long, help_heading = "Visibility options")]
    public: bool,
    /// Allow a web feed on this computer or a private network (follows quietly)
    #[arg(long, help_heading = "Source options")]
    private: bool,
    /// Store no images, audio or video (deletes those already stored)
    #[arg(long, conflicts_with = "with_media", help_heading = "Storage options")]
    text_only: bool,
    /// Download media again after --text-only
    #[arg(long, help_heading = "Storage options")]
    with_media: bool,
    /// Never evict their media to free up space
    #[arg(long, help_heading = "Storage options")]
    pin: bool,
    /// Storage limit for their media, e.g. 500MB or 2GiB [default: 1GiB]
    #[arg(long, value_name = "SIZE", value_parser = parse::size, help_heading = "Storage options")]
    quota: Option<u64>,
    /// Nickname to show in your public following list
    #[arg(long, value_name = "NAME", help_heading = "Visibility options")]
    title: Option<String>,
}

impl Arguments {
    /// The options that were given, if they fit the target.
    fn options(&self, target: &FollowTarget) -> Result<FollowOptions, Failure> {
        let manner = &self.manner;
        let is_web = matches!(target, FollowTarget::WebFeed(_));
        let is_name = matches!(target, FollowTarget::Name(..) | FollowTarget::Handle(_));
        let has_source = !self.locations.is_empty() || !self.peers.is_empty();
        let misfit = match is_web {
            true if has_source => Some("--at and --peer only apply to accounts, not to web feeds"),
            true if manner.pin => Some(
                "--pin only applies to accounts; for web feeds, the newest episodes are stored",
            ),
            false if manner.private && !is_name => {
                Some("--private only applies to web feeds, which you follow by URL")
            }
            _ => None,
        };
        if let Some(why) = misfit {
            return Err(Failure::usage(why));
        }
        Ok(FollowOptions {
            quiet: parse::switch(manner.quiet, manner.public),
            text_only: parse::switch(manner.text_only, manner.with_media),
            pinned: manner.pin.then_some(true),
            quota: manner.quota.map(Some),
            title: manner.title.clone(),
            private: manner.private,
            locations: self.locations.clone(),
        })
    }
}

/// The output with `--json`.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Answer {
    /// The followed account (EIP-55).
    account: Account,
    /// For a web feed, the URL of the feed or page. The account address then identifies it only in
    /// this data directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
    /// Whether this is a quiet follow (not published).
    quiet: bool,
    /// Whether a node is running and will sync the feed now.
    node: bool,
    /// Reasons to distrust the account; absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<Warning>,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    if let Some(outcome) = follow_foreign(arguments, context)? {
        return Ok(outcome);
    }
    follow(arguments, context)
}

/// Follows a person on another network, if the argument names one.
fn follow_foreign(arguments: &Arguments, context: &Context) -> Result<Option<ExitCode>, Failure> {
    let (Ok(node), Ok(options)) = (
        context.read_only_node(),
        arguments.options(&FollowTarget::WebFeed(String::new())),
    ) else {
        return Ok(None);
    };
    let Some(account) = node.find_foreign(&arguments.whom, &options)? else {
        return Ok(None);
    };
    let Followed {
        url,
        quiet,
        warnings,
        ..
    } = node.follow(&FollowTarget::Account(account), &options)?;
    let person = node.snapshot()?.foreign_person(account)?;
    let name = person
        .map(|one| format!("{} on {}", one.handle, one.network))
        .unwrap_or_default();
    let how = if quiet {
        "quietly; your node reads their public posts while it runs"
    } else {
        "with your connected account"
    };
    let answer = Answer {
        account,
        url,
        quiet,
        node: Client::connect(&context.home)?.is_some(),
        warnings,
    };
    context
        .output
        .done(&answer, &format!("following {name} {how}"))?;
    Ok(Some(ExitCode::SUCCESS))
}

fn follow(arguments: &Arguments, context: &Context) -> Outcome {
    let target = context.anyone(&arguments.whom)?;
    let options = arguments.options(&target)?;
    let node = context.read_only_node()?;
    context.signing_time()?;
    // A node that does not respond fails the command, which must then have published nothing.
    let connectivity = control::network(&context.home)?.connectivity;
    let followed = node.follow(&target, &options);
    let Followed {
        account,
        url,
        quiet,
        warnings,
        lookup_error,
    } = followed.map_err(|error| match error {
        FollowsError::QuietTitle => {
            Failure::usage(format!("{error}: remove --title or add --public"))
        }
        error => error.into(),
    })?;
    report(context, &warnings, lookup_error);
    let mut daemon = Client::connect(&context.home)?;
    // Saved even if the daemon runs: a peer that is offline now is dialed at the next start.
    if !arguments.peers.is_empty() {
        NetworkStore::open(&context.home)?.put_nodes(&arguments.peers, context.now()?)?;
    }
    if let Some(daemon) = &mut daemon {
        for address in arguments.peers.iter().cloned() {
            daemon.one(&Request::Dial { address })?;
        }
        node.hosts().introduce(arguments.peers.clone());
    }
    context.notify_daemon()?;
    let web = url.is_some();
    let name = url.clone().unwrap_or_else(|| account.to_string());
    let has_source = web
        || matches!(target, FollowTarget::Invite(_))
        || !arguments.locations.is_empty()
        || !arguments.peers.is_empty();
    let mut text = match account == node.account() {
        true => "that is your own account's link: connecting to that device".to_owned(),
        false => said(&name, daemon.as_mut(), has_source)?,
    };
    let answer = Answer {
        account,
        url,
        quiet,
        node: daemon.is_some(),
        warnings,
    };
    if let Some(note) = tor_note(&target, &node.tor(&connectivity)?) {
        text.push_str(note);
    }
    if quiet && !web {
        text.push_str("\nthis is a quiet follow, so new posts can take up to 25 minutes to arrive");
    }
    context.output.done(&answer, &text)?;
    Ok(ExitCode::SUCCESS)
}

/// What to add about a target that can be reached only through Tor, while that is off.
fn tor_note(target: &FollowTarget, tor: &TorView) -> Option<&'static str> {
    match target {
        _ if tor.enabled || tor.url.is_some() => None,
        FollowTarget::WebFeed(url) if Onion::of_url(url) != Ok(None) => {
            Some("\nonion addresses need Tor: turn it on with `ourspace tor on`")
        }
        FollowTarget::Invite(link) if link.peers().is_empty() && link.onion().is_some() => Some(
            "\ntheir node is on Tor only, so their posts arrive once you both reach a public \
             OurSpace node; to connect directly, run `ourspace tor on`",
        ),
        _ => None,
    }
}

fn report(context: &Context, warnings: &[Warning], lookup_error: Option<String>) {
    if let Some(error) = lookup_error {
        context
            .output
            .say(format!("note: following it as a website, because {error}"));
    }
    for warning in warnings {
        context.output.say(format!("warning: {warning}"));
    }
}

/// The confirmation message, with a hint if nothing can be downloaded yet.
fn said(whom: &str, node: Option<&mut Client>, somewhere: bool) -> Result<String, Failure> {
    let Some(node) = node else {
        return Ok(format!(
            "following {whom}; start the node (`ourspace`) to download their posts"
        ));
    };
    let network: NetworkView = serde_json::from_value(node.one(&Request::Network)?)?;
    let alone = !network.peers.iter().any(|peer| peer.ourspace);
    let dhts = [&network.connectivity.ipfs, &network.connectivity.mainline];
    let searchable = |dht: &&Dht| matches!(dht.state, DhtState::Joining | DhtState::Joined);
    Ok(match alone && !somewhere {
        true if dhts.iter().any(searchable) => format!(
            "following {whom}; searching for their node: run `ourspace follows` to see progress"
        ),
        true => format!(
            "following {whom}; not connected to any peers, so their posts cannot be downloaded \
             yet: use their invite link or --peer, or run `ourspace doctor`"
        ),
        false => format!(
            "following {whom}; searching for their posts: run `ourspace follows` to see progress"
        ),
    })
}
