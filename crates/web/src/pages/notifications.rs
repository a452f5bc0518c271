//! The notifications page: other users' activity that involves this account.

use askama::Template;
use axum::response::IntoResponse as _;
use ourspace_node::{
    api::Notification, communities::of_audience, payments::Status, people::friends::FriendState,
    sync::notices::EventDetail,
};
use ourspace_protocol::{account::Account, feed::model::Target, time::parse_rfc3339};

use super::{
    error::{PageError, PageResult},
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
    /// Notifications from accounts more than two hops away, shown collapsed.
    strangers: Vec<Alert>,
    missed_calls: Vec<[String; 3]>,
}

impl Page {
    /// This many from outside the network are not folded, because a new user has no network yet.
    const FEW: usize = 3;
}

/// One notification, or all that say the same about one post.
#[derive(Clone)]
struct Alert {
    /// Newest first, each with whether Follow back or Accept is offered.
    people: Vec<(Person, bool)>,
    /// The reason's key, which also picks the icon.
    kind: &'static str,
    reason: String,
    ago: String,
    unread: bool,
    /// The page that it is about.
    about: Option<String>,
    /// The first words of the user's post.
    excerpt: String,
    /// The other user's post.
    post: Option<Post>,
    tip: Option<PaymentRow>,
}

impl Alert {
    /// The key of the text for a group, if notifications of this kind form groups.
    fn plural(&self) -> Option<&'static str> {
        match self.kind {
            "like" if self.tip.is_none() => Some("reason-like-many"),
            "repost" => Some("reason-repost-many"),
            "follow" => Some("reason-follow-many"),
            "vote" => Some("reason-vote-many"),
            _ => None,
        }
    }

    fn icon(&self) -> &'static str {
        match self.kind {
            _ if self.tip.is_some() => "tip",
            "vote" => "poll",
            "community_post" => "people",
            kind if kind.starts_with("event_") => "calendar",
            "like" => "liked",
            "repost" | "quote" => "repost",
            "reply" | "thread" | "mention" => "reply",
            _ => "people",
        }
    }

    /// Joins a group in the list, or starts one. Read and unread notifications stay apart.
    fn add_to(mut self, list: &mut Vec<Self>) {
        let is_same = |group: &&mut Self| {
            (group.plural(), &group.about, group.unread)
                == (self.plural(), &self.about, self.unread)
        };
        match list
            .iter_mut()
            .find(is_same)
            .filter(|_| self.plural().is_some())
        {
            Some(group) => {
                self.people.retain(|(new, _)| {
                    group
                        .people
                        .iter()
                        .all(|(old, _)| old.account != new.account)
                });
                group.people.append(&mut self.people);
            }
            None => list.push(self),
        }
    }
}

pub(super) fn alerts(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut all = Vec::new();
    let mut alerts = Vec::new();
    let mut strangers = Vec::new();
    for one in &snapshot.notifications(None, SHOWN)? {
        let shown = alert(&view, one)?;
        shown.clone().add_to(&mut all);
        // Money that has arrived is not folded away.
        match one.view.near || shown.tip.as_ref().is_some_and(PaymentRow::is_confirmed) {
            true => shown.add_to(&mut alerts),
            false => shown.add_to(&mut strangers),
        }
    }
    if alerts.is_empty() || strangers.len() <= Page::FEW {
        (alerts, strangers) = (all, Vec::new());
    }
    let mut shell = request.shell(&view, "alerts", request.words.t("alerts"))?;
    // Also mark those not shown, or they would count as unread forever.
    if request.purpose.visits() {
        request.node().refresh_connections_soon();
        request.node().mark_notifications_read(None)?;
        if shell.unread.0 > 0 {
            // Keep showing what was new until the user leaves the page.
            request.node().refresh_other_clients(&mut shell.heard);
        }
        shell.unread.0 = 0;
    }
    html(&Page {
        shell,
        alerts,
        strangers,
        missed_calls: super::messages::missed_calls(&view)?,
    })
}

