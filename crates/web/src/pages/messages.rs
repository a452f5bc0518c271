//! The list of conversations, and one conversation.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::{Path, Query},
    http::StatusCode,
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use ourspace_node::{
    api::settings::TOX_EXPLAINED,
    messages::{
        ContactState, ContactView, Delivery, MessageError, MessageView, ToxState, ToxStatus,
        parse_id,
    },
};
use ourspace_protocol::{account::Account, tox::Peer};
use serde::Deserialize;

use super::{
    error::PageError,
    request::{PageRequest, Shell, go, html},
};
use crate::{state::AppState, view::View};

/// The messages of one page.
const PAGE: usize = 100;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/messages", get(list).post(add))
        .route("/messages/explained", post(explained))
        .route("/messages/{peer}", get(conversation).post(send))
        .route("/messages/{peer}/typing", post(typing))
        .route("/messages/{peer}/delete", post(delete))
        .route("/messages/{peer}/remove", post(remove))
}

impl From<MessageError> for PageError {
    fn from(error: MessageError) -> Self {
        Self::known(match error {
            MessageError::Read(error) => return error.into(),
            MessageError::Publish(error) => return error.into(),
            MessageError::NotFound => return Self::absent(),
            MessageError::Empty => "message-empty",
            MessageError::TooLong(_) => "message-long",
            MessageError::Blocked(_) => "blocked-them",
            MessageError::NotAPerson | MessageError::Tox(_) | MessageError::Target(_) => {
                "contact-invalid"
            }
        })
    }
}

struct Tox {
    status: ToxStatus,
    explained: bool,
}

/// A contact with its name and picture.
struct Row {
    contact: ContactView,
    name: String,
    face: String,
}

impl Row {
    fn new(view: &View<'_>, contact: ContactView) -> Result<Self, PageError> {
        let (fallback, face) = match contact.id {
            Peer::Account(account) => view
                .person(account)
                .map(|person| (person.name, person.face))?,
            Peer::Tox(key) => {
                let seed = Account(key.0.first_chunk().copied().unwrap_or_default());
                (
                    format!("Tox {:.8}", key.to_string()),
                    format!("/face/{seed}"),
                )
            }
        };
        let name = Some(contact.display_name.clone()).filter(|name| !name.is_empty());
        Ok(Self {
            name: name.unwrap_or(fallback),
            face,
            contact,
        })
    }

    fn preview(&self) -> String {
        let last = self.contact.last.as_ref();
        last.map_or(&self.contact.note, |last| &last.text)
            .chars()
            .take(200)
            .collect()
    }
}

#[derive(Template)]
#[template(path = "messages.html")]
struct List {
    shell: Shell,
    tox: Tox,
    query: String,
    sections: [(String, Vec<Row>); 2],
}

impl List {
    fn is_empty(&self) -> bool {
        self.sections.iter().all(|(_, rows)| rows.is_empty())
    }
}

#[derive(Template)]
#[template(path = "conversation.html")]
struct Conversation {
    shell: Shell,
    tox: Tox,
    row: Row,
    /// Each with its age in words.
    messages: Vec<(MessageView, String)>,
}

impl Conversation {
    fn older(&self) -> Option<&str> {
        let first = self
            .messages
            .first()
            .filter(|_| self.messages.len() == PAGE);
        first.map(|(message, _)| message.id.as_str())
    }
}

/// The fields of all queries and forms here.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Fields {
    q: String,
    before: String,
    whom: String,
    text: String,
    id: String,
}

fn peer(text: &str) -> Result<Peer, PageError> {
    text.parse().map_err(|_| PageError::absent())
}

