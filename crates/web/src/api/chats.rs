//! Routes for group chats. All of them need a token with the messages scope.

use data_encoding::BASE64;
use ourspace_node::messages::{ChatAccess, ChatChange, MessageError};
use ourspace_protocol::{account::Account, tox::Peer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    messages::needs_messages,
    route, taking,
};
use crate::responses::PackFollowed;

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/chats",
        "List groups and invitations. A group's messages are under `/contacts/ID`.",
        Some("chat-list"),
        list,
    ),
    taking(
        route(
            "POST",
            "/chats",
            "Create a group and invite its members.",
            Some("chat"),
            create,
        ),
        "new_chat",
    ),
    route(
        "GET",
        "/chats/{chat_id}",
        "Get a group.",
        Some("chat"),
        |call| Answer::of(&call.snapshot()?.chat(id(call)?)?),
    ),
    taking(
        route(
            "PATCH",
            "/chats/{chat_id}",
            "Change a group's name, description or picture.",
            Some("chat"),
            update,
        ),
        "chat_change",
    ),
    route(
        "GET",
        "/chats/{chat_id}/picture",
        "Get a group's picture.",
        Some("chat_picture"),
        picture,
    ),
    route(
        "PUT",
        "/chats/{chat_id}/membership",
        "Accept the invitation to a group, or join an open chat of a community.",
        Some("chat"),
        |call| change(call, ChatChange::Join),
    ),
    route(
        "DELETE",
        "/chats/{chat_id}/membership",
        "Leave a group, or decline its invitation.",
        Some("chat"),
        |call| change(call, ChatChange::Leave),
    ),
    route(
        "PUT",
        "/chats/{chat_id}/members/{contact}",
        "Invite someone to a group.",
        Some("chat"),
        |call| change(call, ChatChange::Add(vec![member(call)?])),
    ),
    route(
        "DELETE",
        "/chats/{chat_id}/members/{contact}",
        "Remove a member.",
        Some("chat"),
        |call| change(call, ChatChange::Remove(member(call)?)),
    ),
    route(
        "PUT",
        "/chats/{chat_id}/admins/{contact}",
        "Make a member an admin.",
        Some("chat"),
        |call| change(call, ChatChange::Admin(member(call)?, true)),
    ),
    route(
        "DELETE",
        "/chats/{chat_id}/admins/{contact}",
        "Dismiss an admin.",
        Some("chat"),
        |call| change(call, ChatChange::Admin(member(call)?, false)),
    ),
    route(
        "PUT",
        "/chats/{chat_id}/owner/{contact}",
        "Hand a group over to a member.",
        Some("chat"),
        |call| change(call, ChatChange::Owner(member(call)?)),
    ),
    route(
        "POST",
        "/chats/{chat_id}/follows",
        "Follow a group's members quietly.",
        Some("chat-follow"),
        follow_members,
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewChat {
    /// 1 to 80 characters.
    name: String,
    /// At most 999 addresses or names.
    #[serde(default)]
    members: Vec<String>,
    /// The ID of the community to create it in.
    community: Option<Peer>,
    /// Which members of that community are in it. Only moderators can choose another than `invitation`.
    #[serde(default)]
    access: ChatAccess,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Update {
    /// 1 to 80 characters.
    name: Option<String>,
    /// An image in Base64; empty to remove the picture.
    picture: Option<String>,
    /// Plain text of at most 2,000 bytes; empty to remove the description.
    description: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Picture {
    /// Base64; empty if there is none.
    pub(super) webp: String,
}

fn id(call: &ApiCall) -> Result<Peer, Problem> {
    needs_messages(call.access)?;
    call.path
        .get("chat_id")
        .and_then(|id| id.parse().ok())
        .ok_or_else(Problem::absent)
}

fn account(call: &ApiCall, who: &str) -> Result<Account, Problem> {
    needs_messages(call.access)?;
    Ok(call
        .app
        .node
        .messages()
        .addressee(who)?
        .peer
        .account()
        .ok_or(MessageError::NotAPerson)?)
}

fn member(call: &ApiCall) -> Result<Account, Problem> {
    account(call, call.path.get("contact").map_or("", String::as_str))
}

fn list(call: &ApiCall) -> Result<Answer, Problem> {
    needs_messages(call.access)?;
    Answer::of(&call.snapshot()?.chats()?)
}

fn create(call: &ApiCall) -> Result<Answer, Problem> {
    needs_messages(call.access)?;
    let NewChat {
        name,
        members,
        community,
        access,
    } = call.object()?;
    let members: Vec<_> = members
        .iter()
        .map(|who| account(call, who))
        .collect::<Result<_, _>>()?;
    Ok(Answer::of(
        &call
            .app
            .node
            .chats()
            .create_in(community, access, &name, &members)?,
    )?
    .made())
}

fn change(call: &ApiCall, change: ChatChange) -> Result<Answer, Problem> {
    Answer::of(&call.app.node.chats().change(id(call)?, vec![change])?)
}

fn update(call: &ApiCall) -> Result<Answer, Problem> {
    let id = id(call)?;
    let Update {
        name,
        picture,
        description,
    } = call.object()?;
    let picture = picture
        .map(|text| BASE64.decode(text.as_bytes()))
        .transpose()
        .map_err(|_| Problem::refused("the picture is not Base64"))?;
    let changes = name
        .map(ChatChange::Rename)
        .into_iter()
        .chain(description.map(ChatChange::Describe))
        .chain(picture.map(ChatChange::Picture));
    Answer::of(&call.app.node.chats().change(id, changes.collect())?)
}

fn follow_members(call: &ApiCall) -> Result<Answer, Problem> {
    let chat = call.snapshot()?.chat(id(call)?)?;
    Answer::of(&PackFollowed {
        followed: &call.app.node.chats().follow_members(&chat)?,
    })
}

fn picture(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&Picture {
        webp: BASE64.encode(&call.snapshot()?.chat_picture(id(call)?)?),
    })
}
