//! The call panel and, in the browser app, its channel to the node. That has no WebSockets, so the messages of the
//! call socket (spec 12.8) travel as an event stream and as requests.

use std::{
    convert::Infallible,
    sync::{Arc, LazyLock},
};

use askama::Template;
use axum::{
    Json, Router,
    body::Bytes,
    extract::State,
    response::{
        IntoResponse as _, Response,
        sse::{Event, Sse},
    },
    routing::{get, post},
};
use futures::stream;
use ourspace_node::{
    api::CallRequest,
    messages::{CallClient, CallFrames},
};
use serde_json::Value;

use super::{
    blocking::{Blocking, Offloaded},
    error::{PageError, PageResult},
    request::{PageRequest, html},
};
use crate::{ON_DESKTOP, i18n::Locale, state::AppState};

/// The browser app's only client is its shell, which lives as long as the node.
static SHELL: LazyLock<(CallClient, CallFrames)> = LazyLock::new(CallClient::new);

pub(super) fn router() -> Router<Arc<AppState>> {
    let router = Router::new().route("/messages/call", get(Blocking(panel)));
    match ON_DESKTOP {
        true => router,
        false => router
            .route("/messages/call/states", get(states))
            .route("/messages/call/action", post(Offloaded(act))),
    }
}

#[derive(Template)]
#[template(path = "call.html")]
struct Panel {
    words: Locale,
}

/// The panel that a page loads for its first call.
fn panel(request: &PageRequest) -> PageResult {
    html(&Panel {
        words: request.words,
    })
}

async fn states(State(app): State<Arc<AppState>>) -> Response {
    let Some(messenger) = app.node.daemon().messenger() else {
        return ().into_response();
    };
    let mut changes = messenger.subscribe();
    changes.mark_changed();
    let states = stream::unfold(
        (app, changes, Value::Null),
        |(app, mut changes, last)| async move {
            loop {
                changes.changed().await.ok()?;
                let state = app.node.calls().state(&SHELL.0);
                if state != last {
                    let event = Event::default().data(state.to_string());
                    return Some((Ok::<_, Infallible>(event), (app, changes, state)));
                }
            }
        },
    );
    Sse::new(states).into_response()
}

async fn act(request: Arc<PageRequest>, body: Bytes) -> PageResult {
    let action = CallRequest::parse(&body).ok_or_else(|| PageError::refused("malformed action"))?;
    Ok(Json(request.node().calls().request(&SHELL.0, action).await).into_response())
}
