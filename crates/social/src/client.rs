//! JSON requests, their errors, and the rule for private networks.

use std::collections::BTreeMap;

use ourspace_protocol::{
    feed::clean,
    foreign::{optional, string},
    seams::{
        api_client::{ApiClient, Request},
        is_public,
        social::{Call, History, Session, SocialError, Version},
    },
    time::Millis,
};
use serde_json::Value;
use url::{Host, Url, form_urlencoded};

pub(crate) type Result<T> = std::result::Result<T, SocialError>;

/// The most entries that are read from one list in a response.
pub(crate) const MAX_ENTRIES: usize = 200;
/// The most mutes that are applied.
pub(crate) const MAX_MUTED_WORDS: usize = 1_000;
pub(crate) const MAX_MUTED_IDS: usize = 5_000;

/// The servers that are used without an account.
#[derive(Clone, Debug)]
pub struct Config {
    /// Bluesky's AppView.
    pub appview: String,
    /// The directory of `did:plc` identities.
    pub plc: String,
    /// Nostr relays.
    pub relays: Vec<String>,
    /// Whether connections stay on this computer.
    pub local: bool,
    /// Whether connections go through Tor, which takes longer.
    pub tor_only: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            appview: "https://public.api.bsky.app".to_owned(),
            plc: "https://plc.directory".to_owned(),
            relays: [
                "wss://nos.lol",
                "wss://relay.primal.net",
                "wss://relay.nostr.net",
            ]
            .map(str::to_owned)
            .into(),
            local: false,
            tor_only: false,
        }
    }
}

/// Without the saved versions of a list, it is neither read nor replaced.
pub(crate) struct NoHistory;

impl History for NoHistory {
    fn versions(&self, _: &str, _: u32) -> Result<Vec<Version>> {
        Err(refused("the saved versions are not available"))
    }

    fn keep(&self, _: &str, _: &Version) -> Result<()> {
        Err(refused("versions cannot be saved"))
    }
}

/// The state of one call.
pub(crate) struct Client<'a> {
    pub(crate) http: &'a dyn ApiClient,
    pub(crate) config: &'a Config,
    pub(crate) session: &'a mut Session,
    pub(crate) now: Millis,
    trusted: &'a [String],
    pub(crate) is_cached: &'a (dyn Fn(&str) -> bool + Sync),
    pub(crate) is_quiet: bool,
    pub(crate) history: &'a dyn History,
    /// The relays that could not be reached, which this call does not try again, and why.
    pub(crate) dead_relays: BTreeMap<String, SocialError>,
}

impl<'a> Client<'a> {
    pub(crate) fn new(http: &'a dyn ApiClient, config: &'a Config, call: Call<'a>) -> Self {
        let Call {
            session,
            now,
            trusted,
            is_cached,
            ..
        } = call;
        Self {
            http,
            config,
            session,
            now,
            trusted,
            is_cached,
            is_quiet: true,
            history: &NoHistory,
            dead_relays: BTreeMap::new(),
        }
    }

    pub(crate) fn is_signed_in(&self) -> bool {
        !self.session.token.is_empty()
    }

    pub(crate) fn server(&self) -> &str {
        self.session.servers.first().map_or("", String::as_str)
    }

    pub(crate) fn state(&self, name: &str) -> &Value {
        self.session.state.get(name).unwrap_or(&Value::Null)
    }

    pub(crate) fn set_state(&mut self, name: &str, value: impl Into<Value>) {
        self.session.state.insert(name.to_owned(), value.into());
    }

    /// Sets or clears what the connection's status says about a topic.
    pub(crate) fn warn(&mut self, topic: &str, text: Option<String>) {
        self.session.warnings.remove(topic);
        self.session
            .warnings
            .extend(text.map(|text| (topic.to_owned(), text)));
    }

    /// Whether the user chose the server of a URL. In local mode, its other ports count too.
    pub(crate) fn trusts(&self, url: &str) -> bool {
        let Config {
            appview,
            plc,
            relays,
            local,
            ..
        } = self.config;
        let endpoint = |url: &str| {
            let url = Url::parse(url).ok()?;
            Some((
                url.host()?.to_owned(),
                url.port_or_known_default().filter(|_| !local),
            ))
        };
        let mut chosen = self
            .session
            .trusted
            .iter()
            .chain(self.trusted)
            .chain(relays)
            .chain([appview, plc]);
        endpoint(url)
            .is_some_and(|wanted| chosen.any(|one| endpoint(one).as_ref() == Some(&wanted)))
    }

    /// Validates a server that the user typed, and trusts it. `scheme` is `http` or `ws`.
    pub(crate) fn choose(&mut self, text: &str, scheme: &str) -> Result<String> {
        let url = server_url(text, scheme)?;
        if !self.session.trusted.contains(&url) {
            self.session.trusted.push(url.clone());
        }
        Ok(url)
    }

