//! Routes for direct messages and contacts. All of them need a token with the messages scope.

use ourspace_node::{
    api::Addressee,
    messages::{MessageError, MessageId, parse_id},
};
use serde::Deserialize;

use super::{
    Access, ApiCall, Route,
    answer::{Answer, Problem},
    asking, route, taking,
};

const LIMIT: (&str, &str) = ("limit", "The most messages, from 1 to 100 (default 20).");

pub(super) const ROUTES: &[Route] = &[
    route(
        ("GET", "/contacts"),
        "List contacts, requests and conversations. This and the following routes need a token with access to messages. \
         A contact is an address, a name, a Tox ID, or the Tox key of a known contact.",
        Some("message-contacts"),
        contacts,
    ),
    route(
        ("PUT", "/contacts/{contact}"),
        "Add a contact, or accept their request.",
        Some("message-contact"),
        add,
    ),
    route(
        ("DELETE", "/contacts/{contact}"),
        "Disconnect a contact or decline their request, and ignore further requests.",
        None,
        remove,
    ),
    asking(
        route(
            ("GET", "/contacts/{contact}/messages"),
            "Get the latest messages of a conversation, oldest first.",
            Some("message-list"),
            list,
        ),
        &[
            LIMIT,
            ("before", "Only messages before the one with this ID."),
        ],
    ),
    taking(
        route(
            ("POST", "/contacts/{contact}/messages"),
            "Send a message. A new contact gets a request first.",
            Some("message"),
            send,
        ),
        "new_message",
    ),
    route(
        ("DELETE", "/contacts/{contact}/messages"),
        "Delete a conversation from this device.",
        None,
        delete,
    ),
    route(
        ("DELETE", "/contacts/{contact}/messages/{message_id}"),
        "Delete a message from this device, and cancel its delivery.",
        None,
        delete,
    ),
    route(
        ("POST", "/contacts/{contact}/read"),
        "Mark a conversation as read.",
        None,
        mark_read,
    ),
    route(
        ("POST", "/contacts/{contact}/typing"),
        "Tell a contact that you are typing, for four seconds.",
        None,
        typing,
    ),
    route(
        ("PUT", "/contacts/{contact}/messages/{message_id}/download"),
        "Download the file of a message. Small files are downloaded without this.",
        Some("message"),
        |asked| download(asked, true),
    ),
    route(
        (
            "DELETE",
            "/contacts/{contact}/messages/{message_id}/download",
        ),
        "Cancel the download of a message's file.",
        Some("message"),
        |asked| download(asked, false),
    ),
    route(
        ("GET", "/call"),
        "Get the current or last call. To place or answer one, use the WebSocket at `/call/socket`.",
        Some("call"),
        call,
    ),
    route(
        ("DELETE", "/call"),
        "Decline or end the current call.",
        None,
        hang_up,
    ),
    asking(
        route(
            ("GET", "/messages"),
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
        ("GET", "/tox"),
        "Get this device's Tox ID and connection.",
        Some("message-status"),
        status,
    ),
];

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewMessage {
    text: String,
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
            .addressee(self.path.get("contact").map_or("", String::as_str))?)
    }
}

fn message_id(text: Option<&String>) -> Result<Option<MessageId>, Problem> {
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
    let (node, to) = (&call.app.node, call.addressee()?);
    node.add_contact(to)?;
    Answer::of(
        &call
            .snapshot()?
            .contact(to.peer, &node.daemon().chat_status())?,
    )
}

fn remove(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.remove_contact(call.addressee()?.peer)?;
    Ok(Answer::done())
}

fn list(call: &ApiCall) -> Result<Answer, Problem> {
    let (peer, before) = (
        call.addressee()?.peer,
        message_id(call.query.get("before"))?,
    );
    let status = call.app.node.daemon().chat_status();
    Answer::of(
        &call
            .snapshot()?
            .messages(peer, before, call.limit()?, &status)?,
    )
}

fn send(call: &ApiCall) -> Result<Answer, Problem> {
    let (to, NewMessage { text }) = (call.addressee()?, call.object()?);
    Ok(Answer::of(&call.app.node.send_message(to, &text)?)?.made())
}

fn delete(call: &ApiCall) -> Result<Answer, Problem> {
    let (peer, only) = (
        call.addressee()?.peer,
        message_id(call.path.get("message_id"))?,
    );
    call.app.node.delete_messages(peer, only)?;
    Ok(Answer::done())
}

fn download(call: &ApiCall, is_wanted: bool) -> Result<Answer, Problem> {
    let peer = call.addressee()?.peer;
    let id = message_id(call.path.get("message_id"))?.ok_or_else(Problem::absent)?;
    Answer::of(&call.app.node.download_file(peer, id, is_wanted)?)
}

fn call(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_messages()?;
    Answer::of(&serde_json::json!({ "call": asked.app.node.daemon().chat_status().call }))
}

fn hang_up(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_messages()?;
    let ended = call.app.node.daemon().hang_up();
    ended.map_err(|error| Problem::new(axum::http::StatusCode::NOT_FOUND, error))?;
    Ok(Answer::done())
}

fn mark_read(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.mark_messages_read(call.addressee()?.peer)?;
    Ok(Answer::done())
}

fn typing(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.report_typing(call.addressee()?.peer);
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
