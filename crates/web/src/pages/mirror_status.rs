//! The status page of a mirror-only node, for its operator.

use askama::Template;
use axum::Form;
use ourspace_node::api::{Scope, Scopes, Token};
use ourspace_node::hosting::{DEFAULT_QUOTA, HostError, HostedUser, MirrorStatus};
use ourspace_protocol::{
    account::Account,
    time::{Millis, parse_rfc3339},
};
use serde::Deserialize;
use tokio::runtime::Handle;

use super::{
    error::{PageError, PageResult},
    request::{GIGABYTE, PageRequest, go, html},
};
use crate::{
    assets,
    explain::{Explain, Finding},
    i18n::Locale,
};

#[derive(Template)]
#[template(path = "mirror_status.html")]
struct Page {
    words: Locale,
    assets: String,
    now: Millis,
    mirror: MirrorStatus,
    usage: String,
    findings: Vec<Finding>,
    public_port: Option<u16>,
    tokens: Vec<Token>,
    created: Option<Created>,
}

/// A new pairing code or API token: the key of its title, the instructions, and the secret.
type Created = (&'static str, String, String);

impl Page {
    fn gigabytes(user: Option<&HostedUser>) -> u64 {
        user.map_or(DEFAULT_QUOTA, |user| user.quota)
            .div_ceil(GIGABYTE)
    }

    fn details(&self, user: &HostedUser) -> String {
        let words = self.words;
        let seen = parse_rfc3339(&user.last_seen).unwrap_or(self.now);
        let seen = match user.online {
            true => words.t("host-online"),
            false => words.x("host-seen", &words.ago(seen, self.now)),
        };
        [
            seen,
            Explain(words).quota(user.used, user.quota, Some(user.usage)),
            words.n("host-accounts", user.accounts),
        ]
        .join(" · ")
    }
}

/// A user's new quota in gigabytes. Without a quota the user is removed, and without a user a code is created.
#[derive(Deserialize)]
pub(super) struct Change {
    user: Option<Account>,
    quota: Option<u32>,
}

pub(super) fn page(request: &PageRequest) -> PageResult {
    render(request, None)
}

pub(super) fn change(request: &PageRequest, Form(form): Form<Change>) -> PageResult {
    let node = request.node();
    let changed = match (
        form.user,
        form.quota.map(|quota| u64::from(quota) * GIGABYTE),
    ) {
        (None, quota) => {
            let pairing = node.create_host_pairing(quota)?;
            let text = Explain(request.words).host_pairing(&pairing);
            return render(request, Some(("host-code", text, pairing.code)));
        }
        (Some(user), Some(quota)) => node.set_user_quota(user, quota),
        (Some(user), None) => node.remove_user(user),
    };
    match changed {
        Ok(()) | Err(HostError::Unknown) => Ok(go("/")),
        Err(error) => Err(error.into()),
    }
}

#[derive(Deserialize)]
pub(super) struct Moderation {
    allowance: Option<u8>,
    /// The URL of a file to remove.
    url: Option<String>,
    /// A report's ID.
    dismiss: Option<u32>,
    all: Option<String>,
}

pub(super) fn moderate(request: &PageRequest, Form(form): Form<Moderation>) -> PageResult {
    let operator = request.node().operator()?;
    form.allowance
        .map(|guests| operator.set_allowance(guests))
        .transpose()?;
    form.url.map(|url| operator.remove_file(&url)).transpose()?;
    if form.all.is_some() || form.dismiss.is_some() {
        operator.dismiss(form.dismiss)?;
    }
    Ok(go("/"))
}

#[derive(Deserialize)]
pub(super) struct TokenForm {
    #[serde(default)]
    name: String,
    revoke: Option<Millis>,
}

/// Creates or revokes an API token with the admin scope.
pub(super) fn token(request: &PageRequest, Form(form): Form<TokenForm>) -> PageResult {
    if let Some(created) = form.revoke {
        request.node().revoke_token(created)?;
        return Ok(go("/"));
    }
    let scopes = Scopes {
        admin: true,
        friends: false,
        messages: false,
        address_book: false,
    };
    let token = request
        .node()
        .create_token(&form.name, (Scope::Write, scopes))?
        .token
        .unwrap_or_default();
    render(
        request,
        Some(("token-made", request.words.t("token-text"), token)),
    )
}

fn render(request: &PageRequest, created: Option<Created>) -> PageResult {
    let daemon = request.node().daemon();
    let explain = Explain(request.words);
    let mirror = request
        .node()
        .hosting()?
        .mirror
        .ok_or_else(PageError::absent)?;
    let mut findings = explain.services(&daemon.health());
    findings.extend(explain.mirror_full(&mirror));
    findings.push(explain.reach(&Handle::current().block_on(daemon.connectivity())));
    html(&Page {
        words: request.words,
        assets: assets::folder(),
        now: daemon.now(),
        usage: explain.usage(mirror.used, mirror.limit),
        mirror,
        findings,
        public_port: daemon.public_port(),
        tokens: request.node().tokens()?,
        created,
    })
}
