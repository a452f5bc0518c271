//! The list of conversations, and what the pages of messages share.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::{Path, Query},
    http::StatusCode,
    response::IntoResponse as _,
    routing::{get, post},
};
use ourspace_node::{
    api::settings::TOX_EXPLAINED,
    messages::{
        CallOutcome, ChatError, ChatStatus, ContactState, ContactView, Delivery, MessageError,
        MessageView, ToxState, ToxStatus, parse_id,
    },
};
use ourspace_protocol::{account::Account, tox::Peer};
use serde::Deserialize;

use super::{
    blocking::Blocking,
    bubbles::is_media,
    error::{PageError, PageResult},
    redirect::Purpose,
    request::{PageRequest, Shell, go, html},
};
use crate::{i18n::Locale, state::AppState, view::View};

/// The messages of one page.
pub(super) const PAGE: usize = 100;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/messages", get(Blocking(list)).post(Blocking(add)))
        .route("/messages/explained", post(Blocking(explained)))
        .route("/messages/{peer}/typing", post(Blocking(typing)))
        .route("/messages/{peer}/delete", post(Blocking(delete)))
        .route("/messages/{peer}/remove", post(Blocking(remove)))
}

impl From<MessageError> for PageError {
    fn from(error: MessageError) -> Self {
        Self::known(match error {
            MessageError::Read(error) => return error.into(),
            MessageError::Publish(error) => return error.into(),
            MessageError::NotFound | MessageError::NotDownloaded => return Self::absent(),
            MessageError::Empty => "message-empty",
            MessageError::TooLong(_) => "message-long",
            MessageError::EmptyFile => "file-empty",
            MessageError::FileTooLarge => "file-too-large",
            MessageError::FileNeedsTox => "file-tor-only",
            MessageError::Photo(_) => "file-photo",
            MessageError::Blocked(_) => "blocked-them",
            MessageError::NotAPerson | MessageError::Tox(_) | MessageError::Target(_) => {
                "contact-invalid"
            }
        })
    }
}

impl From<ChatError> for PageError {
    fn from(error: ChatError) -> Self {
        Self::known(match error {
            ChatError::Message(error) => return error.into(),
            ChatError::Unknown | ChatError::NotAMember(_) => return Self::absent(),
            ChatError::NotJoined | ChatError::NotInGroup => "chat-not-member",
            ChatError::NotAdmin | ChatError::NotOwner => "chat-not-allowed",
            ChatError::Full => "chat-full",
            ChatError::TooManyGroups => "chat-too-many",
            ChatError::Description => "chat-description-long",
            ChatError::TooManyLinks => "chat-too-many-links",
            ChatError::NotInCommunity(_) => "chat-not-in-community",
            ChatError::NotModerator => "community-not-moderator",
            ChatError::TooManyChats => "chat-too-many-in-community",
            ChatError::HasCommunity => "chat-has-community",
            ChatError::Name => "chat-name-invalid",
            ChatError::Picture(_) => "chat-picture-invalid",
            ChatError::Voice => "voice-invalid",
            ChatError::PlainTox => "message-unsupported",
            other => return Self::refused(other),
        })
    }
}

pub(super) struct Tox {
    pub(super) status: ToxStatus,
    pub(super) explained: bool,
    pub(super) tor_only: bool,
}

/// A contact with its name and picture.
pub(super) struct Row {
    pub(super) contact: ContactView,
    pub(super) name: String,
    pub(super) face: String,
    /// The age of its last message, in words.
    pub(super) age: String,
    /// The address or verified name, where the name alone may mislead.
    pub(super) label: String,
}

