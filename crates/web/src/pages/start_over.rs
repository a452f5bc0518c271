//! The page for someone who wants to restore an account in a browser that already has one.
//!
//! A join that failed, or a restore without a mirror, leaves an account with nothing in it. The shell erases that.

use askama::Template;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, go, html},
};
use crate::{assets, i18n::Locale, view::Person};

#[derive(Template)]
#[template(path = "start_over.html")]
struct Page {
    words: Locale,
    assets: String,
    own: Person,
    is_unused: bool,
}

/// Whether this is a browser's account without a mirror, posts or messages.
pub(super) fn is_unused(request: &PageRequest) -> Result<bool, PageError> {
    if crate::ON_DESKTOP || !request.node().hosts().status()?.hosts.is_empty() {
        return Ok(false);
    }
    let snapshot = request.snapshot()?;
    Ok(snapshot.home_timeline(None, 1)?.hits.is_empty()
        && snapshot.contacts(&Default::default())?.is_empty())
}

pub(super) fn page(request: &PageRequest) -> PageResult {
    if crate::ON_DESKTOP {
        return Ok(go("/"));
    }
    let is_unused = is_unused(request)?;
    let snapshot = request.snapshot()?;
    html(&Page {
        words: request.words,
        assets: assets::folder(),
        own: request.view(&snapshot)?.person(request.own())?,
        is_unused,
    })
}