    pub(crate) async fn send(&self, request: Request) -> Result<Value> {
        Ok(self.send_for_link(request).await?.0)
    }

    /// The body and the `Link` header of a successful response.
    pub(crate) async fn send_for_link(&self, mut request: Request) -> Result<(Value, String)> {
        request.private = self.trusts(&request.url);
        let response = self
            .http
            .request(&request)
            .await
            .map_err(|error| SocialError::Unavailable(error.text, error.wait))?;
        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        let host = host(&request.url);
        let status = response.status;
        let later =
            |why: &str| SocialError::Unavailable(format!("{host} {why}"), response.retry_after);
        Err(match (status, string(&body["error"])) {
            (200..300, _) if body.is_null() && request.method == "GET" => {
                later("did not respond with JSON")
            }
            (200..300, _) => return Ok((body, response.link)),
            (401, _) | (400, "ExpiredToken" | "InvalidToken")
                if request.headers.iter().any(|(name, _)| *name != "accept") =>
            {
                SocialError::SignedOut
            }
            (404 | 410, _) | (400, "NotFound" | "RecordNotFound") => SocialError::NotFound,
            (429, _) => later("is limiting requests; waiting before the next one"),
            (408 | 409 | 500.., _) => later(&format!("is unavailable (status {status})")),
            _ => {
                let mut why = optional(&body["message"])
                    .or_else(|| optional(&body["error"]))
                    .unwrap_or_default();
                // A server may repeat the request in its error.
                for secret in [&self.session.token, string(self.state("refresh"))] {
                    why = if secret.is_empty() {
                        why
                    } else {
                        why.replace(secret, "…")
                    };
                }
                let why = clean::line(&why, 200).unwrap_or_else(|| format!("status {status}"));
                refused(format!("{host} refused the request: {why}"))
            }
        })
    }
}

pub(crate) fn refused(why: impl Into<String>) -> SocialError {
    SocialError::Refused(why.into())
}

/// A string that the response must have.
pub(crate) fn required(value: &Value) -> Result<String> {
    let text = optional(value).filter(|text| text.len() <= 4096);
    text.ok_or_else(|| {
        SocialError::Unavailable("the server's response is incomplete".to_owned(), None)
    })
}

pub(crate) fn get(url: &str, query: &[(&str, &str)]) -> Request {
    let given = query.iter().filter(|(_, value)| !value.is_empty());
    let query = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(given)
        .finish();
    let url = if query.is_empty() {
        url.to_owned()
    } else {
        format!("{url}?{query}")
    };
    Request {
        method: "GET",
        url,
        ..Request::default()
    }
}

pub(crate) fn with_body(method: &'static str, url: &str, mime: &str, body: Vec<u8>) -> Request {
    Request {
        method,
        headers: vec![("content-type", mime.to_owned())],
        body,
        ..get(url, &[])
    }
}

/// A request with a JSON object, without its null fields.
pub(crate) fn json(method: &'static str, url: &str, body: Value) -> Request {
    with_body(
        method,
        url,
        "application/json",
        without_nulls(body).to_string().into(),
    )
}

pub(crate) fn without_nulls(mut value: Value) -> Value {
    if let Some(fields) = value.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    value
}

pub(crate) fn bearer(mut request: Request, token: &str) -> Request {
    request
        .headers
        .push(("authorization", format!("Bearer {token}")));
    request
}

pub(crate) fn origin(url: &str) -> String {
    Url::parse(url)
        .map(|url| url.origin().ascii_serialization())
        .unwrap_or_default()
}

/// The host of a URL, with its port.
pub(crate) fn host(url: &str) -> String {
    origin(url)
        .rsplit('/')
        .next()
        .unwrap_or_default()
        .to_owned()
}

/// The URL of a server. It must use TLS, unless it is an onion service or on a private network.
pub(crate) fn server_url(text: &str, scheme: &str) -> Result<String> {
    let text = text.trim();
    let secure = format!("{scheme}s");
    let name = text.split([':', '/']).next().unwrap_or_default();
    let url = match text.contains("://") {
        true => Url::parse(text),
        false if name == "localhost" || name.ends_with(".onion") => {
            Url::parse(&format!("{scheme}://{text}"))
        }
        false => Url::parse(&format!("{secure}://{text}")),
    };
    let is_valid = |url: &Url| {
        let is_local = match url.host() {
            Some(Host::Domain(name)) => name == "localhost" || name.ends_with(".onion"),
            Some(Host::Ipv4(ip)) => !is_public(ip.into()),
            Some(Host::Ipv6(ip)) => !is_public(ip.into()),
            None => return false,
        };
        url.username().is_empty()
            && text.len() <= 256
            && (url.scheme() == secure || url.scheme() == scheme && is_local)
    };
    let url = url.ok().filter(is_valid).ok_or_else(|| {
        refused(format!(
            "that is not a valid server address; use one like {secure}://example.org"
        ))
    })?;
    Ok(url.as_str().trim_end_matches('/').to_owned())
}
