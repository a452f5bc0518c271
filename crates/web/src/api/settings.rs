//! Routes for preferences and storage.

use ourspace_node::{api::PreferencesChange, sync::mirror::mirrors};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route, admin,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/settings",
        "Get the default audience, the language, the theme and the hidden notifications.",
        Some("settings"),
        preferences,
    ),
    taking(
        route(
            "PATCH",
            "/settings",
            "Change those. Omitted fields are unchanged. The audience needs the friends scope.",
            Some("settings"),
            change,
        ),
        "settings_change",
    ),
    route(
        "GET",
        "/storage",
        "Get the storage that mirrored feeds use. Needs the admin scope.",
        Some("storage"),
        storage,
    ),
    taking(
        route(
            "PATCH",
            "/storage",
            "Limit or pause media downloads. Needs the admin scope.",
            Some("storage"),
            limit,
        ),
        "storage_change",
    ),
];

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct StorageChange {
    /// The limit for all media, in bytes.
    quota: Option<u64>,
    /// Whether media downloads are paused.
    paused: Option<bool>,
}

fn preferences(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.snapshot()?.preferences()?)
}

fn change(call: &ApiCall) -> Result<Answer, Problem> {
    let change: PreferencesChange = call.sent()?;
    if change.audience.is_some() {
        call.needs_friends()?;
    }
    call.app.node.change_preferences(&change)?;
    preferences(call)
}

fn storage(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&mirrors(admin::node(call)?.home())?)
}

fn limit(call: &ApiCall) -> Result<Answer, Problem> {
    let node = admin::node(call)?;
    let StorageChange { quota, paused } = call.sent()?;
    quota
        .map_or(Ok(()), |bytes| node.set_storage_limit(bytes))
        .map_err(Problem::refused)?;
    paused
        .map_or(Ok(()), |paused| node.pause_media(paused))
        .map_err(Problem::refused)?;
    storage(call)
}