impl Row {
    pub(super) fn new(view: &View<'_>, contact: ContactView) -> Result<Self, PageError> {
        let (fallback, face) = match contact.id {
            Peer::Account(account) => view
                .person(account)
                .map(|person| (person.name, person.face))?,
            id if contact
                .details
                .chat
                .as_ref()
                .is_some_and(|chat| chat.picture) =>
            {
                (String::new(), format!("/chats/{id}/picture"))
            }
            id => {
                let seed = Account(id.as_bytes().first_chunk().copied().unwrap_or_default());
                let kind = if let Peer::Tox(_) = id { "Tox " } else { "" };
                (
                    format!("{kind}{:.8}", id.to_string()),
                    crate::identicon::url(seed, &contact.display_name),
                )
            }
        };
        let community = contact
            .details
            .chat
            .as_ref()
            .and_then(|chat| chat.community_name.clone());
        let name = Some(contact.display_name.clone()).filter(|name| !name.is_empty());
        Ok(Self {
            name: name.unwrap_or(fallback),
            label: match contact.account {
                Some(account) => view.person(account)?.label().to_owned(),
                None => community.unwrap_or_default(),
            },
            age: contact
                .last
                .as_ref()
                .map(|last| age(view, last))
                .unwrap_or_default(),
            face,
            contact,
        })
    }

    /// Whether the last message is the user's, and has not left this device.
    pub(super) fn is_waiting(&self) -> bool {
        self.contact.last.as_ref().is_some_and(|last| {
            last.extras.outgoing
                && last.call.is_none()
                && last.status == Delivery::Waiting
                && last.waiting != Some("removed")
        })
    }

    pub(super) fn preview(&self, words: &Locale) -> String {
        let details = &self.contact.details;
        let is_request = self.contact.state == ContactState::Incoming;
        if details.chat.is_some() && is_request {
            return words.t("chat-invitation");
        }
        if details
            .chat
            .as_ref()
            .is_some_and(|chat| chat.awaits_approval)
        {
            return words.t("invitation-approval");
        }
        if !details.draft.is_empty() {
            return words.x(
                "message-draft",
                &details.draft.chars().take(200).collect::<String>(),
            );
        }
        let last = self.contact.last.as_ref().map(|last| {
            if last.extras.voice {
                words.t("voice-note")
            } else if is_media(last, "image") {
                words.t("message-photo")
            } else {
                text(*words, last)
            }
        });
        last.as_ref()
            .unwrap_or(&self.contact.note)
            .chars()
            .take(200)
            .collect()
    }
}

/// The text of a message, or the description of a call in the user's language.
pub(super) fn text(words: Locale, message: &MessageView) -> String {
    let Some(call) = message.call else {
        return message.text.clone();
    };
    let outcome = words.t(match call.outcome {
        CallOutcome::Missed => "call-missed",
        CallOutcome::Completed => "call-completed",
        CallOutcome::Declined => "call-declined",
        CallOutcome::Unanswered => "call-unanswered",
        CallOutcome::Failed => "call-failed",
        CallOutcome::Elsewhere => "call-elsewhere",
    });
    match call.seconds {
        0 => outcome,
        seconds => format!("{outcome} · {}:{:02}", seconds / 60, seconds % 60),
    }
}

/// The unread missed calls: the link, name and age of each.
pub(super) fn missed_calls(view: &View<'_>) -> Result<Vec<[String; 3]>, PageError> {
    let mut all = Vec::new();
    for one in view.snapshot.missed_calls(20)? {
        let row = Row::new(
            view,
            view.snapshot.contact(one.contact, &Default::default())?,
        )?;
        all.push([
            format!("/messages/{}", one.contact),
            row.name,
            age(view, &one),
        ]);
    }
    Ok(all)
}

fn age(view: &View<'_>, message: &MessageView) -> String {
    let date = ourspace_protocol::time::parse_rfc3339(&message.date).unwrap_or(view.now);
    view.words.ago(date, view.now)
}

#[derive(Template)]
#[template(path = "messages.html")]
struct List {
    shell: Shell,
    tox: Tox,
    inbox: Inbox,
}

/// The conversations outside the archive or in it, or the results of a search.
#[derive(Default)]
pub(super) struct Inbox {
    pub(super) query: String,
    pub(super) requests: Vec<Row>,
    pub(super) rows: Vec<Row>,
    /// The conversation beside the list.
    open: Option<Peer>,
    /// The number of archived conversations that are left out.
    pub(super) archived: usize,
    pub(super) is_archive: bool,
}

impl Inbox {
    pub(super) fn new(
        view: &View<'_>,
        status: &ChatStatus,
        open: Option<Peer>,
        is_archive: bool,
    ) -> Result<Self, PageError> {
        let mut inbox = Self {
            open,
            is_archive,
            ..Self::default()
        };
        for one in view.snapshot.conversations(status)? {
            if one.details.placement.archived != is_archive {
                inbox.archived += usize::from(!is_archive);
            } else if one.state == ContactState::Incoming {
                inbox.requests.push(Row::new(view, one)?);
            } else {
                inbox.rows.push(Row::new(view, one)?);
            }
        }
        Ok(inbox)
    }

