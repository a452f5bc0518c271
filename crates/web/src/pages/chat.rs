//! One conversation: its page, and sending and changing its messages.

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
    api::{MessageChange, settings::TOX_EXPLAINED},
    messages::{
        ChatState, ContactState, Delivery, Download, MessageView, ToxState, ToxStatus, parse_id,
    },
};
use ourspace_protocol::web_links;
use ourspace_protocol::{account::Account, tox::Peer};
use serde::Deserialize;

use super::{
    error::PageError,
    messages::{PAGE, Row, Tox, peer, text},
    request::{PageRequest, Shell, html},
};
use crate::{files::media_path, i18n::Locale, site, state::AppState, view::View};

/// The most followers that are searched for people whom the user follows.
const MAX_FOLLOWERS: usize = 200;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/messages/{peer}", get(conversation).post(send))
        .route("/messages/{peer}/change", post(change))
}

/// Splits a text into pieces, each with its URL if it is a link.
fn links(text: &str) -> Vec<(String, Option<String>)> {
    let mut pieces = Vec::new();
    let mut done = 0;
    for link in web_links::find(text) {
        pieces.push((text[done..link.range.start].to_owned(), None));
        pieces.push((link.text.to_owned(), Some(link.url())));
        done = link.range.end;
    }
    pieces.push((text[done..].to_owned(), None));
    pieces
}

/// A timer in words.
pub(super) fn timer_text(words: Locale, seconds: u32) -> String {
    match u64::from(seconds) {
        0 => words.t("timer-off"),
        seconds @ 1..60 => words.n("duration-seconds", seconds),
        seconds => words.duration(seconds / 60),
    }
}

/// A message with the names that it shows.
struct Bubble {
    message: MessageView,
    /// In a group, above the first of an author's consecutive messages: their name and short address.
    author: Option<(String, String)>,
    quoted: String,
    /// Each with its emoji, its count, its authors' names, and whether it is the user's.
    reactions: Vec<(&'static str, usize, String, bool)>,
}

fn names(
    view: &View<'_>,
    accounts: impl IntoIterator<Item = Account>,
) -> Result<String, PageError> {
    let all = accounts
        .into_iter()
        .map(|account| view.person(account).map(|one| one.name));
    Ok(all.collect::<Result<Vec<_>, _>>()?.join(", "))
}

fn bubbles(
    view: &View<'_>,
    messages: Vec<MessageView>,
    is_group: bool,
) -> Result<Vec<Bubble>, PageError> {
    let mut all: Vec<Bubble> = Vec::new();
    for message in messages {
        let starts_run = is_group
            && !message.extras.outgoing
            && all
                .last()
                .is_none_or(|last| last.message.from != message.from);
        let author = message
            .from
            .account()
            .filter(|_| starts_run)
            .map(|account| view.person(account))
            .transpose()?;
        let mut reactions = Vec::new();
        for one in &message.extras.reactions {
            reactions.push((
                one.emoji,
                one.from.len(),
                names(view, one.from.clone())?,
                one.from.contains(&view.own),
            ));
        }
        let quoted = names(
            view,
            message
                .extras
                .reply_to
                .as_ref()
                .and_then(|quote| quote.from?.account()),
        )?;
        all.push(Bubble {
            author: author.map(|one| (one.name, one.short)),
            quoted,
            reactions,
            message,
        });
    }
    Ok(all)
}

fn lines(
    view: &View<'_>,
    peer: Peer,
    messages: &[MessageView],
) -> Result<Vec<(usize, Account, String)>, PageError> {
    let mut all = Vec::new();
    for (date, account, state) in view.snapshot.membership_changes(peer)? {
        let key = match state {
            ChatState::Left => "chat-line-left",
            ChatState::Removed => "chat-line-removed",
            _ => "chat-line-added",
        };
        let at = messages.iter().take_while(|one| one.date < date).count();
        if at > 0 || messages.len() < PAGE {
            all.push((at, account, view.words.x(key, &view.person(account)?.name)));
        }
    }
    Ok(all)
}

/// Who sent an invitation, or which of the user's follows follow the sender of a request.
fn introduction(view: &View<'_>, row: &Row) -> Result<String, PageError> {
    if let Some(by) = row
        .contact
        .details
        .chat
        .as_ref()
        .and_then(|chat| chat.invited_by)
    {
        let person = view.person(by)?;
        return Ok(view.words.x(
            "chat-invited-by",
            &format!("{} ({})", person.name, person.short),
        ));
    }
    let mut mutual = Vec::new();
    if let (Peer::Account(account), ContactState::Incoming) = (row.contact.id, row.contact.state) {
        for follower in view.snapshot.followers(account, MAX_FOLLOWERS)? {
            mutual.extend(
                view.snapshot
                    .follow(follower)?
                    .filter(|one| !one.quiet)
                    .map(|_| follower),
            );
        }
    }
    Ok(if mutual.is_empty() {
        String::new()
    } else {
        view.words
            .x("followed-by", &names(view, mutual.into_iter().take(3))?)
    })
}

#[derive(Template)]
#[template(path = "conversation.html")]
struct Conversation {
    shell: Shell,
    tox: Tox,
    row: Row,
    introduction: String,
    bubbles: Vec<Bubble>,
    /// The changes of membership: each with the index of the message below it.
    lines: Vec<(usize, Account, String)>,
    has_newer: bool,
}

impl Conversation {
    fn pieces(&self, message: &MessageView) -> Vec<(String, Option<String>)> {
        links(&text(self.shell.words, message))
    }

