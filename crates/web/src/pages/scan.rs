//! Reading a QR code in a photo: whom to follow, or a device that wants to join.

use std::io::Read as _;

use axum::{
    extract::Multipart,
    http::StatusCode,
    response::{IntoResponse as _, Response},
};
use ourspace_media::{PICTURE_BYTES, read_code};
use ourspace_node::api::FollowOptions;

use super::{call::Call, devices, trouble::Trouble, upload::Form};

/// The text of the code in the photo of a form; none where no code is in it.
pub(super) fn code(mut form: Form) -> Result<Option<String>, Trouble> {
    let mut photo = Vec::new();
    if let Some((file, _)) = form.files.pop() {
        file.take(PICTURE_BYTES + 1).read_to_end(&mut photo)?;
    }
    read_code(&photo).map_err(Trouble::refused)
}

/// Leads to what a photo shows. A page that looks through a camera sends one picture after another, and is
/// told nothing as long as there is no code in them.
pub(super) async fn scan(call: Call, body: Multipart) -> Response {
    let form = Form::read(body, call.home().path()).await;
    call.answer(move |call| {
        let Some(text) = code(form?)? else {
            return match call.swaps {
                true => Ok(StatusCode::NO_CONTENT.into_response()),
                false => Err(Trouble::refused(call.words.t("scan-nothing"))),
            };
        };
        if let Some(address) = devices::address(&text) {
            return Ok(call.lead(&address));
        }
        let account = call
            .node()
            .follow(&text.parse()?, &FollowOptions::default())?
            .account;
        Ok(call.lead(&format!("/at/{account}")))
    })
    .await
}
