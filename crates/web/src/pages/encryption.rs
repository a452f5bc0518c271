//! Turning encryption at rest on and off.

use askama::Template;
use axum::{Extension, Form};
use ourspace_node::{account::encryption::EncryptionError, api::settings::ENCRYPTION_DECLINED};
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, go, html},
};
use crate::{assets, auth::Session, i18n::Locale};

#[derive(Template)]
#[template(path = "restarting.html")]
pub(super) struct Restarting {
    words: Locale,
    assets: String,
    next: String,
}

impl Restarting {
    /// The page that leads on to the path `next`.
    pub(super) fn before(next: String, words: Locale) -> Self {
        Self {
            words,
            assets: assets::folder(),
            next,
        }
    }
}

const SECTION: &str = "/settings?tab=account#encryption";

#[derive(Deserialize)]
pub(super) struct Switch {
    on: bool,
    password: Zeroizing<String>,
    /// The confirmation of a new password.
    again: Option<Zeroizing<String>>,
}

pub(super) fn switch(
    request: &PageRequest,
    Extension(session): Extension<Session>,
    Form(sent): Form<Switch>,
) -> PageResult {
    let words = request.words;
    if sent.again.is_some_and(|again| again != sent.password) {
        return Err(PageError::known("password-differs"));
    }
    match request
        .node()
        .set_encryption(sent.on, &sent.password, session.browser.channel)
    {
        Ok(state) if state.pending => html(&Restarting::before(SECTION.to_owned(), words)),
        Ok(_) => Ok(go(SECTION)),
        Err(EncryptionError::Access(error)) => Err(PageError::of_access(error, words)),
        Err(EncryptionError::Space(needed)) => {
            Err(PageError::refused(words.n("encryption-space", needed)))
        }
        Err(error) => Err(PageError::refused(error)),
    }
}

pub(super) fn decline(request: &PageRequest) -> PageResult {
    ENCRYPTION_DECLINED.set(request.home(), &true)?;
    Ok(request.back("/"))
}
