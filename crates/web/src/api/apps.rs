//! Routes for tokens, apps and the Mastodon API. All need the admin scope.

use ourspace_node::{
    account::apps::AppError,
    api::{Scope, Scopes, Token},
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    admin::node,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/tokens",
        "List API tokens and authorized apps.",
        Some("tokens"),
        |call| {
            Answer::of(&Vec::from_iter(
                node(call)?.tokens().all()?.iter().map(Token::view),
            ))
        },
    ),
    taking(
        route(
            "POST",
            "/tokens",
            "Create an API token.",
            Some("token"),
            create,
        ),
        "new_token",
    ),
    route(
        "DELETE",
        "/tokens/{token_id}",
        "Revoke a token or an app.",
        None,
        revoke,
    ),
    route(
        "GET",
        "/apps",
        "Get the state of the Mastodon API.",
        Some("apps"),
        |call| Answer::of(&node(call)?.apps().mastodon_api()?),
    ),
    taking(
        route(
            "PATCH",
            "/apps",
            "Switch the Mastodon API, or set its external URL.",
            Some("apps"),
            switch,
        ),
        "apps_change",
    ),
    taking(
        route(
            "PUT",
            "/apps/requests/{user_code}",
            "Answer an app that waits to sign in on another device.",
            None,
            answer,
        ),
        "consent",
    ),
];

impl From<AppError> for Problem {
    fn from(error: AppError) -> Self {
        match error {
            AppError::Expired => Self::absent(),
            AppError::Home(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(extend("required" = ["name"]))]
pub(super) struct NewToken {
    /// 1 to 100 characters.
    name: String,
    /// Whether it can publish and change.
    write: bool,
    /// Whether it covers friends and friends-only posts.
    friends: bool,
    /// Whether it covers messages and contacts.
    messages: bool,
    /// Whether it covers the address book.
    address_book: bool,
    /// Whether it can manage sign-ins, tokens, recovery and the node.
    admin: bool,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct AppsChange {
    /// The switch.
    enabled: Option<bool>,
    /// An HTTPS origin; empty for none.
    external_url: Option<String>,
}

fn create(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let NewToken {
        name,
        write,
        friends,
        messages,
        address_book,
        admin,
    } = call.sent()?;
    Ok(Answer::of(&node.tokens().create(
        &name,
        (
            if write { Scope::Write } else { Scope::Read },
            Scopes {
                friends,
                messages,
                address_book,
                admin,
            },
        ),
    )?)?
    .made())
}

fn revoke(call: &ApiCall) -> Result<Answer, Problem> {
    let token = node(call)?
        .tokens()
        .all()?
        .into_iter()
        .find(|one| call.path.get("token_id") == Some(&one.view().id));
    node(call)?
        .tokens()
        .revoke(token.ok_or_else(Problem::absent)?.made)?;
    Ok(Answer::done())
}

fn switch(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let AppsChange {
        enabled,
        external_url,
    } = call.sent()?;
    node.apps()
        .set_mastodon_api(enabled, external_url.as_deref())?;
    Answer::of(&node.apps().settled_mastodon_api()?)
}

fn answer(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.apps().authorize(
        call.path.get("user_code").ok_or_else(Problem::absent)?,
        call.object()?,
    )?;
    Ok(Answer::done())
}
