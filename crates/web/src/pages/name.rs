//! Guides the user through claiming a domain or ENS name, and tests it.

use std::sync::Arc;

use askama::Template;
use axum::{Form, extract::Query};
use ourspace_node::payments::names::{NameCheck, Outcome, Source, Step};
use ourspace_protocol::name::{self, Name};
use serde::Deserialize;

use super::{
    error::PageResult,
    request::{PageRequest, Shell, go, html},
};

#[derive(Debug, Deserialize)]
pub(super) struct Chosen {
    name: Option<String>,
    remove: Option<String>,
}

#[derive(Template)]
#[template(path = "name.html")]
struct Page {
    shell: Shell,
    resolvers: Option<String>,
    /// The names in the user's profile.
    claims: Vec<Name>,
    /// The name that is being set up.
    check: Option<NameCheck>,
}

impl Page {
    fn record(&self) -> String {
        name::record(self.shell.own.account)
    }

    fn link(&self) -> String {
        format!(
            "<a rel=\"me\" href=\"ethereum:{}\">OurSpace</a>",
            self.shell.own.account
        )
    }

    fn is_done(&self, check: &NameCheck) -> bool {
        check.verified && check.account == Some(self.shell.own.account)
    }

    fn verdict(&self, check: &NameCheck) -> String {
        let disagree = check.steps.iter().any(|step| step.account.is_some());
        let key = match check.account {
            _ if self.is_done(check) => "name-done",
            Some(account) if account == self.shell.own.account => "name-unclaimed",
            Some(_) => "name-other",
            None if disagree => "name-conflict",
            None => "name-waiting",
        };
        self.shell.words.x(key, &check.name.display())
    }

    fn source(&self, step: &Step) -> String {
        self.shell.words.t(match step.source {
            Source::Dns => "step-dns",
            Source::Site => "step-site",
            Source::Page => "step-page",
            Source::Ens => "step-ens",
            Source::Profile => "step-profile",
        })
    }

    fn outcome(&self, step: &Step) -> String {
        self.shell.words.t(match step.outcome {
            Outcome::Found => "step-found",
            Outcome::Absent => "step-absent",
            Outcome::Unreachable => "step-unreachable",
            Outcome::Invalid => "step-invalid",
        })
    }
}

pub(super) async fn page(request: Arc<PageRequest>, Query(chosen): Query<Chosen>) -> PageResult {
    let name: Option<Name> = chosen.name.map(|name| name.parse()).transpose()?;
    let check = match name {
        Some(name) => Some(request.node().names().check(&name, None).await?),
        None => None,
    };
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let claims = snapshot.profile(request.own())?.names.value;
    html(&Page {
        resolvers: request.name_resolvers()?,
        shell: request.shell(&view, "settings", request.words.t("name-title"))?,
        claims: claims.iter().filter_map(|name| name.parse().ok()).collect(),
        check,
    })
}

pub(super) fn claim(request: &PageRequest, Form(chosen): Form<Chosen>) -> PageResult {
    if let Some(name) = chosen.remove {
        request.node().names().claim(&name.parse()?, false)?;
        return Ok(go("/settings/name"));
    }
    let name = Name::pasted(&chosen.name.unwrap_or_default())?;
    request.node().names().claim(&name, true)?;
    let name: String = url::form_urlencoded::byte_serialize(name.as_str().as_bytes()).collect();
    Ok(go(&format!("/settings/name?name={name}")))
}
