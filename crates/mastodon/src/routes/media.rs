//! Uploads. A file is processed when it is published, because only then is its audience known.

use std::io::Seek as _;

use axum::http::Request;
use ourspace_protocol::{account::Account, feed::model::Item};
use ourspace_web::frontend;

use super::Route;
use crate::{
    call::{Call, ok},
    entities::MediaAttachment,
    error::{Error, Result},
    state::lock,
    uploads::{MAX_BYTES, Upload},
};

pub(super) const ROUTES: &[Route] = &[
    ("POST v1|v2/media", "write:media", create),
    ("GET|PUT v1/media/#", "write:media", |call| {
        ok(describe(call, &call.id, call.params.text("description"))?)
    }),
];

fn create(call: &Call) -> Result {
    let file = call
        .files
        .get("file")
        .ok_or_else(|| Error::refused("The request has no file"))?;
    let id = lock(&call.uploads).add(file, call.token()?.made, call.node.now())?;
    ok(describe(call, &id, call.params.text("description"))?)
}

fn describe(call: &Call, id: &str, description: Option<&str>) -> Result<MediaAttachment> {
    let mut uploads = lock(&call.uploads);
    let upload = uploads.get(id, call.token()?.made)?;
    if let Some(text) = description {
        text.clone_into(&mut upload.description);
    }
    Ok(MediaAttachment::new(
        id.to_owned(),
        upload.kind,
        call.file_url(&format!("uploads/{id}/file.{}", upload.extension))?,
        &upload.description,
    ))
}

/// The uploads that a new status names.
pub(super) fn attached(call: &Call) -> Result<Vec<Upload>> {
    let ids = call.params.all("media_ids");
    let owner = call.token()?.made;
    if ids.len() > ourspace_protocol::limits::ATTACHMENTS {
        return Err(Error::refused("The post has too many files"));
    }
    ids.into_iter()
        .map(|id| {
            lock(&call.uploads).get(id, owner).cloned().map_err(|_| {
                Error::refused("An attachment has expired; remove it and add it again")
            })
        })
        .collect()
}

/// Copies a post's files into new uploads. One that cannot be read is left out.
pub(super) fn keep_for_redraft(
    call: &Call,
    account: Account,
    item: &Item,
) -> Result<Vec<MediaAttachment>> {
    let request = Request::new(()).into_parts().0;
    let token = call.token()?;
    let mut all = Vec::new();
    for one in item
        .attachments
        .iter()
        .filter(|one| one.file.size <= MAX_BYTES && !call.params.flag("delete_media"))
    {
        let copy = async {
            let response = frontend::media(
                (&call.node, &call.site),
                (&account.to_string(), one.file.path.clone()),
                &request,
                token.friends,
            )
            .await;
            frontend::spool(
                response.into_body().into_data_stream(),
                call.node.home().path(),
                MAX_BYTES,
            )
            .await
        };
        if call.snapshot()?.has_media(account, &one.file.path)?
            && let Ok(mut file) = tokio::runtime::Handle::current().block_on(copy)
        {
            file.rewind()?;
            let id = lock(&call.uploads).add(&file, token.made, call.node.now());
            all.extend(id.and_then(|id| describe(call, &id, Some(&one.alt))));
        }
    }
    Ok(all)
}
