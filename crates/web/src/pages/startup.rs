//! Starting the node at login, and quitting it.

use std::sync::atomic::Ordering;

use axum::Form;
use ourspace_node::home::autostart::AutostartError;
use serde::Deserialize;

use super::{
    beginning::Notice,
    error::{PageError, PageResult},
    request::{PageRequest, html},
};

#[derive(Deserialize)]
pub(super) struct Choice {
    /// Absent if the offer is only dismissed.
    on: Option<bool>,
}

pub(super) fn set(request: &PageRequest, Form(choice): Form<Choice>) -> PageResult {
    let service = request
        .node()
        .daemon()
        .autostart()
        .ok_or_else(PageError::absent)?;
    let changed = choice.on.map(|on| {
        if on {
            service.install()
        } else {
            service.uninstall()
        }
    });
    changed.transpose().map_err(|error| match error {
        AutostartError::NoManager => PageError::known("startup-no-manager"),
        error => PageError::refused(error),
    })?;
    request.app.offers_autostart.store(false, Ordering::Relaxed);
    Ok(request.back("/"))
}

pub(super) fn quit(request: &PageRequest) -> PageResult {
    request.node().daemon().stop();
    html(&Notice::new(request.words, "quit-done", "quit-done-text"))
}
