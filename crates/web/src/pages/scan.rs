//! Scans a photo for a QR code with an account to follow or a device to link.

use std::io::Read as _;

use axum::{
    extract::Multipart,
    http::StatusCode,
    response::{IntoResponse as _, Response},
};
use ourspace_media::{PICTURE_BYTES, read_code};
use ourspace_node::{api::FollowOptions, publishing::attach::decodable};

use super::{devices, error::PageError, request::PageRequest, upload::Form};

/// Decodes the QR code in a form's photo. `None` if there is no code.
pub(super) fn code(mut form: Form) -> Result<Option<String>, PageError> {
    let mut photo = Vec::new();
    if let Some((file, _)) = form.files.pop() {
        file.take(PICTURE_BYTES + 1).read_to_end(&mut photo)?;
    }
    let code = decodable(photo).and_then(|photo| read_code(&photo));
    code.map_err(PageError::refused)
}

/// Redirects to the target of a scanned code. Live camera scanning sends one frame at a time, and
/// gets a 204 for each without a code.
pub(super) async fn scan(request: PageRequest, body: Multipart) -> Response {
    let form = Form::read(body, request.home().path()).await;
    request
        .answer(move |request| {
            let Some(text) = code(form?)? else {
                return match request.swaps {
                    true => Ok(StatusCode::NO_CONTENT.into_response()),
                    false => Err(PageError::refused(request.words.t("scan-nothing"))),
                };
            };
            if let Some(path) = super::invitation::path(&text)? {
                return Ok(request.lead(&path));
            }
            if let Some(address) = devices::address(&text) {
                return Ok(request.lead(&address));
            }
            let target = text.parse()?;
            super::people::check_reachable(&target)?;
            let account = request
                .node()
                .follow(&target, &FollowOptions::default())?
                .account;
            Ok(request.lead(&format!("/at/{account}")))
        })
        .await
}
