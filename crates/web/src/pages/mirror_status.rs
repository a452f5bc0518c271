//! The status page of a mirror-only node, for its operator.

use askama::Template;
use axum::{Form, response::Response};
use ourspace_node::hosting::{DEFAULT_QUOTA, HostError, HostPairing, HostedUser, MirrorStatus};
use ourspace_protocol::{
    account::Account,
    time::{Millis, parse_rfc3339},
};
use serde::Deserialize;
use tokio::runtime::Handle;

use super::{
    error::PageError,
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
    /// The instructions for a new pairing code, and the code.
    pairing: Option<(String, String)>,
}

impl Page {
    fn gigabytes(user: Option<&HostedUser>) -> u64 {
        user.map_or(DEFAULT_QUOTA, |user| user.quota)
            .div_ceil(GIGABYTE)
    }

    fn details(&self, user: &HostedUser) -> String {
        let (words, seen) = (
            self.words,
            parse_rfc3339(&user.last_seen).unwrap_or(self.now),
        );
        let seen = match user.online {
            true => words.t("host-online"),
            false => words.x("host-seen", &words.ago(seen, self.now)),
        };
        [
            seen,
            Explain(words).usage(user.used, user.quota),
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

pub(super) async fn page(request: PageRequest) -> Response {
    request.answer(|request| render(request, None)).await
}

pub(super) async fn change(request: PageRequest, Form(form): Form<Change>) -> Response {
    request
        .answer(move |request| {
            let node = request.node();
            let changed = match (
                form.user,
                form.quota.map(|quota| u64::from(quota) * GIGABYTE),
            ) {
                (None, quota) => return render(request, Some(node.create_host_pairing(quota)?)),
                (Some(user), Some(quota)) => node.set_user_quota(user, quota),
                (Some(user), None) => node.remove_user(user),
            };
            match changed {
                Ok(()) | Err(HostError::Unknown) => Ok(go("/")),
                Err(error) => Err(error.into()),
            }
        })
        .await
}

fn render(request: &PageRequest, pairing: Option<HostPairing>) -> Result<Response, PageError> {
    let (daemon, explain) = (request.node().daemon(), Explain(request.words));
    let mirror = request
        .node()
        .hosting()?
        .mirror
        .ok_or_else(PageError::absent)?;
    let mut findings = explain.services(&daemon.health());
    findings.push(explain.reach(&Handle::current().block_on(daemon.connectivity())));
    html(&Page {
        words: request.words,
        assets: assets::folder(),
        now: daemon.now(),
        usage: explain.usage(mirror.used, mirror.limit),
        mirror,
        findings,
        public_port: daemon.public_port(),
        pairing: pairing.map(|one| (explain.host_pairing(&one), one.code)),
    })
}
