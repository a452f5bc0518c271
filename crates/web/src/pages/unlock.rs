//! The one page of a node whose data directory is locked. The password also signs the browser in.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::{Request, State},
    http::{HeaderMap, StatusCode, Uri},
    middleware::{self, Next},
    response::{IntoResponse as _, Response},
    routing::get,
};
use ourspace_node::{
    account::{
        access::Channel,
        encryption::{self, KeyringError},
        returning,
    },
    home::running,
};
use ourspace_platform::task::spawn_blocking;
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    beginning::{Beginning, error_text, page, refused},
    error::PageError,
    open,
    request::{broken, go},
    sign_in::refuse,
};
use crate::{
    assets,
    auth::{Auth, safe},
    i18n::Locale,
};

#[derive(Template)]
#[template(path = "unlock.html")]
struct Unlock {
    words: Locale,
    assets: String,
    /// The key of the text that says why the password is needed.
    cause: &'static str,
    error: Option<String>,
}

impl Unlock {
    async fn new(node: Arc<Beginning>, words: Locale, error: Option<String>) -> Self {
        let cause = match spawn_blocking(move || encryption::locked(node.home())).await {
            Ok(Some(KeyringError::Locked)) => "unlock-locked",
            Ok(Some(KeyringError::NoEntry)) => "unlock-no-entry",
            _ => "encryption-no-keyring",
        };
        Self {
            words,
            assets: assets::folder(),
            cause,
            error,
        }
    }
}

#[derive(Deserialize)]
struct Secret {
    password: Zeroizing<String>,
}

pub(crate) fn router(node: Arc<Beginning>, auth: Auth) -> Router {
    Router::new()
        .route("/", get(ask).post(unlock))
        .merge(open())
        .fallback(elsewhere)
        .layer(middleware::from_fn_with_state(auth, guard))
        .with_state(node)
}

/// Checks the host and the origin. Sessions cannot be checked, because their key is in the database.
async fn guard(State(auth): State<Auth>, request: Request, next: Next) -> Response {
    let (parts, body) = request.into_parts();
    safe(match auth.check(&parts, true) {
        Ok(()) => next.run(Request::from_parts(parts, body)).await,
        Err(refusal) => refuse(refusal, Locale::wanted(&parts.headers)),
    })
}

async fn elsewhere(uri: Uri) -> Response {
    match uri.path().starts_with("/api/") {
        true => (
            StatusCode::SERVICE_UNAVAILABLE,
            "the data directory is locked",
        )
            .into_response(),
        false => go("/"),
    }
}

async fn ask(State(node): State<Arc<Beginning>>, headers: HeaderMap) -> Response {
    page(&Unlock::new(node, Locale::wanted(&headers), None).await)
}

async fn unlock(
    State(node): State<Arc<Beginning>>,
    headers: HeaderMap,
    Form(sent): Form<Secret>,
) -> Response {
    let words = Locale::wanted(&headers);
    let locked = Arc::clone(&node);
    let attempt = move || {
        encryption::unlock(
            locked.home(),
            &sent.password,
            Channel::Loopback,
            locked.now(),
        )?;
        if returning::needs_key(locked.home(), locked.now())
            && let Err(error) = returning::unlock(locked.home(), &sent.password)
        {
            tracing::debug!(%error, "the account key stays locked");
        }
        Ok(())
    };
    match spawn_blocking(attempt).await {
        Ok(Ok(())) => {
            node.started().await;
            let link = running::address(node.home()).unwrap_or_default();
            go(link.parse::<Uri>().as_ref().map_or("/", Uri::path))
        }
        Ok(Err(error)) => {
            let error = error_text(PageError::of_access(error, words), words);
            refused(&Unlock::new(node, words, Some(error)).await)
        }
        Err(error) => broken(&error),
    }
}
