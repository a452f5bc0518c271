//! The page of a received invitation.

use askama::Template;
use axum::{Form, extract::Query, response::Response};
use ourspace_node::{
    api::{InvitationError, InvitationState, InvitationView, Invitations},
    hosting::HostError,
    messages::ChatView,
};
use ourspace_protocol::{
    host::{Refusal, invitation::Denial},
    tox::Peer,
};
use serde::Deserialize;

use super::{
    bubbles::names,
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};

/// The most members whom the page names.
const NAMED_MEMBERS: usize = 5;

/// The translation key of a reason why a link does not admit the user.
pub(super) fn denial_key(denial: Denial) -> &'static str {
    match denial {
        Denial::NotFound => "denial-not-found",
        Denial::Revoked => "denial-revoked",
        Denial::Expired => "invitation-expired",
        Denial::UsedUp => "denial-used-up",
        Denial::GroupFull => "denial-group-full",
        Denial::MirrorFull => "denial-mirror-full",
        Denial::TooManyRequests => "denial-too-many",
        Denial::Declined => "denial-declined",
    }
}

impl From<InvitationError> for PageError {
    fn from(error: InvitationError) -> Self {
        Self::known(match error {
            InvitationError::Damaged => "invitation-damaged",
            InvitationError::Expired => "invitation-expired",
            InvitationError::Own => "invitation-own",
            InvitationError::NoOffer => "offer-ended",
            InvitationError::Denied(denial) => denial_key(denial),
            InvitationError::NeedsMirror => "invitation-needs-mirror",
            InvitationError::Claimed => "operator-claimed",
            InvitationError::Banned => "invite-banned",
            InvitationError::NoLink | InvitationError::NoRequest => return Self::absent(),
            InvitationError::Uses
            | InvitationError::Lifetime
            | InvitationError::GroupHistory
            | InvitationError::CommunityApproval
            | InvitationError::NoShortLink => {
                return Self::refused(error);
            }
            InvitationError::Chat(error) => return error.into(),
            InvitationError::Community(error) => return error.into(),
            InvitationError::Host(HostError::Refused(Refusal::Code)) => "invitation-code-used",
            InvitationError::Host(HostError::Unreachable) | InvitationError::NotFetched(_) => {
                "invitation-unreachable"
            }
            InvitationError::Host(error) => return error.into(),
            error => return Self::failed(error),
        })
    }
}

#[derive(Template)]
#[template(path = "invitation.html")]
struct Page {
    shell: Shell,
    labels: crate::view::Labels,
    invitation: InvitationView,
    name: String,
    face: String,
    link: String,
    /// Whether the account has just been created by this invitation.
    welcome: bool,
    has_photo: bool,
    /// The mirrors' names, right after a move.
    moved_to: Vec<String>,
    /// The key for subscribing to alerts, unless they are on.
    push_key: Option<String>,
    /// The group, once the user is in it, and the names of some of its members.
    chat: Option<ChatView>,
    members: String,
}

#[derive(Template)]
#[template(path = "operator_claim.html")]
struct ClaimPage {
    shell: Shell,
    mirror: String,
    link: String,
}

impl Page {
    /// The group's own name once that is known, and else the link's word for it.
    fn group_name<'a>(&'a self, claimed: &'a str) -> &'a str {
        self.chat.as_ref().map_or(claimed, |chat| &chat.name)
    }

    /// The page on which the user can say hello.
    fn destination(&self) -> String {
        let invitation = &self.invitation;
        match invitation.community {
            Some(id) => format!("/communities/{id}"),
            None => format!(
                "/messages/{}",
                invitation
                    .group
                    .unwrap_or(Peer::Account(invitation.account))
            ),
        }
    }
}

#[derive(Deserialize)]
pub(super) struct Received {
    link: String,
    #[serde(default)]
    welcome: bool,
    #[serde(default)]
    moved: bool,
    /// Whether the user becomes a guest of the link's mirror.
    #[serde(default)]
    place: bool,
}

