//! The bookmarks page. Bookmarks are private.

use askama::Template;
use axum::extract::Query;
use ourspace_protocol::time::Millis;
use serde::Deserialize;

use super::{
    error::PageResult,
    request::{PageRequest, Shell, html},
    timeline::Posts,
};

/// Posts per page.
const POSTS: usize = 20;

#[derive(Debug, Deserialize)]
pub(super) struct Params {
    before: Option<Millis>,
}

#[derive(Template)]
#[template(path = "bookmarks.html")]
struct Page {
    shell: Shell,
    posts: Posts,
}

pub(super) fn bookmarks(request: &PageRequest, Query(params): Query<Params>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let marks = snapshot.bookmarks(params.before, POSTS)?;
    let last = marks.last().filter(|_| marks.len() == POSTS);
    let older = last.map(|last| format!("/bookmarks?before={}", last.since));
    let mut posts = Vec::new();
    for mark in marks {
        // Skip deleted posts.
        if let Some(item) = snapshot.item(mark.account, mark.id)? {
            posts.push(view.post(mark.account, &item)?);
        }
    }
    let posts = Posts {
        words: request.words,
        posts,
        read: None,
        older,
    };
    if request.swaps && params.before.is_some() {
        return html(&posts);
    }
    html(&Page {
        shell: request.shell(&view, "own", request.words.t("bookmarks"))?,
        posts,
    })
}
