//! Routes for direct messages and contacts. All of them need a token with the messages scope.

use ourspace_node::{
    api::{Addressee, MessageChange},
    messages::{ChatError, MessageError, MessageId, parse_id},
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    Access, ApiCall, Route,
    answer::{Answer, Problem},
    asking, route, taking,
};
use crate::responses::CurrentCall;

const LIMIT: (&str, &str) = ("limit", "The most messages, from 1 to 100 (default 20).");

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/contacts",
        "List contacts, requests and conversations. This and the following routes need a token with access to messages. \
         A contact is an address, a name, a Tox ID, or the Tox key of a known contact. For messages and settings it can be a group's ID.",
        Some("message-contacts"),
        contacts,
    ),
    route(
        "PUT",
        "/contacts/{contact}",
        "Add a contact, or accept their request.",
        Some("message-contact"),
        add,
    ),
    route(
        "DELETE",
        "/contacts/{contact}",
        "Disconnect a contact or decline their request, and ignore further requests.",
        None,
        remove,
    ),
    asking(
        route(
            "GET",
            "/contacts/{contact}/messages",
            "Get the latest messages of a conversation, oldest first.",
            Some("message-list"),
            list,
        ),
        &[
            LIMIT,
            ("before", "Only messages before the one with this ID."),
            ("around", "The messages around the one with this ID."),
        ],
    ),
    route(
        "GET",
        "/contacts/{contact}/events",
        "Get a conversation's deletions, timers and changes of members, oldest first.",
        Some("message-events"),
        events,
    ),
    asking(
        route(
            "GET",
            "/contacts/{contact}/gallery",
            "Get the latest messages that have a file, oldest first.",
            Some("message-list"),
            gallery,
        ),
        &[
            LIMIT,
            ("before", "Only messages before the one with this ID."),
        ],
    ),
    taking(
        route(
            "POST",
            "/contacts/{contact}/messages/{message_id}/forward",
            "Send a copy of a message to another contact or group.",
            Some("message"),
            forward,
        ),
        "forwarding",
    ),
    taking(
        route(
            "POST",
            "/contacts/{contact}/messages",
            "Send a message. A new contact gets a request first.",
            Some("message"),
            send,
        ),
        "new_message",
    ),
    route(
        "DELETE",
        "/contacts/{contact}/messages",
        "Delete a conversation from this device.",
        None,
        delete,
    ),
    route(
        "DELETE",
        "/contacts/{contact}/messages/{message_id}",
        "Delete a message from this device, and cancel its delivery.",
        None,
        delete,
    ),
    route(
        "GET",
        "/contacts/{contact}",
        "Get the state and the settings of a conversation.",
        Some("message-contact"),
        get,
    ),
    taking(
        route(
            "PATCH",
            "/contacts/{contact}",
            "Mute, pin or archive a conversation, make its messages disappear, or save a draft.",
            Some("message-contact"),
            configure,
        ),
        "conversation_change",
    ),
    taking(
        route(
            "PATCH",
            "/contacts/{contact}/messages/{message_id}",
            "Edit your message, or set or remove your reaction to any.",
            Some("message"),
            change,
        ),
        "message_change",
    ),
    route(
        "DELETE",
        "/contacts/{contact}/messages/{message_id}/everyone",
        "Delete your message for everyone.",
        None,
        |call| apply(call, MessageChange::Delete),
    ),
    route(
        "POST",
        "/contacts/{contact}/read",
        "Mark a conversation as read.",
        None,
        mark_read,
    ),
    route(
        "POST",
        "/contacts/{contact}/typing",
        "Tell a contact that you are typing, for four seconds.",
        None,
        typing,
    ),
    route(
        "PUT",
        "/contacts/{contact}/messages/{message_id}/download",
        "Download the file of a message. Small files are downloaded without this.",
        Some("message"),
        |asked| download(asked, true),
    ),
    route(
        "DELETE",
        "/contacts/{contact}/messages/{message_id}/download",
        "Cancel the download of a message's file.",
        Some("message"),
        |asked| download(asked, false),
    ),
    route(
        "GET",
        "/call",
        "Get the current or last call. To place or answer one, use the WebSocket at `/call/socket`.",
        Some("call"),
        call,
    ),
    route(
        "DELETE",
        "/call",
        "Decline or end the current call.",
        None,
        hang_up,
    ),
    asking(
        route(
            "GET",
            "/messages",
            "Search all conversations, newest first.",
            Some("message-list"),
            search,
        ),
        &[
            LIMIT,
            (
                "words",
                "The words to find; without any, all messages match.",
            ),
        ],
    ),
    route(
        "GET",
        "/tox",
        "Get this device's Tox ID and connection.",
        Some("message-status"),
        status,
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewMessage {
    /// Plain text of at most 8,000 bytes.
    text: String,
    /// The ID of the message that it answers.
    reply_to: Option<String>,
    /// The number of the album that it is the caption of.
    album: Option<u32>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Forwarding {
    /// A contact, or a group's ID.
    to: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(super) enum Change {
    /// The new text.
    Text(String),
    /// An emoji; empty to remove the reaction.
    Reaction(String),
}

impl From<ChatError> for Problem {
    fn from(error: ChatError) -> Self {
        match error {
            ChatError::Message(error) => error.into(),
            ChatError::Unknown => Self::new(axum::http::StatusCode::NOT_FOUND, error),
            error => Self::refused(error),
        }
    }
}

impl From<MessageError> for Problem {
    fn from(error: MessageError) -> Self {
        match error {
            MessageError::Read(error) => error.into(),
            MessageError::NotFound
            | MessageError::NotDownloaded
            | MessageError::Target(_)
            | MessageError::Tox(_) => Self::new(axum::http::StatusCode::NOT_FOUND, error),
            error => Self::refused(error),
        }
    }
}

pub(super) fn needs_messages(access: Access) -> Result<(), Problem> {
    let why = "this API token has no access to messages; create one that has in Settings";
    access
        .messages
        .then_some(())
        .ok_or_else(|| Problem::forbidden(why))
}

impl ApiCall {
    fn needs_messages(&self) -> Result<(), Problem> {
        needs_messages(self.access)
    }

    fn addressee(&self) -> Result<Addressee, Problem> {
        self.needs_messages()?;
        Ok(self
            .app
            .node
            .messages()
            .addressee(self.path.get("contact").map_or("", String::as_str))?)
    }
}

pub(super) fn message_id(text: Option<&String>) -> Result<Option<MessageId>, Problem> {
    text.map(|text| parse_id(text).ok_or_else(Problem::absent))
        .transpose()
}

fn contacts(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_messages()?;
    Answer::of(
        &call
            .snapshot()?
            .contacts(&call.app.node.daemon().chat_status())?,
    )
}

fn add(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.messages().add_contact(call.addressee()?)?;
    get(call)
}

fn get(call: &ApiCall) -> Result<Answer, Problem> {
    let peer = call.addressee()?.peer;
    let status = call.app.node.daemon().chat_status();
    Answer::of(&call.snapshot()?.contact(peer, &status)?)
}

fn configure(call: &ApiCall) -> Result<Answer, Problem> {
    call.app
        .node
        .messages()
        .change_conversation(call.addressee()?.peer, &call.object()?)?;
    get(call)
}

fn change(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_messages()?;
    match call.object()? {
        Change::Text(text) => apply(call, MessageChange::Edit(text)),
        Change::Reaction(emoji) => apply(call, MessageChange::React(emoji)),
    }
}

fn apply(call: &ApiCall, change: MessageChange) -> Result<Answer, Problem> {
    let peer = call.addressee()?.peer;
    let id = message_id(call.path.get("message_id"))?.ok_or_else(Problem::absent)?;
    call.app
        .node
        .messages()
        .change(peer, id, change)?
        .map_or(Ok(Answer::done()), |one| Answer::of(&one))
}

fn remove(call: &ApiCall) -> Result<Answer, Problem> {
    call.app
        .node
        .messages()
        .remove_contact(call.addressee()?.peer)?;
    Ok(Answer::done())
}

fn list(call: &ApiCall) -> Result<Answer, Problem> {
    let peer = call.addressee()?.peer;
    let before = message_id(call.query.get("before"))?;
    let before = match message_id(call.query.get("around"))? {
        Some(id) => call
            .snapshot()?
            .message_after(peer, id, call.limit()?.div_ceil(2))?,
        None => before,
    };
    let status = call.app.node.daemon().chat_status();
    Answer::of(
        &call
            .snapshot()?
            .messages(peer, before, call.limit()?, &status)?,
    )
}

fn send(call: &ApiCall) -> Result<Answer, Problem> {
    let to = call.addressee()?;
    let NewMessage {
        text,
        reply_to,
        album,
    } = call.object()?;
    Ok(Answer::of(&call.app.node.messages().send_text(
        to,
        &text,
        message_id(reply_to.as_ref())?,
        album,
    )?)?
    .made())
}

fn forward(call: &ApiCall) -> Result<Answer, Problem> {
    let node = &call.app.node;
    let from = call.addressee()?.peer;
    let id = message_id(call.path.get("message_id"))?.ok_or_else(Problem::absent)?;
    let Forwarding { to } = call.object()?;
    Ok(Answer::of(
        &node
            .messages()
            .forward(from, id, node.messages().addressee(&to)?)?,
    )?
    .made())
}

fn events(call: &ApiCall) -> Result<Answer, Problem> {
    let peer = call.addressee()?.peer;
    Answer::of(&call.snapshot()?.conversation_events(peer, 0)?)
}

fn gallery(call: &ApiCall) -> Result<Answer, Problem> {
    let peer = call.addressee()?.peer;
    Answer::of(&call.snapshot()?.shared_files(
        peer,
        message_id(call.query.get("before"))?,
        call.limit()?,
    )?)
}

fn delete(call: &ApiCall) -> Result<Answer, Problem> {
    let peer = call.addressee()?.peer;
    let only = message_id(call.path.get("message_id"))?;
    call.app.node.messages().delete(peer, only)?;
    Ok(Answer::done())
}

fn download(call: &ApiCall, is_wanted: bool) -> Result<Answer, Problem> {
    let peer = call.addressee()?.peer;
    let id = message_id(call.path.get("message_id"))?.ok_or_else(Problem::absent)?;
    Answer::of(
        &call
            .app
            .node
            .messages()
            .download_file(peer, id, is_wanted)?,
    )
}

fn call(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_messages()?;
    Answer::of(&CurrentCall {
        call: asked.app.node.daemon().chat_status().call,
    })
}

fn hang_up(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_messages()?;
    let ended = call.app.node.daemon().hang_up();
    ended.map_err(|error| Problem::new(axum::http::StatusCode::NOT_FOUND, error))?;
    Ok(Answer::done())
}

fn mark_read(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.messages().mark_read(call.addressee()?.peer)?;
    Ok(Answer::done())
}

fn typing(call: &ApiCall) -> Result<Answer, Problem> {
    call.app
        .node
        .messages()
        .report_typing(call.addressee()?.peer);
    Ok(Answer::done())
}

fn search(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_messages()?;
    let words = call.query.get("words").map_or("", String::as_str);
    Answer::of(&call.snapshot()?.search_messages(words, call.limit()?)?)
}

fn status(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_messages()?;
    Answer::of(&call.app.node.daemon().chat_status().tox)
}
