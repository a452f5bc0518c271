//! Routes for what waits to be sent, and for the account's problems.

use ourspace_node::api::{HeldError, HeldItems};

use super::{
    ApiCall, Route,
    admin::node,
    answer::{Answer, Problem},
    messages::needs_messages,
    route,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/held",
        "List what waits to be sent: after a restore, or until this device has heard from a source. These routes need the admin and messages scopes.",
        Some("held"),
        list,
    ),
    route(
        "PUT",
        "/held/{held_id}",
        "Send a held item. A payment can be sent only from the app or the command line.",
        Some("held"),
        send,
    ),
    route(
        "DELETE",
        "/held/{held_id}",
        "Discard a held item.",
        Some("held"),
        discard,
    ),
    route(
        "POST",
        "/held-resume",
        "Stop waiting for posts that are newer than this copy of the data directory.",
        Some("held"),
        resume,
    ),
    route(
        "GET",
        "/problems",
        "List the account's problems, which the app shows as banners. This needs the admin scope.",
        Some("problems"),
        problems,
    ),
];

impl From<HeldError> for Problem {
    fn from(error: HeldError) -> Self {
        match error {
            HeldError::NotFound => Self::absent(),
            error => Self::failed(error),
        }
    }
}

fn held(call: &ApiCall) -> Result<HeldItems<'_>, Problem> {
    needs_messages(call.access)?;
    Ok(node(call)?.held())
}

fn id(call: &ApiCall) -> &str {
    call.path.get("held_id").map_or("", String::as_str)
}

fn list(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&held(call)?.list()?)
}

fn problems(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.account_problems().map_err(Problem::failed)?)
}

fn send(call: &ApiCall) -> Result<Answer, Problem> {
    let items = held(call)?.list()?.items;
    if items
        .iter()
        .any(|one| one.id == id(call) && one.kind == "payment")
    {
        return Err(Problem::forbidden("an API token cannot send money"));
    }
    held(call)?.send(Some(id(call)))?;
    list(call)
}

fn discard(call: &ApiCall) -> Result<Answer, Problem> {
    held(call)?.discard(Some(id(call)))?;
    list(call)
}

fn resume(call: &ApiCall) -> Result<Answer, Problem> {
    held(call)?.resume()?;
    list(call)
}
