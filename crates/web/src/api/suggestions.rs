//! Routes for suggested accounts, previews and starter packs.

use axum::http::StatusCode;
use ourspace_node::{
    api::{LookError, PackError},
    people::starter_pack::StarterPack,
};
use ourspace_protocol::account::Account;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    asking, route, taking,
};
use crate::responses::PackFollowed;

const LIMIT: &[(&str, &str)] = &[("limit", "The maximum number of results in each group.")];

pub(super) const ROUTES: &[Route] = &[
    asking(
        route(
            "GET",
            "/people",
            "List mutual friends and popular accounts, each with its reasons.",
            Some("people"),
            people,
        ),
        LIMIT,
    ),
    route(
        "POST",
        "/accounts/{account}/preview",
        "Fetch an account's profile and newest posts without following it. Call it only when the user asks, because peers see the lookup.",
        Some("preview"),
        preview,
    ),
    asking(
        route(
            "GET",
            "/starter-packs",
            "List the newest starter packs in stored feeds.",
            Some("starter-packs"),
            packs,
        ),
        LIMIT,
    ),
    taking(
        route(
            "POST",
            "/starter-packs",
            "Publish a starter pack of accounts, or of your list with that title.",
            Some("starter-pack"),
            share,
        ),
        "new_starter_pack",
    ),
    route(
        "GET",
        "/starter-packs/{account}/{id}",
        "Get a starter pack. If its author is not followed, it is fetched like a preview.",
        Some("starter-pack"),
        |asked| Answer::of(&pack(asked)?),
    ),
    route(
        "POST",
        "/starter-packs/{account}/{id}/follow",
        "Follow everyone in a starter pack, except accounts that are blocked or muted.",
        Some("starter-pack-follow"),
        follow,
    ),
];

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPack {
    /// Its name.
    title: String,
    /// A few words about it, in Markdown.
    #[serde(default)]
    description: String,
    /// Its members; by default those of your list with that name, without quiet follows and web
    /// feeds.
    accounts: Option<Vec<Account>>,
}

impl From<PackError> for Problem {
    fn from(error: PackError) -> Self {
        match error {
            PackError::Read(error) => error.into(),
            PackError::NotAPack | PackError::Preview(_) => Self::new(StatusCode::NOT_FOUND, error),
            error => Self::refused(error),
        }
    }
}

fn people(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.app.node.suggested_accounts(call.limit()?)?)
}

fn preview(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(
        &call
            .app
            .node
            .preview(call.account()?)
            .map_err(|error| match error {
                LookError::Read(error) => error.into(),
                error => Problem::new(StatusCode::NOT_FOUND, error),
            })?,
    )
}

fn packs(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.snapshot()?.starter_packs(call.limit()?)?)
}

fn share(call: &ApiCall) -> Result<Answer, Problem> {
    let NewPack {
        title,
        description,
        accounts,
    } = call.object()?;
    Ok(Answer::of(
        &call
            .app
            .node
            .share_starter_pack(&title, &description, accounts.as_deref())?,
    )?
    .made())
}

fn pack(call: &ApiCall) -> Result<StarterPack, Problem> {
    let id = call
        .path
        .get("id")
        .and_then(|id| id.parse().ok())
        .ok_or_else(Problem::absent)?;
    Ok(call.app.node.starter_pack((call.account()?, id))?)
}

fn follow(call: &ApiCall) -> Result<Answer, Problem> {
    let members: Vec<Account> = pack(call)?
        .members
        .iter()
        .map(|member| member.account)
        .collect();
    Answer::of(&PackFollowed {
        followed: &call.app.node.follow_all(&members)?,
    })
}
