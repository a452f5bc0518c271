//! The invite: the link and QR code that a friend follows this account with.

use askama::Template;
use axum::response::Response;
use ourspace_media::Qr;
use ourspace_node::connectivity::Invite;

use super::{
    call::{Call, Shell, html},
    trouble::Trouble,
};
use crate::explain::Explain;

#[derive(Template)]
#[template(path = "invite.html")]
struct Page {
    shell: Shell,
    invite: Invite,
    /// Where the link works.
    scope: String,
    /// The link as an SVG picture.
    code: String,
}

pub(super) async fn invite(call: Call) -> Response {
    let invite = call.node().invite().await;
    call.answer(move |call| {
        let snapshot = call.node().snapshot()?;
        let show = call.show(&snapshot)?;
        html(&Page {
            shell: call.shell(&show, "people", call.words.t("invite"))?,
            scope: Explain(call.words).invite(invite.reach),
            code: Qr::of(&invite.link).map_err(Trouble::failed)?.svg(),
            invite,
        })
    })
    .await
}
