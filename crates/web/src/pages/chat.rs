//! One conversation: its page, and sending and changing its messages.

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
    api::{ConversationEvent, MessageChange, Occurrence, settings::TOX_EXPLAINED},
    messages::{
        ChatState, ContactState, Delivery, Download, MessageView, ToxState, ToxStatus, parse_id,
    },
};
use ourspace_text::direction;

use ourspace_protocol::{
    time::{parse_rfc3339, rfc3339},
    tox::Peer,
};
use serde::Deserialize;

use super::{
    blocking::Blocking,
    bubbles::{Bubble, Piece, bubbles, is_media, names, pieces},
    error::{PageError, PageResult},
    invitation::denial_key,
    message_files::MAX_FILES,
    messages::{Inbox, PAGE, Row, Tox, peer, text},
    redirect::Purpose,
    request::{PageRequest, Shell, html},
};
use crate::{i18n::Locale, state::AppState, view::View};

/// The most followers that are searched for people whom the user follows.
const MAX_FOLLOWERS: usize = 200;

/// The most bubbles that a phone shows at once.
const SCREENFUL: usize = 18;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route(
            "/messages/{peer}",
            get(Blocking(conversation)).post(Blocking(send)),
        )
        .route("/messages/{peer}/change", post(Blocking(change)))
}

/// A timer in words.
pub(super) fn timer_text(words: Locale, seconds: u32) -> String {
    match u64::from(seconds) {
        0 => words.t("timer-off"),
        seconds @ 1..60 => words.n("duration-seconds", seconds),
        seconds => words.duration(seconds / 60),
    }
}

/// An event as a conversation shows it.
struct Line {
    /// The index of the message below it.
    at: usize,
    key: String,
    date: String,
    text: String,
}

fn lines(
    view: &View<'_>,
    events: &[ConversationEvent],
    bubbles: &[Bubble],
) -> Result<Vec<Line>, PageError> {
    let words = view.words;
    let mut all = Vec::new();
    for event in events {
        let name = view.person(event.account)?.name;
        let text = match event.change {
            Occurrence::Invited => words.x("chat-line-added", &name),
            Occurrence::Joined => words.x("chat-line-joined", &name),
            Occurrence::Left => words.x("chat-line-left", &name),
            Occurrence::Removed => words.x("chat-line-removed", &name),
            Occurrence::Moved => words.x("chat-line-moved", &name),
            Occurrence::Deleted => words.x("chat-line-deleted", &name),
            Occurrence::Timer(0) => words.x("chat-line-timer-off", &name),
            Occurrence::Timer(seconds) => {
                format!(
                    "{} {}",
                    words.x("chat-line-timer", &name),
                    timer_text(words, seconds)
                )
            }
        };
        let date = rfc3339(event.date);
        let at = bubbles.partition_point(|one| one.message.date < date);
        all.push(Line {
            at,
            key: format!("{}-{}", event.account, event.date),
            date,
            text,
        });
    }
    // The files of an album are deleted one by one.
    all.dedup_by(|a, b| a.at == b.at && a.text == b.text);
    Ok(all)
}

/// The inviter of a group, or for a request, a shared group or mutual follows.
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
            format!("{} {}", person.name, person.label()).trim_end(),
        ));
    }
    let mut mutual = Vec::new();
    if let (Peer::Account(account), ContactState::Incoming) = (row.contact.id, row.contact.state) {
        let shared = view.snapshot.chats()?.into_iter().find(|chat| {
            chat.state == ChatState::Joined
                && chat
                    .members
                    .iter()
                    .any(|one| one.account == account && one.joined)
        });
        if let Some(chat) = shared {
            return Ok(view.words.x("chat-member-of", &chat.name));
        }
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
    /// The number of people who wait for the user to approve them for the group.
    link_requests: usize,
    bubbles: Vec<Bubble>,
    lines: Vec<Line>,
    has_older: bool,
    has_newer: bool,
    /// Empty in a background request, because a script updates the list on its own.
    inbox: Inbox,
}

impl Conversation {
    fn pieces(&self, message: &MessageView) -> Vec<(String, Piece)> {
        pieces(
            &direction::for_text(&text(self.shell.words, message)),
            self.row.contact.details.chat.as_ref(),
        )
    }

