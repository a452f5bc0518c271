//! Settings for phone access: the switches, pairing codes and the signed-in browsers.

use askama::Template;
use axum::{Extension, Form};
use ourspace_media::Qr;
use ourspace_node::{
    account::access::{AccessError, Channel, Endpoint, PhoneView},
    hosting::{AlertsView, HostError},
};
use ourspace_protocol::time::{Millis, parse_rfc3339};
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};
use crate::{auth::Session, explain::Explain};

#[derive(Template)]
#[template(path = "phone.html")]
struct Page {
    shell: Shell,
    phone: PhoneView,
    alerts: AlertsView,
    tor_only: bool,
    can_link: bool,
    now: Millis,
    tor_status: Option<String>,
    /// The login of the browser that shows the page.
    own_login: String,
    /// Pairing links that were just created, each with its QR code as SVG.
    codes: Vec<(Endpoint, String)>,
}

impl Page {
    fn age(&self, date: &str) -> String {
        self.shell
            .words
            .ago(parse_rfc3339(date).unwrap_or(self.now), self.now)
    }

    fn label(&self, channel: &Channel) -> String {
        self.shell.words.t(match channel {
            Channel::Loopback => "phone-loopback",
            Channel::Lan => "phone-lan",
            Channel::Tor => "phone-tor",
        })
    }
}

#[derive(Deserialize)]
pub(super) struct Switch {
    lan: Option<bool>,
    tor: Option<bool>,
    /// Sent to get a pairing code.
    pair: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Revoke {
    id: String,
}

#[derive(Deserialize)]
pub(super) struct Alerts {
    topic: Option<String>,
    /// A new push subscription, and the ID of one to remove.
    subscription: Option<String>,
    remove: Option<String>,
    off: Option<String>,
}

/// Turns alerts off, or adds or removes a destination. Unless it removes one, it sends a test alert.
pub(super) fn alerts(request: &PageRequest, Form(form): Form<Alerts>) -> PageResult {
    if let Some(id) = &form.remove {
        request.node().alerts().remove_push_subscription(id)?;
        return Ok(go("/settings/phone#ntfy"));
    }
    if let Some(json) = &form.subscription {
        request.node().alerts().add_push_subscription(json)?;
    }
    if form.off.is_some() || form.topic.is_some() {
        request.node().alerts().set(form.topic.as_deref())?;
    }
    // A page may not post to a push service; only the mirror does.
    if !crate::ON_DESKTOP {
        return Ok(request.back("/settings/phone"));
    }
    match request.node().alerts().send_test() {
        // The page shows the cause.
        Ok(()) | Err(HostError::Alert(_)) => Ok(go("/settings/phone#ntfy")),
        Err(error) => Err(error.into()),
    }
}

pub(super) fn page(request: &PageRequest, Extension(session): Extension<Session>) -> PageResult {
    render(request, &session, Vec::new())
}

/// Flips a switch or shows a pairing code. Turning a switch on shows one too.
pub(super) fn switch(
    request: &PageRequest,
    Extension(session): Extension<Session>,
    Form(sent): Form<Switch>,
) -> PageResult {
    let explain = |error| PageError::of_access(error, request.words);
    let phone = request
        .node()
        .access()
        .set_phone(sent.lan, sent.tor)
        .map_err(explain)?;
    let wants_code = sent.pair.is_some() || [sent.lan, sent.tor].contains(&Some(true));
    if !wants_code || phone.listeners.endpoints.is_empty() {
        return Ok(go("/settings/phone"));
    }
    let mut links = request
        .node()
        .access()
        .create_pairing()
        .map_err(explain)?
        .links;
    links.rotate_right(usize::from(sent.tor.is_some()));
    render(request, &session, links)
}

pub(super) fn revoke(request: &PageRequest, Form(sent): Form<Revoke>) -> PageResult {
    match request.node().access().revoke_login(&sent.id) {
        Ok(()) | Err(AccessError::UnknownLogin) => Ok(go("/settings/phone")),
        Err(error) => Err(PageError::refused(error)),
    }
}

fn render(request: &PageRequest, session: &Session, links: Vec<Endpoint>) -> PageResult {
    let phone = request
        .node()
        .access()
        .phone()
        .map_err(PageError::refused)?;
    let snapshot = request.snapshot()?;
    let words = request.words;
    let codes = links
        .into_iter()
        .map(|link| Qr::of(&link.url).map(|code| (link, code.svg())));
    html(&Page {
        can_link: request.node().phone_link().is_available(),
        shell: request.shell(&request.view(&snapshot)?, "settings", words.t("phone"))?,
        now: request.node().now(),
        tor_only: snapshot.is_tor_only()?,
        tor_status: phone
            .listeners
            .tor_status
            .as_ref()
            .map(|status| Explain(words).tor_status(status)),
        own_login: session.login().unwrap_or_default(),
        codes: codes.collect::<Result<_, _>>().map_err(PageError::failed)?,
        phone,
        alerts: request.node().alerts().status()?,
    })
}
