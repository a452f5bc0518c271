//! What others have done that concerns one.

use askama::Template;
use axum::response::{IntoResponse as _, Response};
use ourspace_node::notices::NotificationView;
use ourspace_protocol::{feed::model::Target, time::parse_rfc3339};

use super::{
    call::{Call, Shell, UNREAD, go, html},
    trouble::Trouble,
};
use crate::show::{Person, Post, Show};

/// Notifications that are shown, and that are looked through where many are hidden.
const SHOWN: usize = 100;

#[derive(Template)]
#[template(path = "alerts.html")]
struct Page {
    shell: Shell,
    alerts: Vec<Alert>,
    /// Those of people beyond two hops, folded.
    strangers: Vec<Alert>,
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
}

pub(super) async fn alerts(call: Call) -> Response {
    call.answer(|call| {
        let snapshot = call.node().snapshot()?;
        let show = call.show(&snapshot)?;
        let (mut alerts, mut strangers) = (Vec::new(), Vec::new());
        for one in &snapshot.notifications(None, SHOWN)? {
            let shown = alert(&show, one)?;
            match one.near {
                true => alerts.push(shown),
                false => strangers.push(shown),
            }
        }
        let mut shell = call.shell(&show, "alerts", call.words.t("alerts"))?;
        // Also those that are not shown: else they would be counted for ever.
        if call.visits {
            call.node().mark_notifications_read(None)?;
            if shell.unread > 0 {
                let nothing_else = call.node().event_position() == shell.heard;
                call.node().refresh_clients();
                // This page shows what was new until it is left.
                if nothing_else {
                    shell.heard = call.node().event_position();
                }
            }
            shell.unread = 0;
        }
        html(&Page {
            shell,
            alerts,
            strangers,
        })
    })
    .await
}

fn alert(show: &Show<'_>, one: &NotificationView) -> Result<Alert, Trouble> {
    let speaks = matches!(one.reason, "reply" | "quote" | "mention" | "thread");
    let mut post = None;
    if let (true, Some(item)) = (speaks, &one.item)
        && let Some(known) = show.snapshot.item(one.account, item.id)?
    {
        post = Some(show.post(one.account, &known)?);
    }
    let about = match &one.about {
        Some(Target::Item(account, id)) => Some(format!("/at/{account}/{id}")),
        _ => None,
    };
    Ok(Alert {
        person: show.person(one.account)?,
        reason: show.words.t(&format!("reason-{}", one.reason)),
        ago: show
            .words
            .ago(parse_rfc3339(&one.date).unwrap_or(show.now), show.now),
        unread: one.unread,
        about,
        post,
    })
}

/// How many are not read, as a bare number for an open page.
pub(super) async fn count(call: Call) -> Response {
    call.answer(|call| {
        let unread = call.node().snapshot()?.unread_count(UNREAD)?;
        Ok(unread.to_string().into_response())
    })
    .await
}

/// Marks all of them as read.
pub(super) async fn read(call: Call) -> Response {
    call.answer(|call| {
        call.node().mark_notifications_read(None)?;
        call.node().refresh_clients();
        Ok(go("/alerts"))
    })
    .await
}