    fn waiting(&self, message: &MessageView) -> String {
        self.shell.words.t(match message.waiting {
            Some("moved") => "message-waiting-moved",
            Some("expired") => "message-waiting-expired",
            Some("outdated") => "message-waiting-outdated",
            Some("mirror_outdated") => "message-waiting-mirror",
            Some("full") => "message-waiting-full",
            Some("quota") => "message-waiting-quota",
            Some("rate") => "message-waiting-rate",
            Some("removed") => "message-not-sent",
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

    /// The number of bubbles above the first screenful.
    fn above_screen(&self) -> usize {
        self.bubbles.len().saturating_sub(SCREENFUL)
    }

    fn older(&self) -> Option<&str> {
        self.bubbles
            .first()
            .filter(|_| self.has_older)
            .map(|one| one.first().id.as_str())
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
    album: String,
}

fn conversation(
    request: &PageRequest,
    Path(id): Path<String>,
    Query(fields): Query<Fields>,
) -> PageResult {
    let node = request.node();
    let peer = peer(&id)?;
    let before = match parse_id(&fields.at) {
        Some(id) => request.snapshot()?.message_after(peer, id, PAGE / 2)?,
        None => parse_id(&fields.before),
    };
    let status = node.daemon().chat_status();
    let contact = request.snapshot()?.contact(peer, &status)?;
    let is_read = contact.unread > 0 && before.is_none() && request.purpose.is_seen();
    if is_read && node.daemon().messenger().is_some() {
        node.messages().mark_read(peer)?;
    }
    let snapshot = request.snapshot()?;
    let is_group = contact.details.chat.is_some();
    let view = request.view(&snapshot)?;
    let mut row = Row::new(&view, contact)?;
    let mut messages = snapshot.messages(peer, before, PAGE, &status)?;
    let has_older = messages.len() == PAGE;
    if request.purpose == Purpose::Store {
        // The draft may be sent before the copy is made again.
        row.contact.details.draft.clear();
        remove_timed(&mut messages);
    }
    let first = messages.first().filter(|_| has_older);
    let since = first.and_then(|message| parse_rfc3339(&message.date));
    let events = snapshot.conversation_events(peer, since.unwrap_or(0))?;
    let bubbles = bubbles(&view, &messages, is_group, &events)?;
    // Only an admin can list a group's links.
    let links = is_group.then(|| node.invitations().list(Some(peer)).ok());
    html(&Conversation {
        link_requests: links
            .iter()
            .flatten()
            .flatten()
            .map(|link| link.requests.len())
            .sum(),
        lines: lines(&view, &events, &bubbles)?,
        has_older,
        inbox: match request.purpose {
            Purpose::Open | Purpose::Prefetch => Inbox::new(&view, &status, Some(peer), false)?,
            Purpose::Store | Purpose::Refresh => Inbox::default(),
        },
        shell: request.shell(&view, "messages", row.name.clone())?,
        bubbles,
        tox: Tox {
            status: status.tox,
            explained: snapshot.setting(&TOX_EXPLAINED)?,
            tor_only: snapshot.is_tor_only()?,
        },
        introduction: introduction(&view, &row)?,
        has_newer: before.is_some(),
        row,
    })
}

/// Removes the messages that have a timer, and every quotation, which may be of one.
fn remove_timed(messages: &mut Vec<MessageView>) {
    messages.retain(|message| message.extras.timer.is_none());
    for message in messages {
        message.extras.reply_to = None;
    }
}

fn send(request: &PageRequest, Path(id): Path<String>, Form(fields): Form<Fields>) -> PageResult {
    let to = request
        .node()
        .messages()
        .addressee(&peer(&id)?.to_string())?;
    if to.peer.account().is_some()
        && request
            .snapshot()?
            .contact(to.peer, &Default::default())?
            .changes
            .moved
    {
        return Err(PageError::known("move-suspended"));
    }
    request.node().messages().send_text(
        to,
        &fields.text,
        parse_id(&fields.reply_to),
        fields.album.parse().ok(),
    )?;
    Ok(request.lead(&format!("/messages/{}", to.peer)))
}

fn change(request: &PageRequest, Path(id): Path<String>, Form(fields): Form<Fields>) -> PageResult {
    let change = match fields.change.as_str() {
        "react" => MessageChange::React(fields.text),
        "edit" => MessageChange::Edit(fields.text),
        "delete" => MessageChange::Delete,
        _ => return Err(PageError::absent()),
    };
    request.node().messages().change(
        peer(&id)?,
        parse_id(&fields.id).ok_or_else(PageError::absent)?,
        change,
    )?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
