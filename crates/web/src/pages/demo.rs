//! Starts and removes the demo accounts.

use axum::{
    Form,
    response::{IntoResponse as _, Redirect, Response},
};
use ourspace_node::{account::access::Channel, api::settings::DEMO_ACCOUNTS};
use serde::Deserialize;
use tokio::sync::Mutex;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, broken, go},
};

/// Serializes requests that start the demo.
static STARTING: Mutex<()> = Mutex::const_new(());

#[derive(Debug, Deserialize)]
pub(super) struct Wanted {
    /// Sent to remove the demo.
    leave: Option<String>,
}

pub(super) async fn look(request: PageRequest, Form(wanted): Form<Wanted>) -> Response {
    if wanted.leave.is_some() {
        request.node().daemon().stop_demo();
        return request.answer(remove).await;
    }
    // A task of its own goes on if the user navigates away.
    let starting = tokio::spawn(start(request));
    starting.await.unwrap_or_else(|error| broken(&error))
}

async fn start(request: PageRequest) -> Response {
    let _starting = STARTING.lock().await;
    let started = request.node().daemon().start_demo().await;
    request
        .answer(move |request| match started {
            Ok(accounts) => {
                let is_new = DEMO_ACCOUNTS.get(request.home())? != accounts;
                request.node().follow_demo(accounts)?;
                if is_new {
                    let app = std::sync::Arc::clone(&request.app);
                    tokio::spawn(async move { app.node.answer_first_post().await });
                }
                Ok(go("/"))
            }
            Err(why) => {
                remove(request)?;
                Err(PageError::refused(why))
            }
        })
        .await
}

fn remove(request: &PageRequest) -> PageResult {
    request.node().remove_demo()?;
    Ok(go("/"))
}

/// Opens a demo account's own app. Its friends and messages thereby stay out of the user's feed.
pub(super) fn enter(request: &PageRequest) -> PageResult {
    let link = request
        .node()
        .daemon()
        .demo_link()
        .filter(|_| request.channel == Channel::Loopback);
    Ok(Redirect::to(&link.ok_or_else(|| PageError::known("look-elsewhere"))?).into_response())
}
