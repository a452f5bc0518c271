//! The form with which visitors report a page to the operator.

use std::{net::IpAddr, sync::Arc};

use askama::Template;
use axum::{
    extract::Request,
    http::{StatusCode, request::Parts},
    response::Response,
};
use ourspace_node::api::{Content, Found, Node, Resource};
use ourspace_platform::task::spawn_blocking;
use url::{Url, form_urlencoded};

use super::form::{self, RateLimit};
use crate::{i18n::Locale, site::reply};

const URL_BYTES: usize = 1_000;

#[derive(Template)]
#[template(path = "mirror_report.html")]
struct Page {
    words: Locale,
    page: String,
    reason: String,
    /// The translation key of the text that says how the report went.
    outcome: Option<&'static str>,
}

impl Page {
    fn new(words: Locale, fields: &[u8]) -> Self {
        Self {
            words,
            page: form::field(fields, "page"),
            reason: form::field(fields, "reason"),
            outcome: None,
        }
    }
}

pub(super) struct Reports {
    node: Arc<Node>,
    /// What the URL of each of the mirror's pages starts with.
    prefix: String,
    limit: RateLimit,
    once: form::Once<()>,
}

impl Reports {
    pub(super) fn new(node: Arc<Node>, origin: &str) -> Self {
        Self {
            node,
            prefix: format!("{origin}/"),
            limit: RateLimit::default(),
            once: form::Once::default(),
        }
    }

    pub(super) async fn respond(&self, request: Request, client: IpAddr) -> Response {
        let words = Locale::wanted(request.headers());
        if !form::is_submission(&request) {
            let page = Page::new(words, request.uri().query().unwrap_or_default().as_bytes());
            return reply::form(StatusCode::OK, page.render().unwrap_or_default());
        }
        let body = form::body(request).await;
        let mut page = Page::new(words, &body);
        let filed = self
            .once
            .run(&body, self.file(&page.page, page.reason.clone(), client));
        let (status, outcome) = filed.await.err().unwrap_or((StatusCode::OK, "report-sent"));
        page.outcome = Some(outcome);
        reply::form(status, page.render().unwrap_or_default())
    }

    /// Appends a link to the form to a page of a signed feed that a browser is about to show. Programs, which
    /// check its hash, get it unchanged.
    pub(super) fn add_link(&self, request: &Parts, found: Found) -> Found {
        let destination = request.headers.get("sec-fetch-dest");
        let Found::File(Resource {
            path,
            content: Content::Bytes(html),
            ..
        }) = &found
        else {
            return found;
        };
        if destination.is_none_or(|destination| destination != "document") {
            return found;
        }
        let page = [&self.prefix, request.uri.path().trim_start_matches('/')].concat();
        let link = format!(
            "<footer><p><a rel=\"nofollow\" href=\"/report?page={}\">{}</a></p></footer>\n",
            String::from_iter(form_urlencoded::byte_serialize(page.as_bytes())),
            Locale::wanted(&request.headers).t("report-title")
        );
        Found::in_memory(path, [html, link.as_bytes()].concat().into())
    }

    async fn file(
        &self,
        page: &str,
        reason: String,
        client: IpAddr,
    ) -> Result<(), (StatusCode, &'static str)> {
        // The fragment may hold an invitation.
        let url = page
            .split('#')
            .next()
            .and_then(|page| Url::parse(page).ok())
            .map(String::from);
        let Some(url) = url.filter(|url| {
            url.starts_with(&self.prefix) && url.len() <= URL_BYTES && !reason.trim().is_empty()
        }) else {
            return Err((StatusCode::UNPROCESSABLE_ENTITY, "report-invalid"));
        };
        if !self.limit.admit(client) {
            return Err((StatusCode::TOO_MANY_REQUESTS, "report-later"));
        }
        let node = Arc::clone(&self.node);
        match spawn_blocking(move || node.operator()?.add_report(&url, &reason)).await {
            Ok(Ok(true)) => Ok(()),
            _ => Err((StatusCode::SERVICE_UNAVAILABLE, "report-later")),
        }
    }
}
