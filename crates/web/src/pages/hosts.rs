//! Settings for always-on mirrors.

use askama::Template;
use axum::{Form, response::Response};
use ourspace_node::hosting::HostView;
use serde::Deserialize;

use super::request::{PageRequest, Shell, go, html};
use crate::explain::{Explain, Finding};

const PATH: &str = "/settings/mirror";

#[derive(Template)]
#[template(path = "hosts.html")]
struct Page {
    shell: Shell,
    tor_only: bool,
    /// Each mirror, after its state and details.
    hosts: Vec<(Finding, Vec<String>, HostView)>,
}

#[derive(Deserialize)]
pub(super) struct Add {
    code: String,
    contacts: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Change {
    id: String,
    /// Absent to remove the mirror.
    contacts: Option<bool>,
}

pub(super) async fn page(request: PageRequest) -> Response {
    request
        .answer(|request| {
            let snapshot = request.snapshot()?;
            let words = request.words;
            let explain = |host: HostView| {
                (
                    Explain(words).host(host.state),
                    Explain(words).host_details(&host),
                    host,
                )
            };
            html(&Page {
                shell: request.shell(&request.view(&snapshot)?, "settings", words.t("mirror"))?,
                tor_only: snapshot.is_tor_only()?,
                hosts: request
                    .node()
                    .hosting()?
                    .hosts
                    .into_iter()
                    .map(explain)
                    .collect(),
            })
        })
        .await
}

pub(super) async fn add(request: PageRequest, Form(form): Form<Add>) -> Response {
    request
        .answer(move |request| {
            request
                .node()
                .add_host(&form.code, form.contacts.is_some())?;
            Ok(go(PATH))
        })
        .await
}

pub(super) async fn change(request: PageRequest, Form(form): Form<Change>) -> Response {
    request
        .answer(move |request| {
            match form.contacts {
                Some(on) => request.node().set_host_contacts(&form.id, on)?,
                None => request.node().remove_host(&form.id)?,
            }
            Ok(go(PATH))
        })
        .await
}
