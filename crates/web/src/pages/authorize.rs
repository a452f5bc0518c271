//! The OAuth consent page, and the page on which another device waits for it.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::Query,
    http::{HeaderMap, StatusCode},
    response::{IntoResponse as _, Redirect, Response},
    routing::get,
};
use ourspace_node::{
    account::apps::{Authorization, Consent, Outcome},
    api::Node,
};
use serde::Deserialize;

use super::{
    beginning::{Notice, page},
    blocking::Blocking,
    error::PageResult,
    request::PageRequest,
};
use crate::{assets, auth::allow_form_redirect, i18n::Locale, state::AppState};

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new().route("/authorize", get(Blocking(ask)).post(Blocking(answer)))
}

#[derive(Template)]
#[template(path = "authorize.html")]
struct Page {
    words: Locale,
    assets: String,
    app: Authorization,
    step: Step,
}

enum Step {
    /// The question, with the request's ticket or user code.
    Ask(String),
    /// The user code, with the link to the question.
    Wait(String),
    /// The code to paste into the app.
    Code(String),
    /// A link to the app. Phones open another app only after a tap.
    Return(String),
}

#[derive(Deserialize)]
struct Fields {
    request: String,
    approve: Option<String>,
    friends: Option<String>,
    messages: Option<String>,
}

fn show(words: Locale, app: Authorization, step: Step) -> Response {
    page(&Page {
        words,
        assets: assets::folder(),
        app,
        step,
    })
}

fn ask(request: &PageRequest, Query(fields): Query<Fields>) -> PageResult {
    Ok(allow_form_redirect(show(
        request.words,
        request.node().apps().authorization(&fields.request)?,
        Step::Ask(fields.request),
    )))
}

fn answer(request: &PageRequest, Form(fields): Form<Fields>) -> PageResult {
    let mut consent = Consent::default();
    let words = request.words;
    (consent.approve, consent.friends, consent.messages) = (
        fields.approve.is_some(),
        fields.friends.is_some(),
        fields.messages.is_some(),
    );
    request.node().apps().authorize(&fields.request, consent)?;
    // With a user code there is no outcome here: the other device has the ticket.
    Ok(
        match request.node().apps().authorization_outcome(&fields.request) {
            Ok((Some(Outcome::Redirect(url)), _)) => Redirect::to(&url).into_response(),
            Ok((Some(Outcome::Code(Some(code))), app)) => show(words, app, Step::Code(code)),
            _ => page(&Notice::new(
                words,
                "apps",
                if consent.approve {
                    "authorize-approved"
                } else {
                    "authorize-denied"
                },
            )),
        },
    )
}

/// The page of a browser that may not reach the web app at `origin`. It reloads until the user has answered.
pub fn waiting_page(node: &Node, headers: &HeaderMap, origin: &str, ticket: &str) -> Response {
    let words = Locale::wanted(headers);
    match node.apps().authorization_outcome(ticket) {
        Ok((None, app)) => (
            [("refresh", "3")],
            show(
                words,
                app,
                Step::Wait(format!("{origin}/authorize?request={ticket}")),
            ),
        )
            .into_response(),
        Ok((Some(Outcome::Redirect(url)), _)) if url.starts_with("http") => {
            Redirect::to(&url).into_response()
        }
        Ok((Some(Outcome::Redirect(url)), app)) => show(words, app, Step::Return(url)),
        Ok((Some(Outcome::Code(Some(code))), app)) => show(words, app, Step::Code(code)),
        Ok(_) => page(&Notice::new(words, "apps", "authorize-denied")),
        Err(_) => (
            StatusCode::NOT_FOUND,
            page(&Notice::new(words, "apps", "authorize-expired")),
        )
            .into_response(),
    }
}
