//! Third-party apps: their registration, OAuth 2 with PKCE (RFC 6749, 7636), and the switch of the
//! Mastodon API. None of this is in backups.

use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use ourspace_protocol::{feed::clean, hash::sha256, time::Millis};
use ourspace_store::StoreError;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use url::Url;

use crate::{HomeError, publishing::attach::random_seed};

pub(crate) const STATE: &str = "apps.oauth";
pub(crate) const SERVER: &str = "apps.server";
pub(crate) const LISTENER: &str = "apps.listener";
/// The redirect URI of an app into which the user pastes the code.
pub const OUT_OF_BAND: &str = "urn:ietf:wg:oauth:2.0:oob";
const MAX_NAME_CHARS: usize = 100;
/// The most bytes of an app's redirect URIs together, of its scopes, and of a request's state.
pub(crate) const MAX_FIELD: usize = 2_000;

/// A request about apps or tokens was refused.
#[derive(Debug, thiserror::Error)]
pub enum AppError {
    /// An error code of RFC 6749, and its description.
    #[error("{1}")]
    Refused(&'static str, &'static str),
    /// The rate limit was reached.
    #[error("too many requests; try again in a minute")]
    RateLimit,
    /// No such request is waiting.
    #[error("this sign-in is unknown or has expired; start again in the app")]
    Expired,
    #[error(transparent)]
    Home(#[from] HomeError),
}

impl From<StoreError> for AppError {
    fn from(error: StoreError) -> Self {
        Self::Home(error.into())
    }
}

pub(crate) fn invalid(why: &'static str) -> AppError {
    AppError::Refused("invalid_request", why)
}

/// The settings of the Mastodon API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ServerSettings {
    /// Whether it is switched on. `run --mastodon-port` starts it regardless.
    pub enabled: bool,
    /// The origin of an HTTPS proxy in front of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_url: Option<String>,
}

/// What the running node has made of the settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Listener {
    /// Its address on this computer, while it listens.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// Why it does not listen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// The state of the Mastodon API.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ServerView {
    /// Its settings.
    #[serde(flatten)]
    pub settings: ServerSettings,
    /// Its listener.
    #[serde(flatten)]
    pub listener: Listener,
}

/// The origin of a proxy's URL. The scheme may be left out.
pub fn external_origin(text: &str) -> Result<String, AppError> {
    let text = text.trim();
    let url = Url::parse(&if text.contains("://") {
        text.to_owned()
    } else {
        format!("https://{text}")
    })
    .ok();
    let origin = url.as_ref().map(|url| url.origin().ascii_serialization());
    origin
        .filter(|origin| {
            origin.starts_with("https://")
                && origin.len() < 300
                && url.is_some_and(|url| url.as_str() == format!("{origin}/"))
        })
        .ok_or(invalid(
            "the external URL must be HTTPS and have no path, such as https://social.example.org",
        ))
}

/// A registered app.
#[derive(Serialize, Deserialize)]
pub(crate) struct App {
    pub(crate) id: String,
    pub(crate) secret_hash: String,
    pub(crate) name: String,
    pub(crate) redirects: Vec<String>,
    pub(crate) scope: String,
    pub(crate) created: Millis,
    /// Whether the user has ever approved it. A flood of registrations evicts only the others.
    pub(crate) approved: bool,
}

/// The OAuth part of a token.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AppGrant {
    pub(crate) client: String,
    pub(crate) scope: String,
}

/// The parameters of a request to the authorization or token endpoint.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct OAuthParams {
    pub(crate) client_id: String,
    #[serde(skip_serializing)]
    pub(crate) client_secret: String,
    pub(crate) redirect_uri: String,
    pub(crate) scope: String,
    pub(crate) state: String,
    pub(crate) code_challenge: String,
    #[serde(skip_serializing)]
    pub(crate) code_challenge_method: String,
    #[serde(skip_serializing)]
    pub(crate) code: String,
    #[serde(skip_serializing)]
    pub(crate) code_verifier: String,
}

/// The user's answer to an app.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Consent {
    /// Whether the app may sign in.
    pub approve: bool,
    /// Whether it also gets friends and friends-only posts.
    pub friends: bool,
    /// Whether it also gets direct messages.
    pub messages: bool,
}

