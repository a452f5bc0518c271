//! The page for a mirror's operator: the status page of a mirror-only node, and its counterpart in their own app.

use askama::Template;
use axum::{Form, response::Response};
use ourspace_node::{
    api::{InvitationError, Node, Scope, Scopes, Token},
    communities::MemberState,
    hosting::{
        DEFAULT_QUOTA, FrontPageChange, HostError, HostPairing, HostedUser, JoinAnswer,
        MirrorStatus, OperatorCommand, Takedown,
    },
    messages::ChatState,
};
use ourspace_protocol::{
    account::Account,
    time::{Millis, parse_rfc3339},
    tox::Peer,
};
use serde::Deserialize;
use tokio::runtime::Handle;

use super::{
    error::{PageError, PageResult},
    request::{GIGABYTE, PageRequest, Shell, go, html},
};
use crate::{
    assets,
    explain::{Explain, Finding},
    i18n::Locale,
};

/// What both pages show.
#[derive(Template)]
#[template(path = "mirror_controls.html")]
struct Controls {
    words: Locale,
    /// The page's path, to which its forms are sent.
    path: &'static str,
    now: Millis,
    mirror: MirrorStatus,
    findings: Vec<Finding>,
    /// The communities and groups to which the operator can invite, with their names; `None` on the mirror, which has no account.
    groups: Option<Vec<(Peer, String)>>,
    created: Option<Created>,
    /// A removal to confirm, with its URL.
    removal: Option<(Takedown, String)>,
}

#[derive(Template)]
#[template(path = "mirror_status.html")]
struct StatusPage {
    words: Locale,
    assets: String,
    controls: Controls,
    public_port: Option<u16>,
    tokens: Vec<Token>,
}

#[derive(Template)]
#[template(path = "operator.html")]
struct OperatorPage {
    shell: Shell,
    controls: Controls,
}

/// A new pairing code or API token: the key of its title, the instructions, and the secret.
type Created = (&'static str, String, String);

impl Controls {
    fn gigabytes(user: Option<&HostedUser>) -> u64 {
        user.map_or(DEFAULT_QUOTA, |user| user.quota)
            .div_ceil(GIGABYTE)
    }

    fn total(&self) -> u64 {
        self.mirror.limit.div_ceil(GIGABYTE)
    }

    fn usage(&self) -> String {
        Explain(self.words).usage(self.mirror.used, self.mirror.limit)
    }

    fn calls(&self) -> String {
        Explain(self.words).mirror_calls(&self.mirror)
    }

    fn day(&self, date: &str) -> String {
        self.words.day(parse_rfc3339(date).unwrap_or(self.now))
    }

    /// A user's name, or else their short address.
    fn name(&self, account: &Account) -> String {
        let user = self.mirror.users.iter().find(|one| one.account == *account);
        let name = user.map(|user| user.display_name.clone());
        name.filter(|name| !name.is_empty())
            .unwrap_or_else(|| account.short())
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
            Explain(words).quota(user.used, user.quota, user.usage),
            words.n("host-accounts", user.accounts),
        ]
        .join(" · ")
    }
}

/// The fields of all its forms. Sizes are in gigabytes.
#[derive(Deserialize)]
pub(super) struct Change {
    /// Without a quota the user is removed, and a quota without a user creates a code.
    user: Option<Account>,
    quota: Option<u32>,
    allowance: Option<u8>,
    total: Option<u32>,
    /// Sent once the operator has confirmed a removal.
    sure: Option<String>,
    /// The URL of a file to remove.
    url: Option<String>,
    /// A report's ID, or all reports.
    dismiss: Option<u32>,
    all: Option<String>,
    /// The front page, whose form always has a name.
    name: Option<String>,
    rules: Option<String>,
    contact: Option<String>,
    ask: Option<String>,
    /// The ID of a request to admit, with the group to invite to, or of one to decline. Empty declines all.
    admit: Option<String>,
    group: Option<String>,
    decline: Option<String>,
}

impl Change {
    fn quota(&self) -> Option<u64> {
        self.quota.map(|quota| u64::from(quota) * GIGABYTE)
    }

    fn commands(self) -> Vec<OperatorCommand> {
        let quota = self.quota();
        let front_page = self.name.map(|name| FrontPageChange {
            name: Some(name),
            rules: self.rules,
            contact: self.contact,
            ask_to_join: Some(self.ask.is_some()),
        });
        let decline = |id: String| Some(id).filter(|id| !id.is_empty());
        let all = [
            self.user.map(|user| match quota {
                Some(quota) => OperatorCommand::Quota(user.to_string(), quota),
                None => OperatorCommand::Remove(user.to_string()),
            }),
            self.allowance.map(OperatorCommand::Allowance),
            self.total
                .map(|total| OperatorCommand::Total(u64::from(total) * GIGABYTE)),
            self.url.map(OperatorCommand::RemoveFile),
            (self.all.is_some() || self.dismiss.is_some())
                .then_some(OperatorCommand::Dismiss(self.dismiss)),
            front_page.map(OperatorCommand::FrontPage),
            self.decline
                .map(|id| OperatorCommand::Answer(decline(id), JoinAnswer::Declined)),
        ];
        all.into_iter().flatten().collect()
    }

