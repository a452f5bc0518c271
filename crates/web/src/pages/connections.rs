//! Settings for Bluesky, Mastodon and Nostr accounts.

use std::sync::Arc;

use askama::Template;
use axum::{
    Extension, Form, Router,
    extract::{Query, RawQuery},
    http::{
        HeaderMap,
        header::{ORIGIN, REFRESH},
    },
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use ourspace_node::foreign::{
    ConnectRequest, ConnectionView, Connections, CopyState, ForeignError, ListKind, Network,
    NostrKey,
};
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    beginning,
    blocking::Blocking,
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};
use crate::{
    assets,
    auth::{OAUTH_RETURN, Session},
    explain::Explain,
    i18n::Locale,
    state::AppState,
};

const PATH: &str = "/settings/connections";

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route(PATH, get(Blocking(page)).post(connect))
        .route("/settings/connections/change", post(Blocking(change)))
        .route("/settings/connections/finish", get(Blocking(finish)))
        .route(OAUTH_RETURN, get(oauth_return))
}

#[derive(Template)]
#[template(path = "connections.html")]
struct Page {
    shell: Shell,
    state: Connections,
    tor_only: bool,
    has_password: bool,
    /// The secret keys, once the user has asked for them.
    keys: Vec<NostrKey>,
}

impl Page {
    fn connection(&self, network: &Network) -> Option<&ConnectionView> {
        self.state
            .connections
            .iter()
            .find(|one| one.network == *network)
    }

    fn disclosure(&self, network: &Network) -> String {
        Explain(self.shell.words).connecting(*network, self.tor_only)
    }
}

/// Goes on to another page by itself. A form may not redirect to another site, and a redirect from
/// one comes without the cookie.
#[derive(Template)]
#[template(path = "forward.html")]
struct Forward<'u> {
    words: Locale,
    assets: String,
    url: &'u str,
    /// Whether the user has to open it in Tor Browser instead, and bring back the code.
    is_manual: bool,
}

pub(super) fn forward(words: Locale, url: &str, is_manual: bool) -> Response {
    let page = beginning::page(&Forward {
        words,
        assets: assets::folder(),
        url,
        is_manual,
    });
    match is_manual {
        true => page,
        false => ([(REFRESH, format!("0; url={url}"))], page).into_response(),
    }
}

impl From<ForeignError> for PageError {
    fn from(error: ForeignError) -> Self {
        match error {
            ForeignError::Local(error) => error.into(),
            ForeignError::NotConnected(network) => Self::known("connect-needed").because(&network),
            error => Self::refused(error),
        }
    }
}

fn render(request: &PageRequest, keys: Vec<NostrKey>) -> PageResult {
    let snapshot = request.snapshot()?;
    let words = request.words;
    let mut state = request.node().connections().all()?;
    state.outbox.retain(|copy| copy.state != CopyState::Sent);
    html(&Page {
        shell: request.shell(
            &request.view(&snapshot)?,
            "settings",
            words.t("connections"),
        )?,
        tor_only: snapshot.is_tor_only()?,
        has_password: request.node().access().has_password(),
        state,
        keys,
    })
}

fn page(request: &PageRequest) -> PageResult {
    render(request, Vec::new())
}

#[derive(Deserialize)]
struct Connect {
    network: Network,
    handle: Option<String>,
    secret: Option<Zeroizing<String>>,
    servers: Option<String>,
    media_server: Option<String>,
    over_tor: Option<String>,
}

async fn connect(
    request: PageRequest,
    Extension(session): Extension<Session>,
    headers: HeaderMap,
    Form(form): Form<Connect>,
) -> Response {
    request
        .answer(move |request| {
            let mut wanted = ConnectRequest::default();
            let tor_only = request.snapshot()?.is_tor_only()?;
            (wanted.handle, wanted.secret) = (
                form.handle.unwrap_or_default(),
                form.secret.unwrap_or_default(),
            );
            wanted.servers = form
                .servers
                .unwrap_or_default()
                .replace(',', " ")
                .split_whitespace()
                .map(str::to_owned)
                .collect();
            wanted.media_server = form.media_server.filter(|url| !url.trim().is_empty());
            wanted.over_tor = form.over_tor.is_some();
            let origin = headers
                .get(ORIGIN)
                .and_then(|origin| origin.to_str().ok())
                .unwrap_or(&session.browser.origin);
            // The phone's onion address is a secret.
            let is_manual = tor_only || origin.contains(".onion");
            wanted.redirect = (!is_manual).then(|| format!("{origin}{OAUTH_RETURN}"));
            Ok(request
                .node()
                .connections()
                .connect(form.network, &wanted)?
                .map_or_else(|| go(PATH), |url| forward(request.words, &url, is_manual)))
        })
        .await
}

async fn oauth_return(headers: HeaderMap, RawQuery(query): RawQuery) -> Response {
    forward(
        Locale::wanted(&headers),
        &format!("{PATH}/finish?{}", query.unwrap_or_default()),
        false,
    )
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Authorized {
    /// Empty if the user declined.
    code: Zeroizing<String>,
    state: String,
}

fn finish(request: &PageRequest, Query(answer): Query<Authorized>) -> PageResult {
    let mut wanted = ConnectRequest::default();
    (wanted.secret, wanted.state) = (answer.code, Some(answer.state));
    if !wanted.secret.is_empty() {
        request
            .node()
            .connections()
            .connect(Network::Mastodon, &wanted)?;
    }
    Ok(go(PATH))
}

/// The button that was pressed. With none of these, the outbox is retried.
#[derive(Deserialize)]
struct Change {
    link: Option<Network>,
    unlink: Option<Network>,
    disconnect: Option<Network>,
    restore: Option<String>,
    skip: Option<String>,
    unskip: Option<String>,
    /// Sent to see the Nostr keys.
    password: Option<Zeroizing<String>>,
}

fn change(request: &PageRequest, Form(form): Form<Change>) -> PageResult {
    let node = request.node();
    if let Some(password) = form.password {
        if node.access().has_password() {
            request.unlock(&password)?;
        }
        return render(request, node.connections().nostr_keys()?);
    }
    match (form.link.or(form.unlink), form.disconnect) {
        (Some(network), _) => node.connections().link(network, form.link.is_some())?,
        (_, Some(network)) => node.connections().disconnect(network)?,
        _ => match (&form.restore, form.skip.as_ref().or(form.unskip.as_ref())) {
            (Some(version), _) => node.nostr().restore(version)?,
            (_, Some(relay)) => node.nostr().skip_relay(relay, form.skip.is_some())?,
            _ => node.connections().retry_outbox()?,
        },
    }
    Ok(go(PATH))
}
