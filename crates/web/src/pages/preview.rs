//! The preview on the page of an account that is not followed.

use std::time::Duration;

use askama::Template;
use axum::{
    Form,
    extract::Path,
    http::header::{CACHE_CONTROL, CONTENT_TYPE},
    response::IntoResponse as _,
};
use ourspace_node::people::preview::{Depth, PreviewError};
use ourspace_platform::task::try_block_on;
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId},
};
use serde::Deserialize;
use tokio::time::timeout;

use super::{
    error::{PageError, PageResult},
    request::PageRequest,
};
use crate::{
    i18n::Locale,
    view::{PreviewPost, View},
};

/// The time that a page waits for a preview. After that, it shows that it is loading.
const WAIT: Duration = Duration::from_millis(800);
/// The most profiles that a list fetches.
const PROFILES: usize = 40;

#[derive(Template)]
#[template(path = "preview.html")]
pub(super) struct Section {
    words: Locale,
    account: Account,
    posts: Vec<PreviewPost>,
    /// Whether more is on its way.
    loading: bool,
    /// The state, in words.
    note: String,
    /// Whether a button starts a fetch.
    offers_fetch: bool,
}

/// Whether an account's posts can only come from a preview.
pub(super) fn applies(request: &PageRequest, account: Account) -> Result<bool, PageError> {
    let snapshot = request.snapshot()?;
    let is_known = account == request.own()
        || ourspace_node::foreign::Network::of(account).is_some()
        || snapshot.follow(account)?.is_some()
        || snapshot.is_blocked(account)?;
    Ok(!is_known && !snapshot.has_feed(account)? && request.node().daemon().previews().is_some())
}

/// Starts a preview and waits briefly for it.
pub(super) fn start(request: &PageRequest, account: Account, post: Option<ItemId>) {
    if let Some(previews) = request.node().daemon().previews() {
        let preview = previews.get(account, post.map_or(Depth::Posts, Depth::Post));
        // The page reads the outcome from the cache.
        drop(try_block_on(timeout(WAIT, preview)));
    }
}

/// Fetches the names and avatars of a list's accounts, if the user has opened the page. Returns
/// whether any is still loading.
pub(super) fn fetch_profiles(
    request: &PageRequest,
    accounts: impl Iterator<Item = Account>,
) -> bool {
    let Some(previews) = request.node().daemon().previews() else {
        return false;
    };
    let is_loading = |account: Account| {
        if request.purpose.visits() {
            previews.request(account, Depth::Profile);
        }
        previews
            .status(account)
            .is_some_and(|status| status.loading)
    };
    accounts
        .take(PROFILES)
        .filter(|account| is_loading(*account))
        .count()
        > 0
}

/// The cached posts that pass `filter`, with `post` first.
pub(super) fn section(
    view: &View<'_>,
    account: Account,
    post: Option<ItemId>,
    filter: impl Fn(&Item) -> bool,
) -> Result<Section, PageError> {
    let status = view
        .previews
        .as_ref()
        .and_then(|previews| previews.status(account));
    let status = status
        .filter(|status| status.wants_posts)
        .unwrap_or_default();
    let mut items: Vec<&Item> = status
        .preview
        .iter()
        .flat_map(|preview| &preview.posts)
        .collect();
    items.retain(|item| Some(item.id) == post || filter(item));
    items.sort_by_key(|item| Some(item.id) != post);
    let lacks_post = post.is_some() && items.first().map(|item| item.id) != post;
    let mut posts = Vec::new();
    for item in items {
        if !view.snapshot.hides(account, item)? {
            posts.push(view.preview_post(account, item)?);
        }
    }
    let words = view.words;
    let note = match &status.error {
        Some(PreviewError::NotFound) => words.t("preview-not-found"),
        Some(PreviewError::Unreachable) => words.t("preview-unreachable"),
        Some(error) => error.to_string(),
        None if !status.wants_posts => words.t("profile-unknown"),
        None if status.loading && (posts.is_empty() || lacks_post) => words.t("preview-loading"),
        None if lacks_post => words.t("preview-no-post"),
        None if posts.is_empty() => words.t("profile-empty"),
        None => words.t("preview-note"),
    };
    Ok(Section {
        words,
        account,
        posts,
        loading: status.loading,
        note,
        offers_fetch: !status.wants_posts || status.error.is_some(),
    })
}

#[derive(Debug, Deserialize)]
pub(super) struct Wanted {
    account: Account,
}

/// Starts a preview from its button.
pub(super) fn fetch(request: &PageRequest, Form(Wanted { account }): Form<Wanted>) -> PageResult {
    start(request, account, None);
    Ok(request.back(&format!("/at/{account}")))
}

/// Serves an image from the cache. It fetches nothing.
pub(super) fn image(
    request: &PageRequest,
    Path((account, path)): Path<(Account, String)>,
) -> PageResult {
    let status = request
        .node()
        .daemon()
        .previews()
        .and_then(|previews| previews.status(account));
    let image = status.and_then(|status| status.preview?.images.get(&path).cloned());
    let image = image.ok_or_else(PageError::absent)?;
    Ok((
        [
            (CONTENT_TYPE, image.mime),
            (CACHE_CONTROL, "private, max-age=600"),
        ],
        image.bytes,
    )
        .into_response())
}

/// The small profile image of an account that is not followed. The date in its path changes with it.
pub(super) fn avatar(
    request: &PageRequest,
    Path((account, _)): Path<(Account, u64)>,
) -> PageResult {
    let avatar = request.snapshot()?.announced_avatar(account)?;
    let (webp, _) = avatar.ok_or_else(PageError::absent)?;
    let headers = [
        (CONTENT_TYPE, "image/webp"),
        (CACHE_CONTROL, "private, max-age=86400"),
    ];
    Ok((headers, webp).into_response())
}
