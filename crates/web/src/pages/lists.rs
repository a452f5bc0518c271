//! Lists of people: the form that sets an account's memberships, and the page that manages one list.

use std::collections::{BTreeMap, BTreeSet};

use askama::Template;
use axum::{Form, extract::Query};
use ourspace_node::api::{LIST_MEMBERS, LIST_NAME_CHARS, Lists};
use ourspace_protocol::account::Account;
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};
use crate::view::Person;

/// The lists that an account should be on: the checked ones, and optionally a new one.
#[derive(Debug, Deserialize)]
pub(super) struct Fields {
    account: Account,
    #[serde(default)]
    new: String,
    #[serde(flatten)]
    ticked: BTreeMap<String, String>,
}

/// Prefix of a list's form field name.
const ON: &str = "on-";

pub(super) fn put(request: &PageRequest, Form(form): Form<Fields>) -> PageResult {
    let new = form.new.trim();
    if new.chars().count() > LIST_NAME_CHARS {
        return Err(PageError::refused(
            request.words.n("list-long", LIST_NAME_CHARS),
        ));
    }
    let ticked = form.ticked.keys().filter_map(|name| name.strip_prefix(ON));
    let mut wanted: BTreeSet<&str> = ticked.collect();
    wanted.extend(Some(new).filter(|new| !new.is_empty()));
    let put = |lists: &mut Lists| {
        for name in &wanted {
            lists.entry((*name).to_owned()).or_default();
        }
        for (name, people) in lists {
            match wanted.contains(name.as_str()) {
                true => people.insert(form.account),
                false => people.remove(&form.account),
            };
        }
    };
    match request.node().moderation().change_lists(put)? {
        true => Ok(go(&format!("/at/{}", form.account))),
        false => Err(PageError::refused(
            request.words.n("list-full", LIST_MEMBERS),
        )),
    }
}

#[derive(Template)]
#[template(path = "people_list.html")]
struct Page {
    shell: Shell,
    members: Vec<Person>,
}

/// A list, and what to do with it: rename it, remove a member, or delete it.
#[derive(Debug, Deserialize)]
pub(super) struct Change {
    list: String,
    name: Option<String>,
    remove: Option<Account>,
    delete: Option<String>,
}

pub(super) fn page(request: &PageRequest, Query(Change { list, .. }): Query<Change>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let Some(members) = snapshot.lists()?.remove(&list) else {
        return Ok(go("/"));
    };
    html(&Page {
        members: view.people(members)?,
        shell: request.shell(&view, "timeline", list)?,
    })
}

pub(super) fn change(request: &PageRequest, Form(form): Form<Change>) -> PageResult {
    let moderation = request.node().moderation();
    if let Some(name) = &form.name {
        return match moderation.rename_list(&form.list, name)? {
            true => Ok(go(&settings(name.trim()))),
            false => Err(
                PageError::refused(request.words.n("list-name-invalid", LIST_NAME_CHARS))
                    .at("name"),
            ),
        };
    }
    moderation.change_lists(|lists| {
        if let Some(members) = lists.get_mut(&form.list) {
            members.retain(|one| form.delete.is_none() && form.remove != Some(*one));
        }
    })?;
    Ok(go(&settings(&form.list)))
}

fn query(name: &str) -> String {
    ["?list="]
        .into_iter()
        .chain(url::form_urlencoded::byte_serialize(name.as_bytes()))
        .collect()
}

/// The path of a list's timeline.
pub(super) fn address(name: &str) -> String {
    format!("/{}", query(name))
}

/// The path of the page that manages a list.
pub(super) fn settings(name: &str) -> String {
    format!("/lists{}", query(name))
}
