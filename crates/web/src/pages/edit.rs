//! Pages for editing a post and viewing its edit history.

use std::collections::BTreeMap;

use askama::Template;
use axum::{
    Form,
    extract::Path,
    response::{IntoResponse as _, Response},
};
use ourspace_node::{
    api::Intent,
    blog::articles::Article,
    publishing::{
        compose::{Edit, as_typed},
        polls,
        reply_policy::ReplyPolicy,
    },
};
use ourspace_protocol::{
    event::Event,
    feed::model::{Item, ItemId, Kind},
    time::{Millis, rfc3339},
};

use super::{
    error::{PageError, PageResult},
    held::next_page,
    mentions::{self, Names},
    request::{PageRequest, Shell, go, html, item},
};
use crate::view::View;
use crate::{i18n::Locale, view::Body};

#[derive(Template)]
#[template(path = "edit.html")]
struct Page {
    shell: Shell,
    item: Item,
    names: Names,
    /// The name of its audience, unless it is public.
    audience: Option<String>,
    /// Why it could not be published.
    error: Option<String>,
}

#[derive(Template)]
#[template(path = "history.html")]
struct History {
    shell: Shell,
    post: String,
    versions: Vec<Version>,
    is_private: bool,
}

/// One version of a post.
#[derive(Template)]
#[template(path = "version.html")]
struct Version {
    words: Locale,
    written: String,
    ago: String,
    body: Body,
}

/// Refuses the form for a post in a community that has shut its author out.
pub(super) fn require_member(
    request: &PageRequest,
    view: &View<'_>,
    id: ItemId,
) -> Result<(), PageError> {
    let shut_out = view
        .within(request.own(), id)?
        .and_then(|within| within.shut_out);
    shut_out.map_or(Ok(()), |key| Err(PageError::known(key)))
}

/// Renders the edit form.
pub(super) fn edit(request: &PageRequest, Path(id): Path<String>) -> PageResult {
    let id: ItemId = id.parse().map_err(|_| PageError::absent())?;
    let snapshot = request.snapshot()?;
    let mut item = snapshot
        .item(request.own(), id)?
        .ok_or_else(PageError::absent)?;
    if Article::of(&item).is_some() {
        return Ok(go(&format!("/articles/{id}")));
    }
    if Event::of(&item).is_some() {
        return Ok(go(&format!("/events/{id}")));
    }
    let view = request.view(&snapshot)?;
    require_member(request, &view, id)?;
    let (text, names) = mentions::with_names(&view, &as_typed(polls::question(&item)))?;
    item.text = text;
    html(&Page {
        names,
        shell: request.shell(&view, "", request.words.t("edit"))?,
        item,
        audience: view.audience(request.own(), id)?,
        error: None,
    })
}

/// Form fields by name.
type Fields = BTreeMap<String, String>;

/// Publishes the new version.
pub(super) async fn save(
    request: PageRequest,
    Path(id): Path<String>,
    Form(sent): Form<Fields>,
) -> Response {
    let id = id.parse::<ItemId>().ok();
    let intent = id.map(|id| Intent::Item((request.own(), id)));
    request
        .ask(intent)
        .await
        .answer(move |request| {
            let id = id.ok_or_else(PageError::absent)?;
            match change(request, id, &sent) {
                // With JavaScript, the form keeps its input.
                Err(error) if !request.swaps => again(request, id, &sent, error),
                done => done,
            }
        })
        .await
}

fn wanted(sent: &Fields) -> Edit {
    let text = |name: &str| sent.get(name).map(|text| text.replace("\r\n", "\n"));
    let alts = sent.iter().filter_map(|(name, alt)| {
        let place = name.strip_prefix("alt-")?.parse().ok()?;
        Some((place, alt.clone()))
    });
    Edit {
        text: text("text").map(|text| mentions::with_addresses(&text, sent)),
        title: text("title"),
        warning: text("warning"),
        alts: alts.collect(),
        ..Edit::default()
    }
}

/// Renders the form again with the user's input and the error. It now targets the post's newest
/// version, since a user who resubmits has seen the conflict.
fn again(request: &PageRequest, id: ItemId, sent: &Fields, error: PageError) -> PageResult {
    let snapshot = request.snapshot()?;
    let mut item = snapshot
        .item(request.own(), id)?
        .ok_or_else(PageError::absent)?;
    let edit = wanted(sent);
    item.text = edit.text.unwrap_or(item.text);
    item.title = edit.title.or(item.title);
    item.labels.warning = edit.warning.or(item.labels.warning);
    for (place, alt) in edit.alts {
        if let Some(attachment) = item.attachments.get_mut(place.wrapping_sub(1)) {
            attachment.alt = alt;
        }
    }
    let (status, why) = error.said(request.words);
    let view = request.view(&snapshot)?;
    let page = html(&Page {
        shell: request.shell(&view, "", request.words.t("edit"))?,
        item,
        audience: view.audience(request.own(), id)?,
        names: Names::new(),
        error: Some(why),
    })?;
    Ok((status, page).into_response())
}

fn change(request: &PageRequest, id: ItemId, sent: &Fields) -> PageResult {
    let edit = wanted(sent);
    let bare = |text: &Option<String>| text.as_ref().is_none_or(|text| text.trim().is_empty());
    let item = request.snapshot()?.item(request.own(), id)?;
    if item.is_none() {
        return Err(PageError::known("edit-gone"));
    }
    // Do not silently overwrite an edit from another tab or device.
    let seen: Option<Millis> = sent.get("written").and_then(|at| at.parse().ok());
    if let (Some(item), Some(seen)) = (&item, seen)
        && item.written() != seen
    {
        return Err(PageError::known("edit-changed"));
    }
    let files = item.is_some_and(|item| !item.attachments.is_empty());
    if bare(&edit.text) && bare(&edit.title) && !files {
        return Err(PageError::known("write-nothing"));
    }
    let replies = sent
        .get("replies")
        .map(|who| who.parse().unwrap_or_default());
    let sent = request.node().edit(id, Edit { replies, ..edit })?;
    Ok(go(&next_page(sent, |posted| {
        format!("/at/{}/{id}", posted.account)
    })))
}

/// Lists a post's versions, newest first.
pub(super) fn history(
    request: &PageRequest,
    Path((account, id)): Path<(String, String)>,
) -> PageResult {
    let (account, id) = item(&format!("{account}/{id}"))?;
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut versions = Vec::new();
    for version in snapshot.versions(account, id)? {
        versions.push(Version {
            words: request.words,
            written: rfc3339(version.written()),
            ago: request.words.ago(version.written(), view.now),
            body: view.body(account, &version)?,
        });
    }
    if versions.is_empty() {
        return Err(PageError::absent());
    }
    html(&History {
        shell: request.shell(&view, "", request.words.t("history"))?,
        post: format!("/at/{account}/{id}"),
        versions,
        is_private: snapshot.audience(account, id)?.is_some(),
    })
}
