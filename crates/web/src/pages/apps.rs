//! Settings for other apps: the Mastodon API, the apps that have access, and API tokens.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    routing::{get, post},
};
use ourspace_node::{
    account::apps::{AppError, ServerView},
    api::{Scope, Scopes, Token},
};
use ourspace_protocol::time::Millis;
use serde::Deserialize;

use super::{
    blocking::Blocking,
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};
use crate::state::AppState;

const PATH: &str = "/settings/apps";

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route(PATH, get(Blocking(page)).post(Blocking(switch)))
        .route("/tokens", post(Blocking(token)))
}

impl From<AppError> for PageError {
    fn from(error: AppError) -> Self {
        match error {
            AppError::Expired => Self::known("authorize-expired"),
            AppError::Home(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

#[derive(Template)]
#[template(path = "apps.html")]
struct Page {
    shell: Shell,
    server: ServerView,
    tokens: Vec<Token>,
}

#[derive(Deserialize)]
struct Switch {
    enabled: Option<bool>,
    external_url: Option<String>,
}

fn page(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    html(&Page {
        shell: request.shell(
            &request.view(&snapshot)?,
            "settings",
            request.words.t("apps"),
        )?,
        server: request.node().apps().mastodon_api()?,
        tokens: request.node().tokens().all()?,
    })
}

fn switch(request: &PageRequest, Form(form): Form<Switch>) -> PageResult {
    request
        .node()
        .apps()
        .set_mastodon_api(form.enabled, form.external_url.as_deref())?;
    if form.enabled.is_some() {
        request.node().apps().settled_mastodon_api()?;
    }
    Ok(go(PATH))
}

/// Creates, revokes or enables an API token.
#[derive(Debug, Deserialize)]
struct TokenForm {
    #[serde(default)]
    name: String,
    /// Sent if the token also has write access.
    writes: Option<String>,
    /// Sent if it also covers friends-only posts.
    friends: Option<String>,
    /// Sent if it also covers direct messages.
    messages: Option<String>,
    address_book: Option<String>,
    admin: Option<String>,
    /// The creation time of the token to revoke.
    revoke: Option<Millis>,
    /// The creation time of the suspended token to enable.
    enable: Option<Millis>,
}

#[derive(Template)]
#[template(path = "token.html")]
struct TokenPage {
    shell: Shell,
    token: String,
}

fn token(request: &PageRequest, Form(sent): Form<TokenForm>) -> PageResult {
    if let Some(made) = sent.enable {
        request.node().tokens().enable(made)?;
        return Ok(request.back(PATH));
    }
    if let Some(made) = sent.revoke {
        request.node().tokens().revoke(made)?;
        return Ok(request.back(PATH));
    }
    let scope = match sent.writes {
        Some(_) => Scope::Write,
        None => Scope::Read,
    };
    let token = request
        .node()
        .tokens()
        .create(
            sent.name.trim(),
            (
                scope,
                Scopes {
                    friends: sent.friends.is_some(),
                    messages: sent.messages.is_some(),
                    address_book: sent.address_book.is_some(),
                    admin: sent.admin.is_some(),
                },
            ),
        )?
        .token
        .unwrap_or_default();
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    html(&TokenPage {
        shell: request.shell(&view, "settings", request.words.t("token-made"))?,
        token,
    })
}
