//! The settings of a conversation, and creating and managing groups.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::{DefaultBodyLimit, Multipart, Path, Query},
    http::header::{CACHE_CONTROL, CONTENT_TYPE},
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use ourspace_node::{
    api::ConversationChange,
    communities::{CommunityView, MemberState},
    messages::{ChatAccess, ChatChange, ChatMember, ChatState, ChatView},
};
use ourspace_protocol::account::Account;
use serde::Deserialize;

use super::{
    blocking::Blocking,
    chat::timer_text,
    club_notices,
    error::{PageError, PageResult},
    messages::{Row, peer},
    request::{PageRequest, Shell, go, html},
};
use crate::{state::AppState, view::Person};

const TIMERS: [u32; 8] = [
    0,
    30,
    300,
    3_600,
    8 * 3_600,
    86_400,
    7 * 86_400,
    28 * 86_400,
];
/// How many people a group's link without a limit is expected to bring.
pub(super) const USUAL_NEWCOMERS: u32 = 49;
pub(super) const MAX_PICTURE: usize = 100 << 20;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route(
            "/messages/{peer}/settings",
            get(Blocking(settings)).post(Blocking(configure)),
        )
        .route("/chats", get(Blocking(new_group)).post(Blocking(create)))
        .route("/chats/{id}", post(Blocking(change)))
        .route("/chats/{id}/follows", post(Blocking(follow_members)))
        .route(
            "/chats/{id}/picture",
            get(Blocking(picture))
                .post(set_picture)
                .layer(DefaultBodyLimit::max(MAX_PICTURE)),
        )
}

#[derive(Template)]
#[template(path = "chat_settings.html")]
struct Settings {
    shell: Shell,
    row: Row,
    members: Vec<(Person, ChatMember)>,
    /// The group, if it has members whom the user could follow, and their number.
    unfollowed: Vec<(ChatView, usize)>,
}

impl Settings {
    fn is_admin(&self) -> bool {
        self.members
            .iter()
            .any(|(_, one)| one.account == self.shell.own.account && one.admin && one.joined)
    }

    fn owns(&self, account: &Account) -> bool {
        self.row
            .contact
            .details
            .chat
            .as_ref()
            .is_some_and(|chat| chat.owner == Some(*account))
    }

    /// Each choice with its label, and whether it is the current one.
    fn timers(&self) -> Vec<(u32, String, bool)> {
        let current = self.row.contact.details.timer.unwrap_or(0);
        let all = std::collections::BTreeSet::from_iter(TIMERS.into_iter().chain([current]));
        all.into_iter()
            .map(|one| (one, timer_text(self.shell.words, one), one == current))
            .collect()
    }
}

fn settings(request: &PageRequest, Path(id): Path<String>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut members = Vec::new();
    let row = Row::new(&view, snapshot.contact(peer(&id)?, &Default::default())?)?;
    for one in row
        .contact
        .details
        .chat
        .iter()
        .flat_map(|chat| &chat.members)
    {
        members.push((view.person(one.account)?, one.clone()));
    }
    members
        .sort_by_cached_key(|(person, one)| (!one.admin, !one.joined, person.name.to_lowercase()));
    let mut unfollowed = club_notices::unfollowed(&view)?;
    unfollowed.retain(|(chat, _)| chat.id == row.contact.id);
    html(&Settings {
        unfollowed,
        shell: request.shell(&view, "messages", row.name.clone())?,
        row,
        members,
    })
}

fn configure(
    request: &PageRequest,
    Path(id): Path<String>,
    Form(change): Form<ConversationChange>,
) -> PageResult {
    request
        .node()
        .messages()
        .change_conversation(peer(&id)?, &change)?;
    let page = format!("/messages/{}", peer(&id)?);
    Ok(if change.draft.is_some() {
        request.lead(&page)
    } else if change.archived == Some(true) {
        go("/messages")
    } else {
        go(&page)
    })
}

#[derive(Template)]
#[template(path = "chat_new.html")]
struct NewGroup {
    shell: Shell,
    contacts: Vec<Person>,
    community: Option<CommunityView>,
}

#[derive(Deserialize)]
struct Within {
    community: Option<String>,
}

