//! The catch-up page: posts since the last visit, grouped by author to save scrolling. Infrequent
//! authors come first, so that they are not drowned out.

use std::collections::HashMap;

use askama::Template;

use ourspace_node::api::{Hit, Visit};
use ourspace_protocol::time::Millis;

use super::{
    error::PageResult,
    request::{PageRequest, Shell, html},
    timeline::Tab,
};
use crate::view::{Named, Person};

/// Maximum posts to scan.
const POSTS: usize = 500;
/// Excerpts shown per author.
const SHOWN: usize = 3;
/// The period covered if there is no previous visit.
const DAY: Millis = 24 * 60 * 60 * 1000;

#[derive(Template)]
#[template(path = "catch_up.html")]
struct Page {
    shell: Shell,
    tabs: Vec<Tab>,
    people: Vec<New>,
}

/// One author's new posts.
struct New {
    person: Person,
    posts: usize,
    newest: Millis,
    first: Vec<Named>,
}

pub(super) fn catch_up(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let Visit { newest, seen, .. } = snapshot.visit()?;
    let since = newest.unwrap_or(view.now.saturating_sub(DAY));
    let is_new = |hit: &&Hit| hit.item.date > seen.get(&hit.account).copied().unwrap_or(since);
    let found = snapshot.home_timeline(None, POSTS)?;
    let mut people: Vec<New> = Vec::new();
    let mut places = HashMap::new();
    for hit in found.hits.iter().filter(is_new) {
        if hit.account == request.own() {
            continue;
        }
        let at = *places.entry(hit.account).or_insert(people.len());
        if at == people.len() {
            people.push(New {
                person: view.person(hit.account)?,
                posts: 0,
                newest: hit.item.date,
                first: Vec::new(),
            });
        }
        let Some(new) = people.get_mut(at) else {
            continue;
        };
        new.posts += 1;
        if new.first.len() < SHOWN {
            new.first.push(view.line(hit.account, &hit.item));
        }
    }
    people.sort_by_key(|new| new.posts);
    html(&Page {
        shell: request.shell(&view, "timeline", request.words.t("catch-up"))?,
        tabs: Tab::all(request.words, &snapshot, "/catch-up")?,
        people,
    })
}
