//! Local search: accounts by name and posts by text.

use std::sync::Arc;

use askama::Template;
use axum::{Form, extract::Query};
use ourspace_node::{
    api::{DisplayNameError, NameQuery, SearchCursor},
    publishing::compose::leading_tag,
};
use ourspace_protocol::{
    feed::model::Target,
    {account::Account, tox::Peer},
};
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
    timeline::{Posts, Tab},
};
use crate::view::{Person, View};

/// Posts per page, and maximum accounts to show.
const POSTS: usize = 20;
const PEOPLE: usize = 12;
/// Maximum mention suggestions in the composer.
const NAMES: usize = 5;

#[derive(Debug, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    q: String,
    from: Option<i64>,
    /// The group whose members are suggested.
    chat: Option<Peer>,
}

#[derive(Template)]
#[template(path = "search.html")]
struct Page {
    shell: Shell,
    query: String,
    people: Vec<Person>,
    posts: Posts,
    /// The query, if it is one hashtag.
    hashtag: Option<String>,
    /// The timeline's tabs, if that hashtag is followed.
    tabs: Vec<Tab>,
    /// The message key for a `from:` that names no single account.
    problem: Option<&'static str>,
    /// The same search among the people whom the user's mirrors list.
    directory: Option<String>,
}

pub(super) async fn search(request: Arc<PageRequest>, Query(params): Query<Params>) -> PageResult {
    if let Some(path) = super::invitation::path(&params.q)? {
        return Ok(go(&path));
    }
    if params.from.is_none() {
        // A query that names no account is searched for as text.
        request.node().names().prefetch(&params.q).await.ok();
    }
    results(&request, params)
}

fn results(request: &PageRequest, params: Params) -> PageResult {
    // Redirect a post's link to that post.
    if let Ok(Target::Item(account, id)) = params.q.trim().parse() {
        return Ok(go(&format!("/at/{account}/{id}")));
    }
    let named = match params.from {
        None => request.node().names().searched_account(&params.q, true),
        Some(_) => None,
    };
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let posts = posts(&view, &params)?;
    if request.swaps && params.from.is_some() {
        return html(&posts);
    }
    let hashtag = params
        .q
        .trim()
        .strip_prefix('#')
        .filter(|tag| leading_tag(tag) == Some(tag))
        .map(str::to_lowercase);
    html(&Page {
        tabs: match &hashtag {
            Some(tag) if snapshot.timeline_options()?.hashtags.contains(tag) => {
                Tab::all(request.words, &snapshot, &Tab::hashtag_url(tag))?
            }
            _ => Vec::new(),
        },
        directory: (hashtag.is_none()
            && !params.q.trim().is_empty()
            && request.node().directory().exists()?)
        .then(|| super::people::directory_path(&params.q)),
        hashtag,
        problem: snapshot
            .parse_query(&params.q)
            .err()
            .map(|error| match error {
                DisplayNameError::Ambiguous(_) => "search-from-many",
                _ => "search-from-nobody",
            }),
        shell: request.shell(&view, "search", request.words.t("search"))?,
        people: match named {
            Some(account) => vec![view.person(account)?],
            None => people(&view, &params.q)?,
        },
        query: params.q,
        posts,
    })
}

#[derive(Debug, Deserialize)]
pub(super) struct Hashtag {
    tag: String,
    follow: bool,
}

pub(super) fn follow_hashtag(request: &PageRequest, Form(sent): Form<Hashtag>) -> PageResult {
    request.node().follow_hashtag(&sent.tag, sent.follow)?;
    Ok(go(&Tab::hashtag_url(&sent.tag)))
}

fn posts(view: &View<'_>, params: &Params) -> Result<Posts, PageError> {
    let from = params.from.map(SearchCursor);
    let (hits, next) = view.snapshot.search(&params.q, from, POSTS)?;
    let query: String = url::form_urlencoded::byte_serialize(params.q.as_bytes()).collect();
    let posts = hits.iter().map(|hit| view.post(hit.account, &hit.item));
    let posts = posts.collect::<Result<_, _>>()?;
    Ok(Posts {
        words: view.words,
        posts,
        read: None,
        older: next.map(|next| format!("/search?q={query}&from={}", next.0)),
    })
}

/// Mention suggestions for the composer.
#[derive(Template)]
#[template(path = "names.html")]
struct Names {
    people: Vec<Person>,
}

pub(super) fn names(request: &PageRequest, Query(params): Query<Params>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut people = match params.chat {
        Some(chat) => members(&view, chat, &params.q)?,
        None => people(&view, &params.q)?,
    };
    people.truncate(NAMES);
    html(&Names { people })
}

/// The other members of a group whose names match.
fn members(view: &View<'_>, chat: Peer, query: &str) -> Result<Vec<Person>, PageError> {
    let query = NameQuery::new(query);
    let mut members = view.snapshot.chat(chat)?.members;
    members.retain(|one| {
        one.account != view.own && !one.display_name.is_empty() && query.is_in(&one.display_name)
    });
    Ok(view.people(members.iter().map(|one| one.account).take(NAMES))?)
}

/// Finds any account by address, or by name substring among follows, the user and notice senders.
fn people(view: &View<'_>, query: &str) -> Result<Vec<Person>, PageError> {
    if let Ok(account) = query.trim().parse::<Account>() {
        return Ok(vec![view.person(account)?]);
    }
    let query = NameQuery::new(query.trim().trim_start_matches(['@', '＠']));
    if query.is_empty() {
        return Ok(Vec::new());
    }
    let mut found = Vec::new();
    for known in view
        .snapshot
        .known_names_where(|one| query.may_be_in(one) || view.preview(one.account).is_some())?
    {
        let account = known.account;
        if found.len() < PEOPLE && view.name_contains(account, &query)? {
            found.push(view.person(account)?);
        }
    }
    Ok(found)
}
