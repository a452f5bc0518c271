//! `ourspace follow`: keeping somebody's feed.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::{
    connectivity::{Dht, DhtState},
    follows::{self, Wish},
    webfeeds::{self, WebWish},
};
use ourspace_protocol::{
    account::Account,
    feed::model::Target,
    link::{Link, LinkError},
};
use ourspace_store::NetworkStore;
use serde::Serialize;

use super::Outcome;
use crate::{
    context::Context,
    control::{Client, Request},
    failure::Failure,
    link::worth_dialling,
    parse,
    view::NetworkView,
};

/// What it takes.
#[derive(Debug, Args)]
#[command(after_help = "\
Follows are public by default: they appear in your feed, and your node announces that it
mirrors the account. A quiet follow is not published or announced, so new posts can take up
to 25 minutes to arrive. The peers and DHT servers that your node queries can still see
which account it is looking up.

If you already follow the account, only the options you specify are changed.

Examples:
  ourspace follow 0x52908400098527886E0F7030069857D2E4169EE7
  ourspace follow 0x52908400098527886E0F7030069857D2E4169EE7 --quiet
  ourspace follow 0x52908400098527886E0F7030069857D2E4169EE7 --at https://example.org/feed/
  ourspace follow https://example.org/podcast.xml
  ourspace follow 'ourspace:0x52908400098527886E0F7030069857D2E4169EE7?peer=/ip4/…'
  ourspace follow 0x52908400098527886E0F7030069857D2E4169EE7 --peer /ip4/192.0.2.7/tcp/4011/p2p/12D3Koo…")]
pub(crate) struct Arguments {
    /// Account address, invite link, or URL of a web feed or website (if the site hosts an OurSpace
    /// feed, its account is followed)
    #[arg(value_name = "ADDRESS|LINK|URL")]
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

/// How.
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
    /// Don't download images, audio or video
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

impl Manner {
    fn is_quiet(&self, before: bool) -> bool {
        self.quiet || (before && !self.public)
    }

    fn is_text_only(&self, before: bool) -> bool {
        self.text_only || (before && !self.with_media)
    }
}

/// What it answers.
#[derive(Debug, Serialize)]
struct Answer {
    account: Account,
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
    quiet: bool,
    /// Whether a node runs that fetches the feed now.
    node: bool,
}

/// Follows.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let link = match Link::is_meant(&arguments.whom) {
        true => Some(link(&arguments.whom)?),
        false => None,
    };
    let web = link.is_none() && arguments.whom.contains("://");
    let (account, quiet) = match web {
        true => follow_web(arguments, context)?,
        false => follow(arguments, context, link.as_ref())?,
    };
    let mut node = Client::connect(&context.home)?;
    if let Some(link) = &link {
        begin_with(link, node.as_mut(), context)?;
    }
    if !web && !arguments.locations.is_empty() {
        follows::found_at(&context.open()?, account, &arguments.locations)?;
    }
    // Also where a node runs: one that is away now is dialled by the next start, too.
    if !arguments.peers.is_empty() {
        NetworkStore::open(&context.home)?.put_nodes(&arguments.peers, context.now()?)?;
    }
    if let Some(node) = &mut node {
        for peer in &arguments.peers {
            let address = peer.clone();
            node.one(&Request::Dial { address })?;
        }
        node.one(&Request::Changed)?;
        let locations = arguments.locations.clone();
        if !web {
            node.one(&Request::Find { account, locations })?;
        }
    }
    let answer = Answer {
        account,
        url: web.then(|| arguments.whom.clone()),
        quiet,
        node: node.is_some(),
    };
    let whom = match web {
        true => arguments.whom.clone(),
        false => account.to_string(),
    };
    let somewhere = web || link.is_some() || !arguments.locations.is_empty();
    let mut text = said(
        &whom,
        node.as_mut(),
        somewhere || !arguments.peers.is_empty(),
    )?;
    if quiet && !web {
        text.push_str("\nthis is a quiet follow, so new posts can take up to 25 minutes to arrive");
    }
    context.output.done(&answer, &text)?;
    Ok(ExitCode::SUCCESS)
}

