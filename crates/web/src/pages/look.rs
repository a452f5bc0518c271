//! Starts and removes the demo accounts.

use axum::{Form, response::Response};
use serde::Deserialize;
use tokio::sync::Mutex;

use super::{
    call::{Call, broken, go},
    trouble::Trouble,
};

/// Serializes requests that start the demo.
static STARTING: Mutex<()> = Mutex::const_new(());

#[derive(Debug, Deserialize)]
pub(super) struct Wanted {
    /// Sent to remove the demo.
    leave: Option<String>,
}

pub(super) async fn look(call: Call, Form(wanted): Form<Wanted>) -> Response {
    if wanted.leave.is_some() {
        call.node().daemon().stop_demo();
        return call.answer(remove).await;
    }
    // A task of its own goes on if the user navigates away.
    let starting = tokio::spawn(start(call));
    starting.await.unwrap_or_else(|error| broken(&error))
}

async fn start(call: Call) -> Response {
    let _starting = STARTING.lock().await;
    let started = call.node().daemon().start_demo().await;
    call.answer(move |call| match started {
        Ok(accounts) => {
            call.node().follow_demo(accounts)?;
            Ok(go("/"))
        }
        Err(why) => {
            remove(call)?;
            Err(Trouble::refused(why))
        }
    })
    .await
}

fn remove(call: &Call) -> Result<Response, Trouble> {
    call.node().remove_demo()?;
    Ok(go("/"))
}
