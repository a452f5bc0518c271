//! What others have done that concerns one.

use askama::Template;
use axum::response::{IntoResponse as _, Response};
use ourspace_node::notices::{self, NotificationView};
use ourspace_protocol::{feed::model::Target, time::parse_rfc3339};

use super::{
    call::{Call, Shell, go, html},
    reasons,
    trouble::Trouble,
};
use crate::show::{Person, Post, Show};

/// Notifications that are shown, and that are looked through where many are hidden.
const SHOWN: usize = 100;
const LOOKED_THROUGH: usize = 2_000;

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
        let reader = call.home().store().read()?;
        let show = call.show(&reader)?;
        let (mut alerts, mut strangers) = (Vec::new(), Vec::new());
        let hidden = reasons::hidden(&reader)?;
        let told = |one: &NotificationView| !hidden.iter().any(|hidden| hidden == one.reason);
        let mut found = notices::notifications(call.home(), None, SHOWN)?;
        if found.len() == SHOWN && !(hidden.is_empty() && show.hides_nothing()) {
            found = notices::notifications(call.home(), None, LOOKED_THROUGH)?;
        }
        for one in found.iter().filter(|one| told(one)) {
            if alerts.len() + strangers.len() == SHOWN {
                break;
            }
            let item = match &one.item {
                Some(item) => notices::known(&reader, one.account, item.id)?,
                None => None,
            };
            if show.hides_notice(one.account, item.as_ref())? {
                continue;
            }
            let shown = alert(&show, one)?;
            match one.near {
                true => alerts.push(shown),
                false => strangers.push(shown),
            }
        }
        let mut shell = call.shell(&show, "alerts", call.words.t("alerts"))?;
        // Also those that are not shown: else they would be counted for ever.
        if call.visits {
            notices::mark_read(call.home(), None)?;
            if shell.unread > 0 {
                let nothing_else = call.place.mark() == shell.heard;
                call.place.looks_different();
                // This page shows what was new until it is left.
                if nothing_else {
                    shell.heard = call.place.mark();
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
        && let Some(known) = notices::known(show.reader, one.account, item.id)?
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
        let reader = call.home().store().read()?;
        Ok(call
            .unread(&call.show(&reader)?)?
            .to_string()
            .into_response())
    })
    .await
}

/// Marks all of them as read.
pub(super) async fn read(call: Call) -> Response {
    call.answer(|call| {
        notices::mark_read(call.home(), None)?;
        call.place.looks_different();
        Ok(go("/alerts"))
    })
    .await
}
