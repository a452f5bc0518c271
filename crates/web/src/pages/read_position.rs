//! Saves the user's position in the timeline, and what they have caught up with.

use std::collections::HashMap;

use axum::{Form, http::StatusCode, response::IntoResponse as _};
use ourspace_protocol::{account::Account, time::Millis};
use serde::Deserialize;

use super::{
    error::PageResult,
    request::{PageRequest, go, item},
};

/// The first post of a page and the one on screen, each as `ACCOUNT/ID`.
#[derive(Debug, Deserialize)]
pub(super) struct Seen {
    newest: String,
    #[serde(default)]
    at: String,
}

/// Called when the user leaves the timeline.
pub(super) fn note(request: &PageRequest, Form(seen): Form<Seen>) -> PageResult {
    let first = item(&seen.newest)?;
    let at = item(&seen.at).ok();
    request.node().save_read_position(first, at)?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Marks each account as read up to the newest post that the digest showed.
pub(super) fn caught_up(
    request: &PageRequest,
    Form(seen): Form<HashMap<Account, Millis>>,
) -> PageResult {
    request.node().mark_caught_up(&seen)?;
    Ok(go("/catch-up"))
}
