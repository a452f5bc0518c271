//! Sends, downloads, lists and serves the files of a conversation.

use std::{fs::File, sync::Arc};

use askama::Template;
use axum::{
    Form, Router,
    extract::{Multipart, Path, Query},
    http::request::Parts,
    response::Response,
    routing::{get, post},
};
use ourspace_node::{
    api::FileOptions,
    messages::{MAX_FILE, MessageId, MessageView, parse_id},
};
use ourspace_protocol::tox::Peer;
use serde::Deserialize;

use super::{
    blocking::Blocking,
    bubbles::is_media,
    error::{PageError, PageResult},
    messages::peer,
    request::{PageRequest, Shell, html},
};
use crate::{files, state::AppState, uploads::spool};

/// The most files of one form.
pub(super) const MAX_FILES: usize = 100;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/messages/{peer}/gallery", get(Blocking(gallery)))
        .route("/messages/{peer}/files", post(send).layer(super::files()))
        .route(
            "/messages/{peer}/files/{id}",
            get(read).post(Blocking(download)),
        )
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
                name if let Some(album) = name.strip_prefix("album-") => {
                    upload.options.album = album.parse().ok()
                }
                name if let Some(levels) = name.strip_prefix("waveform-") => {
                    upload.options.waveform = levels.parse().ok()
                }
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
            let to = request
                .node()
                .messages()
                .addressee(&peer(&id)?.to_string())?;
            let Upload { files, options } = upload?;
            let mut codec = None;
            for (name, file) in files {
                let sent = request
                    .node()
                    .messages()
                    .send_file(to, &name, file, options)?;
                codec = codec.or(sent.extras.display.unplayable_codec);
            }
            if let Some(codec) = codec.filter(|_| request.swaps) {
                let warning = format!("{} ({codec})", request.words.t("file-codec"));
                return Ok(axum::response::IntoResponse::into_response((
                    [("x-warning", "1")],
                    warning,
                )));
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

fn download(
    request: &PageRequest,
    Path(path): Path<(String, String)>,
    Form(choice): Form<Choice>,
) -> PageResult {
    let (peer, id) = message(&path)?;
    request
        .node()
        .messages()
        .download_file(peer, id, choice.wanted)?;
    Ok(request.lead(&format!("/messages/{peer}")))
}

/// The files of one page of the gallery.
const GALLERY: usize = 48;

#[derive(Template)]
#[template(path = "gallery.html")]
struct Gallery {
    shell: Shell,
    id: Peer,
    media: Vec<MessageView>,
    others: Vec<MessageView>,
    older: Option<String>,
}

#[derive(Deserialize)]
struct Position {
    before: Option<String>,
}

fn gallery(
    request: &PageRequest,
    Path(id): Path<String>,
    Query(Position { before }): Query<Position>,
) -> PageResult {
    let id = peer(&id)?;
    let snapshot = request.snapshot()?;
    let all = snapshot.shared_files(id, before.as_deref().and_then(parse_id), GALLERY)?;
    let older = all
        .first()
        .filter(|_| all.len() == GALLERY)
        .map(|one| one.id.clone());
    let (media, others) = all
        .into_iter()
        .rev()
        .partition(|one| is_media(one, "image") || is_media(one, "video"));
    let shell = request.shell(
        &request.view(&snapshot)?,
        "messages",
        request.words.t("chat-gallery"),
    )?;
    html(&Gallery {
        shell,
        id,
        media,
        others,
        older,
    })
}
