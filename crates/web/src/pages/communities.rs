//! The list of the user's communities, and the page of each with its posts.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::{Path, Query},
    http::header::{CACHE_CONTROL, CONTENT_TYPE},
    response::IntoResponse as _,
    routing::get,
};
use ourspace_node::{
    api::{Cursor, Hit},
    communities::{CommunityChange, CommunityError, CommunityView, MemberState, PostingMode},
};
use ourspace_protocol::{feed::model::Target, host::community::Rejection, tox::Peer};
use serde::Deserialize;

use super::{
    blocking::Blocking,
    error::{PageError, PageResult},
    invitation,
    request::{PageRequest, Shell, go, html},
    timeline::Posts,
};
use crate::{
    i18n::Locale,
    state::AppState,
    view::{Post, View, shut_out},
};

/// Posts per page, the limit for a page that has grown while open, and the most results of a search.
const POSTS: usize = 20;
const MAX_GROWN: usize = 200;
const RESULTS: usize = 50;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/communities", get(Blocking(list)).post(Blocking(create)))
        .route("/communities/{id}", get(Blocking(page)))
        .route("/communities/{id}/picture", get(Blocking(picture)))
}

impl From<CommunityError> for PageError {
    fn from(error: CommunityError) -> Self {
        Self::known(match error {
            CommunityError::NotFound | CommunityError::NoPost => return Self::absent(),
            CommunityError::Publish(error) => return error.into(),
            CommunityError::Chat(error) => return error.into(),
            CommunityError::Name => "chat-name-invalid",
            CommunityError::Banned => "community-banned",
            CommunityError::NotAdmitted => "community-not-admitted",
            CommunityError::NotSynced => "community-joining",
            CommunityError::NoKey => "community-loading",
            CommunityError::NoHistory => "community-loading",
            CommunityError::NotModerator => "community-not-moderator",
            CommunityError::NotSenior => "community-not-senior",
            CommunityError::IsModerator => "community-is-moderator",
            CommunityError::LastModerator => "community-last-moderator",
            CommunityError::ShutOutFirst => "held-shut-out-first",
            CommunityError::Chats => "community-chats-invalid",
            error => return Self::refused(error),
        })
    }
}

pub(super) fn path(id: Peer) -> String {
    format!("/communities/{id}")
}

/// The message key that says why the user cannot take part, if they cannot.
fn obstacle(community: &CommunityView) -> Option<&'static str> {
    match community.state {
        _ if community.awaits_approval => Some("invitation-approval"),
        MemberState::Joining => Some("community-joining"),
        MemberState::Refused => community.refusal.map(invitation::denial_key),
        MemberState::Banned | MemberState::NotAdmitted => shut_out(community),
        MemberState::Member | MemberState::Moderator => None,
    }
}

#[derive(Template)]
#[template(path = "communities.html")]
struct ListPage {
    shell: Shell,
    communities: Vec<CommunityView>,
}

fn list(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let title = request.words.t("communities");
    html(&ListPage {
        shell: request.shell(&request.view(&snapshot)?, "people", title)?,
        communities: snapshot.communities()?,
    })
}

#[derive(Deserialize)]
struct New {
    name: String,
    rules: Option<String>,
    private: Option<bool>,
}

fn create(
    request: &PageRequest,
    Form(New {
        name,
        rules,
        private,
    }): Form<New>,
) -> PageResult {
    let change = CommunityChange {
        rules,
        private,
        ..CommunityChange::default()
    };
    Ok(go(&path(
        request.node().communities().create(&name, change)?.id,
    )))
}

#[derive(Deserialize)]
struct Params {
    before: Option<String>,
    /// Words to search for.
    #[serde(default)]
    q: String,
    /// How many posts an open page has by now.
    #[serde(default)]
    shown: usize,
}

#[derive(Template)]
#[template(path = "community.html")]
struct Page {
    shell: Shell,
    community: CommunityView,
    /// Always `None`: the composer starts a thread.
    relation: Option<(&'static str, String)>,
    query: String,
    is_first: bool,
    pinned: Vec<Post>,
    posts: Posts,
}

impl Page {
    /// The message keys of what the user should know about their standing and their posts.
    fn hints(&self) -> Vec<&'static str> {
        let community = &self.community;
        let is_member = community.state == MemberState::Member;
        let delivery = match community.rejection {
            Some(Rejection::Full) => Some("community-full"),
            Some(Rejection::Dropped) => Some("community-dropped"),
            Some(Rejection::Future) => Some("community-clock"),
            _ => (community.unsent > 0 && community.holders == 0).then_some("community-unsent"),
        };
        let only_moderators = is_member && community.posting == PostingMode::Moderators;
        let hints = [
            obstacle(community),
            community.awaits_key.then_some("community-awaits-key"),
            only_moderators.then_some("community-only-moderators"),
            delivery,
        ];
        hints.into_iter().flatten().collect()
    }

    /// The page that opens a listed chat's link.
    fn chat_path(link: &str) -> String {
        invitation::path(link).ok().flatten().unwrap_or_default()
    }
}

pub(super) fn posts(
    view: &View<'_>,
    words: Locale,
    hits: &[Hit],
    older: Option<String>,
) -> Result<Posts, PageError> {
    let posts = hits.iter().map(|hit| view.post(hit.account, &hit.item));
    Ok(Posts {
        words,
        posts: posts.collect::<Result<_, _>>()?,
        read: None,
        older,
    })
}

fn page(request: &PageRequest, Path(id): Path<Peer>, Query(params): Query<Params>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let community = snapshot.community(id)?;
    let from = params.before.as_deref().and_then(Cursor::parse);
    let query = params.q.trim().to_owned();
    let is_first = from.is_none() && query.is_empty();
    let (mut hits, next) = match query.as_str() {
        "" => snapshot
            .community_timeline(id, from, params.shown.clamp(POSTS, MAX_GROWN))
            .map(|page| (page.hits, page.next))?,
        words => (snapshot.search_community(id, words, RESULTS)?, None),
    };
    let is_pinned = |hit: &Hit| {
        community
            .pins
            .contains(&Target::Item(hit.account, hit.item.id))
    };
    hits.retain(|hit| !query.is_empty() || !is_pinned(hit));
    let older = next.map(|next| format!("{}?before={next}", path(id)));
    let posts = posts(&view, request.words, &hits, older)?;
    if request.swaps && from.is_some() {
        return html(&posts);
    }
    let mut pinned = Vec::new();
    for pin in community.pins.iter().filter(|_| is_first) {
        if let Target::Item(account, id) = *pin
            && let Some(item) = snapshot.item(account, id)?
        {
            pinned.push(view.post(account, &item)?);
        }
    }
    let mut shell = request.shell(&view, "people", community.name.clone())?;
    shell.typed.community = Some(community.place());
    html(&Page {
        shell,
        community,
        relation: None,
        query,
        is_first,
        pinned,
        posts,
    })
}

fn picture(request: &PageRequest, Path(id): Path<Peer>) -> PageResult {
    let headers = [(CONTENT_TYPE, "image/webp"), (CACHE_CONTROL, "no-store")];
    Ok((headers, request.snapshot()?.community_picture(id)?).into_response())
}
