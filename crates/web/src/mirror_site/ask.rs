//! The form with which visitors ask to join, and the page on which they read the answer.

use std::{net::IpAddr, sync::Arc};

use askama::Template;
use axum::{
    extract::Request,
    http::StatusCode,
    response::{IntoResponse as _, Redirect, Response},
};
use ourspace_node::{
    api::Node,
    hosting::{self, JoinAnswer},
};
use ourspace_platform::task::spawn_blocking;

use super::form::{self, RateLimit};
use crate::{i18n::Locale, site::reply};

pub(super) const PATH: &str = "/ask";

#[derive(Template)]
#[template(path = "mirror_ask.html")]
struct Page {
    words: Locale,
    /// The translation key of the text that says how the request stands.
    outcome: Option<&'static str>,
    /// The form's name and message, if it is shown.
    form: Option<(String, String)>,
    /// The invitation or pairing code of a visitor who is admitted.
    link: Option<String>,
}

pub(super) struct JoinRequests {
    node: Arc<Node>,
    limit: RateLimit,
    /// The secrets of recent requests.
    once: form::Once<String>,
}

impl JoinRequests {
    pub(super) fn new(node: Arc<Node>) -> Self {
        Self {
            node,
            limit: RateLimit::default(),
            once: form::Once::default(),
        }
    }

    pub(super) async fn respond(&self, request: Request, client: IpAddr) -> Response {
        let mut page = Page {
            words: Locale::wanted(request.headers()),
            outcome: None,
            form: None,
            link: None,
        };
        let node = Arc::clone(&self.node);
        let secret = request
            .uri()
            .path()
            .strip_prefix("/ask/")
            .map(str::to_owned);
        let status = if let Some(secret) = secret {
            let answer = spawn_blocking(move || node.operator()?.answer_for(&secret)).await;
            let (status, outcome) = match answer.ok().and_then(Result::ok).flatten() {
                None => (StatusCode::NOT_FOUND, "ask-unknown"),
                Some(JoinAnswer::Waiting) => (StatusCode::OK, "ask-waiting"),
                Some(JoinAnswer::Declined) => (StatusCode::OK, "denial-declined"),
                Some(JoinAnswer::Admitted(link)) => {
                    page.link = Some(link);
                    (StatusCode::OK, "ask-admitted")
                }
            };
            page.outcome = Some(outcome);
            status
        } else if !self.is_open().await {
            page.outcome = Some("host-public");
            StatusCode::NOT_FOUND
        } else if form::is_submission(&request) {
            let body = form::body(request).await;
            let name = form::field(&body, "name");
            let message = form::field(&body, "message");
            page.form = Some((name.clone(), message.clone()));
            let (status, outcome) =
                match self.once.run(&body, self.add(name, message, client)).await {
                    Ok(secret) => return Redirect::to(&format!("{PATH}/{secret}")).into_response(),
                    Err(refusal) => refusal,
                };
            page.outcome = Some(outcome);
            status
        } else {
            page.form = Some(Default::default());
            StatusCode::OK
        };
        reply::form(status, page.render().unwrap_or_default())
    }

    /// Stores a request and returns its secret, or else the status and the message key of a refusal.
    async fn add(
        &self,
        name: String,
        message: String,
        client: IpAddr,
    ) -> Result<String, (StatusCode, &'static str)> {
        if name.trim().is_empty() {
            return Err((StatusCode::UNPROCESSABLE_ENTITY, "ask-invalid"));
        } else if !self.limit.admit(client) {
            return Err((StatusCode::TOO_MANY_REQUESTS, "denial-too-many"));
        }
        let node = Arc::clone(&self.node);
        match spawn_blocking(move || node.operator()?.add_request(&name, &message)).await {
            Ok(Ok(Some(secret))) => Ok(secret),
            _ => Err((StatusCode::SERVICE_UNAVAILABLE, "denial-too-many")),
        }
    }

    async fn is_open(&self) -> bool {
        let node = Arc::clone(&self.node);
        let page = spawn_blocking(move || hosting::public_page(node.home())).await;
        matches!(page, Ok(Ok((front, _))) if front.ask_to_join)
    }
}
