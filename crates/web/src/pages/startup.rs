//! Starting the node at login, and quitting it.

use std::sync::atomic::Ordering;

use axum::{Form, response::Response};
use ourspace_node::home::autostart::AutostartError;
use serde::Deserialize;

use super::{
    beginning::Notice,
    error::PageError,
    request::{PageRequest, html},
};

#[derive(Deserialize)]
pub(super) struct Choice {
    /// Absent if the offer is only dismissed.
    on: Option<bool>,
}

pub(super) async fn set(request: PageRequest, Form(choice): Form<Choice>) -> Response {
    request
        .answer(move |request| {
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
        })
        .await
}

pub(super) async fn quit(request: PageRequest) -> Response {
    request
        .answer(|request| {
            request.node().daemon().stop();
            html(&Notice::new(request.words, "quit-done", "quit-done-text"))
        })
        .await
}
