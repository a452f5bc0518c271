//! The Network page: the node's status in plain language.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use askama::Template;
use axum::{Form, response::Response};
use ourspace_node::{
    api::{NetworkView, settings::PUBLIC_SERVER},
    blog::website::WebsiteChange,
    sync::{
        connectivity::Connectivity,
        gittorrent::{self, GitTorrentView},
        mirror,
        network::{NEWS, TOR, Transfer},
        notices,
        tor::TorView,
    },
};
use ourspace_protocol::account::Account;
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    people::Paging,
    request::{PageRequest, Shell, go, html},
};
use crate::{
    explain::{Explain, Finding},
    i18n::Locale,
    state::AppState,
    view::{Person, View},
};

#[derive(Template)]
#[template(path = "network.html")]
struct Page {
    shell: Shell,
    /// `None` if the node is not running.
    network: Option<NetworkView>,
    /// Connected OurSpace nodes; the other peers are IPFS nodes.
    peers: usize,
    report: Report,
    /// Connected nodes that follow the user or an account that the user follows.
    friends: usize,
    /// Accounts known to mirror the user's posts.
    kept_by: usize,
    /// Whether the newest post has yet to reach a peer.
    waits: bool,
    kept: Kept,
}

/// The connectivity report, in the words that `doctor` uses.
struct Report {
    /// Failed services, reachability and the DHTs.
    status: Vec<Finding>,
    suggests_tor: bool,
    third_parties: Vec<String>,
    tor: TorView,
    tor_findings: Vec<Finding>,
    own: Account,
    gittorrent: GitTorrentView,
    gittorrent_findings: Vec<Finding>,
}

impl Report {
    fn new(request: &PageRequest, connectivity: &Connectivity) -> Result<Self, PageError> {
        let explain = Explain(request.words);
        let mut tor = request.node().tor(connectivity)?;
        // The page shows the address by itself, with a button.
        let url = tor.url.take();
        let gittorrent = request
            .node()
            .gittorrent(connectivity)
            .map_err(PageError::failed)?;
        Ok(Self {
            status: [
                explain.services(&request.node().daemon().health()),
                explain.status(connectivity),
            ]
            .concat(),
            suggests_tor: connectivity.suggests_tor(),
            third_parties: explain.third_parties(connectivity),
            tor_findings: explain.tor(&tor),
            tor: TorView { url, ..tor },
            gittorrent_findings: explain.gittorrent(&gittorrent, request.node().now()),
            gittorrent,
            own: request.own(),
        })
    }
}

/// Maximum followers to count.
const FOLLOWERS: usize = 2_000;
/// Path of the page that verifies the feed in a visitor's browser.
pub(super) const READER: &str = ".well-known/ourspace/reader/";

/// The position of a switch.
#[derive(Debug, Deserialize)]
pub(super) struct Sharing {
    /// Sent by the website's page, so that the server shows the website.
    website: Option<String>,
    on: Option<String>,
}

/// Turns the public web server on or off and saves the setting.
pub(super) async fn share(request: PageRequest, Form(form): Form<Sharing>) -> Response {
    let on = form.on.is_some();
    request
        .answer(move |request| {
            request
                .node()
                .set_public_server(on)
                .map_err(PageError::refused)?;
            if on && form.website.is_some() {
                request.node().website().change(WebsiteChange::default())?;
            }
            Ok(go("/website"))
        })
        .await
}

/// Turns Tor on or off.
pub(super) fn tor(request: &PageRequest, Form(switch): Form<Sharing>) -> PageResult {
    let switched = request.node().set_tor(switch.on.is_some());
    switched.map_err(PageError::refused)?;
    Ok(go("/network#tor"))
}

/// Turns GitTorrent on or off.
pub(super) fn gittorrent(request: &PageRequest, Form(switch): Form<Sharing>) -> PageResult {
    let switched = request.node().set_gittorrent(switch.on.is_some());
    switched.map_err(PageError::refused)?;
    Ok(go("/network#gittorrent"))
}

/// Starts the public web server if it was on at the last shutdown.
pub(crate) async fn go_on_sharing(app: Arc<AppState>) {
    if !matches!(PUBLIC_SERVER.get(app.node.home()), Ok(true)) {
        return;
    }
    if let Err(error) = app.node.daemon().set_public_server(true).await {
        tracing::warn!(error, "could not start the public web server");
    }
}