fn new_group(request: &PageRequest, Query(within): Query<Within>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let id = within.community.as_deref().map(peer).transpose()?;
    let community = id.map(|id| snapshot.community(id)).transpose()?;
    let mut accounts: Vec<Account> = match id {
        Some(id) => snapshot
            .community_members(id)?
            .iter()
            .map(|member| member.account)
            .collect(),
        None => {
            let all = snapshot.contacts(&Default::default())?.into_iter();
            all.filter(|contact| contact.state.is_active())
                .filter_map(|contact| contact.account)
                .collect()
        }
    };
    accounts.retain(|account| *account != request.node().account());
    let contacts = accounts
        .into_iter()
        .map(|account| view.person(account))
        .collect::<Result<_, _>>()?;
    let title = if community.is_some() {
        "community-chat-new"
    } else {
        "chat-new"
    };
    html(&NewGroup {
        shell: request.shell(&view, "messages", request.words.t(title))?,
        contacts,
        community,
    })
}

fn account(request: &PageRequest, whom: &str) -> Result<Account, PageError> {
    request
        .node()
        .messages()
        .addressee(whom.trim())?
        .peer
        .account()
        .ok_or_else(|| PageError::known("message-unsupported"))
}

fn create(request: &PageRequest, Form(fields): Form<Vec<(String, String)>>) -> PageResult {
    let values = |name| {
        fields
            .iter()
            .filter(move |(key, value)| key == name && !value.trim().is_empty())
            .map(|(_, value)| value.as_str())
    };
    let members: Vec<_> = values("whom")
        .map(|whom| account(request, whom))
        .collect::<Result<_, _>>()?;
    let community = values("community").next().map(peer).transpose()?;
    let access = match values("access").next() {
        Some("everyone") => ChatAccess::Everyone,
        Some("open") => ChatAccess::Open,
        _ => ChatAccess::Invitation,
    };
    let name = values("name").next().unwrap_or_default();
    let chat = request
        .node()
        .chats()
        .create_in(community, access, name, &members)?;
    Ok(go(&format!("/messages/{}", chat.id)))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    change: String,
    whom: String,
    name: String,
    description: String,
}

fn follow_members(request: &PageRequest, Path(id): Path<String>) -> PageResult {
    let chat = request.snapshot()?.chat(peer(&id)?)?;
    request.node().chats().follow_members(&chat)?;
    Ok(request.back("/"))
}

fn change(request: &PageRequest, Path(id): Path<String>, Form(fields): Form<Fields>) -> PageResult {
    let id = peer(&id)?;
    let whom = || account(request, &fields.whom);
    let change = match fields.change.as_str() {
        "join" => ChatChange::Join,
        "leave" => ChatChange::Leave,
        "add" => ChatChange::Add(vec![whom()?]),
        "remove" => ChatChange::Remove(whom()?),
        name @ ("appoint" | "dismiss") => ChatChange::Admin(whom()?, name == "appoint"),
        "owner" => ChatChange::Owner(whom()?),
        "rename" => ChatChange::Rename(fields.name),
        "describe" => ChatChange::Describe(fields.description),
        "no-picture" => ChatChange::Picture(Vec::new()),
        _ => return Err(PageError::absent()),
    };
    let next = match change {
        ChatChange::Join => format!("/messages/{id}"),
        ChatChange::Leave => "/messages".to_owned(),
        _ => format!("/messages/{id}/settings"),
    };
    request.node().chats().change(id, vec![change])?;
    Ok(go(&next))
}

/// The content of a form's first field, unless that is empty.
pub(super) async fn first_file(mut body: Multipart) -> Option<Vec<u8>> {
    let bytes = body.next_field().await.ok()??.bytes().await.ok()?;
    (!bytes.is_empty()).then(|| bytes.into())
}

async fn set_picture(request: PageRequest, Path(id): Path<String>, body: Multipart) -> Response {
    let image = first_file(body).await;
    request
        .answer(move |request| {
            let image = image.ok_or_else(|| PageError::known("chat-picture-invalid"))?;
            let chat = request
                .node()
                .chats()
                .change(peer(&id)?, vec![ChatChange::Picture(image)])?;
            Ok(go(&format!("/messages/{}/settings", chat.id)))
        })
        .await
}

fn picture(request: &PageRequest, Path(id): Path<String>) -> PageResult {
    let headers = [(CONTENT_TYPE, "image/webp"), (CACHE_CONTROL, "no-store")];
    Ok((headers, request.snapshot()?.chat_picture(peer(&id)?)?).into_response())
}
