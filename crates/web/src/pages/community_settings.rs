//! A community's members, settings and held posts, a moderator's decisions, and reports.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::{DefaultBodyLimit, Multipart, Path},
    response::Response,
    routing::{get, post},
};
use ourspace_node::{
    api::Intent,
    communities::{
        ChatEntry, CommunityChange, CommunityOptions, CommunityView, Decision, MemberState,
        NotificationLevel, PostingMode,
    },
};
use ourspace_protocol::{account::Account, feed::model::ItemId, tox::Peer};
use serde::Deserialize;

use super::{
    blocking::Blocking,
    chat_settings::{MAX_PICTURE, first_file},
    communities::path,
    error::{PageError, PageResult},
    held::next_page,
    request::{PageRequest, Shell, go, html, item},
};
use crate::{
    state::AppState,
    view::{Person, Post},
};

/// The most members on the page.
const SHOWN: usize = 500;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/communities/{id}/members", get(Blocking(members)))
        .route("/communities/{id}/held", get(Blocking(held)))
        .route("/communities/{id}/decide", post(decide))
        .route(
            "/communities/{id}/settings",
            get(Blocking(settings)).post(change),
        )
        .route("/communities/{id}/options", post(Blocking(set_options)))
        .route(
            "/communities/{id}/image",
            post(set_picture).layer(DefaultBodyLimit::max(MAX_PICTURE)),
        )
        .route("/communities/{id}/join-button", post(set_join_button))
        .route("/communities/{id}/leave", post(leave))
        .route(
            "/at/{account}/{id}/report",
            get(Blocking(ask_reason)).post(Blocking(report)),
        )
}

#[derive(Template)]
#[template(path = "community_members.html")]
struct MembersPage {
    shell: Shell,
    community: CommunityView,
    members: Vec<Person>,
    count: usize,
    banned: Vec<Person>,
}

impl MembersPage {
    /// Whether the user may dismiss a moderator: a junior one, or themselves.
    fn may_dismiss(&self, account: &Account) -> bool {
        let rank = |account| {
            self.community
                .moderators
                .iter()
                .position(|one| one == account)
        };
        rank(&self.shell.own.account).is_some_and(|own| Some(own) <= rank(account))
            && self.community.moderators.len() > 1
    }
}

fn members(request: &PageRequest, Path(id): Path<Peer>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let community = snapshot.community(id)?;
    let all = snapshot.community_members(id)?;
    let mut members = Vec::new();
    for one in all.iter().take(SHOWN) {
        let mut person = view.person(one.account)?;
        if !one.display_name.is_empty() && snapshot.follow(one.account)?.is_none() {
            person = view.renamed(person, &one.display_name)?;
        }
        members.push(person);
    }
    let banned = community
        .banned
        .iter()
        .take(SHOWN)
        .map(|account| view.person(*account));
    html(&MembersPage {
        shell: request.shell(&view, "people", request.words.t("community-members"))?,
        banned: banned.collect::<Result<_, _>>()?,
        count: all.len(),
        community,
        members,
    })
}

#[derive(Template)]
#[template(path = "community_held.html")]
struct HeldPage {
    shell: Shell,
    community: CommunityView,
    /// Each with whether it is a post, and not a like or a vote.
    posts: Vec<(Post, bool)>,
}

fn held(request: &PageRequest, Path(id): Path<Peer>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let all = snapshot.held_in_community(id)?;
    let posts = all.iter().map(|hit| {
        view.post(hit.account, &hit.item)
            .map(|post| (post, hit.item.kind.is_post()))
    });
    html(&HeldPage {
        posts: posts.collect::<Result<_, _>>()?,
        shell: request.shell(&view, "people", request.words.t("community-held"))?,
        community: snapshot.community(id)?,
    })
}

#[derive(Deserialize)]
struct Decided {
    what: String,
    account: Option<Account>,
    /// `ACCOUNT/ID`.
    item: Option<String>,
    /// The community's page to return to.
    #[serde(default)]
    page: String,
}

fn decision(form: &Decided) -> Result<Decision, PageError> {
    let post = form.item.as_deref().map(item).transpose()?;
    let account = form.account.or(post.map(|(author, _)| author));
    Ok(match (form.what.as_str(), account, post) {
        ("remove", _, Some(post)) => Decision::Remove(post),
        ("pin", _, Some(post)) => Decision::Pin(post),
        ("unpin", _, Some(post)) => Decision::Unpin(post),
        ("approve", Some(account), _) => Decision::Approve(account),
        (what @ ("ban" | "erase"), Some(account), _) => Decision::Ban {
            account,
            erase: what == "erase",
        },
        ("unban", Some(account), _) => Decision::Unban(account),
        ("appoint", Some(account), _) => Decision::Appoint(account),
        ("dismiss", Some(account), _) => Decision::Dismiss(account),
        _ => return Err(PageError::absent()),
    })
}

async fn decide(request: PageRequest, Path(id): Path<Peer>, Form(form): Form<Decided>) -> Response {
    let intent = decision(&form).ok().map(|one| Intent::Decide(id, one));
    let decide = move |request: &PageRequest| {
        let sent = request.node().communities().decide(id, decision(&form)?)?;
        Ok(go(&next_page(sent, |community| match form.page.as_str() {
            "members" => format!("{}/members", path(id)),
            "held" if community.held > 0 => format!("{}/held", path(id)),
            _ => path(id),
        })))
    };
    request.ask(intent).await.answer(decide).await
}

