//! What an open page shows as system notifications, and the names for push messages.

use std::collections::BTreeMap;

use axum::{http::header::CONTENT_TYPE, response::IntoResponse as _};
use ourspace_node::{
    api::Notification,
    messages::{ChatStatus, ContactState, ContactView},
    payments::Status,
};
use ourspace_protocol::{
    feed::{markdown::excerpt, model::canonical},
    tox::Peer,
};
use serde::Serialize;

use super::{
    error::{PageError, PageResult},
    notifications::reason,
    request::PageRequest,
};
use crate::view::View;

const NEWEST: usize = 20;

#[derive(Serialize)]
struct Unread {
    id: String,
    /// The switch that covers it.
    kind: &'static str,
    title: String,
    body: String,
    url: String,
}

pub(super) fn unread(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut all = Vec::new();
    if snapshot.unread_conversations()? > 0 {
        all.extend(
            snapshot
                .conversations(&ChatStatus::default())?
                .into_iter()
                .filter_map(|contact| message(&view, contact))
                .take(NEWEST),
        );
    }
    for one in snapshot.notifications(None, NEWEST)? {
        if one.view.unread
            && one
                .tip
                .as_ref()
                .is_none_or(|tip| tip.status == Status::Confirmed)
        {
            all.push(activity(&view, &one)?);
        }
    }
    Ok(([(CONTENT_TYPE, "application/json")], canonical(&all)).into_response())
}

/// What `push-worker.js` shows for a tag.
#[derive(Serialize)]
struct Named {
    name: String,
    url: String,
}

#[derive(Serialize)]
struct Names {
    /// The texts below the name.
    message: String,
    notification: String,
    call: String,
    tags: BTreeMap<String, Named>,
}

/// The user's contacts, groups and fellow members, by their tags in push messages.
pub(super) fn names(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut peers = BTreeMap::new();
    for contact in snapshot.conversations(&ChatStatus::default())? {
        // A stranger must not get words onto the lock screen by choosing a name.
        if contact.state == ContactState::Incoming {
            continue;
        }
        for member in contact.details.chat.iter().flat_map(|chat| &chat.members) {
            peers
                .entry(Peer::Account(member.account))
                .or_insert(view.person(member.account)?.name);
        }
        peers.insert(contact.id, contact.display_name);
    }
    let mut names = Names {
        message: request.words.t("push-message"),
        notification: request.words.t("push-notification"),
        call: request.words.t("call-ringing"),
        tags: BTreeMap::new(),
    };
    for (peer, name) in peers {
        let url = format!("/messages/{peer}");
        names.tags.extend(
            snapshot
                .alert_tag(peer)?
                .map(|tag| (tag, Named { name, url })),
        );
    }
    Ok(([(CONTENT_TYPE, "application/json")], canonical(&names)).into_response())
}

fn message(view: &View<'_>, contact: ContactView) -> Option<Unread> {
    let (id, body) = match contact.last {
        _ if contact.details.muted => return None,
        _ if contact.state == ContactState::Incoming => (contact.id.to_string(), String::new()),
        // A call has its own notification.
        Some(last) if contact.unread > 0 && last.call.is_none() => {
            // The system would keep the text of a disappearing message.
            (
                last.id,
                if last.extras.timer.is_some() {
                    String::new()
                } else {
                    excerpt(&last.text, 140)
                },
            )
        }
        _ => return None,
    };
    let name = if contact.display_name.is_empty() {
        excerpt(&contact.id.to_string(), 12)
    } else {
        contact.display_name
    };
    let (kind, key) = if contact.state != ContactState::Incoming {
        ("messages", "notify-message")
    } else {
        ("requests", "notify-message-request")
    };
    Some(Unread {
        id,
        kind,
        title: view.words.x(key, &name),
        body,
        url: format!("/messages/{}", contact.id),
    })
}

fn activity(view: &View<'_>, one: &Notification) -> Result<Unread, PageError> {
    let kind = match one.view.reason {
        _ if one.tip.is_some() => "money",
        "reply" | "thread" | "quote" | "mention" | "community_post" => "replies",
        "like" | "repost" | "vote" | "follow" | "contact" => "reactions",
        "event_going" | "event_maybe" | "event_declined" => "reactions",
        _ => "requests",
    };
    let post = one
        .item
        .as_ref()
        .filter(|_| kind == "replies")
        .map(|item| view.snapshot.item(item.account, item.id));
    let post = post
        .transpose()?
        .flatten()
        .map(|item| view.line(one.view.account, &item));
    let amount = one
        .tip
        .clone()
        .map(|tip| view.payment(tip))
        .transpose()?
        .map(|tip| format!("{} {}", tip.amount, tip.note));
    Ok(Unread {
        id: one.view.cursor.clone(),
        kind,
        title: format!(
            "{} {}",
            view.person(one.view.account)?.name,
            reason(view, one)
        ),
        url: post
            .as_ref()
            .map_or("/alerts", |post| &post.href)
            .to_owned(),
        body: post.map(|post| post.excerpt).or(amount).unwrap_or_default(),
    })
}
