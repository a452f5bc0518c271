//! The page that restores an account from the backup on its mirror.

use std::sync::{Arc, OnceLock};

use askama::Template;
use axum::{
    extract::{Multipart, State},
    http::HeaderMap,
    response::Response,
};
use ourspace_node::{
    api::MirrorRestore,
    hosting::{HostError, KeptBackup},
};
use ourspace_wallet::Mnemonic;

use super::{
    beginning::{Beginning, error_text, page, refused},
    error::PageError,
    returning::Returning,
    upload::Form,
};
use crate::{assets, i18n::Locale};

#[derive(Template)]
#[template(path = "return_mirror.html")]
struct Page {
    words: Locale,
    assets: String,
    error: Option<String>,
    /// The phrase and the mirror, as they were typed.
    list: String,
    mirror: String,
    returning: Returning,
    choices: Vec<KeptBackup>,
}

impl Page {
    fn new(words: Locale, error: Option<String>) -> Self {
        Self {
            words,
            assets: assets::folder(),
            error,
            list: String::new(),
            mirror: String::new(),
            returning: Returning::default(),
            choices: Vec::new(),
        }
    }
}

pub(super) async fn form(headers: HeaderMap) -> Response {
    page(&Page::new(Locale::wanted(&headers), None))
}

pub(super) async fn restore(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let words = Locale::wanted(&headers);
    let form = match beginning.read(body).await {
        Ok(form) => form,
        Err(error) => return refused(&Page::new(words, Some(error_text(error, words)))),
    };
    let again = Page {
        list: form.text("list").to_owned(),
        mirror: form.text("mirror").to_owned(),
        returning: Returning::of(&form),
        ..Page::new(words, None)
    };
    let choices = Arc::new(OnceLock::new());
    let found = Arc::clone(&choices);
    let setup = Arc::clone(&beginning);
    let step = async move {
        Box::pin(run(&setup, &form, &found))
            .await
            .map_err(|error| error_text(error, words))
    };
    beginning
        .end_async(step, |why| Page {
            error: Some(why),
            choices: choices.get().cloned().unwrap_or_default(),
            ..again
        })
        .await
}

async fn run(
    beginning: &Beginning,
    form: &Form,
    choices: &OnceLock<Vec<KeptBackup>>,
) -> Result<(), PageError> {
    let phrase = Mnemonic::parse(form.text("list"))
        .map_err(|error| PageError::known("return-words-wrong").because(&error))?;
    if form.text("password").is_empty() {
        return Err(PageError::known("start-no-password"));
    }
    super::password::check_new(form)?;
    let returning = Returning::of(form);
    let restore = MirrorRestore {
        key: phrase.account_key().map_err(PageError::refused)?,
        password: form.text("password").to_owned().into(),
        mirror: Some(form.text("mirror").trim().to_owned()).filter(|text| !text.is_empty()),
        device: form.text("device").parse().ok(),
        tor_only: returning.mode(Some(&phrase))?,
        old_device: returning.old_device(),
    };
    beginning.cancel_pending()?;
    let runner = beginning.runner.clone().ok_or(HostError::NotRunning)?;
    let result = restore
        .run(beginning.home(), runner, beginning.now(), |_, _| {})
        .await;
    if let Err(HostError::WhichBackup(all)) = &result {
        choices.get_or_init(|| all.clone());
    }
    match result {
        Err(HostError::Unreachable) => Err(PageError::known("return-mirror-unreachable")),
        result => Ok(result.map(drop)?),
    }
}
