//! The invite: the user's own, and opening someone else's link.

use askama::Template;
use axum::{Form, extract::Query, response::Response};
use ourspace_media::Qr;
use ourspace_node::{
    api::InvitationError,
    hosting::{HostState, HostView},
    sync::connectivity::Invite,
};
use ourspace_protocol::{feed::model::Target, link::unwrap_url, tox::Peer};

use super::{
    error::{PageError, PageResult},
    navigation::Navigation,
    request::{PageRequest, Shell, go, html},
};
use crate::{explain::Explain, view::Person};

#[derive(Template)]
#[template(path = "invite.html")]
struct Page {
    shell: Shell,
    invite: Invite,
    /// Its link, as a web URL if the user has a website.
    url: String,
    /// A new invitation to be friends with its instructions, or the link of `group`.
    invitation: String,
    group: Option<Peer>,
    requests: Vec<Person>,
    /// The user's verified name.
    name: Option<String>,
    /// Where the link works.
    scope: String,
    /// Why there is no relay, if Tor is offered.
    no_relay: Option<String>,
    /// The invitation's QR code, as SVG.
    code: String,
    /// The guest codes that are left, if a mirror offers the browser app.
    guest_codes: Option<usize>,
    /// Whether the user has mirrors, and none responds.
    is_stranded: bool,
}

#[derive(Template)]
#[template(path = "invite_phone.html")]
struct PhonePage {
    shell: Shell,
    link: String,
    code: String,
}

#[derive(serde::Deserialize)]
pub(super) struct Purpose {
    group: Option<Peer>,
}

pub(super) fn revoke(request: &PageRequest, Form(Purpose { group }): Form<Purpose>) -> PageResult {
    request.node().invitations().revoke(group)?;
    Ok(request.back("/invite"))
}

pub(super) async fn invite(
    request: PageRequest,
    Query(Purpose { group }): Query<Purpose>,
) -> Response {
    let invite = request.node().invite().await;
    let report = request.node().daemon().connectivity().await;
    request
        .answer(move |request| {
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            let link = request
                .node()
                .invitations()
                .create(&invite.link, group)?
                .link;
            let mut shell = request.shell(&view, "people", request.words.t("invite"))?;
            if let Some(id) = group {
                shell.title = snapshot.chat(id)?.name;
                shell.part = "messages";
                shell.navigation = Navigation::of("/chats");
            }
            let hosts = request.node().hosting()?.hosts;
            let responds = |host: &HostView| host.state != HostState::Unreachable;
            html(&Page {
                is_stranded: !hosts.is_empty() && !hosts.iter().any(responds),
                shell,
                group,
                url: snapshot.web_links(request.own())?.invite(&invite.link),
                name: snapshot.name_of(request.own())?.map(|name| name.display()),
                invitation: match group {
                    Some(_) => link.clone(),
                    None => Explain(request.words).invitation(request.node(), &link)?,
                },
                requests: view.friend_requests()?,
                scope: Explain(request.words).invite(&invite),
                no_relay: report
                    .suggests_tor()
                    .then(|| Explain(request.words).reach(&report).text),
                code: Qr::of(&link).map_err(PageError::failed)?.svg(),
                invite,
                guest_codes: hosts
                    .iter()
                    .find(|host| host.app.is_some() && responds(host))
                    .map(|host| host.guests.unwrap_or(0) as usize),
            })
        })
        .await
}

#[derive(serde::Deserialize)]
pub(super) struct Opened {
    link: String,
}

/// Opens an `ourspace:` link. It follows nobody, and sends no request.
pub(super) fn open(request: &PageRequest, Query(Opened { link }): Query<Opened>) -> PageResult {
    show_link(request, &link)
}

pub(super) fn show_link(request: &PageRequest, link: &str) -> PageResult {
    if link.starts_with(ourspace_protocol::host::link::PREFIX) {
        return Err(PageError::known("link-has-account"));
    }
    if let Some(path) = super::invitation::path(link)? {
        return Ok(go(&path));
    }
    if let Ok(Target::Item(account, id)) = unwrap_url(link).parse() {
        return Ok(go(&format!("/at/{account}/{id}")));
    }
    let account = request.node().friend_target(&link.parse()?)?;
    let link: String = url::form_urlencoded::byte_serialize(link.as_bytes()).collect();
    Ok(go(&format!("/at/{account}?invite={link}")))
}

/// Makes an invitation to the browser app, which uses up a guest code.
pub(super) async fn for_phone(
    request: PageRequest,
    Form(Purpose { group }): Form<Purpose>,
) -> Response {
    let new = request
        .offload(|node| async move {
            Box::pin(node.invitations().create_for_phone(group))
                .await
                .map_err(|error| match error {
                    InvitationError::Host(error) => PageError::from(error),
                    error => error.into(),
                })
        })
        .await;
    request
        .answer(|request| {
            let link = new?.link;
            html(&PhonePage {
                shell: request.shell(
                    &request.view(&request.snapshot()?)?,
                    "people",
                    request.words.t("invite-phone"),
                )?,
                code: Qr::of(&link).map_err(PageError::failed)?.svg(),
                link,
            })
        })
        .await
}
