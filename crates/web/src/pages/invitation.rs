//! The page of a received invitation.

use askama::Template;
use axum::{Form, extract::Query, response::Response};
use ourspace_node::{
    api::{InvitationError, InvitationState, InvitationView, Invitations},
    hosting::HostError,
};
use ourspace_protocol::{host::Refusal, tox::Peer};
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};

impl From<InvitationError> for PageError {
    fn from(error: InvitationError) -> Self {
        Self::known(match error {
            InvitationError::Damaged => "invitation-damaged",
            InvitationError::Expired => "invitation-expired",
            InvitationError::Own => "invitation-own",
            InvitationError::NoOffer => "offer-ended",
            InvitationError::Chat(error) => return error.into(),
            InvitationError::Host(HostError::Refused(Refusal::Code)) => "invitation-code-used",
            InvitationError::Host(HostError::Unreachable) => "invitation-unreachable",
            InvitationError::Host(error) => return error.into(),
            error => return Self::failed(error),
        })
    }
}

#[derive(Template)]
#[template(path = "invitation.html")]
struct Page {
    shell: Shell,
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
}

impl Page {
    fn conversation(&self) -> Peer {
        self.invitation
            .group
            .unwrap_or(Peer::Account(self.invitation.account))
    }
}

#[derive(Deserialize)]
pub(super) struct Received {
    link: String,
    #[serde(default)]
    welcome: bool,
    #[serde(default)]
    moved: bool,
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

pub(super) fn page(
    request: &PageRequest,
    Query(Received {
        link,
        welcome,
        moved,
    }): Query<Received>,
) -> PageResult {
    let invitation = request.node().invitations().show(&link)?;
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let person = view.person(invitation.account)?;
    let alerts = request.node().phone_alerts()?;
    html(&Page {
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
    Form(Received { link, .. }): Form<Received>,
) -> Response {
    let mut joined = Ok(());
    if !crate::ON_DESKTOP {
        let link = link.clone();
        joined = request
            .offload(|node| async move { Box::pin(node.invitations().join_mirror(&link)).await })
            .await;
    }
    request
        .answer(move |request| {
            joined?;
            let accepted = request.node().invitations().accept(&link)?;
            // A group's conversation would hide the offer of a mirror.
            Ok(go(
                &match accepted.group.filter(|_| accepted.mirror.is_none()) {
                    Some(id) => format!("/messages/{id}"),
                    None => path(&link)?.unwrap_or_default(),
                },
            ))
        })
        .await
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
