//! Routes that link a phone as a device. All need the admin scope.

use ourspace_platform::task::block_on;
use ourspace_protocol::account::Account;
use schemars::JsonSchema;
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    ApiCall, Route,
    admin::node,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "POST",
        "/phone-link",
        "Make a link that adds a phone as a device.",
        Some("device-link"),
        |call| Ok(Answer::of(&block_on(node(call)?.phone_link().create())?)?.made()),
    ),
    route(
        "POST",
        "/phone-link/check",
        "Ask the mirror which phone has used the link.",
        Some("device-link"),
        |call| Answer::of(&block_on(node(call)?.phone_link().sync())?),
    ),
    taking(
        route(
            "POST",
            "/phone-link/confirmation",
            "Authorize that phone, after comparing its verification words.",
            Some("device-link"),
            confirm,
        ),
        "phone_confirmation",
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Confirmation {
    /// The phone's device address.
    device: Account,
    /// The account password.
    #[schemars(with = "String")]
    password: Zeroizing<String>,
}

fn confirm(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Confirmation { device, password } = call.object()?;
    let key = node
        .access()
        .unlock(&password, call.session.browser.channel)?;
    Answer::of(&node.phone_link().confirm(device, &key)?)
}
