//! The page that sets up, previews and publishes the user's website.

use std::{path::Path, sync::Arc};

use askama::Template;
use axum::{
    Form, Router,
    extract::Request,
    response::Response,
    routing::{get, post},
};
use ourspace_node::{
    account::access::Channel,
    blog::website::{WebsiteChange, WebsiteSettings},
};
use serde::Deserialize;

use super::{
    backup::saved,
    blocking::Blocking,
    error::{PageError, PageResult},
    network::addresses,
    request::{PageRequest, Shell, go, html},
};
use crate::{
    site::{self, Found},
    state::AppState,
};

const PREVIEW: &str = "/website/preview/";

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/website", get(page).post(Blocking(save)))
        .route("/website/folder", post(Blocking(folder)))
        .route("/website/zip", post(Blocking(zip)))
        .route(PREVIEW, get(preview))
        .route("/website/preview/{*path}", get(preview))
}

#[derive(Template)]
#[template(path = "website.html")]
struct Page {
    shell: Shell,
    site: WebsiteSettings,
    /// Its URL on the user's mirror.
    hosted: Option<String>,
    /// The URLs of the public web server; `None` while it is off.
    served: Option<Vec<String>>,
    tor_only: bool,
}

async fn page(request: PageRequest) -> Response {
    let network = request.node().daemon().network().await;
    request
        .answer(move |request| {
            let snapshot = request.snapshot()?;
            let site = snapshot.website()?.unwrap_or_default();
            let links = snapshot.web_links(request.own())?;
            html(&Page {
                hosted: links
                    .website()
                    .filter(|url| *url != site.url)
                    .map(str::to_owned),
                shell: request.shell(
                    &request.view(&snapshot)?,
                    "own",
                    request.words.t("website"),
                )?,
                site,
                served: request
                    .node()
                    .daemon()
                    .public_port()
                    .map(|port| addresses(network.as_ref(), port)),
                tor_only: request.home().is_tor_only().map_err(PageError::failed)?,
            })
        })
        .await
}

#[derive(Deserialize)]
struct Saved {
    tips: Option<String>,
    preview: Option<String>,
    #[serde(flatten)]
    change: WebsiteChange,
}

fn save(request: &PageRequest, Form(mut sent): Form<Saved>) -> PageResult {
    sent.change.no_tips = Some(sent.tips.is_none());
    request.node().website().change(sent.change)?;
    Ok(go(sent.preview.map_or("/website", |_| PREVIEW)))
}

#[derive(Deserialize)]
struct Folder {
    folder: Option<String>,
}

fn folder(request: &PageRequest, Form(sent): Form<Folder>) -> PageResult {
    match sent.folder {
        Some(_) if request.channel != Channel::Loopback => {
            return Err(PageError::known("website-local"));
        }
        Some(folder) => drop(
            request
                .node()
                .website()
                .publish(Path::new(folder.trim()), true)?,
        ),
        None => request.node().website().stop()?,
    }
    Ok(go("/website"))
}

fn zip(request: &PageRequest) -> PageResult {
    Ok(saved(request.node().website().archive()?, "website.zip")?)
}

/// Serves the pages and the media. The signed feed's own pages never load on the app's origin.
async fn preview(request: PageRequest, http: Request) -> Response {
    let (parts, _) = http.into_parts();
    request
        .answer(move |request| {
            let path = parts.uri.path().strip_prefix(PREVIEW).unwrap_or_default();
            Ok(match request.app.site.preview(path)? {
                Some(found @ Found::File(_)) => site::found(&parts, found),
                _ => go(&format!("/at/{}", request.own())),
            })
        })
        .await
}
