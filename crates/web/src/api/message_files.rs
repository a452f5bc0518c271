//! The two routes that carry the bytes of a message's file.

use std::sync::Arc;

use axum::{
    Extension, Json, Router,
    body::Body,
    extract::{DefaultBodyLimit, Path, Query, State},
    http::{StatusCode, request::Parts},
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use ourspace_node::{
    api::FileOptions,
    messages::{MAX_FILE, parse_id},
};
use ourspace_platform::task::spawn_blocking;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    Access,
    answer::Problem,
    messages::{message_id, needs_messages},
};
use crate::{files, state::AppState, uploads::spool};

const SEND: &str = "/contacts/{contact}/files";
const READ: &str = "/contacts/{contact}/messages/{message_id}/file";

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route(SEND, post(send).layer(DefaultBodyLimit::disable()))
        .route(READ, get(read))
}

#[derive(Deserialize)]
struct Options {
    name: String,
    #[serde(default)]
    original: bool,
    #[serde(default)]
    voice: bool,
    reply_to: Option<String>,
    album: Option<u32>,
    waveform: Option<String>,
}

async fn send(
    State(app): State<Arc<AppState>>,
    Extension(access): Extension<Access>,
    Path(contact): Path<String>,
    Query(options): Query<Options>,
    body: Body,
) -> Response {
    let sent = async {
        needs_messages(access)?;
        let mut how = FileOptions::default();
        (how.original, how.voice, how.reply_to) = (
            options.original,
            options.voice,
            message_id(options.reply_to.as_ref())?,
        );
        how.album = options.album;
        how.waveform = options
            .waveform
            .as_deref()
            .map(str::parse)
            .transpose()
            .map_err(Problem::refused)?;
        let file = spool(body.into_data_stream(), app.node.home().path(), MAX_FILE).await?;
        let send = move || {
            app.node.messages().send_file(
                app.node.messages().addressee(&contact)?,
                &options.name,
                file,
                how,
            )
        };
        let message = spawn_blocking(send).await.map_err(Problem::failed)??;
        Ok((StatusCode::CREATED, Json(message)).into_response())
    };
    sent.await.unwrap_or_else(Problem::response)
}

async fn read(
    State(app): State<Arc<AppState>>,
    Extension(access): Extension<Access>,
    Path((contact, id)): Path<(String, String)>,
    request: Parts,
) -> Response {
    let read = spawn_blocking(move || {
        needs_messages(access)?;
        let peer = app.node.messages().addressee(&contact)?.peer;
        let id = parse_id(&id).ok_or_else(Problem::absent)?;
        Ok(files::of_message(
            app.node.snapshot()?.message_file(peer, id)?,
            &request,
        ))
    });
    read.await
        .map_err(Problem::failed)
        .flatten()
        .unwrap_or_else(Problem::response)
}

/// Their entries in the OpenAPI description.
pub(super) fn described(problem: &Value, message: &Value) -> [(&'static str, Value); 2] {
    let [contact, id] = ["contact", "message_id"].map(|name| {
        let schema = json!({ "$ref": format!("#/components/schemas/{name}") });
        json!({ "name": name, "in": "path", "required": true, "schema": schema })
    });
    let bytes = json!({ "schema": { "type": "string", "format": "binary" } });
    let send = json!({ "post": {
        "summary": "Send the body as a file, of at most 4 GiB.",
        "parameters": [
            contact,
            { "name": "name", "in": "query", "required": true, "description": "Its name.", "schema": { "type": "string" } },
            { "name": "original", "in": "query", "description": "Keep the metadata of a photo or video.", "schema": { "type": "boolean" } },
            { "name": "voice", "in": "query", "description": "Send audio as a voice note.", "schema": { "type": "boolean" } },
            { "name": "album", "in": "query", "description": "Any number that the other files of its album have too.", "schema": { "type": "integer", "minimum": 0, "maximum": u32::MAX } },
            { "name": "waveform", "in": "query", "description": "That of a voice note, as in a message.", "schema": { "type": "string" } },
            { "name": "reply_to", "in": "query", "description": "The ID of the message that it answers.", "schema": { "type": "string" } },
        ],
        "requestBody": { "content": { "application/octet-stream": bytes } },
        "responses": { "201": message, "4XX": problem, "5XX": problem },
    } });
    let read = json!({ "get": {
        "summary": "Get the file of a message, once it is complete.",
        "parameters": [contact, id],
        "responses": {
            "200": { "description": "The file's content.", "content": { "*/*": bytes } },
            "206": { "description": "The bytes requested in the `Range` header." },
            "304": { "description": "Not modified." },
            "4XX": problem,
            "5XX": problem,
        },
    } });
    [(SEND, send), (READ, read)]
}