    /// The conversations with that name, then the messages with those words.
    fn search(view: &View<'_>, status: &ChatStatus, query: &str) -> Result<Self, PageError> {
        let mut found = view.snapshot.conversations(status)?;
        let name = ourspace_node::api::NameQuery::new(query);
        found.retain(|one| name.is_in(&one.display_name));
        for message in view.snapshot.search_messages(query, PAGE)? {
            let mut contact = view.snapshot.contact(message.contact, status)?;
            contact.details.draft.clear();
            found.retain(|one| one.last.as_ref().is_none_or(|last| last.id != message.id));
            found.push(ContactView {
                last: Some(message),
                unread: 0,
                ..contact
            });
        }
        let rows = found
            .into_iter()
            .map(|one| Row::new(view, one))
            .collect::<Result<_, _>>()?;
        Ok(Self {
            query: query.to_owned(),
            rows,
            ..Self::default()
        })
    }

    pub(super) fn is_open(&self, row: &Row) -> bool {
        self.open == Some(row.contact.id)
    }
}

/// The fields of all queries and forms here.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Fields {
    q: String,
    open: Option<Peer>,
    archived: bool,
    whom: String,
    id: String,
}

pub(super) fn peer(text: &str) -> Result<Peer, PageError> {
    text.parse().map_err(|_| PageError::absent())
}

fn list(
    request: &PageRequest,
    Query(Fields {
        q, open, archived, ..
    }): Query<Fields>,
) -> PageResult {
    let snapshot = request.snapshot()?;
    let status = request.node().daemon().chat_status();
    let view = request.view(&snapshot)?;
    let words = request.words;
    let mut inbox = match q.trim() {
        "" => Inbox::new(&view, &status, open, archived)?,
        query => Inbox::search(&view, &status, query)?,
    };
    if request.purpose == Purpose::Store {
        for row in inbox.rows.iter_mut().chain(&mut inbox.requests) {
            row.contact.last.take_if(|last| last.extras.timer.is_some());
        }
    }
    html(&List {
        shell: request.shell(
            &view,
            "messages",
            words.t(if archived {
                "messages-archived"
            } else {
                "messages"
            }),
        )?,
        tox: Tox {
            status: status.tox,
            explained: snapshot.setting(&TOX_EXPLAINED)?,
            tor_only: snapshot.is_tor_only()?,
        },
        inbox,
    })
}

fn add(request: &PageRequest, Form(Fields { whom, .. }): Form<Fields>) -> PageResult {
    if let Some(path) = super::invitation::path(&whom)? {
        return Ok(go(&path));
    }
    let to = request.node().messages().addressee(whom.trim())?;
    // An account gets its request with the first message.
    let is_request = request
        .snapshot()?
        .contact(to.peer, &Default::default())?
        .state
        == ContactState::Incoming;
    if is_request || to.peer.account().is_none() {
        request.node().messages().add_contact(to)?;
    }
    Ok(go(&format!("/messages/{}", to.peer)))
}

fn typing(request: &PageRequest, Path(id): Path<String>) -> PageResult {
    request.node().messages().report_typing(peer(&id)?);
    Ok(StatusCode::NO_CONTENT.into_response())
}

fn delete(request: &PageRequest, Path(id): Path<String>, Form(fields): Form<Fields>) -> PageResult {
    let only = (fields.id != "all").then(|| parse_id(&fields.id).ok_or_else(PageError::absent));
    request
        .node()
        .messages()
        .delete(peer(&id)?, only.transpose()?)?;
    Ok(request.lead(&format!("/messages/{}", peer(&id)?)))
}

fn remove(request: &PageRequest, Path(id): Path<String>) -> PageResult {
    request.node().messages().remove_contact(peer(&id)?)?;
    Ok(go("/messages"))
}

fn explained(request: &PageRequest) -> PageResult {
    TOX_EXPLAINED.set(request.home(), &true)?;
    Ok(request.back("/messages"))
}
