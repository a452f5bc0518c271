//! The invite: the link and QR code that a friend follows this account with.

use askama::Template;
use axum::response::Response;
use ourspace_media::Qr;
use ourspace_node::connectivity::Invite;

use super::{
    error::PageError,
    request::{PageRequest, Shell, html},
};
use crate::explain::Explain;

#[derive(Template)]
#[template(path = "invite.html")]
struct Page {
    shell: Shell,
    invite: Invite,
    /// The user's verified name.
    name: Option<String>,
    /// Where the link works.
    scope: String,
    /// Why there is no relay, if Tor is offered.
    no_relay: Option<String>,
    /// The link as an SVG picture.
    code: String,
}

pub(super) async fn invite(request: PageRequest) -> Response {
    let invite = request.node().invite().await;
    let report = request.node().daemon().connectivity().await;
    request
        .answer(move |request| {
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            html(&Page {
                shell: request.shell(&view, "people", request.words.t("invite"))?,
                name: snapshot.name_of(request.own())?.map(|name| name.display()),
                scope: Explain(request.words).invite(&invite),
                no_relay: report
                    .suggests_tor()
                    .then(|| Explain(request.words).reach(&report).text),
                code: Qr::of(&invite.link).map_err(PageError::failed)?.svg(),
                invite,
            })
        })
        .await
}