/// An app's request to sign in.
#[derive(Clone, Serialize, Deserialize)]
pub struct Authorization {
    /// The name that the app gives itself.
    pub name: String,
    /// What the user types on another device to approve it.
    pub user_code: String,
    /// The hash of the secret that the requesting browser has.
    pub(crate) ticket_hash: String,
    pub(crate) params: OAuthParams,
    pub(crate) created: Millis,
    pub(crate) consent: Option<Consent>,
    pub(crate) code_hash: String,
}

/// Where the browser goes once the user has answered.
pub enum Outcome {
    /// Back to the app.
    Redirect(String),
    /// To a page with the code to paste, or with none after a refusal.
    Code(Option<String>),
}

ourspace_store::redacted_debug!(OAuthParams, Authorization, Outcome);

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct State {
    pub(crate) apps: Vec<App>,
    pub(crate) requests: Vec<Authorization>,
}

impl Authorization {
    /// Whether the app asks to change anything.
    #[must_use]
    pub fn writes(&self) -> bool {
        self.params
            .scope
            .split(' ')
            .any(|one| one.starts_with("write") || one == "follow")
    }

    /// The site or the URL scheme that gets the access; `None` if the user pastes a code.
    #[must_use]
    pub fn destination(&self) -> Option<String> {
        let url = Url::parse(&self.params.redirect_uri)
            .ok()
            .filter(|url| url.as_str() != OUT_OF_BAND)?;
        Some(
            url[..url::Position::BeforeUsername].to_owned()
                + &url[url::Position::BeforeHost..url::Position::AfterPort],
        )
    }

    pub(crate) fn outcome(&self, ticket: &str) -> Option<Outcome> {
        let code = self.consent?.approve.then(|| code_of(ticket));
        let OAuthParams {
            redirect_uri,
            state,
            ..
        } = &self.params;
        if redirect_uri == OUT_OF_BAND {
            return Some(Outcome::Code(code));
        }
        let mut url = Url::parse(redirect_uri).ok()?;
        url.query_pairs_mut()
            .extend_pairs([code
                .as_deref()
                .map_or(("error", "access_denied"), |code| ("code", code))])
            .extend_pairs((!state.is_empty()).then_some(("state", state)));
        Some(Outcome::Redirect(url.into()))
    }
}

/// The authorization code is derived from the ticket, so that the store holds neither.
pub(crate) fn code_of(ticket: &str) -> String {
    HEXLOWER.encode(&sha256(format!("code {ticket}").as_bytes()))
}

pub(crate) fn digest(bytes: &[u8]) -> String {
    BASE64URL_NOPAD.encode(&sha256(bytes))
}

pub(crate) fn secret() -> Result<String, StoreError> {
    Ok(HEXLOWER.encode(&random_seed()?[..16]))
}

pub(crate) fn name(text: &str) -> Result<String, AppError> {
    clean::line(text, usize::MAX)
        .filter(|name| name.chars().count() <= MAX_NAME_CHARS)
        .ok_or(invalid("the name must have 1 to 100 characters"))
}

/// Scopes, separated by one space. The default is `read`.
pub(crate) fn scope(text: &str) -> Result<String, AppError> {
    let all: Vec<_> = text
        .split([' ', '+', ','])
        .filter(|one| !one.is_empty())
        .collect();
    let is_known = |one: &&str| {
        matches!(
            one.split(':').next(),
            Some("read" | "write" | "follow" | "push" | "profile" | "admin")
        )
    };
    match all.is_empty() {
        true => Ok("read".to_owned()),
        false if text.len() <= MAX_FIELD && all.iter().all(is_known) => Ok(all.join(" ")),
        false => Err(AppError::Refused(
            "invalid_scope",
            "unknown scope; use read, write, follow, push or profile",
        )),
    }
}

pub(crate) fn covers(granted: &str, wanted: &str) -> bool {
    let (action, area) = wanted.split_once(':').unwrap_or((wanted, ""));
    granted.split(' ').any(|one| {
        one == wanted
            || one == action
            || one == "follow" && matches!(area, "follows" | "blocks" | "mutes")
            || wanted == "read:profile" && matches!(one, "profile" | "read:accounts")
    })
}

pub(crate) fn is_redirect(text: &str) -> bool {
    Url::parse(text).is_ok_and(|url| {
        url.fragment().is_none()
            && !matches!(
                url.scheme(),
                "javascript" | "data" | "vbscript" | "file" | "blob"
            )
    })
}
