//! Sharing a list as a starter pack, and following a pack.

use askama::Template;
use axum::{Form, extract::Query};
use ourspace_node::api::PackError;
use ourspace_protocol::account::Account;
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};
use crate::view::Person;

#[derive(Template)]
#[template(path = "share_pack.html")]
struct Page {
    shell: Shell,
    list: String,
    members: Vec<Person>,
    left_out: usize,
}

#[derive(Debug, Deserialize)]
pub(super) struct List {
    list: String,
    #[serde(default)]
    description: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct Accounts {
    /// Addresses, separated by commas.
    accounts: String,
}

/// Shows what sharing a list would publish.
pub(super) fn page(request: &PageRequest, Query(sent): Query<List>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let (members, left_out) = snapshot
        .shareable_members(&sent.list)?
        .ok_or_else(PageError::absent)?;
    html(&Page {
        shell: request.shell(&view, "people", request.words.t("pack-share"))?,
        list: sent.list,
        members: view.people(members)?,
        left_out,
    })
}

pub(super) fn share(request: &PageRequest, Form(sent): Form<List>) -> PageResult {
    let shared = request
        .node()
        .share_starter_pack(&sent.list, &sent.description, None);
    let pack = shared
        .map_err(|error| match error {
            PackError::Publish(error) => error.into(),
            error => PageError::refused(error),
        })?
        .pack;
    Ok(go(&format!("/at/{}/{}", pack.account, pack.id)))
}

pub(super) fn follow(request: &PageRequest, Form(sent): Form<Accounts>) -> PageResult {
    let accounts = sent
        .accounts
        .split(',')
        .map(str::parse)
        .collect::<Result<Vec<Account>, _>>();
    request
        .node()
        .follow_all(&accounts.map_err(PageError::refused)?)?;
    Ok(request.back("/people"))
}
