//! Access to the web app: phone access, pairing codes and browser logins.
//!
//! The state is a file beside the database, so that it is in no backup: restoring one must not
//! bring back a revoked login or open a port.
//!
//! Any process changes that file, `access/state.json`, under a file lock. `daemon::http::phone`
//! follows its switches. See decision 0047.

pub(crate) mod rate_limit;
pub(crate) mod state;
mod user_agent;

use std::{fmt, io};

use ourspace_protocol::{seams::TorStatus, time::Millis};
use ourspace_store::StoreError;
use ourspace_wallet::{KeystoreError, strength::MIN_CHARS};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use state::{Switches, folder, login_of, save, sign_out_all, switches};

/// How long a pairing code is valid.
pub const PAIRING_LIFETIME: Millis = 10 * 60 * 1000;
/// How long a login lasts.
pub const LOGIN_LIFETIME: Millis = 365 * 24 * 60 * 60 * 1000;

/// How a browser reaches the app.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Channel {
    /// From this computer.
    Loopback,
    /// Over HTTPS, from the local network.
    Lan,
    /// Through the private onion service.
    Tor,
}

/// Signing in, or a change to who may, has failed.
#[derive(Debug, thiserror::Error)]
pub enum AccessError {
    /// The pairing code is not valid.
    #[error("this pairing code has expired or was already used; create a new one")]
    InvalidCode,
    /// There is nothing to pair with.
    #[error("phone access is off: turn it on with `ourspace phone on`")]
    Off,
    /// The node does not run.
    #[error("the node is not running: start it with `ourspace open` or `ourspace run`")]
    NotRunning,
    /// A listener could not start.
    #[error("{0}")]
    Listener(String),
    /// A password that is too weak was sent from the network.
    #[error("this password is wrong, or too easy to guess for signing in from another device")]
    WeakSignIn,
    /// The computer has no private address.
    #[error("this computer is not on a local network: connect it to the same Wi-Fi as your phone")]
    NoNetwork,
    /// A Tor-only home does not listen on the local network.
    #[error("this data directory is Tor-only, so a phone can connect only through Tor (`--tor`)")]
    TorOnly,
    /// No login has this ID.
    #[error("no browser has this login ID; `ourspace phone` lists them")]
    UnknownLogin,
    /// The account key is in a wallet or on another device.
    #[error("this device has no password, because the account key is not stored on it")]
    NoPassword,
    /// The next password may be tried in this many seconds.
    #[error("too many wrong passwords: try again in {0} seconds")]
    RateLimited(u64),
    /// The new password is too weak.
    #[error(
        "this password is too easy to guess: use at least {MIN_CHARS} characters, and no common password"
    )]
    WeakPassword,
    /// A wrong password, or a damaged keystore.
    #[error(transparent)]
    Keystore(#[from] KeystoreError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The state cannot be read or written.
    #[error("could not read or save access/state.json in the data directory: {0}")]
    File(#[from] io::Error),
}

/// The browser that a request comes from.
#[derive(Clone, Debug)]
pub struct Browser {
    /// How it reaches the app.
    pub channel: Channel,
    /// The app's origin there. A login is valid for this origin only.
    pub origin: String,
    /// Its `User-Agent` header.
    pub user_agent: String,
}

/// An address at which a phone reaches the app.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Endpoint {
    /// The network that it is on.
    pub channel: Channel,
    /// The link. It is a secret.
    pub url: String,
    /// The SHA-256 fingerprint of the TLS certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
}

impl fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Endpoint({:?})", self.channel)
    }
}

/// What a running node listens on for phones.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Listeners {
    /// The addresses, the most likely one first.
    pub endpoints: Vec<Endpoint>,
    /// The private onion service: `state`, `progress`, `problem` and `detail`, as in tor.json.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tor_status: Option<TorStatus>,
    /// Why a listener could not start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// `spec/schemas/phone.json`.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct PhoneView {
    /// Whether access from the local network is on.
    pub lan: bool,
    /// Whether access through Tor is on.
    pub tor: bool,
    /// Whether the node runs.
    pub running: bool,
    /// Empty if it does not.
    #[serde(flatten)]
    pub listeners: Listeners,
    /// The signed-in browsers, newest first.
    pub logins: Vec<LoginView>,
}

impl PhoneView {
    /// Whether access from the local network is on, but the computer is on none.
    #[must_use]
    pub fn lacks_network(&self) -> bool {
        let mut endpoints = self.listeners.endpoints.iter();
        self.lan && self.running && !endpoints.any(|one| one.channel == Channel::Lan)
    }
}

/// A signed-in browser.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct LoginView {
    /// Names it for revocation.
    pub id: String,
    /// The browser and its system, such as `Safari (iPhone)`.
    pub name: String,
    /// How it reaches the app.
    pub channel: Channel,
    /// Whether it used the password, and not a pairing code.
    pub by_password: bool,
    /// When it signed in (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub created: String,
    /// Whether the computer no longer has the address at which it signed in.
    pub address_changed: bool,
}

/// `spec/schemas/pairing.json`: links of which one can be used, once, to sign in a browser.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Pairing {
    /// One for each endpoint.
    pub links: Vec<Endpoint>,
    /// When they expire (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub expires: String,
}
