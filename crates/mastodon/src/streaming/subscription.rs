//! One stream of a connection, and its events since the last look at the store.

use std::collections::BTreeMap;

use ourspace_node::api::{Authors, Entity, IdRange};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Kind},
    time::Millis,
};
use serde::Serialize;

use crate::{
    call::Call,
    entities::Visibility,
    error::{Error, Result},
    paging::Page,
    params::Params,
    view::View,
};

/// The newest posts whose edits and deletions are reported, and the size of a batch.
const WATCHED: usize = 80;

/// An event's name and payload.
pub(super) type Event = (&'static str, String);

#[derive(Clone, Default)]
pub(super) struct Subscription {
    /// The stream's name, and its tag or list.
    pub(super) name: Vec<String>,
    last_post: i64,
    last_notification: i64,
    /// By ID, with the time of the version that the client has.
    watched: BTreeMap<i64, (Account, ItemId, Millis)>,
}

/// Updates a subscription, and returns its events.
pub(super) type Step = fn(&mut Subscription, &View<'_>) -> Result<Vec<Event>>;

fn range(after: i64) -> IdRange {
    IdRange {
        after,
        before: i64::MAX,
        is_ascending: false,
        limit: WATCHED,
    }
}

fn payload(entity: &impl Serialize) -> Result<String> {
    serde_json::to_string(entity).map_err(Error::internal)
}

impl Subscription {
    /// Posts come first, so that they do not wait for the rest.
    pub(super) const STEPS: [Step; 3] = [Self::new_posts, Self::notifications, Self::changed_posts];

    pub(super) fn new(call: &Call, params: &Params) -> Result<Self> {
        let stream = params.get("stream").unwrap_or_default();
        call.needs(if stream == "user:notification" {
            "read:notifications"
        } else {
            "read:statuses"
        })?;
        let argument = match stream.split(':').next() {
            Some("user" | "public" | "direct") => None,
            Some("hashtag") if let Some(tag) = params.get("tag") => Some(tag),
            Some("list")
                if let Some(id) = params.get("list")
                    && matches!(call.entity(id)?, Entity::List(_) | Entity::Feed(_)) =>
            {
                Some(id)
            }
            _ => return Err(Error::malformed("Unknown stream type")),
        };
        call.render(|view| {
            let last = view.snapshot.last_numeric_id()?;
            let mut new = Self {
                name: [stream]
                    .into_iter()
                    .chain(argument)
                    .map(str::to_owned)
                    .collect(),
                last_post: last,
                last_notification: last,
                ..Self::default()
            };
            // This gives the existing ones IDs, so that they are not sent as new.
            new.notifications(view)?;
            if stream == "user" {
                let newest = view
                    .snapshot
                    .numbered_timeline(Authors::Home, range(0), |_| true)?;
                new.watched.extend(
                    newest
                        .iter()
                        .map(|(id, hit)| (*id, (hit.account, hit.item.id, hit.item.written()))),
                );
            }
            Ok(new)
        })
    }

    fn new_posts(&mut self, view: &View<'_>) -> Result<Vec<Event>> {
        let stream = self.name[0].as_str();
        let argument = self
            .name
            .get(1)
            .map(|text| text.to_lowercase())
            .unwrap_or_default();
        let members = match stream {
            "list" if let Entity::List(name) = view.call.entity(&argument)? => Some(
                Vec::from_iter(view.snapshot.lists()?.remove(&name).unwrap_or_default()),
            ),
            "list" | "direct" | "user:notification" => return Ok(Vec::new()),
            _ => None,
        };
        let is_public = stream.starts_with("public");
        let wanted = |item: &Item| {
            !(is_public && item.kind == Kind::Repost
                || stream.ends_with(":media") && item.attachments.is_empty())
                && (!stream.starts_with("hashtag")
                    || item
                        .labels
                        .tags
                        .iter()
                        .any(|tag| tag.to_lowercase() == argument))
        };
        // After a long sync only the newest are sent. Apps fill such a gap by paging.
        let range = IdRange {
            limit: 10 * WATCHED,
            ..range(self.last_post)
        };
        let mut events = Vec::new();
        for (id, hit) in view
            .snapshot
            .numbered_timeline(
                members.as_deref().map_or(Authors::Home, Authors::List),
                range,
                wanted,
            )?
            .iter()
            .rev()
        {
            let status = view.post(hit.account, &hit.item)?;
            if !is_public || status.visibility == Visibility::Public {
                events.push(("update", payload(&status)?));
                self.watched
                    .insert(*id, (hit.account, hit.item.id, hit.item.written()));
            }
        }
        while self.watched.len() > WATCHED {
            self.watched.pop_first();
        }
        self.last_post = view.snapshot.last_numeric_id()?;
        Ok(events)
    }

    fn changed_posts(&mut self, view: &View<'_>) -> Result<Vec<Event>> {
        let mut events = Vec::new();
        for (number, (account, id, written)) in std::mem::take(&mut self.watched) {
            let Some(item) = view.snapshot.item(account, id)? else {
                events.push(("delete", number.to_string()));
                continue;
            };
            if item.written() != written {
                events.push(("status.update", payload(&view.post(account, &item)?)?));
            }
            self.watched.insert(number, (account, id, item.written()));
        }
        Ok(events)
    }

    fn notifications(&mut self, view: &View<'_>) -> Result<Vec<Event>> {
        let range = range(self.last_notification);
        match self.name[0].as_str() {
            "direct" => self.announce("conversation", &view.conversations(range)?),
            "user" | "user:notification" if view.call.needs("read:notifications").is_ok() => {
                let page = view.notifications(WATCHED / 2, range, |_, _| true)?;
                self.announce("notification", &page)
            }
            _ => Ok(Vec::new()),
        }
    }

    /// The events for new notifications or conversations, oldest first.
    fn announce(&mut self, event: &'static str, page: &Page<impl Serialize>) -> Result<Vec<Event>> {
        if let Some((newest, _)) = page.first() {
            self.last_notification = *newest;
        }
        page.iter()
            .rev()
            .map(|(_, entity)| Ok((event, payload(entity)?)))
            .collect()
    }
}
