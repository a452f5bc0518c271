//! Routes for encryption at rest.

use ourspace_node::account::encryption::EncryptionError;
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
        "GET",
        "/encryption",
        "Get whether the data directory is encrypted.",
        Some("encryption"),
        state,
    ),
    taking(
        route(
            "PUT",
            "/encryption",
            "Encrypt or decrypt the data directory. The node restarts for that.",
            Some("encryption"),
            switch,
        ),
        "encryption_switch",
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Switch {
    /// Whether it is to be encrypted.
    on: bool,
    /// The account password. A device without the account key chooses its own when it turns encryption on.
    #[schemars(with = "String")]
    password: Zeroizing<String>,
}

fn state(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.encryption().map_err(Problem::failed)?)
}

fn switch(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let Switch { on, password } = call.object()?;
    match node.set_encryption(on, &password, call.session.browser.channel) {
        Ok(state) => Answer::of(&state),
        Err(EncryptionError::Access(error)) => Err(error.into()),
        Err(error) => Err(Problem::refused(error)),
    }
}
