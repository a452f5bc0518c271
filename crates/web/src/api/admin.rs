//! Routes for phone access, logins, the password and the service. All need the admin scope.

use axum::http::StatusCode;
use ourspace_node::{account::access::AccessError, api::Node, home::autostart::Autostart};
use schemars::JsonSchema;
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/phone",
        "Get the state of phone access, and the signed-in browsers.",
        Some("phone"),
        |asked| Answer::of(&node(asked)?.access().phone()?),
    ),
    taking(
        route(
            "PATCH",
            "/phone",
            "Turn phone access on or off.",
            Some("phone"),
            switch,
        ),
        "phone_switch",
    ),
    route(
        "POST",
        "/phone/pairings",
        "Create links that sign in one browser. Earlier ones stop working.",
        Some("pairing"),
        |asked| Answer::of(&node(asked)?.access().create_pairing()?).map(Answer::made),
    ),
    route(
        "DELETE",
        "/logins/{login}",
        "Sign out a browser.",
        None,
        revoke,
    ),
    taking(
        route(
            "PUT",
            "/password",
            "Change the account password.",
            None,
            change_password,
        ),
        "password_change",
    ),
    route(
        "GET",
        "/service",
        "Get whether the node starts at login.",
        Some("service"),
        service,
    ),
    route(
        "PUT",
        "/service",
        "Start the node at login, with the options that it runs with.",
        Some("service"),
        install,
    ),
    route(
        "DELETE",
        "/service",
        "Don't start the node at login.",
        None,
        uninstall,
    ),
    route("POST", "/stop", "Shut down the node.", None, stop),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Switch {
    /// Access from the local network.
    lan: Option<bool>,
    /// Access through a private onion address.
    tor: Option<bool>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PasswordChange {
    /// The current password.
    #[schemars(with = "String")]
    current: Zeroizing<String>,
    /// At least 8 characters, and no common password.
    #[schemars(with = "String")]
    new: Zeroizing<String>,
}

impl From<AccessError> for Problem {
    fn from(error: AccessError) -> Self {
        match error {
            AccessError::UnknownLogin => Self::absent(),
            AccessError::RateLimited(_) => Self::new(StatusCode::TOO_MANY_REQUESTS, error),
            AccessError::Store(_) | AccessError::File(_) => Self::failed(error),
            _ => Self::refused(error),
        }
    }
}

pub(super) fn node(call: &ApiCall) -> Result<&Node, Problem> {
    match call.access.admin {
        true => Ok(&call.app.node),
        false => Err(Problem::forbidden(
            "this API token cannot manage sign-ins, the password, recovery, mirrors, connected accounts or startup",
        )),
    }
}

fn autostart(call: &ApiCall) -> Result<&Autostart, Problem> {
    node(call)?
        .daemon()
        .autostart()
        .ok_or_else(|| Problem::refused("this node cannot run as a service"))
}

fn switch(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Switch { lan, tor } = call.object()?;
    Answer::of(&node.access().set_phone(lan, tor)?)
}

fn revoke(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .access()
        .revoke_login(call.path.get("login").ok_or_else(Problem::absent)?)?;
    Ok(Answer::done())
}

fn change_password(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let PasswordChange { current, new } = call.object()?;
    node.access()
        .change_password(&current, &new, call.session.browser.channel)?;
    Ok(Answer::done())
}

fn service(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&autostart(call)?.status(true))
}

fn install(call: &ApiCall) -> Result<Answer, Problem> {
    autostart(call)?.install().map_err(Problem::refused)?;
    service(call)
}

fn uninstall(call: &ApiCall) -> Result<Answer, Problem> {
    autostart(call)?.uninstall().map_err(Problem::refused)?;
    Ok(Answer::done())
}

fn stop(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.daemon().stop();
    Ok(Answer::done())
}