/// The path of the page for a pasted text, if that has an invitation.
pub(super) fn path(text: &str) -> Result<Option<String>, PageError> {
    let link = Invitations::is_meant(text)
        .then(|| Invitations::link_in(text))
        .transpose()?;
    Ok(link.map(|link| {
        format!(
            "/invitation?link={}",
            String::from_iter(url::form_urlencoded::byte_serialize(link.as_bytes()))
        )
    }))
}

pub(super) async fn page(request: PageRequest, Query(received): Query<Received>) -> Response {
    if !Invitations::is_short(&received.link) {
        return request.answer(move |request| show(request, received)).await;
    }
    let link = request
        .offload(|node| async move { Box::pin(node.invitations().preview(&received.link)).await });
    let link = link.await;
    request
        .answer(|_| Ok(go(&path(&link?)?.unwrap_or_default())))
        .await
}

fn show(
    request: &PageRequest,
    Received {
        link,
        welcome,
        moved,
        ..
    }: Received,
) -> PageResult {
    match request.node().invitations().operator_offer(&link)? {
        Some((_, true)) => return Ok(go("/operator")),
        Some((mirror, false)) => {
            let title = request.words.t("operator");
            let shell = request.shell(&request.view(&request.snapshot()?)?, "settings", title)?;
            return html(&ClaimPage {
                shell,
                mirror: mirror.name,
                link,
            });
        }
        None => {}
    }
    let invitation = request.node().invitations().show(&link)?;
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let person = view.person(invitation.account)?;
    let alerts = request.node().alerts().status()?;
    let group = invitation
        .group
        .filter(|_| invitation.state == InvitationState::Accepted);
    let chat = group.map(|id| snapshot.chat(id)).transpose()?;
    let mut members = Vec::from_iter(chat.iter().flat_map(|chat| &chat.members));
    members.retain(|one| one.account != request.own() && !one.display_name.is_empty());
    members.sort_by_key(|one| !one.admin);
    html(&Page {
        labels: view.labels([(invitation.account, &*invitation.display_name)])?,
        members: names(
            &view,
            members.iter().take(NAMED_MEMBERS).map(|one| one.account),
        )?,
        chat,
        welcome,
        moved_to: if moved {
            request.node().hosts().names()?
        } else {
            Vec::new()
        },
        has_photo: snapshot.profile(request.own())?.avatar.value.is_some(),
        push_key: alerts.push_key.filter(|_| !alerts.enabled),
        shell: request.shell(&view, "people", request.words.t("invitation-title"))?,
        name: Some(invitation.display_name.clone())
            .filter(|name| !name.is_empty())
            .unwrap_or(person.name),
        face: person.face,
        invitation,
        link,
    })
}

pub(super) async fn accept(
    request: PageRequest,
    Form(Received { link, place, .. }): Form<Received>,
) -> Response {
    let next = request.offload(|node| async move {
        let invitations = node.invitations();
        let link = Box::pin(invitations.resolve(&link)).await?;
        if invitations.operator_offer(&link)?.is_some() {
            Box::pin(invitations.claim_mirror(&link)).await?;
            return Ok("/operator".to_owned());
        }
        let accepted = Box::pin(invitations.join(&link, place)).await?;
        // A group's conversation would hide the offer of a mirror, and that nothing has been sent.
        Ok::<_, PageError>(
            match accepted
                .group
                .filter(|_| accepted.mirror.is_none() && !accepted.unsent)
            {
                Some(id) => format!("/messages/{id}"),
                None => match accepted.community.filter(|_| !accepted.unsent) {
                    Some(id) => format!("/communities/{id}"),
                    None => path(&link)?.unwrap_or_default(),
                },
            },
        )
    });
    let next = next.await;
    request.answer(|_| Ok(go(&next?))).await
}

pub(super) async fn replace_mirror(
    request: PageRequest,
    Form(Received { link, .. }): Form<Received>,
) -> Response {
    let next = path(&link);
    let replaced = request
        .offload(|node| async move { Box::pin(node.invitations().replace_mirror(&link)).await })
        .await;
    request
        .answer(|_| {
            Ok(go(
                &(replaced.and(next)?.unwrap_or_default() + "&moved=true")
            ))
        })
        .await
}
