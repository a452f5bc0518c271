//! Routes for domain and ENS names. Names are claimed with `PATCH /profile`.

use ourspace_node::api::ClaimError;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    route,
};

pub(super) const ROUTES: &[Route] = &[route(
    "GET",
    "/names/{domain}",
    "Look up a domain or ENS name now, and report each step. `verified` means that the account's \
     profile claims it too.",
    Some("name"),
    check,
)];

fn check(call: &ApiCall) -> Result<Answer, Problem> {
    let name = call.path.get("domain").map_or("", String::as_str).parse();
    match call
        .app
        .node
        .names()
        .check_name(&name.map_err(Problem::unreadable)?, None)
    {
        Ok(check) => Answer::of(&check),
        Err(ClaimError::Lookup(error)) => Err(error.into()),
        Err(error) => Err(Problem::refused(error)),
    }
}
