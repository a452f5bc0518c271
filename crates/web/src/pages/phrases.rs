//! Shows the phrases that a new user has put off, and erases them after a check.

use std::{
    collections::BTreeMap,
    sync::{Arc, MutexGuard, PoisonError},
};

use askama::Template;
use axum::{
    Form, Router,
    response::{IntoResponse as _, Response},
    routing::get,
};
use ourspace_node::account::phrases::Phrases;
use ourspace_wallet::Mnemonic;

use super::{
    beginning::refused,
    blocking::Blocking,
    error::PageResult,
    phrase_check::Check,
    request::{PageRequest, Shell, go, html},
};
use crate::state::AppState;

/// How long decrypted phrases stay in memory for their check.
const SHOWN_FOR: std::time::Duration = std::time::Duration::from_mins(30);

type Fields = BTreeMap<String, String>;

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/phrases", get(Blocking(ask)).post(Blocking(show)))
        .route(
            "/phrases/check",
            get(|request| check(request, Form(Fields::new()))).post(check),
        )
}

#[derive(Template)]
#[template(path = "phrases.html")]
struct Page {
    shell: Shell,
    phrases: Option<[Vec<&'static str>; 2]>,
    error: Option<String>,
}

fn page(request: &PageRequest, phrases: Option<&Phrases>, error: Option<String>) -> PageResult {
    if !request.node().phrases().are_pending()? {
        return Ok(go("/settings/recovery"));
    }
    let shell = request.shell(
        &request.view(&request.snapshot()?)?,
        "settings",
        request.words.t("list-title"),
    )?;
    html(&Page {
        shell,
        phrases: phrases
            .map(|all| [0, 1].map(|index| all.get(index).map(Mnemonic::words).unwrap_or_default())),
        error,
    })
}

fn shown(request: &PageRequest) -> MutexGuard<'_, Option<Phrases>> {
    request
        .app
        .shown_phrases
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
}

fn ask(request: &PageRequest) -> PageResult {
    page(request, None, None)
}

fn show(request: &PageRequest, Form(sent): Form<Fields>) -> PageResult {
    match request.unlock(sent.get("password").map_or("", String::as_str)) {
        Ok(key) => {
            let mut shown = shown(request);
            *shown = request.node().phrases().pending(&key)?;
            let app = Arc::downgrade(&request.app);
            tokio::spawn(async move {
                tokio::time::sleep(SHOWN_FOR).await;
                app.upgrade()
                    .and_then(|app| app.shown_phrases.lock().ok()?.take());
            });
            page(request, shown.as_ref(), None)
        }
        Err(error) => {
            let (status, text) = error.said(request.words);
            Ok((status, page(request, None, Some(text))?).into_response())
        }
    }
}

async fn check(request: PageRequest, Form(answers): Form<Fields>) -> Response {
    request
        .answer(move |request| {
            let mut shown = shown(request);
            let Some(phrases) = &*shown else {
                return Ok(go("/phrases"));
            };
            let answers = Some(&answers).filter(|all| !all.is_empty());
            let mut check = Check::new(request.own(), phrases, request.words, answers);
            check.urls = ("/phrases/check", "/phrases");
            if answers.is_none() {
                return html(&check);
            }
            if check.has_mistake() {
                return Ok(refused(&check));
            }
            request.node().phrases().confirm()?;
            *shown = None;
            Ok(go("/"))
        })
        .await
}
