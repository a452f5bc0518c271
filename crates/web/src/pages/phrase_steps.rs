//! The browser app's pages for saving a phrase: the recovery phrase first, and the successor phrase later.
//!
//! They keep no state, because a phone may end the app while its owner is in a password manager.

use std::sync::Arc;

use askama::Template;
use axum::{Form, Router, routing::get};
use ourspace_wallet::Mnemonic;
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    blocking::Blocking,
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};
use crate::state::AppState;

pub(super) fn router() -> Router<Arc<AppState>> {
    let ask = get(Blocking(ask));
    Router::new()
        .route("/phrases", ask.clone().post(Blocking(show)))
        .route("/phrases/check", ask.post(Blocking(check)))
}

enum Step {
    Ask,
    Show(Vec<&'static str>),
    Check,
}

#[derive(Template)]
#[template(path = "phrase_steps.html")]
struct Page<'f> {
    shell: Shell,
    step: Step,
    is_successor: bool,
    unlock: &'f str,
    mirrors: Vec<String>,
}

impl Page<'_> {
    /// The name of the phrase in a password manager. It includes the mirror, which a restore asks for.
    fn user_name(&self) -> String {
        let account = self.shell.own.account.short();
        match self.mirrors.first() {
            Some(mirror) => format!("{account} ({mirror})"),
            None => account,
        }
    }
}

#[derive(Deserialize)]
struct Fields {
    /// What unlocks the account key. For the successor phrase, that is the recovery phrase.
    unlock: Zeroizing<String>,
    /// The saved copy of the phrase.
    password: Option<Zeroizing<String>>,
}

fn page(request: &PageRequest, step: Step, unlock: &str) -> PageResult {
    let node = request.node();
    if !node.phrase_steps().has_next()? {
        return Ok(go("/settings/recovery"));
    }
    let is_successor = !node.phrases().are_pending()?;
    let title = request.words.t(if is_successor {
        "successor-title"
    } else {
        "list-title"
    });
    html(&Page {
        shell: request.shell(&request.view(&request.snapshot()?)?, "settings", title)?,
        step,
        is_successor,
        unlock,
        mirrors: node.hosts().names()?,
    })
}

fn ask(request: &PageRequest) -> PageResult {
    page(request, Step::Ask, ourspace_wallet::NO_PASSWORD)
}

fn show(request: &PageRequest, Form(sent): Form<Fields>) -> PageResult {
    let phrase = request
        .node()
        .phrase_steps()
        .next(&request.unlock(&sent.unlock)?)?;
    let step = phrase.map_or(Step::Ask, |phrase| Step::Show(phrase.words()));
    page(request, step, &sent.unlock)
}

fn check(request: &PageRequest, Form(sent): Form<Fields>) -> PageResult {
    let Some(copy) = sent.password else {
        return page(request, Step::Check, &sent.unlock);
    };
    let key = request.unlock(&sent.unlock)?;
    match Mnemonic::parse(&copy) {
        Ok(copy) if request.node().phrase_steps().confirm(&key, &copy)? => {
            Ok(go("/settings/recovery"))
        }
        _ => Err(PageError::known("phrase-differs")),
    }
}
