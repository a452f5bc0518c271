//! Routes for GitTorrent, and for a feed's addresses.

use ourspace_node::sync::gittorrent::GitTorrentError;
use ourspace_protocol::{account::Account, feed::model::ItemId};
use schemars::JsonSchema;
use serde::Deserialize;
use tokio::runtime::Handle;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/gittorrent",
        "Get GitTorrent's status and the histories that the node keeps.",
        Some("gittorrent"),
        status,
    ),
    taking(
        route(
            "PUT",
            "/gittorrent",
            "Turn GitTorrent on or off, now and for later runs. Outside seeders may keep deleted posts. A Tor-only node refuses to turn it on.",
            Some("gittorrent"),
            switch,
        ),
        "gittorrent_switch",
    ),
    taking(
        route(
            "POST",
            "/gittorrent/magnets",
            "Get magnet links for a feed or a post's attachments, and announce their torrents from now on.",
            Some("magnets"),
            magnets,
        ),
        "magnet_request",
    ),
    route(
        "GET",
        "/accounts/{account}/addresses",
        "List a feed's IPFS, HTTP, onion and GitTorrent addresses, from its newest known record.",
        Some("addresses"),
        addresses,
    ),
];

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Switch {
    /// Whether the node publishes and seeds, now and in later runs.
    enabled: bool,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Wanted {
    /// The feed's account; yours by default.
    account: Option<Account>,
    /// The ID of a post, for its attachments instead of the feed.
    post: Option<ItemId>,
}

fn problem(error: GitTorrentError) -> Problem {
    match error {
        GitTorrentError::TorOnly | GitTorrentError::Off | GitTorrentError::Unavailable(_) => {
            Problem::refused(error)
        }
        error => Problem::failed(error),
    }
}

fn status(call: &ApiCall) -> Result<Answer, Problem> {
    let node = &call.app.node;
    let report = Handle::current().block_on(node.daemon().connectivity());
    Answer::of(&node.gittorrent(&report).map_err(problem)?)
}

fn switch(call: &ApiCall) -> Result<Answer, Problem> {
    let Switch { enabled } = call.object()?;
    call.app.node.set_gittorrent(enabled).map_err(problem)?;
    status(call)
}

fn magnets(call: &ApiCall) -> Result<Answer, Problem> {
    let Wanted { account, post } = call.object()?;
    let node = &call.app.node;
    Answer::of(
        &node
            .magnets(account.unwrap_or(node.account()), post)
            .map_err(problem)?,
    )
}

fn addresses(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.app.node.snapshot()?.addresses(call.account()?)?)
}
