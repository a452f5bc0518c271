//! Calls to a mirror that are not part of a user's periodic request (spec 15.15).

use serde::{Deserialize, Serialize};

use super::{
    Blob, Peers, Refusal,
    community::CommunityId,
    decode_from_device, encode,
    invitation::{Denial, Log, Offer, Sync, Version},
};
use crate::{
    account::Account,
    grant::{Grant, SignedGrant},
    signature::Signature,
};

const ANONYMOUS: &[u8] = b"ourspace/call/1 anonymous\n";
const SIGNED: &[u8] = b"ourspace/call/1 signed\n";

/// A call that names no account.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AnonymousCall {
    /// Reads and extends the state of an invitation link.
    Sync(Sync),
    /// Asks for the users who are listed.
    Directory {},
    /// Asks for the user with a handle.
    Handle(String),
}

/// A call that a device signs.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SignedCall {
    /// Has the mirror keep an invitation link of a user.
    Offer(Offer),
    /// Takes one use of a link, or asks for approval. `note` is the caller's encrypted name.
    Enter { secret: [u8; 16], note: Blob },
    /// Sets whether the user is in the directory.
    List(bool),
    /// Sets the communities that the mirror keeps for the device.
    Keep(Vec<CommunityId>),
    /// Asks for credentials of the mirror's TURN server.
    Turn {},
    /// A command of the operator. Its JSON belongs to the implementation.
    Operate(serde_json::Value),
}

/// A user in a mirror's directory. Nothing proves the name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ListedUser {
    /// Their account.
    pub account: Account,
    /// The name in their profile; may be empty.
    pub display_name: String,
    /// Their handle on the mirror.
    pub handle: Option<String>,
}

/// A TURN server with credentials, in the form of the `RTCIceServer` of browsers.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IceServer {
    pub urls: Vec<String>,
    pub username: String,
    pub credential: String,
}

impl IceServer {
    /// Whether it has 1 to 4 URLs, all for TURN, and no text of more than 300 bytes.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let mut texts = self.urls.iter().chain([&self.username, &self.credential]);
        (1..=4).contains(&self.urls.len())
            && texts.all(|text| text.len() <= 300)
            && self
                .urls
                .iter()
                .all(|url| url.starts_with("turn:") || url.starts_with("turns:"))
    }
}

/// A mirror's answer to a call.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reply {
    Done {},
    /// The call had no effect.
    Failed(Refusal),
    /// The link admits nobody, or not the caller.
    Denied(Denial),
    /// The mirror keeps the link. `origin` is that of its HTTPS server.
    Offered {
        origin: Option<String>,
    },
    /// The caller has a use of the link.
    Admitted,
    /// The caller has to wait for approval.
    Pending(Version),
    Log(Log),
    Users(Vec<ListedUser>),
    /// `None` if the mirror has no TURN server.
    Turn(Option<IceServer>),
    /// The result of [`SignedCall::Operate`].
    Operated(serde_json::Value),
}

macro_rules! opaque_debug {
    ($($name:ident),*) => {$(
        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(concat!(stringify!($name), "(..)"))
            }
        }
    )*};
}

opaque_debug!(AnonymousCall, SignedCall, Reply, IceServer, Offer, Sync);

fn context((device, mirror): Peers<'_>) -> String {
    format!("ourspace/call/1\n{device}\n{mirror}\n")
}

impl AnonymousCall {
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        [ANONYMOUS, &serde_json::to_vec(self).unwrap_or_default()].concat()
    }

    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes.strip_prefix(ANONYMOUS)?).ok()
    }
}

impl SignedCall {
    /// Encodes the call for the peer IDs of the device and the mirror. No other pair can use it.
    pub fn sign(
        &self,
        grant: &SignedGrant,
        peers: Peers<'_>,
        sign: impl FnOnce(&[u8; 32]) -> Signature,
    ) -> Vec<u8> {
        let signed = encode(&context(peers), &grant.to_bytes(), self, sign);
        [SIGNED, &signed].concat()
    }

    /// Verifies a call and its grant. The caller checks whether the grant has expired or is revoked.
    #[must_use]
    pub fn verify(bytes: &[u8], peers: Peers<'_>) -> Option<(Self, Grant)> {
        decode_from_device(&context(peers), bytes.strip_prefix(SIGNED)?)
    }

    /// Whether some bytes are meant as such a call, and not as a request.
    #[must_use]
    pub fn is_meant(bytes: &[u8]) -> bool {
        bytes.starts_with(SIGNED)
    }
}
