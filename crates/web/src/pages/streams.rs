//! The responses that are streamed: media files and live events.

use std::sync::Arc;

use axum::{
    Extension,
    extract::{Path, Query, Request, State},
    response::Response,
};

use crate::{auth::Session, live, state::AppState};

pub(super) async fn media(
    State(app): State<Arc<AppState>>,
    Path((account, path)): Path<(String, String)>,
    request: Request,
) -> Response {
    let (parts, _) = request.into_parts();
    crate::files::give(
        (&app.node, &app.site),
        (&account, format!("media/{path}")),
        &parts,
        true,
    )
    .await
}

/// A page's position in the event stream.
#[derive(Debug, serde::Deserialize)]
pub(super) struct Heard {
    after: Option<String>,
    /// Sent by the pages that show messages.
    messages: Option<String>,
}

pub(super) async fn hear(
    State(app): State<Arc<AppState>>,
    Extension(session): Extension<Session>,
    Query(heard): Query<Heard>,
) -> Response {
    let messenger = heard.messages.and(app.node.daemon().messenger());
    let messages = messenger.map(ourspace_node::messages::Messenger::subscribe);
    live::events(
        app.node.daemon().events(),
        heard.after.as_deref(),
        messages,
        move || session.is_valid(),
    )
}
