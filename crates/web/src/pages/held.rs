//! What waits to be sent: after a restore, or until this device has heard from a source.

use askama::Template;
use axum::{Form, response::Response};
use ourspace_node::api::{HeldError, HeldItem, HeldView, Intent, Sent};
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};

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
    /// The items that go by themselves, or those that wait for the user.
    fn items(&self, go_by_themselves: bool) -> Vec<&HeldItem> {
        let all = self.held.items.iter();
        all.filter(|one| one.waiting.is_some() == go_by_themselves)
            .collect()
    }

    /// Whether something waits for a community's holders, or else for the user's other devices.
    fn waits(&self, in_community: bool) -> bool {
        (self.items(true).iter()).any(|one| {
            let has_own_text =
                one.kind == "device" || one.awaits_default() || one.awaits_earlier_device();
            !has_own_text && one.can_send && one.community.is_some() == in_community
        })
    }

    fn has_restored(&self) -> bool {
        self.items(false).iter().any(|one| one.problem.is_none())
    }

    fn can_discard(one: &HeldItem) -> bool {
        !matches!(one.kind, "relay" | "revocation")
    }

    fn heading(&self, one: &HeldItem) -> String {
        let words = self.shell.words;
        let kind = match one.kind {
            "message" => return words.x("held-message", &one.to),
            "cross-post" => return words.x("held-cross-post", &one.to),
            "payment" => return words.x("held-payment", &one.to),
            "article" => return words.t("held-article"),
            "device" => return words.t("held-device"),
            "post" => "held-post",
            "like" => "held-like",
            "vote" => "held-vote",
            "edit" => "held-edit",
            "relay" => "held-relay",
            "ban" => "held-ban",
            "dismissal" => "held-dismissal",
            "revocation" => "held-revocation",
            "leave" => "held-leave",
            _ => "held-settings",
        };
        match one.community.is_none() && one.to == "friends" {
            true => format!("{} · {}", words.t(kind), words.t("friends")),
            false => format!("{} · {}", words.t(kind), one.to),
        }
    }
}

impl PageRequest {
    /// Asks the sources that an intent depends on. In the browser app, the handler itself cannot wait for them.
    pub(super) async fn ask(mut self, intent: Option<Intent>) -> Self {
        if let Some(intent) = intent {
            let asked = self
                .offload(|node| async move { Ok::<_, PageError>(node.gate().ask(intent).await) });
            let clearance = asked.await.unwrap_or(None);
            self.cleared = Some(self.node().clone().with_clearance(clearance));
        }
        self
    }
}

/// The page that follows an action: its own, or else the list of what waits.
pub(super) fn next_page<T>(sent: Sent<T>, page: impl FnOnce(T) -> String) -> String {
    sent.done().map_or_else(|| "/held".to_owned(), page)
}

impl From<HeldError> for PageError {
    fn from(error: HeldError) -> Self {
        match error {
            HeldError::NotFound => Self::absent(),
            HeldError::Read(error) => error.into(),
            HeldError::Gate(error) => error.into(),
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
    let id = sent.id.as_ref().filter(|_| sent.action == "send");
    let intent = id.and_then(|id| id.parse().ok()).map(Intent::Send);
    request
        .ask(intent)
        .await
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
