//! Notifications and markers. The web app keeps its own unread state, because it also shows security alerts.

use std::collections::BTreeMap;

use ourspace_node::api::{
    IdRange,
    settings::{DISMISSED, MARKERS},
};
use ourspace_protocol::time::rfc3339;

use super::Route;
use crate::{
    call::{Call, done, ok},
    entities::{Marker, Notification, UnreadCount},
    error::{Error, Result},
    paging::Page,
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v1/notifications", "read:notifications", |call| {
        call.paged(page(call, call.range(40)?)?)
    }),
    ("GET v1/notifications/#", "read:notifications", |call| {
        ok(one(call)?.1)
    }),
    (
        "GET v1/notifications/unread_count",
        "read:notifications",
        unread,
    ),
    (
        "POST v1/notifications/#/dismiss",
        "write:notifications",
        dismiss,
    ),
    ("POST v1/notifications/clear", "write:notifications", clear),
    ("GET v1/markers", "read:statuses", |call| {
        markers(call, &call.params.all("timeline"))
    }),
    ("POST v1/markers", "write:statuses", save_markers),
];

/// The newest notifications that apps can page through.
const WINDOW: usize = 400;

fn page(call: &Call, range: IdRange) -> Result<Page<Notification>> {
    let types = call.params.all("types");
    let excluded = call.params.all("exclude_types");
    let sender = call
        .params
        .get("account_id")
        .map(|id| call.account(id))
        .transpose()?;
    call.render(|view| {
        view.notifications(WINDOW, range, |kind, account| {
            (types.is_empty() || types.contains(&kind))
                && !excluded.contains(&kind)
                && sender.is_none_or(|sender| sender == account)
        })
    })
}

fn one(call: &Call) -> Result<(i64, Notification)> {
    let id: i64 = call.id.parse().unwrap_or(0);
    page(
        call,
        IdRange {
            after: id - 1,
            before: id.saturating_add(1),
            ..call.range(1)?
        },
    )?
    .pop()
    .ok_or_else(Error::not_found)
}

fn unread(call: &Call) -> Result {
    let after = MARKERS
        .get(call.node.home())?
        .get("notifications")
        .map_or(0, |marker| marker.0);
    let range = IdRange {
        after,
        ..call.range(100)?
    };
    ok(UnreadCount {
        count: page(call, range)?.len(),
    })
}

fn dismiss(call: &Call) -> Result {
    let (cleared, mut dismissed) = DISMISSED.get(call.node.home())?;
    dismissed.insert(0, one(call)?.0);
    dismissed.truncate(WINDOW);
    DISMISSED.set(call.node.home(), &(cleared, dismissed))?;
    done()
}

fn clear(call: &Call) -> Result {
    if let Some((newest, _)) = page(call, call.range(1)?)?.first() {
        DISMISSED.set(
            call.node.home(),
            &(*newest, DISMISSED.get(call.node.home())?.1),
        )?;
    }
    done()
}

fn markers(call: &Call, timelines: &[&str]) -> Result {
    let all = MARKERS
        .get(call.node.home())?
        .into_iter()
        .filter(|(name, _)| timelines.contains(&name.as_str()));
    let markers = all.map(|(name, (id, version, time))| {
        let marker = Marker {
            last_read_id: id.to_string(),
            version,
            updated_at: rfc3339(time),
        };
        (name, marker)
    });
    ok(BTreeMap::from_iter(markers))
}

fn save_markers(call: &Call) -> Result {
    let mut all = MARKERS.get(call.node.home())?;
    let mut changed = Vec::new();
    for timeline in ["home", "notifications"] {
        if let Some(id) = call.number(&format!("{timeline}.last_read_id"))? {
            let marker = all.entry(timeline.to_owned()).or_default();
            *marker = (id, marker.1 + 1, call.node.now());
            changed.push(timeline);
        }
    }
    MARKERS.set(call.node.home(), &all)?;
    markers(call, &changed)
}
