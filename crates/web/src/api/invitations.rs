//! Routes for invitations. They need the friends scope, or for a group the messages scope.

use ourspace_node::api::{InvitationError, InvitationView, LinkOptions};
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
use crate::responses::Revoked;

pub(super) const ROUTES: &[Route] = &[
    taking(
        route(
            "POST",
            "/invitations",
            "Make an invitation to be friends, or a link to a group.",
            Some("invite-create"),
            create,
        ),
        "new_invitation",
    ),
    route(
        "GET",
        "/invitations",
        "List the open links with their uses, and who waits for approval.",
        Some("invite-list"),
        list,
    ),
    route(
        "DELETE",
        "/invitations/{link}",
        "Revoke a link.",
        Some("invite-revoke"),
        revoke_one,
    ),
    route(
        "PUT",
        "/invitations/{link}/requests/{account}",
        "Approve someone who has used a link.",
        None,
        |call| decide(call, true),
    ),
    route(
        "DELETE",
        "/invitations/{link}/requests/{account}",
        "Decline someone who has used a link.",
        None,
        |call| decide(call, false),
    ),
    taking(
        route(
            "POST",
            "/invitations/revocation",
            "Revoke all invitations to be friends, or all links of a group.",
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
            preview,
        ),
        "received_invitation",
    ),
    taking(
        route(
            "POST",
            "/invitations/acceptance",
            "Accept an invitation.",
            Some("invitation"),
            accept,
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
    taking(
        route(
            "POST",
            "/invitations/operator",
            "Become a mirror's operator, with the link that it has printed.",
            Some("host"),
            claim_mirror,
        ),
        "received_invitation",
    ),
];

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewLink {
    /// A group's ID. Without one, it is an invitation to be friends.
    group: Option<Peer>,
    /// A community's ID, instead. It needs the friends scope.
    community: Option<Peer>,
    /// How many people it admits, up to 1,000. By default, one friend or any number of members.
    uses: Option<u32>,
    /// After how many seconds it expires: at most 180 days, and 14 by default.
    expires_in: Option<u64>,
    /// Whether each person has to be approved.
    #[serde(default)]
    approve: bool,
    /// Whether a new friend may read earlier friends-only posts.
    #[serde(default)]
    history: bool,
    /// Whether to refuse a link whose `uses` exceed the free places on the mirror. By default it does.
    within_allowance: Option<bool>,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Purpose {
    /// The ID of a group or a community. Without one, it is about invitations to be friends.
    group: Option<Peer>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Received {
    /// The link, or a message that contains it.
    invitation: String,
    /// When accepting: whether a user without a mirror becomes a guest of the invitation's, which then learns their
    /// contacts. It needs the admin scope, with which it is the default.
    use_mirror: Option<bool>,
}

impl From<InvitationError> for Problem {
    fn from(error: InvitationError) -> Self {
        match error {
            InvitationError::Chat(error) => error.into(),
            InvitationError::Community(error) => error.into(),
            InvitationError::Host(error) | InvitationError::NotFetched(error) => error.into(),
            InvitationError::NoLink | InvitationError::NoRequest => Self::absent(),
            error => Self::refused(error),
        }
    }
}

pub(super) fn authorize(call: &ApiCall, group: Option<Peer>) -> Result<(), Problem> {
    let is_community = |id| {
        call.app
            .node
            .snapshot()
            .is_ok_and(|snapshot| snapshot.community(id).is_ok())
    };
    match group.filter(|id| !is_community(*id)) {
        Some(_) => needs_messages(call.access),
        None => call.needs_friends(),
    }
}

fn create(call: &ApiCall) -> Result<Answer, Problem> {
    let new: NewLink = call.sent()?;
    let group = new.group.or(new.community);
    authorize(call, group)?;
    let options = LinkOptions {
        group,
        uses: new.uses,
        lifetime: new.expires_in.map(|seconds| seconds.saturating_mul(1_000)),
        approve: new.approve,
        history: new.history,
    };
    options.check()?;
    let invitations = call.app.node.invitations();
    if let Some(uses) = new.uses.filter(|_| new.within_allowance != Some(false))
        && let Some(places) = block_on(invitations.places())?.filter(|places| *places < uses)
    {
        return Err(Problem::refused(format!(
            "your mirror takes only {places} more of your guests; set within_allowance to false to make the link anyway"
        )));
    }
    let link = Handle::current().block_on(call.app.node.invite()).link;
    Ok(Answer::of(&block_on(invitations.create(&link, options))?)?.made())
}

fn list(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()
        .or_else(|_| needs_messages(call.access))?;
    let mut all = call.app.node.invitations().list(None)?;
    all.retain(|link| authorize(call, link.group).is_ok());
    // A token that may only read must not get a link that admits people.
    all.iter_mut().for_each(|link| link.url = None);
    Answer::of(&all)
}

/// The ID of the link in the path, if the token may manage that.
fn link(call: &ApiCall) -> Result<&str, Problem> {
    call.needs_friends()
        .or_else(|_| needs_messages(call.access))?;
    let id = call.path.get("link").ok_or_else(Problem::absent)?;
    authorize(call, call.app.node.invitations().group_of(id)?)?;
    Ok(id)
}

fn revoke_one(call: &ApiCall) -> Result<Answer, Problem> {
    let pending = !block_on(call.app.node.invitations().revoke_one(link(call)?))?;
    Answer::of(&Revoked { pending })
}

fn decide(call: &ApiCall, is_approved: bool) -> Result<Answer, Problem> {
    let id = Some(link(call)?);
    block_on(
        call.app
            .node
            .invitations()
            .decide(id, Some(call.account()?), is_approved),
    )?;
    Ok(Answer::done())
}

fn preview(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&received(call, true)?.1)
}

fn accept(call: &ApiCall) -> Result<Answer, Problem> {
    let (text, _) = received(call, false)?;
    let use_mirror = call.object::<Received>()?.use_mirror;
    if use_mirror == Some(true) {
        super::admin::node(call)?;
    }
    let takes_place = use_mirror.unwrap_or(call.access.admin);
    Answer::of(&block_on(
        call.app.node.invitations().join(&text, takes_place),
    )?)
}

fn claim_mirror(call: &ApiCall) -> Result<Answer, Problem> {
    let node = super::admin::node(call)?;
    let link = block_on(
        node.invitations()
            .resolve(&call.object::<Received>()?.invitation),
    )?;
    block_on(node.invitations().claim_mirror(&link))?;
    Answer::of(&node.hosts().status()?)
}

fn replace_mirror(call: &ApiCall) -> Result<Answer, Problem> {
    let invitations = super::admin::node(call)?.invitations();
    let (text, _) = received(call, false)?;
    block_on(invitations.replace_mirror(&text))?;
    Answer::of(&invitations.show(&text)?)
}

fn revoke(call: &ApiCall) -> Result<Answer, Problem> {
    let Purpose { group } = call.sent()?;
    authorize(call, group)?;
    block_on(call.app.node.invitations().revoke_all(group))?;
    Ok(Answer::done())
}

/// The long form of the invitation in the body, and its state. A preview fails if the link admits nobody new.
fn received(call: &ApiCall, is_preview: bool) -> Result<(String, InvitationView), Problem> {
    call.needs_friends()
        .or_else(|_| needs_messages(call.access))?;
    let Received { invitation, .. } = call.object()?;
    let invitations = call.app.node.invitations();
    let invitation = match is_preview {
        true => block_on(invitations.preview(&invitation))?,
        false => block_on(invitations.resolve(&invitation))?,
    };
    let view = invitations.show(&invitation)?;
    authorize(call, view.group)?;
    Ok((invitation, view))
}
