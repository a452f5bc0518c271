//! The notifications page: other users' activity that involves this account.

use askama::Template;
use axum::response::{IntoResponse as _, Response};
use ourspace_node::{api::Notification, payments::Status};
use ourspace_protocol::{feed::model::Target, time::parse_rfc3339};

use super::{
    error::PageError,
    request::{PageRequest, Shell, UNREAD, go, html},
};
use crate::view::{PaymentRow, Person, Post, View};

/// Maximum number of notifications on the page.
const SHOWN: usize = 100;

#[derive(Template)]
#[template(path = "alerts.html")]
struct Page {
    shell: Shell,
    alerts: Vec<Alert>,
    /// Those of people beyond two hops, folded.
    strangers: Vec<Alert>,
    missed_calls: Vec<[String; 3]>,
}

impl Page {
    /// So few of strangers are not folded: somebody new has nobody else yet.
    const FEW: usize = 3;

    fn shows_strangers(&self) -> bool {
        self.alerts.is_empty() || self.strangers.len() <= Self::FEW
    }
}

struct Alert {
    person: Person,
    reason: String,
    ago: String,
    unread: bool,
    /// The own post that it is about.
    about: Option<String>,
    /// What they wrote.
    post: Option<Post>,
    tip: Option<PaymentRow>,
}

pub(super) async fn alerts(request: PageRequest) -> Response {
    request
        .answer(|request| {
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            let (mut alerts, mut strangers) = (Vec::new(), Vec::new());
            for one in &snapshot.notifications(None, SHOWN)? {
                let shown = alert(&view, one)?;
                // Money that has arrived is not folded away.
                match one.view.near || shown.tip.as_ref().is_some_and(PaymentRow::is_confirmed) {
                    true => alerts.push(shown),
                    false => strangers.push(shown),
                }
            }
            let mut shell = request.shell(&view, "alerts", request.words.t("alerts"))?;
            // Also those that are not shown: else they would be counted for ever.
            if request.visits {
                request.node().mark_notifications_read(None)?;
                if shell.unread.0 > 0 {
                    let nothing_else = request.node().event_position() == shell.heard;
                    request.node().refresh_clients();
                    // This page shows what was new until it is left.
                    if nothing_else {
                        shell.heard = request.node().event_position();
                    }
                }
                shell.unread.0 = 0;
            }
            html(&Page {
                shell,
                alerts,
                strangers,
                missed_calls: super::messages::missed_calls(&view)?,
            })
        })
        .await
}

fn alert(
    view: &View<'_>,
    Notification {
        view: one,
        item,
        tip,
    }: &Notification,
) -> Result<Alert, PageError> {
    let speaks = matches!(one.reason, "reply" | "quote" | "mention" | "thread");
    let mut post = None;
    if let (true, Some(item)) = (speaks, item)
        && let Some(known) = view.snapshot.item(one.account, item.id)?
    {
        post = Some(view.post(one.account, &known)?);
    }
    let about = match &one.about {
        Some(Target::Item(account, id)) => Some(format!("/at/{account}/{id}")),
        _ if one.reason == "contact" => Some("/contacts".to_owned()),
        _ => one
            .reason
            .starts_with("friend_")
            .then(|| "/friends".to_owned()),
    };
    Ok(Alert {
        person: view.person(one.account)?,
        reason: match tip.as_ref().map(|tip| tip.status) {
            Some(Status::Confirmed) => view.words.t("reason-tip"),
            Some(_) => view.words.t("tip-claimed"),
            None if one.reason == "like"
                && item.as_ref().is_some_and(|like| like.audience.is_some()) =>
            {
                view.words.t("reason-like-private")
            }
            None => view
                .words
                .t(&format!("reason-{}", one.reason.replace('_', "-"))),
        },
        tip: tip.clone().map(|tip| view.payment(tip)).transpose()?,
        ago: view
            .words
            .ago(parse_rfc3339(&one.date).unwrap_or(view.now), view.now),
        unread: one.unread,
        about,
        post,
    })
}

/// How many are not read, as a bare number for an open page.
pub(super) async fn count(request: PageRequest) -> Response {
    request
        .answer(|request| {
            let snapshot = request.snapshot()?;
            let messages = [("x-messages", snapshot.unread_conversations()?.to_string())];
            Ok((messages, snapshot.unread_count(UNREAD)?.to_string()).into_response())
        })
        .await
}

/// Marks all of them as read.
pub(super) async fn read(request: PageRequest) -> Response {
    request
        .answer(|request| {
            request.node().mark_notifications_read(None)?;
            request.node().refresh_clients();
            Ok(go("/alerts"))
        })
        .await
}
