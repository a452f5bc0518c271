//! The page of a received invitation.

use askama::Template;
use axum::{Form, extract::Query, response::Response};
use ourspace_node::{
    api::{InvitationError, InvitationState, InvitationView, Invitations},
    hosting::HostError,
};
use ourspace_protocol::host::Refusal;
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
}

#[derive(Deserialize)]
pub(super) struct Received {
    link: String,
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

pub(super) fn page(request: &PageRequest, Query(Received { link }): Query<Received>) -> PageResult {
    let invitation = request.node().invitations().show(&link)?;
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let person = view.person(invitation.account)?;
    html(&Page {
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
    Form(Received { link }): Form<Received>,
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
            Ok(go(
                &match request.node().invitations().accept(&link)?.group {
                    Some(id) => format!("/messages/{id}"),
                    None => path(&link)?.unwrap_or_default(),
                },
            ))
        })
        .await
}
