//! Lists of statuses.

use ourspace_node::api::{Authors, Cursor, Entity, Hit, Timeline};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Kind, Target},
    time::Millis,
};

use super::Route;
use crate::{
    call::Call,
    entities::Status,
    error::{Error, Result},
    paging::select,
    view::View,
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v1/timelines/home", "read:statuses", |call| {
        timeline(call, Authors::Home, |_| true)
    }),
    ("GET v1/timelines/public", "read:statuses", public),
    ("GET v1/timelines/list/#", "read:lists", list),
    ("GET v1/timelines/tag/*", "read:statuses", tag),
    ("GET v1/accounts/#/statuses", "read:statuses", profile),
    ("GET v1/bookmarks", "read:bookmarks", bookmarks),
    ("GET v1/favourites", "read:favourites", favourites),
];

const PAGE: usize = 20;
/// The most pages of a feed that are read for one response.
const MAX_SCANS: usize = 10;
/// The most posts with a tag, bookmarks or likes that can be paged through.
const MAX_DEPTH: usize = 5_000;

fn has_wanted_media(call: &Call, item: &Item) -> bool {
    !call.params.flag("only_media") || !item.attachments.is_empty()
}

fn timeline(call: &Call, authors: Authors<'_>, wanted: impl Fn(&Item) -> bool) -> Result {
    call.paged(call.render(|view| {
        let page = view
            .snapshot
            .numbered_timeline(authors, call.range(PAGE)?, |item| {
                has_wanted_media(call, item) && wanted(item)
            })?;
        statuses(view, &page)
    })?)
}

/// A node knows only what its user follows, so this is the public part of the home timeline.
fn public(call: &Call) -> Result {
    call.paged(call.render(|view| {
        let wanted = |item: &Item| has_wanted_media(call, item) && item.kind != Kind::Repost;
        let page = call.snapshot()?.public_only().numbered_timeline(
            Authors::Home,
            call.range(PAGE)?,
            wanted,
        )?;
        statuses(view, &page)
    })?)
}

fn profile(call: &Call) -> Result {
    let account = call.account(&call.id)?;
    let params = &call.params;
    if params.flag("pinned") {
        return call.show_all(|view| {
            view.snapshot
                .pinned(account)?
                .iter()
                .map(|item| view.post(account, item))
                .collect()
        });
    }
    call.node
        .connections()
        .fetch_foreign(account, None, std::time::Duration::from_secs(1));
    let tag = params.get("tagged").map(str::to_lowercase);
    timeline(call, Authors::Profile(account), |item| {
        let is_excluded = match (item.kind, item.about.as_ref().map(|about| &about.target)) {
            (Kind::Repost, _) => params.flag("exclude_reblogs"),
            (Kind::Reply, Some(Target::Item(author, _))) => {
                *author != account && params.flag("exclude_replies")
            }
            _ => false,
        };
        !is_excluded
            && tag.as_ref().is_none_or(|tag| {
                item.labels
                    .tags
                    .iter()
                    .any(|one| one.to_lowercase() == *tag)
            })
    })
}

fn list(call: &Call) -> Result {
    let Entity::Feed(name) = call.entity(&call.id)? else {
        return timeline(call, Authors::List(&super::lists::members(call)?), |_| true);
    };
    let range = call.range(PAGE)?;
    call.paged(call.render(|view| {
        // A feed has its own order, so `max_id` stands for the place of that post.
        let from = match view.snapshot.entity(range.before)? {
            Some(Entity::Post(account, id)) => view.snapshot.cursor(account, id)?,
            _ => None,
        };
        let by_date = Cursor::before(range.before.unsigned_abs() >> 16).ok();
        let feed = view.snapshot.feed(&name)?;
        let mut page = Vec::new();
        let mut next = from.or(by_date);
        // `min_id` asks for the posts just above it, so the feed is read down to there.
        let size = if range.is_ascending {
            MAX_DEPTH / MAX_SCANS
        } else {
            range.limit
        };
        'scan: for _ in 0..MAX_SCANS {
            let hits;
            Timeline { hits, next } = view.snapshot.feed_timeline(&feed, next, size)?;
            for hit in hits {
                match view.post_number(hit.account, &hit.item)? {
                    id if id == range.after => break 'scan,
                    id => page.extend((id > range.after).then_some((id, hit))),
                }
            }
            // Apps take an empty page for the end.
            if next.is_none() || !range.is_ascending && !page.is_empty() {
                break;
            }
        }
        page[page.len().saturating_sub(range.limit)..]
            .iter()
            .map(|(id, hit)| Ok((*id, view.post(hit.account, &hit.item)?)))
            .collect()
    })?)
}

fn tag(call: &Call) -> Result {
    let range = call.range(PAGE)?;
    let tag = ourspace_protocol::feed::clean::tag(&call.id).ok_or_else(Error::not_found)?;
    call.paged(call.render(|view| {
        let mut all = Vec::<(i64, Hit)>::new();
        let mut from = None;
        for _ in 0..MAX_DEPTH / 100 {
            let hits;
            (hits, from) = view.snapshot.search(&format!("#{tag}"), from, 100)?;
            for hit in hits
                .into_iter()
                .filter(|hit| has_wanted_media(call, &hit.item))
            {
                all.push((view.post_number(hit.account, &hit.item)?, hit));
            }
            let is_full = !range.is_ascending
                && all.iter().filter(|(id, _)| *id < range.before).count() >= range.limit;
            if from.is_none() || is_full || all.last().is_some_and(|(id, _)| *id <= range.after) {
                break;
            }
        }
        select(all, range, |_, hit| {
            view.post(hit.account, &hit.item).map(Some)
        })
    })?)
}

fn bookmarks(call: &Call) -> Result {
    let all = call.snapshot()?.bookmarks(None, MAX_DEPTH)?;
    by_time(
        call,
        &Vec::from_iter(all.iter().map(|one| (one.since, (one.account, one.id)))),
    )
}

fn favourites(call: &Call) -> Result {
    let all = call.snapshot()?.liked_posts(MAX_DEPTH)?;
    by_time(call, &all)
}

fn by_time(call: &Call, all: &[(Millis, (Account, ItemId))]) -> Result {
    call.paged(call.render(|view| {
        select(
            all.iter()
                .map(|(time, post)| (time.cast_signed(), *post))
                .collect(),
            call.range(PAGE)?,
            |_, (account, id)| view.stored(account, id),
        )
    })?)
}

/// Renders a page, and notes if older posts need IDs to complete it.
fn statuses(view: &View<'_>, page: &[(i64, Hit)]) -> Result<Vec<(i64, Status)>> {
    let range = view.call.range(PAGE)?;
    let last = page
        .last()
        .filter(|_| page.len() == range.limit && !range.is_ascending);
    view.is_partial.set(
        view.snapshot
            .lacks_ids_above(last.map_or(range.after, |(id, _)| *id))?,
    );
    page.iter()
        .map(|(id, hit)| Ok((*id, view.post(hit.account, &hit.item)?)))
        .collect()
}
