//! Settings for always-on mirrors.

use askama::Template;
use axum::{Form, response::Response};
use ourspace_node::hosting::{HostPairing, HostState, HostView, NewHost};
use serde::Deserialize;

use super::{
    error::PageResult,
    request::{PageRequest, Shell, go, html},
};
use crate::explain::{Explain, Finding};

const PATH: &str = "/settings/mirror";

#[derive(Template)]
#[template(path = "hosts.html")]
struct Page {
    shell: Shell,
    tor_only: bool,
    is_hidden: bool,
    suggests_backup: bool,
    has_pending_phrases: bool,
    /// A new guest code, after its instructions.
    code: Option<(String, String)>,
    /// Each mirror, after its state and details.
    hosts: Vec<(Finding, Vec<String>, HostView)>,
}

impl Page {
    /// Whether the user may have to move, because no mirror works.
    fn is_stranded(&self) -> bool {
        let has_failed = |state| matches!(state, HostState::Unreachable | HostState::Removed);
        self.hosts.iter().all(|(.., host)| has_failed(host.state))
    }

    /// What a move would leave behind, for each mirror that other devices use.
    fn other_devices(&self) -> Vec<String> {
        let text =
            |(_, _, host): &(_, _, HostView)| Explain(self.shell.words).host_other_devices(host);
        self.hosts.iter().filter_map(text).collect()
    }

    fn backup(&self, host: &HostView) -> Option<Finding> {
        Explain(self.shell.words).host_backup(host)
    }
}

#[derive(Deserialize)]
pub(super) struct Add {
    code: String,
    contacts: Option<String>,
    #[serde(default)]
    handle: String,
    replace: Option<String>,
    all_devices: Option<String>,
    backup: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Change {
    id: String,
    /// Both are absent to remove the mirror.
    contacts: Option<bool>,
    backup: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct Direct {
    direct: bool,
}

#[derive(Deserialize)]
pub(super) struct Chosen {
    id: String,
    #[serde(default)]
    handle: String,
}

pub(super) fn page(request: &PageRequest) -> PageResult {
    render(request, None)
}

pub(super) async fn invite(request: PageRequest, Form(form): Form<Chosen>) -> Response {
    let code = request
        .offload(|node| async move { node.hosts().invite(Some(&form.id)).await })
        .await;
    request.answer(|request| render(request, Some(code?))).await
}

pub(super) async fn set_handle(request: PageRequest, Form(form): Form<Chosen>) -> Response {
    let result = request
        .offload(|node| async move { node.hosts().set_handle(Some(&form.id), &form.handle).await })
        .await;
    request.answer(|_| result.map(|()| go(PATH))).await
}

fn render(request: &PageRequest, code: Option<HostPairing>) -> PageResult {
    let snapshot = request.snapshot()?;
    let words = request.words;
    let explain = |host: HostView| {
        (
            Explain(words).safety(&host),
            Explain(words).host_details(&host),
            host,
        )
    };
    let status = request.node().hosts().status()?;
    html(&Page {
        shell: request.shell(&request.view(&snapshot)?, "settings", words.t("mirror"))?,
        suggests_backup: request.node().hosts().suggests_backup()?,
        has_pending_phrases: request.node().phrases().are_pending()?,
        tor_only: snapshot.is_tor_only()?,
        is_hidden: status.hidden,
        hosts: status.hosts.into_iter().map(explain).collect(),
        code: code.map(|code| (Explain(words).host_pairing(&code), code.code)),
    })
}

pub(super) async fn add(request: PageRequest, Form(form): Form<Add>) -> Response {
    let result = request
        .offload(|node| async move {
            let host = NewHost {
                contacts: form.contacts.is_some(),
                backup: form.backup.is_some(),
                handle: Some(form.handle.trim().to_owned()).filter(|handle| !handle.is_empty()),
                replace: form.replace.is_some(),
            };
            let all_devices = form.all_devices.is_some();
            node.hosts().add(&form.code, host, all_devices).await
        })
        .await;
    request.answer(|_| result.map(|()| go(PATH))).await
}

pub(super) fn set_direct(request: &PageRequest, Form(form): Form<Direct>) -> PageResult {
    request.node().hosts().set_direct(form.direct)?;
    Ok(go(PATH))
}

pub(super) fn change(request: &PageRequest, Form(form): Form<Change>) -> PageResult {
    match form.contacts {
        Some(on) => request.node().hosts().set_contacts(&form.id, on)?,
        None if let Some(on) = form.backup => {
            request.node().hosts().set_backup(Some(&form.id), on)?
        }
        None => request.node().hosts().remove(&form.id)?,
    }
    Ok(go(PATH))
}
