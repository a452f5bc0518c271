//! Routes for invitations. They need the friends scope, or for a group the messages scope.

use ourspace_node::api::{InvitationError, InvitationView};
use ourspace_platform::task::block_on;
use ourspace_protocol::tox::Peer;
use schemars::JsonSchema;
use serde::Deserialize;
use tokio::runtime::Handle;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    messages::needs_messages,
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    taking(
        route(
            "POST",
            "/invitations",
            "Make an invitation for one friend, or a link to a group.",
            Some("invite-create"),
            create,
        ),
        "invitation_purpose",
    ),
    taking(
        route(
            "POST",
            "/invitations/phone",
            "Make an invitation that opens the browser app, with a guest code.",
            Some("invite-create"),
            create_for_phone,
        ),
        "invitation_purpose",
    ),
    taking(
        route(
            "POST",
            "/invitations/revocation",
            "End this device's unused invitations, or its links to a group.",
            None,
            revoke,
        ),
        "invitation_purpose",
    ),
    taking(
        route(
            "POST",
            "/invitations/preview",
            "Get the sender and the state of an invitation.",
            Some("invitation"),
            |call| Answer::of(&received(call)?.1),
        ),
        "received_invitation",
    ),
    taking(
        route(
            "POST",
            "/invitations/acceptance",
            "Accept an invitation.",
            Some("invitation"),
            |call| Answer::of(&call.app.node.invitations().accept(&received(call)?.0)?),
        ),
        "received_invitation",
    ),
    taking(
        route(
            "POST",
            "/invitations/mirror",
            "Move from an unreachable mirror to the one that an invitation offers.",
            Some("invitation"),
            replace_mirror,
        ),
        "received_invitation",
    ),
];

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Purpose {
    /// A group's ID. Without one, it is about invitations to be friends.
    group: Option<Peer>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Received {
    /// The link, or a message that contains it.
    invitation: String,
}

impl From<InvitationError> for Problem {
    fn from(error: InvitationError) -> Self {
        match error {
            InvitationError::Chat(error) => error.into(),
            InvitationError::Host(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

fn authorize(call: &ApiCall, group: Option<Peer>) -> Result<(), Problem> {
    match group {
        Some(_) => needs_messages(call.access),
        None => call.needs_friends(),
    }
}

fn create(call: &ApiCall) -> Result<Answer, Problem> {
    let Purpose { group } = call.sent()?;
    authorize(call, group)?;
    let link = Handle::current().block_on(call.app.node.invite()).link;
    Ok(Answer::of(&call.app.node.invitations().create(&link, group)?)?.made())
}

fn create_for_phone(call: &ApiCall) -> Result<Answer, Problem> {
    let Purpose { group } = call.sent()?;
    authorize(call, group)?;
    let invitations = super::admin::node(call)?.invitations();
    Ok(Answer::of(&block_on(invitations.create_for_phone(group))?)?.made())
}

fn replace_mirror(call: &ApiCall) -> Result<Answer, Problem> {
    let invitations = super::admin::node(call)?.invitations();
    let (text, _) = received(call)?;
    block_on(invitations.replace_mirror(&text))?;
    Answer::of(&invitations.show(&text)?)
}

fn revoke(call: &ApiCall) -> Result<Answer, Problem> {
    let Purpose { group } = call.sent()?;
    authorize(call, group)?;
    call.app.node.invitations().revoke(group)?;
    Ok(Answer::done())
}

fn received(call: &ApiCall) -> Result<(String, InvitationView), Problem> {
    call.needs_friends()
        .or_else(|_| needs_messages(call.access))?;
    let Received { invitation } = call.object()?;
    let view = call.app.node.invitations().show(&invitation)?;
    authorize(call, view.group)?;
    Ok((invitation, view))
}
