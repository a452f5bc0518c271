//! Searching in what is here: people by their names, posts by their words.

use std::collections::HashSet;

use askama::Template;
use axum::{extract::Query, response::Response};
use ourspace_node::api::SearchCursor;
use ourspace_protocol::{account::Account, feed::model::Target};
use serde::Deserialize;

use super::{
    call::{Call, Shell, go, html},
    timeline::Posts,
    trouble::Trouble,
};
use crate::show::{Person, Show};

/// Posts of a page, and people that are shown.
const POSTS: usize = 20;
const PEOPLE: usize = 12;
/// Strangers whose names are looked at.
const STRANGERS: usize = 500;
/// People who are offered while one writes.
const NAMES: usize = 5;

#[derive(Debug, Deserialize)]
pub(super) struct Asked {
    #[serde(default)]
    q: String,
    from: Option<i64>,
}

#[derive(Template)]
#[template(path = "search.html")]
struct Page {
    shell: Shell,
    query: String,
    people: Vec<Person>,
    posts: Posts,
}

pub(super) async fn search(call: Call, Query(asked): Query<Asked>) -> Response {
    call.answer(move |call| {
        // The link of a post leads to it.
        if let Ok(Target::Item(account, id)) = asked.q.trim().parse() {
            return Ok(go(&format!("/at/{account}/{id}")));
        }
        let snapshot = call.node().snapshot()?;
        let show = call.show(&snapshot)?;
        let posts = posts(&show, &asked)?;
        if call.swaps && asked.from.is_some() {
            return html(&posts);
        }
        html(&Page {
            shell: call.shell(&show, "search", call.words.t("search"))?,
            people: people(&show, &asked.q)?,
            query: asked.q,
            posts,
        })
    })
    .await
}

fn posts(show: &Show<'_>, asked: &Asked) -> Result<Posts, Trouble> {
    let from = asked.from.map(SearchCursor);
    let (hits, next) = show.snapshot.search(&asked.q, from, POSTS)?;
    let query: String = url::form_urlencoded::byte_serialize(asked.q.as_bytes()).collect();
    let posts = hits.iter().map(|hit| show.post(hit.account, &hit.item));
    let posts = posts.collect::<Result<_, _>>()?;
    Ok(Posts {
        words: show.words,
        posts,
        read: None,
        older: next.map(|next| format!("/search?q={query}&from={}", next.0)),
    })
}

/// People whose names begin so, for a text that is being written.
#[derive(Template)]
#[template(path = "names.html")]
struct Names {
    people: Vec<Person>,
}

pub(super) async fn names(call: Call, Query(asked): Query<Asked>) -> Response {
    call.answer(move |call| {
        let snapshot = call.node().snapshot()?;
        let mut people = people(&call.show(&snapshot)?, &asked.q)?;
        people.truncate(NAMES);
        html(&Names { people })
    })
    .await
}

/// Of those whom one follows, oneself, and those who have told something: by a part of the name. Whoever is named by their address.
fn people(show: &Show<'_>, query: &str) -> Result<Vec<Person>, Trouble> {
    if let Ok(account) = query.trim().parse::<Account>() {
        return Ok(vec![show.person(account)?]);
    }
    let query = query.trim().to_lowercase();
    if query.is_empty() {
        return Ok(Vec::new());
    }
    let follows = show.snapshot.follows()?.into_iter();
    let known = follows.map(|follow| follow.account).chain([show.own]);
    let (mut found, mut seen) = (Vec::new(), HashSet::new());
    for account in known.chain(show.snapshot.named_strangers(STRANGERS)?) {
        if !seen.insert(account) {
            continue;
        }
        let person = show.person(account)?;
        if person.name.to_lowercase().contains(&query) && found.len() < PEOPLE {
            found.push(person);
        }
    }
    Ok(found)
}