/// What a person is told: also where nothing can come yet.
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

fn link(text: &str) -> Result<Link, Failure> {
    if let Ok(Target::Item(author, _)) = text.trim().parse() {
        return Err(Failure::usage(format!(
            "that is a link to a post; to follow its author, run `ourspace follow {author}`"
        )));
    }
    text.parse()
        .map_err(|error: LinkError| Failure::usage(error.to_string()))
}

/// Connects to the nodes of a link; where no node runs, the next one does it at its start.
fn begin_with(link: &Link, node: Option<&mut Client>, context: &Context) -> Result<(), Failure> {
    if let Some(node) = node {
        let network: NetworkView = serde_json::from_value(node.one(&Request::Network)?)?;
        for peer in worth_dialling(link.peers(), &network.listen) {
            let address = peer.as_str().to_owned();
            node.one(&Request::Dial { address })?;
        }
        return Ok(());
    }
    // Which of them are worth dialling is seen when it is known where the node listens.
    let peers = link.peers().iter();
    let peers: Vec<String> = peers.map(|peer| peer.as_str().to_owned()).collect();
    NetworkStore::open(&context.home)?.put_linked(&peers)?;
    Ok(())
}

/// Why it names nobody, and how a web site is named.
fn whom_instead(whom: &str, why: String) -> String {
    match whom.contains('.') && !whom.contains(char::is_whitespace) {
        true => format!("{why}; to follow a website, use its full URL: https://{whom}"),
        false => why,
    }
}

fn follow(
    arguments: &Arguments,
    context: &Context,
    link: Option<&Link>,
) -> Result<(Account, bool), Failure> {
    if arguments.manner.private {
        return Err(Failure::usage(
            "--private only applies to web feeds, which you follow by URL",
        ));
    }
    let account = match link {
        Some(link) => link.account,
        None => parse::account(&arguments.whom)
            .map_err(|why| Failure::usage(whom_instead(&arguments.whom, why)))?,
    };
    let home = context.open()?;
    let known = follows::wish_of(&home, account)?.unwrap_or_default();
    let wish = Wish {
        quiet: arguments.manner.is_quiet(known.quiet),
        text_only: arguments.manner.is_text_only(known.text_only),
        pinned: known.pinned || arguments.manner.pin,
        quota: arguments.manner.quota.or(known.quota),
        title: arguments.manner.title.as_deref(),
    };
    if wish.quiet && wish.title.is_some() {
        return Err(untitled());
    }
    follows::follow(&home, context.signing_time()?, account, wish)?;
    Ok((account, wish.quiet))
}

fn untitled() -> Failure {
    Failure::usage(
        "--title cannot be used with a quiet follow, because nicknames are public: remove \
         --title or add --public",
    )
}

/// A feed of the ordinary web.
fn follow_web(arguments: &Arguments, context: &Context) -> Result<(Account, bool), Failure> {
    if !arguments.locations.is_empty() || !arguments.peers.is_empty() {
        return Err(Failure::usage(
            "--at and --peer only apply to accounts, not to web feeds",
        ));
    }
    if arguments.manner.pin {
        return Err(Failure::usage(
            "--pin only applies to accounts; for web feeds, the newest episodes are stored",
        ));
    }
    let home = context.open()?;
    let known = webfeeds::wish_of(&home, &arguments.whom)?;
    // An address in a private network is nothing for a public list.
    let quiet = known.map_or(arguments.manner.private, |known| known.quiet);
    let known = known.unwrap_or_default();
    let wish = WebWish {
        quiet: arguments.manner.is_quiet(quiet),
        text_only: arguments.manner.is_text_only(known.text_only),
        quota: arguments.manner.quota.or(known.quota),
        title: arguments.manner.title.as_deref(),
        private: known.private || arguments.manner.private,
    };
    if wish.quiet && wish.title.is_some() {
        return Err(untitled());
    }
    let account = webfeeds::follow(&home, context.signing_time()?, &arguments.whom, wish)?;
    Ok((account, wish.quiet))
}
