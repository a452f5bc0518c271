//! The people whom the user's mirrors list.

use askama::Template;
use axum::{Form, extract::Query, response::Response};
use serde::Deserialize;

use super::{
    people::Suggested,
    preview,
    request::{PageRequest, Shell, go, html},
};

/// The most listed people whose photos are fetched.
const MAX_PREVIEWS: usize = 20;

#[derive(Template)]
#[template(path = "directory.html")]
struct Page {
    shell: Shell,
    query: String,
    people: Vec<Suggested>,
}

#[derive(Deserialize)]
pub(super) struct Search {
    #[serde(default)]
    q: String,
}

pub(super) async fn page(request: PageRequest, Query(Search { q }): Query<Search>) -> Response {
    let query = q.clone();
    let found =
        request.offload(|node| async move { Box::pin(node.directory().search(&query)).await });
    let found = found.await;
    request
        .answer(move |request| {
            let found = found?;
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            preview::fetch_profiles(
                request,
                found.iter().take(MAX_PREVIEWS).map(|one| one.account),
            );
            let mut people = Vec::new();
            for one in found {
                let mut person = view.person(one.account)?;
                if person.name == person.short && !one.display_name.is_empty() {
                    person = view.renamed(person, &one.display_name)?;
                }
                let handle = one.handle.map(|handle| format!("@{handle}"));
                people.push(Suggested {
                    why: handle.unwrap_or_else(|| person.label().to_owned()),
                    person,
                });
            }
            html(&Page {
                shell: request.shell(&view, "people", request.words.t("directory"))?,
                query: q,
                people,
            })
        })
        .await
}

#[derive(Deserialize)]
pub(super) struct Listing {
    id: String,
    listed: bool,
}

pub(super) async fn set_listed(request: PageRequest, Form(form): Form<Listing>) -> Response {
    let result = request.offload(|node| async move {
        Box::pin(node.directory().set_listed(Some(&form.id), form.listed)).await
    });
    let result = result.await;
    request
        .answer(|_| result.map(|()| go("/settings/mirror")))
        .await
}
