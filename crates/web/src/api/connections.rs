//! Routes for Bluesky, Mastodon and Nostr accounts. None returns a credential.

use ourspace_node::foreign::{Connections, ForeignError, Network};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    ApiCall, Route,
    admin::node,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/connections",
        "List the connected accounts and what is being sent to them.",
        Some("connections"),
        status,
    ),
    taking(
        route(
            "POST",
            "/connections/{social_network}",
            "Connect an account. For Mastodon, open the `authorize_url` of the response, then send the code as `secret`. Needs the admin scope.",
            Some("connections"),
            connect,
        ),
        "new_connection",
    ),
    taking(
        route(
            "PATCH",
            "/connections/{social_network}",
            "Choose whether the account's bio and the user's profile name each other. Needs the admin scope.",
            Some("connections"),
            link,
        ),
        "connection_change",
    ),
    route(
        "DELETE",
        "/connections/{social_network}",
        "Disconnect an account. Needs the admin scope.",
        None,
        disconnect,
    ),
    route(
        "POST",
        "/connections-refresh",
        "Read the connected accounts' timelines, notifications and follows now.",
        None,
        refresh,
    ),
    route(
        "POST",
        "/connections-retry",
        "Send pending and failed items again now.",
        None,
        retry,
    ),
    taking(
        route(
            "POST",
            "/connections-restore",
            "Put back a version of the Nostr follow list or profile. Needs the admin scope.",
            Some("connections"),
            restore,
        ),
        "version_choice",
    ),
    taking(
        route(
            "POST",
            "/connections-skip-relay",
            "Stop using a Nostr relay that is gone, or use it again. Needs the admin scope.",
            Some("connections"),
            skip_relay,
        ),
        "relay_choice",
    ),
    taking(
        route(
            "POST",
            "/connections-preview",
            "Show what each other network would get of an item, without publishing it.",
            Some("post-preview"),
            super::write::preview_copies,
        ),
        "draft",
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct VersionChoice {
    /// The `id` of one of the `versions`.
    version: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RelayChoice {
    /// The relay's URL.
    url: String,
    /// Whether it is skipped.
    skipped: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Change {
    /// Whether the two profiles name each other.
    linked: bool,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Authorizing {
    #[serde(flatten)]
    status: Connections,
    /// The page at which a Mastodon server shows the authorization code.
    authorize_url: String,
}

impl From<ForeignError> for Problem {
    fn from(error: ForeignError) -> Self {
        Self::refused(error)
    }
}

fn network(call: &ApiCall) -> Result<Network, Problem> {
    call.path
        .get("social_network")
        .and_then(|name| name.parse().ok())
        .ok_or_else(Problem::absent)
}

fn status(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.app.node.connections().all()?)
}

fn connect(call: &ApiCall) -> Result<Answer, Problem> {
    Ok(
        match node(call)?
            .connections()
            .connect(network(call)?, &call.sent()?)?
        {
            Some(authorize_url) => Answer::of(&Authorizing {
                status: call.app.node.connections().all()?,
                authorize_url,
            })?,
            None => status(call)?.made(),
        },
    )
}

fn link(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .connections()
        .link(network(call)?, call.object::<Change>()?.linked)?;
    status(call)
}

fn disconnect(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.connections().disconnect(network(call)?)?;
    Ok(Answer::done())
}

fn refresh(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.refresh_connections(None)?;
    Ok(Answer::done())
}

fn retry(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.connections().retry_outbox()?;
    Ok(Answer::done())
}

fn restore(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .nostr()
        .restore(&call.object::<VersionChoice>()?.version)?;
    status(call)
}

fn skip_relay(call: &ApiCall) -> Result<Answer, Problem> {
    let nostr = node(call)?.nostr();
    let RelayChoice { url, skipped } = call.object()?;
    nostr.skip_relay(&url, skipped)?;
    status(call)
}