    fn waiting(&self, message: &MessageView) -> String {
        self.shell.words.t(match message.waiting {
            Some("moved") => "message-waiting-moved",
            Some("expired") => "message-waiting-expired",
            Some(_) => "message-waiting-paused",
            None => "message-waiting",
        })
    }

    fn timer(&self) -> Option<String> {
        let words = self.shell.words;
        Some(words.x(
            "timer-on",
            &timer_text(words, self.row.contact.details.timer?),
        ))
    }

    /// Whether the other side runs OurSpace rather than another Tox client.
    fn is_native(&self) -> bool {
        self.row.contact.account.is_some() || self.row.contact.details.chat.is_some()
    }

    /// Whether a file's name stands for an `image`, `audio` or `video` that browsers show.
    fn is_media(name: &str, kind: &str) -> bool {
        site::kind(&media_path(name)).mime.starts_with(kind)
    }

    fn older(&self) -> Option<&str> {
        self.bubbles
            .first()
            .filter(|_| self.bubbles.len() == PAGE)
            .map(|one| one.message.id.as_str())
    }

    fn newer(&self) -> Option<&str> {
        self.bubbles
            .last()
            .filter(|_| self.has_newer)
            .map(|one| one.message.id.as_str())
    }
}

/// The fields of all queries and forms here.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    before: String,
    at: String,
    text: String,
    id: String,
    change: String,
    reply_to: String,
}

async fn conversation(
    request: PageRequest,
    Path(id): Path<String>,
    Query(fields): Query<Fields>,
) -> Response {
    request
        .answer(move |request| {
            let node = request.node();
            let peer = peer(&id)?;
            let before = match parse_id(&fields.at) {
                Some(id) => request.snapshot()?.message_after(peer, id, PAGE / 2)?,
                None => parse_id(&fields.before),
            };
            let status = node.daemon().chat_status();
            let contact = request.snapshot()?.contact(peer, &status)?;
            if contact.unread > 0 && before.is_none() && node.daemon().messenger().is_some() {
                node.mark_messages_read(peer)?;
            }
            let snapshot = request.snapshot()?;
            let is_group = contact.details.chat.is_some();
            let view = request.view(&snapshot)?;
            let row = Row::new(&view, contact)?;
            let messages = snapshot.messages(peer, before, PAGE, &status)?;
            html(&Conversation {
                lines: lines(&view, row.contact.id, &messages)?,
                shell: request.shell(&view, "messages", row.name.clone())?,
                bubbles: bubbles(&view, messages, is_group)?,
                tox: Tox {
                    status: status.tox,
                    explained: snapshot.setting(&TOX_EXPLAINED)?,
                    tor_only: snapshot.is_tor_only()?,
                },
                introduction: introduction(&view, &row)?,
                has_newer: before.is_some(),
                row,
            })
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
            if to.peer.account().is_some()
                && request
                    .snapshot()?
                    .contact(to.peer, &Default::default())?
                    .changes
                    .moved
            {
                return Err(PageError::known("move-suspended"));
            }
            request
                .node()
                .send_reply(to, &fields.text, parse_id(&fields.reply_to))?;
            Ok(request.lead(&format!("/messages/{}", to.peer)))
        })
        .await
}

async fn change(
    request: PageRequest,
    Path(id): Path<String>,
    Form(fields): Form<Fields>,
) -> Response {
    request
        .answer(move |request| {
            let change = match fields.change.as_str() {
                "react" => MessageChange::React(fields.text),
                "edit" => MessageChange::Edit(fields.text),
                "delete" => MessageChange::Delete,
                _ => return Err(PageError::absent()),
            };
            request.node().change_message(
                peer(&id)?,
                parse_id(&fields.id).ok_or_else(PageError::absent)?,
                change,
            )?;
            Ok(StatusCode::NO_CONTENT.into_response())
        })
        .await
}
