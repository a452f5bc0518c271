//! Routes for a mirror's directory and front page. All but the search need the admin scope.

use ourspace_node::hosting::{FrontPageChange, JoinAnswer, OperatorCommand};
use ourspace_platform::task::block_on;
use ourspace_protocol::tox::Peer;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    admin::node,
    answer::{Answer, Problem},
    asking, route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    asking(
        route(
            "GET",
            "/people/directory",
            "List the users of your mirrors who have asked to be listed.",
            Some("people-directory"),
            search,
        ),
        &[("q", "A part of their name or handle.")],
    ),
    route(
        "PUT",
        "/hosts/{mirror}/listing",
        "Have a mirror list you on its front page, and find you by name.",
        Some("host"),
        |call| set_listed(call, true),
    ),
    route(
        "DELETE",
        "/hosts/{mirror}/listing",
        "Have a mirror no longer list you.",
        Some("host"),
        |call| set_listed(call, false),
    ),
    route(
        "GET",
        "/hosting",
        "On a mirror, or as its operator: get its users, reports and requests to join.",
        Some("host-users"),
        status,
    ),
    route(
        "POST",
        "/hosting/operator",
        "On a mirror without an operator: create the link that makes one.",
        Some("host-operator"),
        |call| Answer::of(&node(call)?.operator()?.create_link(false)?).map(Answer::made),
    ),
    taking(
        route(
            "PATCH",
            "/hosting/page",
            "On a mirror, or as its operator: change its front page.",
            Some("host-users"),
            |call| {
                run(
                    call,
                    OperatorCommand::FrontPage(call.object::<FrontPageChange>()?),
                )
            },
        ),
        "front_page",
    ),
    taking(
        route(
            "PUT",
            "/hosting/limit",
            "On a mirror, or as its operator: set the limit of all media.",
            Some("host-users"),
            |call| run(call, OperatorCommand::Total(call.object::<Limit>()?.total)),
        ),
        "host_limit",
    ),
    taking(
        route(
            "PUT",
            "/hosting/requests/{request}",
            "On a mirror, or as its operator: admit a visitor who has asked to join.",
            Some("host-users"),
            admit,
        ),
        "host_admission",
    ),
    route(
        "DELETE",
        "/hosting/requests/{request}",
        "On a mirror, or as its operator: decline a visitor's request.",
        Some("host-users"),
        |call| {
            run(
                call,
                OperatorCommand::Answer(Some(request(call)?), JoinAnswer::Declined),
            )
        },
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Limit {
    /// Bytes of all media.
    total: u64,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Admission {
    /// The group that the visitor is invited to. Without one, they are invited to be the operator's friend. On the
    /// mirror itself, they get a pairing code.
    group: Option<Peer>,
}

fn search(call: &ApiCall) -> Result<Answer, Problem> {
    let query = call.query.get("q").map_or("", String::as_str);
    Answer::of(&block_on(call.app.node.directory().search(query))?)
}

fn set_listed(call: &ApiCall, is_listed: bool) -> Result<Answer, Problem> {
    let node = node(call)?;
    let mirror = call.path.get("mirror").map(String::as_str);
    block_on(node.directory().set_listed(mirror, is_listed))?;
    Answer::of(&node.hosts().status()?)
}

fn status(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&block_on(node(call)?.operator()?.status())?)
}

fn run(call: &ApiCall, command: OperatorCommand) -> Result<Answer, Problem> {
    block_on(node(call)?.operator()?.run(command))?;
    status(call)
}

fn request(call: &ApiCall) -> Result<String, Problem> {
    call.path
        .get("request")
        .cloned()
        .ok_or_else(Problem::absent)
}

fn admit(call: &ApiCall) -> Result<Answer, Problem> {
    let operator = node(call)?.operator()?;
    let Admission { group } = call.sent()?;
    super::invitations::authorize(call, group).or_else(|problem| {
        match call.app.node.home().is_mirror_only() {
            Ok(true) => Ok(()),
            _ => Err(problem),
        }
    })?;
    block_on(operator.admit(&request(call)?, group))?;
    status(call)
}
