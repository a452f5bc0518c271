//! Files of feeds, for the pages of the app and for programs: one that is not here yet is played while it comes.

use std::sync::Arc;

use axum::{
    http::{StatusCode, request::Parts},
    response::{IntoResponse as _, Response},
};

use crate::{
    site,
    site::{Content, Found, Resource},
    state::AppState,
};

use axum::http::{HeaderValue, header::CACHE_CONTROL};
use ourspace_node::{api::EncryptedFile, friends::DecryptingStream};

/// Answers with a media file of an account, or with a range of it. Files of friends-only posts are
/// found only if `private`.
pub(crate) async fn give(
    app: &Arc<AppState>,
    (account, path): (&str, String),
    request: &Parts,
    private: bool,
) -> Response {
    let Ok(account) = account.parse() else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let reading = Arc::clone(app);
    let found = tokio::task::spawn_blocking(move || {
        let found = reading.site.media(account, &path)?;
        let encrypted = match found {
            Found::Nothing if private => reading.node.snapshot()?.encrypted_file(account, &path)?,
            _ => None,
        };
        Ok::<_, Box<dyn std::error::Error + Send + Sync>>((found, encrypted, path))
    });
    let found = match found.await {
        Ok(Ok((_, Some(file), path))) => return decrypted(app, file, path, request).await,
        Ok(Ok((found, ..))) => found,
        Ok(Err(error)) => return failed(&*error),
        Err(error) => return failed(&error),
    };
    let Found::Coming(path, cid, size) = found else {
        return site::found(request, found);
    };
    let playing = app.node.daemon().stream(account, &path, (cid, size)).await;
    let playing = playing.map_or(Found::Nothing, |playing| {
        Found::File(Resource {
            path,
            cid,
            immutable: true,
            content: Content::Playing(Box::new(playing)),
        })
    });
    site::found(request, playing)
}

async fn decrypted(app: &AppState, file: EncryptedFile, path: String, request: &Parts) -> Response {
    let content = match file.stored {
        Some(stored) => Content::Encrypted(stored, file.cipher),
        None => match app
            .node
            .daemon()
            .stream(file.feed, "", file.ciphertext)
            .await
        {
            Some(source) => {
                Content::EncryptedStream(Box::new(DecryptingStream::new(source, file.cipher)))
            }
            None => return site::found(request, Found::Nothing),
        },
    };
    let resource = Resource {
        path,
        cid: file.ciphertext.0,
        immutable: true,
        content,
    };
    let mut response = site::found(request, Found::File(resource));
    // The browser's disk cache would keep the plaintext after the post is deleted.
    response
        .headers_mut()
        .insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

fn failed(error: &dyn std::error::Error) -> Response {
    tracing::error!(%error, "could not serve a file");
    StatusCode::INTERNAL_SERVER_ERROR.into_response()
}