#[derive(Template)]
#[template(path = "community_settings.html")]
struct SettingsPage {
    shell: Shell,
    community: CommunityView,
    /// Whether the user is the only moderator of other members, and so cannot leave.
    must_appoint: bool,
}

fn settings(request: &PageRequest, Path(id): Path<Peer>) -> PageResult {
    let snapshot = request.snapshot()?;
    let community = snapshot.community(id)?;
    html(&SettingsPage {
        must_appoint: community.moderators == [request.own()]
            && snapshot.community_members(id)?.len() > 1,
        shell: request.shell(
            &request.view(&snapshot)?,
            "people",
            request.words.t("settings"),
        )?,
        community,
    })
}

fn settings_path(id: Peer) -> String {
    format!("{}/settings", path(id))
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Changed {
    name: Option<String>,
    rules: Option<String>,
    posting: Option<PostingMode>,
    /// The chat to list, or without a link to stop listing.
    chat: Option<String>,
    link: Option<String>,
    unlist: Option<Peer>,
    no_picture: Option<bool>,
}

async fn change(request: PageRequest, Path(id): Path<Peer>, Form(form): Form<Changed>) -> Response {
    let change = CommunityChange {
        posting: form.posting,
        ..CommunityChange::default()
    };
    let request = request.ask(Some(Intent::Change(id, change))).await;
    request
        .answer(move |request| apply(request, id, form))
        .await
}

fn apply(request: &PageRequest, id: Peer, form: Changed) -> PageResult {
    let communities = request.node().communities();
    let mut chats = request.snapshot()?.community(id)?.chats;
    let chats = form.chat.map(|name| {
        chats.retain(|one| one.name != name);
        chats.extend(form.link.map(|link| ChatEntry { name, link }));
        chats
    });
    if form.no_picture == Some(true) {
        let sent = communities.set_picture(id, None)?;
        return Ok(go(&next_page(sent, |_| settings_path(id))));
    }
    let change = CommunityChange {
        private: None,
        name: form.name,
        rules: form.rules,
        posting: form.posting,
        chats,
        unlist_chat: form.unlist,
    };
    let sent = communities.change(id, change)?;
    Ok(go(&next_page(sent, |_| settings_path(id))))
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Options {
    in_home: Option<String>,
    shown: Option<String>,
    notifications: NotificationLevel,
}

fn set_options(
    request: &PageRequest,
    Path(id): Path<Peer>,
    Form(form): Form<Options>,
) -> PageResult {
    let state = request.snapshot()?.community(id)?.state;
    let options = CommunityOptions {
        in_home: Some(form.in_home.is_some()),
        notifications: Some(form.notifications),
        shown: (state == MemberState::Member).then_some(form.shown.is_some()),
    };
    request.node().communities().set_options(id, options)?;
    Ok(go(&settings_path(id)))
}

async fn set_picture(request: PageRequest, Path(id): Path<Peer>, body: Multipart) -> Response {
    let image = first_file(body).await;
    let set = move |request: &PageRequest| {
        let image = image.ok_or_else(|| PageError::known("chat-picture-invalid"))?;
        let sent = request.node().communities().set_picture(id, Some(image))?;
        Ok(go(&next_page(sent, |_| settings_path(id))))
    };
    let intent = Intent::Change(id, CommunityChange::default());
    request.ask(Some(intent)).await.answer(set).await
}

#[derive(Deserialize)]
struct Switch {
    on: Option<String>,
}

async fn set_join_button(
    request: PageRequest,
    Path(id): Path<Peer>,
    Form(Switch { on }): Form<Switch>,
) -> Response {
    let link = request.node().invite().await.link;
    let set = request.offload(move |node| async move {
        Box::pin(node.invitations().set_join_button(id, &link, on.is_some())).await
    });
    let set = set.await;
    request
        .answer(move |_| set.map(|()| go(&settings_path(id))))
        .await
}

async fn leave(request: PageRequest, Path(id): Path<Peer>) -> Response {
    let leave = move |request: &PageRequest| {
        let sent = request.node().communities().leave(id)?;
        Ok(go(&next_page(sent, |()| "/communities".to_owned())))
    };
    request
        .ask(Some(Intent::Leave(id)))
        .await
        .answer(leave)
        .await
}

#[derive(Template)]
#[template(path = "community_report.html")]
struct ReportPage {
    shell: Shell,
    post: Post,
}

fn ask_reason(request: &PageRequest, Path((account, id)): Path<(Account, ItemId)>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let item = snapshot.item(account, id)?.ok_or_else(PageError::absent)?;
    html(&ReportPage {
        post: view.post(account, &item)?,
        shell: request.shell(&view, "people", request.words.t("community-report"))?,
    })
}

#[derive(Deserialize)]
struct Reason {
    reason: String,
}

fn report(
    request: &PageRequest,
    Path(post): Path<(Account, ItemId)>,
    Form(form): Form<Reason>,
) -> PageResult {
    let reason = form.reason.replace("\r\n", "\n");
    request.node().communities().report(post, &reason)?;
    Ok(go("/messages"))
}