fn alert(view: &View<'_>, notification: &Notification) -> Result<Alert, PageError> {
    let one = &notification.view;
    let item = &notification.item;
    let tip = &notification.tip;
    let speaks = matches!(one.reason, "reply" | "quote" | "mention" | "thread");
    let mut post = None;
    if let (true, Some(item)) = (speaks, item)
        && let Some(known) = view.snapshot.item(one.account, item.id)?
    {
        post = Some(view.post(one.account, &known)?);
    }
    let about = match &one.about {
        Some(Target::Item(..))
            if ["event_canceled", "event_removed"].contains(&one.reason) && item.is_none() =>
        {
            Some("/events".to_owned())
        }
        Some(Target::Item(account, id)) => Some(format!("/at/{account}/{id}")),
        _ => page_of(one.reason, one.account),
    };
    let excerpt = match one.about {
        Some(Target::Item(account, id)) if post.is_none() => {
            match view.snapshot.item(account, id)? {
                Some(item) => Some(view.line(account, &item).excerpt),
                None => view.snapshot.answered_title((account, id))?,
            }
        }
        _ => None,
    };
    let has_action = one.reason == "follow"
        && view.snapshot.follow(one.account)?.is_none()
        && !view.person(one.account)?.is_followed_elsewhere()
        || one.reason == "friend_request"
            && view.snapshot.friend_state(one.account)? == Some(FriendState::Incoming);
    Ok(Alert {
        people: vec![(view.person(one.account)?, has_action)],
        kind: one.reason,
        excerpt: excerpt.unwrap_or_default(),
        reason: reason(view, notification),
        tip: tip.clone().map(|tip| view.payment(tip)).transpose()?,
        ago: view
            .words
            .ago(parse_rfc3339(&one.date).unwrap_or(view.now), view.now),
        unread: one.unread,
        about,
        post,
    })
}

/// What the sender did.
pub(super) fn reason(
    view: &View<'_>,
    Notification {
        view: one,
        item,
        tip,
    }: &Notification,
) -> String {
    match tip.as_ref().map(|tip| tip.status) {
        Some(Status::Confirmed) if one.reason == "payment" => view.words.t("reason-payment"),
        Some(_) if one.reason == "payment" => view.words.t("payment-claimed"),
        Some(Status::Confirmed) => view.words.t("reason-tip"),
        Some(_) => view.words.t("tip-claimed"),
        None if one.reason == "like"
            && item.as_ref().is_some_and(|like| {
                like.audience
                    .as_deref()
                    .is_some_and(|one| of_audience(one).is_none())
            }) =>
        {
            view.words.t("reason-like-private")
        }
        None if let [first, rest @ ..] = &one.changed[..] => view.words.t(match (first, rest) {
            (EventDetail::Restored, _) => "reason-event-restored",
            (EventDetail::Time, [EventDetail::Place, ..]) => "reason-event-time-place",
            (EventDetail::Time, _) => "reason-event-time",
            (EventDetail::Place, _) => "reason-event-place",
            (EventDetail::Title, _) => "reason-event-title",
        }),
        None => view
            .words
            .t(&format!("reason-{}", one.reason.replace('_', "-"))),
    }
}

/// The page that a notification without a post leads to.
fn page_of(reason: &str, account: Account) -> Option<String> {
    let page = match reason {
        "contact" => "/contacts",
        "friend_request" | "friend_accept" | "friends_restored" => "/friends",
        "friend_device" => return Some(format!("/messages/{account}")),
        "moved" | "move_conflict" | "recovered" => "/moves",
        "new_device" => "/devices",
        "vault_on" | "guardian" | "guardian_release" => "/settings/recovery",
        _ => return None,
    };
    Some(page.to_owned())
}

/// The unread count as plain text, for updating an open page.
pub(super) fn count(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let messages = [("x-messages", snapshot.unread_conversations()?.to_string())];
    Ok((messages, snapshot.unread_count(UNREAD)?.to_string()).into_response())
}

/// Marks all notifications as read.
pub(super) fn read(request: &PageRequest) -> PageResult {
    request.node().mark_notifications_read(None)?;
    request.node().refresh_clients();
    Ok(go("/alerts"))
}
