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
    call::{Call, Shell, go, html},
    devices,
    trouble::Trouble,
};
use crate::show::{Person, Show};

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

pub(super) async fn people(call: Call) -> Response {
    call.answer(move |call| {
        let snapshot = call.node().snapshot()?;
        let show = call.show(&snapshot)?;
        let mut people = Vec::new();
        for follow in snapshot.follows()? {
            let person = show.person(follow.account)?;
            people.push(Followed {
                here: snapshot.has_feed(follow.account)? || person.web.is_some(),
                person,
                quiet: follow.quiet,
            });
        }
        people.sort_by_key(|one| one.person.name.to_lowercase());
        let mut pending = Vec::new();
        for (account, tried) in call.pending().into_iter().take(PENDING) {
            pending.push((show.person(account)?, tried));
        }
        let suggested = suggested(&show)?;
        html(&Page {
            shell: call.shell(&show, "people", call.words.t("people"))?,
            people,
            spoken_of: spoken_of(&show, &suggested)?,
            suggested,
            pending,
        })
    })
    .await
}

/// Those whom friends follow, each by the name that a friend has for them where they are not known
/// otherwise.
fn suggested(show: &Show<'_>) -> Result<Vec<Suggested>, Trouble> {
    let mut all = Vec::new();
    for one in show.snapshot.suggestions(SUGGESTED)? {
        let (mut person, friend) = (show.person(one.account)?, show.person(one.friend)?);
        if person.name == person.short {
            let follows = show.snapshot.public_follows(one.friend)?;
            let row = follows.get(&Followee::Account(one.account));
            let title = row.and_then(|row| row.value.title.clone());
            person.name = title.unwrap_or(person.name);
        }
        let why = match one.friends {
            1 => show.words.x("followed-by", &friend.name),
            friends => show.words.n("followed-by-some", friends),
        };
        all.push(Suggested { person, why });
    }
    Ok(all)
}

/// Those of whose posts people here speak, but for those who are suggested anyway.
fn spoken_of(show: &Show<'_>, suggested: &[Suggested]) -> Result<Vec<Suggested>, Trouble> {
    let known = |account| suggested.iter().any(|one| one.person.account == account);
    let mut all = Vec::new();
    for (account, people) in show.snapshot.talked_about(SUGGESTED)? {
        if !known(account) {
            let why = show.words.n("spoken-of-why", people);
            let person = show.person(account)?;
            all.push(Suggested { person, why });
        }
    }
    Ok(all)
}

/// The own link as a QR code.
pub(super) async fn qr(call: Call) -> Response {
    match call.node().daemon().network().await {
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
pub(super) async fn retry(call: Call, Form(sent): Form<Retry>) -> Response {
    call.answer(move |call| {
        call.node().retry_follow(sent.account)?;
        Ok(call.back(&format!("/at/{}", sent.account)))
    })
    .await
}

/// Follows whoever was named.
pub(super) async fn follow(call: Call, Form(sent): Form<Whom>) -> Response {
    call.answer(move |call| {
        if let Ok(Target::Item(account, id)) = sent.whom.trim().parse() {
            return Ok(go(&format!("/at/{account}/{id}")));
        }
        if let Some(address) = devices::address(sent.whom.trim()) {
            return Ok(go(&address));
        }
        let account = call
            .node()
            .follow(&sent.whom.parse()?, &FollowOptions::default())?
            .account;
        Ok(go(&format!("/at/{account}")))
    })
    .await
}
