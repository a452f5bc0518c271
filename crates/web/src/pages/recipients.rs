//! Choosing the recipient of a new or a forwarded message.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::{Path, Query},
    routing::get,
};
use ourspace_node::messages::{ChatState, parse_id};
use ourspace_protocol::tox::{Peer, ToxId};
use serde::Deserialize;

use super::{
    blocking::Blocking,
    error::{PageError, PageResult},
    messages::{PAGE, Row, peer},
    request::{PageRequest, Shell, go, html},
};
use crate::state::AppState;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/messages/new", get(Blocking(new)))
        .route(
            "/messages/{peer}/forward",
            get(Blocking(choose)).post(Blocking(forward)),
        )
}

#[derive(Template)]
#[template(path = "message_new.html")]
struct New {
    shell: Shell,
    rows: Vec<Row>,
    tox_id: Option<ToxId>,
}

#[derive(Template)]
#[template(path = "message_forward.html")]
struct Forward {
    shell: Shell,
    rows: Vec<Row>,
    from: Peer,
    ids: String,
}

#[derive(Deserialize)]
struct Fields {
    /// The messages of one bubble, separated by spaces.
    ids: String,
    #[serde(default)]
    to: String,
}

/// The page's frame, and the conversations that the user can write in.
fn recipients(request: &PageRequest, title: &str) -> Result<(Shell, Vec<Row>), PageError> {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut all = snapshot.conversations(&Default::default())?;
    all.retain(|one| {
        one.state.is_active()
            || one
                .details
                .chat
                .as_ref()
                .is_some_and(|chat| chat.state == ChatState::Joined)
    });
    let rows = all
        .into_iter()
        .map(|one| Row::new(&view, one))
        .collect::<Result<_, _>>()?;
    Ok((
        request.shell(&view, "messages", request.words.t(title))?,
        rows,
    ))
}

fn new(request: &PageRequest) -> PageResult {
    let (shell, mut rows) = recipients(request, "contact-add")?;
    rows.sort_by_cached_key(|one| one.name.to_lowercase());
    html(&New {
        shell,
        rows,
        tox_id: request.node().daemon().chat_status().tox.tox_id,
    })
}

fn choose(
    request: &PageRequest,
    Path(from): Path<String>,
    Query(Fields { ids, .. }): Query<Fields>,
) -> PageResult {
    let (shell, rows) = recipients(request, "message-forward")?;
    html(&Forward {
        shell,
        rows,
        from: peer(&from)?,
        ids,
    })
}

fn forward(
    request: &PageRequest,
    Path(from): Path<String>,
    Form(fields): Form<Fields>,
) -> PageResult {
    let to = request.node().messages().addressee(&fields.to)?;
    for id in fields.ids.split_whitespace().take(PAGE) {
        request.node().messages().forward(
            peer(&from)?,
            parse_id(id).ok_or_else(PageError::absent)?,
            to,
        )?;
    }
    Ok(go(&format!("/messages/{}", to.peer)))
}
