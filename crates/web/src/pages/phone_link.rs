//! The two pages that link a phone: one shows a QR code, and the phone opens the other.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form,
    extract::{Query, State},
    http::HeaderMap,
    response::Response,
};
use ourspace_media::Qr;
use ourspace_node::{
    account::devices,
    api::{PhoneLinkView, join_by_link},
    hosting::HostError,
};
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{account::Account, host::link::LinkCode};
use ourspace_wallet::fingerprint::fingerprint;
use serde::Deserialize;

use super::{
    beginning::{Beginning, Notice, error_text, page, refused},
    error::PageError,
    request::{PageRequest, Shell, go, html},
};
use crate::{assets, i18n::Locale};

pub(super) const PATH: &str = "/devices/phone";

#[derive(Template)]
#[template(path = "phone_link.html")]
struct Offer {
    shell: Shell,
    /// The link with its QR code, or what went wrong.
    state: Result<(PhoneLinkView, String), String>,
}

pub(super) async fn create(request: PageRequest) -> Response {
    let created = request
        .offload(|node| async move { Box::pin(node.phone_link().create()).await })
        .await;
    request.answer(|_| created.map(|_| go(PATH))).await
}

pub(super) async fn offer(request: PageRequest) -> Response {
    let link = request
        .offload(|node| async move { Box::pin(node.phone_link().sync()).await })
        .await;
    request
        .answer(|request| {
            let state = link.and_then(|link| {
                let qr = Qr::of(&link.link).map_err(PageError::failed)?.svg();
                Ok((link, qr))
            });
            html(&Offer {
                shell: request.shell(
                    &request.view(&request.snapshot()?)?,
                    "settings",
                    request.words.t("link-phone"),
                )?,
                state: state.map_err(|error| error_text(error, request.words)),
            })
        })
        .await
}

#[derive(Deserialize)]
pub(super) struct Scanned {
    link: String,
}

#[derive(Template)]
#[template(path = "join_link.html")]
struct Join {
    words: Locale,
    assets: String,
    error: Option<String>,
    code: LinkCode,
    fingerprint: String,
}

impl Join {
    async fn new(beginning: Arc<Beginning>, words: Locale, link: &str) -> Result<Self, PageError> {
        let code = link.parse().map_err(|_| HostError::LinkCode)?;
        let device = spawn_blocking(move || -> Result<Account, PageError> {
            Ok(devices::ask_to_join(&beginning.begin().map_err(PageError::refused)?)?.device())
        });
        let device = device.await.map_err(PageError::failed)??;
        Ok(Self {
            words,
            assets: assets::folder(),
            error: None,
            code,
            fingerprint: fingerprint(&device),
        })
    }
}

fn unusable(words: Locale, error: PageError) -> Response {
    refused(&Notice {
        words,
        assets: assets::folder(),
        title: words.t("return-device"),
        text: error_text(error, words),
        again: Some("/join".to_owned()),
    })
}

pub(super) async fn form(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    Query(Scanned { link }): Query<Scanned>,
) -> Response {
    let words = Locale::wanted(&headers);
    match Join::new(beginning, words, &link).await {
        Ok(shown) => page(&shown),
        Err(error) => unusable(words, error),
    }
}

/// Responds once the user has confirmed the link on their other device.
pub(super) async fn join(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    Form(Scanned { link }): Form<Scanned>,
) -> Response {
    let words = Locale::wanted(&headers);
    let shown = match Join::new(Arc::clone(&beginning), words, &link).await {
        Ok(shown) => shown,
        Err(error) => return unusable(words, error),
    };
    let code = shown.code.clone();
    let setup = Arc::clone(&beginning);
    let step = async move {
        let joined = match setup.runner.clone() {
            Some(runner) => Box::pin(join_by_link(setup.home(), &code, runner)).await,
            None => Err(HostError::NotRunning),
        };
        joined.map_err(|error| match error {
            HostError::Unreachable => words.t("setup-unreachable"),
            error => error_text(error.into(), words),
        })
    };
    beginning
        .end_async(step, |why| Join {
            error: Some(why),
            ..shown
        })
        .await
}
