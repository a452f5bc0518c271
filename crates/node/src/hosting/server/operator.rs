//! The user who operates a mirror from their own app, and the link that makes them that.

use ourspace_e2ee::link_keys::{self, ShortLink, ShortSecret};
use ourspace_protocol::{
    account::Account,
    host::{Blob, PairingCode, invitation::Offer},
    time::{Millis, rfc3339},
};
use ourspace_store::Writer;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    links::HostedLink,
    user::{USERS, User, key},
};
use crate::hosting::{FrontPageChange, HostError, JoinAnswer, NodeAddresses, server};

/// What the long form of the operator's link starts with. A `~` and a pairing code follow.
pub(crate) const PREFIX: &str = "ourspace-operator:";
const LINK_LIFETIME: Millis = 24 * 3_600_000;

/// A link that makes one account the operator of a mirror.
#[derive(Clone, Serialize, JsonSchema)]
pub struct OperatorLink {
    /// The link. Anyone who has it can take over the mirror.
    pub url: String,
    /// When it expires (RFC 3339).
    pub expires: String,
}

ourspace_store::redacted_debug!(OperatorLink);

/// What an operator can do. A user is named by their address or `@handle`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OperatorCommand {
    /// Sets a user's quota, in bytes.
    Quota(String, u64),
    /// Removes a user.
    Remove(String),
    /// Sets how many guests each user may invite.
    Allowance(u8),
    /// Sets the limit of all media, in bytes.
    Total(u64),
    /// Deletes and blocks the file at a URL, or the files of the post there.
    RemoveFile(String),
    /// Deletes one report, or all.
    Dismiss(Option<u32>),
    /// Changes the front page.
    FrontPage(FrontPageChange),
    /// Answers one request to join, or all.
    Answer(Option<String>, JoinAnswer),
}

/// The JSON of an operator's call.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum OperatorCall {
    Run(OperatorCommand),
    /// Creates a pairing code with a quota.
    Pair(Option<u64>),
    /// Describes what `RemoveFile` would delete.
    Takedown(String),
    /// Returns the status without this many users, reports and requests, and whether more follow.
    Status([usize; 3]),
}

/// Creates the link, in place of an earlier one. `own` is the mirror's account, and `origin` that of its web server.
pub(crate) fn create_link(
    writer: &Writer<'_>,
    own: Account,
    node: NodeAddresses,
    origin: Option<String>,
    now: Millis,
) -> Result<OperatorLink, HostError> {
    let users = writer.settings_under::<User>(USERS)?;
    if let Some(operator) = users.iter().find(|user| user.is_operator) {
        return Err(HostError::HasOperator(operator.account));
    }
    let secret = ShortSecret(server::random()?);
    let code = PairingCode::new(secret.guest_secret(), node.peer, node.addresses);
    let long = format!("{PREFIX}~{code}");
    let sealed = link_keys::seal(&secret.key(), &[], long.as_bytes());
    let offer = Offer {
        id: secret.id(),
        token: server::random()?,
        sealed: Blob(sealed.map_err(|error| HostError::Other(error.to_string()))?),
        uses: 1,
        expires: now + LINK_LIFETIME,
        // Only pairing claims it. A call that enters it spends nothing.
        approve: true,
    };
    let expires = rfc3339(offer.expires);
    writer.private().remove_hosted_links(own)?;
    HostedLink::new(own, offer).save(writer.private())?;
    Ok(OperatorLink {
        url: origin.map_or(long, |origin| ShortLink { origin, secret }.encode()),
        expires,
    })
}

/// Makes the operator an ordinary user.
pub(crate) fn demote(writer: &Writer<'_>) -> Result<(), HostError> {
    for mut user in writer.settings_under::<User>(USERS)? {
        if std::mem::take(&mut user.is_operator) {
            writer.put_setting(&key(user.account), &user)?;
        }
    }
    Ok(())
}
