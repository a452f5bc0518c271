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

/// Answers with a picture, sound or video of somebody's feed, or with a part of it.
pub(crate) async fn give(
    app: &Arc<AppState>,
    (account, path): (&str, String),
    request: &Parts,
) -> Response {
    let Ok(account) = account.parse() else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let reading = Arc::clone(app);
    let found = tokio::task::spawn_blocking(move || reading.site.media(account, &path));
    let found = match found.await {
        Ok(Ok(found)) => found,
        Ok(Err(error)) => return failed(&error),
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

fn failed(error: &dyn std::error::Error) -> Response {
    tracing::error!(%error, "could not serve a file");
    StatusCode::INTERNAL_SERVER_ERROR.into_response()
}
