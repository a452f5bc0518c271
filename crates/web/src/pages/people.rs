//! People: those whom one follows, and how to find more.

use askama::Template;
use axum::{
    Form,
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse as _, Response},
};
use ourspace_media::Qr;
use ourspace_node::api::FollowOptions;
use ourspace_protocol::{
    account::Account,
    feed::model::{Followee, Target},
};
use serde::Deserialize;

use super::{
    devices,
    error::PageError,
    request::{PageRequest, Shell, go, html},
};
use crate::view::{Person, View};

/// People who are suggested.
const SUGGESTED: usize = 8;
/// Pending follows that are shown with their searches.
const PENDING: usize = 20;

#[derive(Template)]
#[template(path = "people.html")]
struct Page {
    shell: Shell,
    people: Vec<Followed>,
    suggested: Vec<Suggested>,
    /// Of whose posts people here speak.
    spoken_of: Vec<Suggested>,
    /// Follows whose feed has never arrived, with what was tried.
    pending: Vec<(Person, Vec<String>)>,
}

struct Followed {
    person: Person,
    /// Whether their posts are here.
    here: bool,
    quiet: bool,
}

/// Somebody whom friends follow.
struct Suggested {
    person: Person,
    /// By whom, in words.
    why: String,
}

/// Whom to follow: an address, a link, a page of the web.
#[derive(Debug, Deserialize)]
pub(super) struct Whom {
    whom: String,
}

pub(super) async fn people(request: PageRequest) -> Response {
    request
        .answer(move |request| {
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            let mut people = Vec::new();
            for follow in snapshot.follows()? {
                let person = view.person(follow.account)?;
                people.push(Followed {
                    here: snapshot.has_feed(follow.account)? || person.web.is_some(),
                    person,
                    quiet: follow.quiet,
                });
            }
            people.sort_by_key(|one| one.person.name.to_lowercase());
            let mut pending = Vec::new();
            for (account, tried) in request.pending().into_iter().take(PENDING) {
                pending.push((view.person(account)?, tried));
            }
            let suggested = suggested(&view)?;
            html(&Page {
                shell: request.shell(&view, "people", request.words.t("people"))?,
                people,
                spoken_of: spoken_of(&view, &suggested)?,
                suggested,
                pending,
            })
        })
        .await
}

/// Those whom friends follow, each by the name that a friend has for them where they are not known
/// otherwise.
fn suggested(view: &View<'_>) -> Result<Vec<Suggested>, PageError> {
    let mut all = Vec::new();
    for one in view.snapshot.suggestions(SUGGESTED)? {
        let (mut person, friend) = (view.person(one.account)?, view.person(one.friend)?);
        if person.name == person.short {
            let follows = view.snapshot.public_follows(one.friend)?;
            let row = follows.get(&Followee::Account(one.account));
            let title = row.and_then(|row| row.value.title.clone());
            person.name = title.unwrap_or(person.name);
        }
        let why = match one.friends {
            1 => view.words.x("followed-by", &friend.name),
            friends => view.words.n("followed-by-some", friends),
        };
        all.push(Suggested { person, why });
    }
    Ok(all)
}

/// Those of whose posts people here speak, but for those who are suggested anyway.
fn spoken_of(view: &View<'_>, suggested: &[Suggested]) -> Result<Vec<Suggested>, PageError> {
    let known = |account| suggested.iter().any(|one| one.person.account == account);
    let mut all = Vec::new();
    for (account, people) in view.snapshot.talked_about(SUGGESTED)? {
        if !known(account) {
            let why = view.words.n("spoken-of-why", people);
            let person = view.person(account)?;
            all.push(Suggested { person, why });
        }
    }
    Ok(all)
}

/// The own link as a QR code.
pub(super) async fn qr(request: PageRequest) -> Response {
    match request.node().daemon().network().await {
        Some(network) => picture(&network.link),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

/// A text as a QR code.
fn picture(text: &str) -> Response {
    match Qr::of(text) {
        Ok(code) => ([(CONTENT_TYPE, "image/svg+xml")], code.svg()).into_response(),
        Err(_) => StatusCode::NOT_FOUND.into_response(),
    }
}

/// A followed account.
#[derive(Debug, Deserialize)]
pub(super) struct Retry {
    account: Account,
}

/// Searches for a followed account again.
pub(super) async fn retry(request: PageRequest, Form(sent): Form<Retry>) -> Response {
    request
        .answer(move |request| {
            request.node().retry_follow(sent.account)?;
            Ok(request.back(&format!("/at/{}", sent.account)))
        })
        .await
}

/// Follows whoever was named.
pub(super) async fn follow(request: PageRequest, Form(sent): Form<Whom>) -> Response {
    request
        .answer(move |request| {
            if let Ok(Target::Item(account, id)) = sent.whom.trim().parse() {
                return Ok(go(&format!("/at/{account}/{id}")));
            }
            if let Some(address) = devices::address(sent.whom.trim()) {
                return Ok(go(&address));
            }
            let account = request
                .node()
                .follow(&sent.whom.parse()?, &FollowOptions::default())?
                .account;
            Ok(go(&format!("/at/{account}")))
        })
        .await
}
