//! Routes for Tor.

use ourspace_node::sync::tor::TorError;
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
        "/tor",
        "Get Tor's status, its bootstrap progress and the feed's onion address.",
        Some("tor"),
        status,
    ),
    taking(
        route(
            "PUT",
            "/tor",
            "Turn Tor on or off, now and for later runs. A Tor-only node refuses to turn it off.",
            Some("tor"),
            switch,
        ),
        "tor_switch",
    ),
];

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Switch {
    /// Whether Tor runs, now and in later runs.
    enabled: bool,
}

fn status(call: &ApiCall) -> Result<Answer, Problem> {
    let node = &call.app.node;
    Answer::of(&node.tor(&Handle::current().block_on(node.daemon().connectivity()))?)
}

fn switch(call: &ApiCall) -> Result<Answer, Problem> {
    let Switch { enabled } = call.object()?;
    match call.app.node.set_tor(enabled) {
        Ok(()) => status(call),
        Err(error @ TorError::Only) => Err(Problem::refused(error)),
        Err(error) => Err(Problem::failed(error)),
    }
}