/// URLs of the public web page at this machine's known addresses.
pub(super) fn addresses(network: Option<&NetworkView>, port: u16) -> Vec<String> {
    let listen = network.iter().flat_map(|network| &network.listen);
    // A relayed address has the relay's IP, not ours.
    let listen = listen.filter(|address| !address.contains("/p2p-circuit"));
    let hosts = listen.filter_map(|address| address.strip_prefix("/ip4/")?.split('/').next());
    let hosts: BTreeSet<&str> = hosts.collect();
    let at = |host: &str| format!("http://{host}:{port}/");
    hosts.into_iter().map(at).collect()
}

/// Summary of the mirrored feeds.
struct Kept {
    mirrors: Vec<Mirror>,
    next: Option<usize>,
    /// Amounts downloaded since startup, by transport.
    brought: Vec<String>,
    used: String,
    quota: String,
    paused: bool,
}

impl Kept {
    fn new(
        request: &PageRequest,
        view: &View<'_>,
        transfers: Option<&BTreeMap<Account, Transfer>>,
        media_waiting: &[Account],
        page: usize,
    ) -> Result<Self, PageError> {
        let (follows, next) = view.snapshot.follows_page(page)?;
        let kept = mirror::mirrors_of(request.home(), &follows)?;
        let mut mirrors = Vec::new();
        let others = kept.accounts.into_iter();
        for one in others.filter(|one| one.account != request.own()) {
            let transfer = transfers.and_then(|all| all.get(&one.account));
            mirrors.push(Mirror {
                person: view.person(one.account)?,
                posts: one.posts,
                size: request.words.size(&one.media.media_bytes_here),
                is_whole: one.is_whole(),
                comes: transfer.is_some_and(|transfer| transfer.open > 0),
                brought: brought(request.words, transfer.into_iter()),
                error: match media_waiting.contains(&one.account) {
                    true => Some(Explain(request.words).media_waiting()),
                    false => one.state.trouble,
                },
            });
        }
        let all = transfers.into_iter().flat_map(BTreeMap::values);
        Ok(Self {
            mirrors,
            brought: brought(request.words, all),
            used: request.words.size(&kept.media_bytes),
            quota: request.words.size(&kept.quota),
            next,
            paused: kept.paused,
        })
    }

    /// Whether a download is in progress, so that the page should refresh.
    fn comes(&self) -> bool {
        self.mirrors.iter().any(|one| one.comes)
    }
}

/// Status of one mirrored feed.
struct Mirror {
    person: Person,
    posts: u64,
    size: String,
    /// All wanted content is stored.
    is_whole: bool,
    /// A download or lookup is in progress.
    comes: bool,
    brought: Vec<String>,
    error: Option<String>,
}

/// Formats the amount downloaded over each transport.
fn brought<'t>(words: Locale, transfers: impl Iterator<Item = &'t Transfer>) -> Vec<String> {
    let mut all: BTreeMap<&str, u64> = BTreeMap::new();
    for (way, bytes) in transfers.flat_map(|transfer| &transfer.brought) {
        *all.entry(way).or_default() += bytes;
    }
    let say = |(way, bytes): (&str, u64)| {
        let size = words.size(&bytes);
        match way {
            NEWS => words.x("way-news", &size),
            TOR => words.x("way-tor", &size),
            gittorrent::NAME => words.x("way-gittorrent", &size),
            "http" => words.x("way-web", &size),
            _ => words.x("way-nodes", &size),
        }
    };
    all.into_iter().map(say).collect()
}

pub(super) async fn network(request: PageRequest, Form(paging): Form<Paging>) -> Response {
    let network = request.node().daemon().network().await;
    let connectivity = request.node().daemon().connectivity().await;
    request
        .answer(move |request| {
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            let transfers = network.as_ref().map(|network| &network.transfers);
            let kept = Kept::new(
                request,
                &view,
                transfers,
                &connectivity.media_waiting,
                paging.page,
            )?;

            let followers = snapshot.followers(request.own(), FOLLOWERS)?;
            let notified = notices::notifications(request.home(), None, FOLLOWERS)?.into_iter();
            let notified = notified.filter(|one| one.reason == "follow");
            let keep: BTreeSet<_> = notified.map(|one| one.account).chain(followers).collect();

            let peers = network.iter().flat_map(|network| &network.peers);
            html(&Page {
                shell: request.shell(&view, "settings", request.words.t("network"))?,
                peers: peers.clone().filter(|peer| peer.ourspace).count(),
                report: Report::new(request, &connectivity)?,
                friends: peers.filter(|peer| peer.overlap > 0).count(),
                network,
                kept_by: keep.len(),
                waits: snapshot.has_unsent()?,
                kept,
            })
        })
        .await
}
