//! The friends page: requests, friends and groups.

use std::collections::BTreeMap;

use askama::Template;
use axum::Form;
use ourspace_node::people::friends::{
    AudienceView, FriendState, FriendStats, FriendView, GroupEdit, UnreadablePost,
};
use ourspace_protocol::account::Account;
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};
use crate::view::Person;

/// The prefix of a member's checkbox in the form of a group.
const MEMBER: &str = "member-";

#[derive(Template)]
#[template(path = "friends.html")]
struct Page {
    shell: Shell,
    all: Vec<(Person, FriendView)>,
    /// Each with the question before it is deleted.
    groups: Vec<(AudienceView, String)>,
    stats: FriendStats,
    lacks_keys: bool,
    /// Whether the list may lack removals.
    is_stale: bool,
    unreadable: Vec<UnreadablePost>,
}

impl Page {
    fn with_state(&self, state: FriendState) -> Vec<&(Person, FriendView)> {
        self.all
            .iter()
            .filter(|(_, one)| one.state == state)
            .collect()
    }

    /// Those who can be members of a group.
    fn added(&self) -> Vec<&Person> {
        let added = self
            .all
            .iter()
            .filter(|(_, one)| one.state != FriendState::Incoming);
        added.map(|(person, _)| person).collect()
    }
}

pub(super) fn page(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut all = Vec::new();
    for one in snapshot.friends()? {
        all.push((view.person(one.account)?, one));
    }
    let mut groups = Vec::new();
    for group in snapshot.audiences()?.into_iter().skip(1) {
        let mut question = vec![request.words.x("group-delete-sure", &group.name)];
        for post in request.node().friends().scheduled_for(&group.name)? {
            question.push(request.words.x("group-delete-post", &post.label()));
        }
        groups.push((group, question.join("\n")));
    }
    html(&Page {
        shell: request.shell(&view, "people", request.words.t("people"))?,
        all,
        groups,
        stats: snapshot.friend_stats()?,
        lacks_keys: snapshot.lacks_friend_keys()?,
        is_stale: snapshot.has_stale_friends()?,
        unreadable: snapshot.unreadable_posts()?,
    })
}

/// An address, a name or an invite link.
#[derive(Debug, Deserialize)]
pub(super) struct Add {
    whom: String,
    history: Option<String>,
}

/// Sends a request or accepts one.
pub(super) fn add(request: &PageRequest, Form(sent): Form<Add>) -> PageResult {
    if let Some(path) = super::invitation::path(&sent.whom)? {
        return Ok(go(&path));
    }
    let account = request.node().friends().target(&sent.whom.parse()?)?;
    request
        .node()
        .friends()
        .add(&[account], sent.history.is_some())?;
    Ok(request.back("/friends"))
}

/// One friend.
#[derive(Debug, Deserialize)]
pub(super) struct One {
    account: Option<Account>,
}

pub(super) fn remove(request: &PageRequest, Form(sent): Form<One>) -> PageResult {
    request.node().friends().remove(sent.account.as_slice())?;
    Ok(request.back("/friends"))
}

/// Confirms one friend, or all.
pub(super) fn confirm(request: &PageRequest, Form(sent): Form<One>) -> PageResult {
    request
        .node()
        .friends()
        .confirm(sent.account.as_ref().map(std::slice::from_ref))?;
    Ok(go("/friends"))
}

/// The form of a group.
#[derive(Debug, Deserialize)]
pub(super) struct Group {
    name: String,
    history: Option<String>,
    create: Option<String>,
    delete: Option<String>,
    /// The members when the page was rendered, so that only the user's changes are applied.
    #[serde(default)]
    before: String,
    #[serde(flatten)]
    checked: BTreeMap<String, String>,
}

/// Creates, changes or deletes a group.
pub(super) fn group(request: &PageRequest, Form(sent): Form<Group>) -> PageResult {
    if sent.delete.is_some() {
        request.node().friends().delete_group(&sent.name)?;
        return Ok(go("/friends"));
    }
    let before = accounts(sent.before.split_whitespace())?;
    let after = accounts(
        sent.checked
            .keys()
            .filter_map(|name| name.strip_prefix(MEMBER)),
    )?;
    let edit = GroupEdit {
        add: after
            .iter()
            .filter(|one| !before.contains(one))
            .copied()
            .collect(),
        remove: before
            .iter()
            .filter(|one| !after.contains(one))
            .copied()
            .collect(),
        history: sent.history.is_some(),
        create: sent.create.is_some(),
    };
    request.node().friends().edit_group(&sent.name, &edit)?;
    Ok(go("/friends"))
}

fn accounts<'a>(texts: impl Iterator<Item = &'a str>) -> Result<Vec<Account>, PageError> {
    texts
        .map(|text| text.parse().map_err(PageError::refused))
        .collect()
}