async fn list(request: PageRequest, Query(Fields { q, .. }): Query<Fields>) -> Response {
    request
        .answer(move |request| {
            let (snapshot, status) = (request.snapshot()?, request.node().daemon().chat_status());
            let (view, words, query) =
                (request.view(&snapshot)?, request.words, q.trim().to_owned());
            let mut contacts = Vec::new();
            if query.is_empty() {
                contacts = snapshot.contacts(&status)?;
            } else {
                for found in snapshot.search_messages(&query, PAGE)? {
                    let contact = snapshot.contact(found.contact, &status)?;
                    contacts.push(ContactView {
                        last: Some(found),
                        unread: 0,
                        ..contact
                    });
                }
            }
            let rows: Vec<Row> = contacts
                .into_iter()
                .map(|one| Row::new(&view, one))
                .collect::<Result<_, _>>()?;
            let (requests, others) = rows
                .into_iter()
                .partition(|row| row.contact.state == ContactState::Incoming);
            html(&List {
                shell: request.shell(&view, "messages", words.t("messages"))?,
                tox: Tox {
                    status: status.tox,
                    explained: snapshot.setting(&TOX_EXPLAINED)?,
                },
                sections: [
                    (words.t("contact-requests"), requests),
                    (words.t("messages-conversations"), others),
                ],
                query,
            })
        })
        .await
}

async fn conversation(
    request: PageRequest,
    Path(id): Path<String>,
    Query(fields): Query<Fields>,
) -> Response {
    request
        .answer(move |request| {
            let (snapshot, status, peer) = (
                request.snapshot()?,
                request.node().daemon().chat_status(),
                peer(&id)?,
            );
            let view = request.view(&snapshot)?;
            let row = Row::new(&view, snapshot.contact(peer, &status)?)?;
            let with_age = |one: MessageView| {
                let date = ourspace_node::import::parse_date(&one.date).unwrap_or(view.now);
                (one, request.words.ago(date, view.now))
            };
            let messages = snapshot.messages(peer, parse_id(&fields.before), PAGE)?;
            if row.contact.unread > 0 && request.node().daemon().messenger().is_some() {
                request.node().mark_messages_read(peer)?;
            }
            html(&Conversation {
                shell: request.shell(&view, "messages", row.name.clone())?,
                tox: Tox {
                    status: status.tox,
                    explained: snapshot.setting(&TOX_EXPLAINED)?,
                },
                messages: messages.into_iter().map(with_age).collect(),
                row,
            })
        })
        .await
}

async fn add(request: PageRequest, Form(Fields { whom, .. }): Form<Fields>) -> Response {
    request
        .answer(move |request| {
            let to = request.node().addressee(whom.trim())?;
            request.node().add_contact(to)?;
            Ok(go(&format!("/messages/{}", to.peer)))
        })
        .await
}

async fn send(
    request: PageRequest,
    Path(id): Path<String>,
    Form(fields): Form<Fields>,
) -> Response {
    request
        .answer(move |request| {
            let to = request.node().addressee(&peer(&id)?.to_string())?;
            request.node().send_message(to, &fields.text)?;
            Ok(request.lead(&format!("/messages/{}", to.peer)))
        })
        .await
}

async fn typing(request: PageRequest, Path(id): Path<String>) -> Response {
    request
        .answer(move |request| {
            request.node().report_typing(peer(&id)?);
            Ok(StatusCode::NO_CONTENT.into_response())
        })
        .await
}

async fn delete(
    request: PageRequest,
    Path(id): Path<String>,
    Form(fields): Form<Fields>,
) -> Response {
    request
        .answer(move |request| {
            let only =
                (fields.id != "all").then(|| parse_id(&fields.id).ok_or_else(PageError::absent));
            request
                .node()
                .delete_messages(peer(&id)?, only.transpose()?)?;
            Ok(request.back("/messages"))
        })
        .await
}

async fn remove(request: PageRequest, Path(id): Path<String>) -> Response {
    request
        .answer(move |request| {
            request.node().remove_contact(peer(&id)?)?;
            Ok(go("/messages"))
        })
        .await
}

async fn explained(request: PageRequest) -> Response {
    request
        .answer(|request| {
            TOX_EXPLAINED.set(request.home(), &true)?;
            Ok(request.back("/messages"))
        })
        .await
}
