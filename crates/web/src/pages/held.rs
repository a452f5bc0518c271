//! What waits to be sent: after a restore, or until this device has caught up with the user's others.

use std::{
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

use askama::Template;
use axum::{Form, response::Response};
use ourspace_node::{
    api::{Composer, HeldError, HeldItem, HeldView, Otherwise},
    publishing::compose::Relation,
};
use ourspace_protocol::feed::model::ItemId;
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};

/// How long after a warning a second attempt counts as the user's answer to it.
const CONFIRMATION_TIME: Duration = Duration::from_mins(1);

#[derive(Template)]
#[template(path = "held.html")]
struct Page {
    shell: Shell,
    held: HeldView,
    /// The text that explains the pause.
    pause: Option<String>,
    has_mirror: bool,
}

impl Page {
    /// The waiting posts, or the items of a restore.
    fn items(&self, are_posts: bool) -> Vec<&HeldItem> {
        let all = self.held.items.iter();
        all.filter(|one| (one.kind == "post") == are_posts)
            .collect()
    }

    fn heading(&self, one: &HeldItem) -> String {
        let words = self.shell.words;
        match one.kind {
            "message" => words.x("held-message", &one.to),
            "cross-post" => words.x("held-cross-post", &one.to),
            "payment" => words.x("held-payment", &one.to),
            "post" => words.t("held-post"),
            _ => words.t("held-article"),
        }
    }
}

impl PageRequest {
    /// Fetches the changes of the user's other devices, if a post would be encrypted. False if it has to wait.
    pub(super) async fn catch_up(
        &self,
        audience: Option<String>,
        relation: Option<Relation>,
    ) -> bool {
        let step = self.offload(|node| async move {
            let encrypts =
                relation.map(|one| node.encrypts_for_audience(audience.as_deref(), &one));
            match encrypts {
                Some(Ok(Some(_))) => node.own_feed().catch_up(Otherwise::Hold).await,
                _ => Ok(true),
            }
        });
        step.await.unwrap_or(false)
    }

    /// The same before an edit of one of the user's items.
    pub(super) async fn catch_up_for_edit(&self, id: ItemId) -> bool {
        let step = self.offload(|node| async move {
            match node.is_edit_for_audience(id) {
                Ok(true) => node.own_feed().catch_up(Otherwise::Hold).await,
                _ => Ok(true),
            }
        });
        step.await.unwrap_or(false)
    }

    /// The same before a scheduled post is published early.
    pub(super) async fn catch_up_for_draft(&self, id: ItemId) -> bool {
        let step = self.offload(|node| async move {
            match node.articles().is_draft_for_friends(id) {
                Ok(true) => node.own_feed().catch_up(Otherwise::Hold).await,
                _ => Ok(true),
            }
        });
        step.await.unwrap_or(false)
    }

    /// Whether the post in a form can be held. One that is too large is [refused once](refuse_once).
    pub(super) fn can_wait(&self, form: &super::upload::Form) -> Result<bool, PageError> {
        let sizes = form
            .files
            .iter()
            .map(|(file, _)| Some(file.metadata().ok()?.len()));
        match Composer::can_hold(sizes.flatten().sum()) {
            true => Ok(true),
            false => refuse_once(form.text("once")).map(|()| false),
        }
    }
}

/// Warns of what cannot be held, and lets it pass if the user submits it again right away. `key` identifies it.
pub(super) fn refuse_once(key: &str) -> Result<(), PageError> {
    static REFUSED: Mutex<Option<(String, Instant)>> = Mutex::new(None);
    let mut refused = REFUSED.lock().unwrap_or_else(PoisonError::into_inner);
    match refused.take() {
        Some((last, at)) if last == key && at.elapsed() < CONFIRMATION_TIME => Ok(()),
        _ => {
            *refused = Some((key.to_owned(), Instant::now()));
            Err(PageError::known("held-refused"))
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

pub(super) fn page(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let held = request.node().held().list()?;
    let mut banners = request.problems().into_iter();
    let pause = banners.find(|(_, page)| held.paused && *page == "/held");
    html(&Page {
        shell: request.shell(&view, "settings", request.words.t("held"))?,
        pause: pause.map(|(text, _)| text),
        has_mirror: !request.node().hosts().status()?.hosts.is_empty(),
        held,
    })
}

#[derive(Deserialize)]
pub(super) struct Decision {
    action: String,
    /// Absent for all items.
    id: Option<String>,
}

pub(super) async fn decide(request: PageRequest, Form(sent): Form<Decision>) -> Response {
    if sent.action == "send" && !crate::ON_DESKTOP {
        // On a computer, publishing does this by itself.
        request
            .catch_up(Some("friends".to_owned()), Some(Relation::Post))
            .await;
    }
    request
        .answer(move |request| {
            let held = request.node().held();
            match sent.action.as_str() {
                "send" => held.send(sent.id.as_deref())?,
                "discard" => held.discard(sent.id.as_deref())?,
                "resume" => held.resume()?,
                _ => return Err(PageError::absent()),
            }
            let left = held.list()?;
            Ok(go(if left.paused || !left.items.is_empty() {
                "/held"
            } else {
                "/"
            }))
        })
        .await
}
