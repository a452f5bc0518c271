//! The review of what a restored data directory was about to send.

use askama::Template;
use axum::{Form, response::Response};
use ourspace_node::api::{HeldError, HeldItem, HeldView};
use serde::Deserialize;

use super::{
    error::PageError,
    request::{PageRequest, Shell, go, html},
};

#[derive(Template)]
#[template(path = "held.html")]
struct Page {
    shell: Shell,
    held: HeldView,
    /// The key of the text that explains the pause.
    pause: Option<&'static str>,
}

impl Page {
    fn heading(&self, one: &HeldItem) -> String {
        let words = self.shell.words;
        match one.kind {
            "message" => words.x("held-message", &one.to),
            "cross-post" => words.x("held-cross-post", &one.to),
            "payment" => words.x("held-payment", &one.to),
            _ => words.t("held-article"),
        }
    }
}

impl From<HeldError> for PageError {
    fn from(error: HeldError) -> Self {
        match error {
            HeldError::NotFound => Self::absent(),

            HeldError::Read(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

pub(super) async fn page(request: PageRequest) -> Response {
    request
        .answer(|request| {
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            let held = request.node().held().list()?;
            let mut banners = request.problems().into_iter();
            let pause = banners.find(|(_, page)| held.paused && *page == "/held");
            html(&Page {
                shell: request.shell(&view, "settings", request.words.t("held"))?,
                pause: pause.map(|(text, _)| text),
                held,
            })
        })
        .await
}

#[derive(Deserialize)]
pub(super) struct Decision {
    action: String,
    /// Absent for all items.
    id: Option<String>,
}

pub(super) async fn decide(request: PageRequest, Form(sent): Form<Decision>) -> Response {
    request
        .answer(move |request| {
            let held = request.node().held();
            match sent.action.as_str() {
                "send" => held.send(sent.id.as_deref())?,
                "discard" => held.discard(sent.id.as_deref())?,
                "resume" => held.resume()?,
                _ => return Err(PageError::absent()),
            }
            Ok(go("/held"))
        })
        .await
}
