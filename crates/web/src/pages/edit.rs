//! Changing a post, and what it was before.

use std::collections::BTreeMap;

use askama::Template;
use axum::{
    Form,
    extract::Path,
    response::{IntoResponse as _, Response},
};
use ourspace_node::compose::Edit;
use ourspace_protocol::{
    feed::model::{Item, ItemId},
    time::{Millis, rfc3339},
};

use super::{
    call::{Call, Shell, go, html, item},
    trouble::Trouble,
};
use crate::{show::Body, words::Words};

#[derive(Template)]
#[template(path = "edit.html")]
struct Page {
    shell: Shell,
    item: Item,
    /// Why it could not be published.
    trouble: Option<String>,
}

#[derive(Template)]
#[template(path = "history.html")]
struct History {
    shell: Shell,
    post: String,
    versions: Vec<Version>,
}

/// A post as it was written once.
#[derive(Template)]
#[template(path = "version.html")]
struct Version {
    words: Words,
    written: String,
    ago: String,
    body: Body,
}

/// The page on which one changes a post.
pub(super) async fn edit(call: Call, Path(id): Path<String>) -> Response {
    call.answer(move |call| {
        let id: ItemId = id.parse().map_err(|_| Trouble::absent())?;
        let snapshot = call.node().snapshot()?;
        let item = snapshot.item(call.own(), id)?.ok_or_else(Trouble::absent)?;
        let show = call.show(&snapshot)?;
        html(&Page {
            shell: call.shell(&show, "", call.words.t("edit"))?,
            item,
            trouble: None,
        })
    })
    .await
}

/// What a form sends: fields by name.
type Fields = BTreeMap<String, String>;

/// Publishes the new version.
pub(super) async fn save(call: Call, Path(id): Path<String>, Form(sent): Form<Fields>) -> Response {
    call.answer(move |call| {
        let id: ItemId = id.parse().map_err(|_| Trouble::absent())?;
        match change(call, id, &sent) {
            // A script keeps what is in the form.
            Err(trouble) if !call.swaps => again(call, id, &sent, trouble),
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
        text: text("text"),
        title: text("title"),
        warning: text("warning"),
        alts: alts.collect(),
        ..Edit::default()
    }
}

/// The form once more, with what was typed and why it could not be published. It shows the post's newest version to
/// be changed: whoever sends it again has seen that there is another one.
fn again(call: &Call, id: ItemId, sent: &Fields, trouble: Trouble) -> Result<Response, Trouble> {
    let snapshot = call.node().snapshot()?;
    let mut item = snapshot.item(call.own(), id)?.ok_or_else(Trouble::absent)?;
    let edit = wanted(sent);
    item.text = edit.text.unwrap_or(item.text);
    item.title = edit.title.or(item.title);
    item.labels.warning = edit.warning.or(item.labels.warning);
    for (place, alt) in edit.alts {
        if let Some(attachment) = item.attachments.get_mut(place.wrapping_sub(1)) {
            attachment.alt = alt;
        }
    }
    let (status, why) = trouble.said(call.words);
    let show = call.show(&snapshot)?;
    let page = html(&Page {
        shell: call.shell(&show, "", call.words.t("edit"))?,
        item,
        trouble: Some(why),
    })?;
    Ok((status, page).into_response())
}

fn change(call: &Call, id: ItemId, sent: &Fields) -> Result<Response, Trouble> {
    let edit = wanted(sent);
    let bare = |text: &Option<String>| text.as_ref().is_none_or(|text| text.trim().is_empty());
    let item = call.node().snapshot()?.item(call.own(), id)?;
    if item.is_none() {
        return Err(Trouble::known("edit-gone"));
    }
    // Changed on another page or device meanwhile: that would be undone without a word.
    let seen: Option<Millis> = sent.get("written").and_then(|at| at.parse().ok());
    if let (Some(item), Some(seen)) = (&item, seen)
        && item.written() != seen
    {
        return Err(Trouble::known("edit-changed"));
    }
    let files = item.is_some_and(|item| !item.attachments.is_empty());
    if bare(&edit.text) && bare(&edit.title) && !files {
        return Err(Trouble::known("write-nothing"));
    }
    call.node().edit(id, edit)?;
    Ok(go(&format!("/at/{}/{id}", call.own())))
}

/// All versions of a post, the newest first.
pub(super) async fn history(call: Call, Path((account, id)): Path<(String, String)>) -> Response {
    call.answer(move |call| {
        let (account, id) = item(&format!("{account}/{id}"))?;
        let snapshot = call.node().snapshot()?;
        let show = call.show(&snapshot)?;
        let mut versions = Vec::new();
        for version in snapshot.versions(account, id)? {
            versions.push(Version {
                words: call.words,
                written: rfc3339(version.written()),
                ago: call.words.ago(version.written(), show.now),
                body: show.body(account, &version)?,
            });
        }
        if versions.is_empty() {
            return Err(Trouble::absent());
        }
        html(&History {
            shell: call.shell(&show, "", call.words.t("history"))?,
            post: format!("/at/{account}/{id}"),
            versions,
        })
    })
    .await
}
