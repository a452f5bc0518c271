//! Sends, downloads and serves the files of a conversation.

use std::{fs::File, sync::Arc};

use axum::{
    Form, Router,
    extract::{Multipart, Path},
    http::request::Parts,
    response::Response,
    routing::{get, post},
};
use ourspace_node::{
    api::FileOptions,
    messages::{MAX_FILE, MessageId, parse_id},
};
use ourspace_protocol::tox::Peer;
use serde::Deserialize;

use super::{error::PageError, messages::peer, request::PageRequest};
use crate::{files, state::AppState, uploads::spool};

/// The most files of one form.
const MAX_FILES: usize = 100;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/messages/{peer}/files", post(send).layer(super::files()))
        .route("/messages/{peer}/files/{id}", get(read).post(download))
}

#[derive(Default)]
struct Upload {
    files: Vec<(String, File)>,
    options: FileOptions,
}

async fn upload(mut body: Multipart, scratch: &std::path::Path) -> Result<Upload, PageError> {
    let mut upload = Upload::default();
    while let Some(field) = body.next_field().await.map_err(PageError::refused)? {
        match field.file_name().map(str::to_owned) {
            Some(_) if upload.files.len() >= MAX_FILES => {
                return Err(PageError::known("file-too-many"));
            }
            Some(name) => upload
                .files
                .push((name, spool(field, scratch, MAX_FILE).await?)),
            // Only the names of other fields count, so none is read into memory.
            None => match field.name().unwrap_or_default() {
                "original" => upload.options.original = true,
                "voice" => upload.options.voice = true,
                name => upload.options.reply_to = name.strip_prefix("reply-").and_then(parse_id),
            },
        }
    }
    Ok(upload)
}

async fn send(request: PageRequest, Path(id): Path<String>, body: Multipart) -> Response {
    let upload = upload(body, request.home().path()).await;
    request
        .answer(move |request| {
            let to = request.node().addressee(&peer(&id)?.to_string())?;
            let Upload { files, options } = upload?;
            for (name, file) in files {
                request.node().send_file_with(to, &name, file, options)?;
            }
            Ok(request.lead(&format!("/messages/{}", to.peer)))
        })
        .await
}

fn message((contact, id): &(String, String)) -> Result<(Peer, MessageId), PageError> {
    Ok((peer(contact)?, parse_id(id).ok_or_else(PageError::absent)?))
}

async fn read(request: PageRequest, Path(path): Path<(String, String)>, parts: Parts) -> Response {
    request
        .answer(move |request| {
            let (peer, id) = message(&path)?;
            Ok(files::of_message(
                request.snapshot()?.message_file(peer, id)?,
                &parts,
            ))
        })
        .await
}

#[derive(Deserialize)]
struct Choice {
    wanted: bool,
}

async fn download(
    request: PageRequest,
    Path(path): Path<(String, String)>,
    Form(choice): Form<Choice>,
) -> Response {
    request
        .answer(move |request| {
            let (peer, id) = message(&path)?;
            request.node().download_file(peer, id, choice.wanted)?;
            Ok(request.lead(&format!("/messages/{peer}")))
        })
        .await
}
