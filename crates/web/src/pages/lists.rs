//! The form that sets an account's list memberships.

use std::collections::{BTreeMap, BTreeSet};

use axum::Form;
use ourspace_node::api::{LIST_MEMBERS, LIST_NAME_CHARS, Lists};
use ourspace_protocol::account::Account;
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, go},
};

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

/// The path of a list's timeline.
pub(super) fn address(name: &str) -> String {
    let name: String = url::form_urlencoded::byte_serialize(name.as_bytes()).collect();
    format!("/?list={name}")
}