    /// Carries it out, and returns a new code with the status to show beside it.
    async fn apply(
        self,
        node: &Node,
    ) -> Result<Option<(HostPairing, MirrorStatus)>, InvitationError> {
        let operator = node.operator()?;
        if let Some(quota) = self.quota().filter(|_| self.user.is_none()) {
            return Ok(Some((
                operator.pair(Some(quota)).await?,
                operator.status().await?,
            )));
        }
        if let Some(id) = &self.admit {
            let group = self.group.as_ref().and_then(|id| id.parse().ok());
            Box::pin(operator.admit(id, group)).await?;
        }
        for command in self.commands() {
            match operator.run(command).await {
                // A form may be sent twice.
                Ok(()) | Err(HostError::Unknown | HostError::NoRequest) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(None)
    }
}

fn path(request: &PageRequest) -> &'static str {
    match request.home().is_mirror_only() {
        Ok(true) => "/",
        _ => "/operator",
    }
}

pub(super) async fn page(request: PageRequest) -> Response {
    show(request, None).await
}

async fn show(request: PageRequest, url: Option<String>) -> Response {
    let found = request.offload(|node| async move {
        let operator = node.operator()?;
        let removal = match url {
            Some(url) => Some((Box::pin(operator.takedown(url.clone())).await?, url)),
            None => None,
        };
        Ok::<_, HostError>((Box::pin(operator.status()).await?, removal))
    });
    let found = found.await;
    request
        .answer(|request| {
            let (status, removal) = found?;
            render(request, status, None, removal)
        })
        .await
}

pub(super) async fn change(request: PageRequest, Form(form): Form<Change>) -> Response {
    if form.url.is_some() && form.sure.is_none() {
        return show(request, form.url).await;
    }
    let result = request.offload(|node| async move {
        Box::pin(form.apply(&node))
            .await
            .map_err(|error| match error {
                InvitationError::Host(error) => PageError::from(error),
                error => error.into(),
            })
    });
    let result = result.await;
    request
        .answer(|request| match result? {
            Some((pairing, status)) => {
                let text = Explain(request.words).host_pairing(&pairing);
                render(
                    request,
                    status,
                    Some(("host-code", text, pairing.code)),
                    None,
                )
            }
            None => Ok(go(path(request))),
        })
        .await
}

#[derive(Deserialize)]
pub(super) struct TokenForm {
    #[serde(default)]
    name: String,
    revoke: Option<Millis>,
}

/// On a mirror: creates or revokes an API token with the admin scope.
pub(super) fn token(request: &PageRequest, Form(form): Form<TokenForm>) -> PageResult {
    if let Some(created) = form.revoke {
        request.node().tokens().revoke(created)?;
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
        .tokens()
        .create(&form.name, (Scope::Write, scopes))?
        .token
        .unwrap_or_default();
    let status = request.node().hosts().status()?.mirror;
    let created = ("token-made", request.words.t("token-text"), token);
    render(
        request,
        status.ok_or_else(PageError::absent)?,
        Some(created),
        None,
    )
}

fn render(
    request: &PageRequest,
    mirror: MirrorStatus,
    created: Option<Created>,
    removal: Option<(Takedown, String)>,
) -> PageResult {
    let words = request.words;
    let daemon = request.node().daemon();
    let explain = Explain(words);
    let mut controls = Controls {
        words,
        path: path(request),
        now: daemon.now(),
        findings: Vec::from_iter(explain.mirror_full(&mirror)),
        mirror,
        groups: None,
        created,
        removal,
    };
    if crate::ON_DESKTOP && controls.path == "/" {
        controls.findings.extend(explain.services(&daemon.health()));
        let connectivity = Handle::current().block_on(daemon.connectivity());
        controls.findings.push(explain.reach(&connectivity));
        return html(&StatusPage {
            words,
            assets: assets::folder(),
            controls,
            public_port: daemon.public_port(),
            tokens: request.node().tokens().all()?,
        });
    }
    let snapshot = request.snapshot()?;
    let mut groups = snapshot.chats()?;
    groups.retain(|chat| {
        let mut members = chat.members.iter();
        chat.state == ChatState::Joined
            && members.any(|one| one.admin && one.account == request.own())
    });
    let mut communities = snapshot.communities()?;
    communities.retain(|one| one.state == MemberState::Moderator);
    let communities = communities.into_iter().map(|one| (one.id, one.name));
    controls.groups = Some(
        communities
            .chain(groups.into_iter().map(|one| (one.id, one.name)))
            .collect(),
    );
    let shell = request.shell(&request.view(&snapshot)?, "settings", words.t("operator"))?;
    html(&OperatorPage { shell, controls })
}
