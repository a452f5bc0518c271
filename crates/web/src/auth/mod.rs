//! Authentication and CSRF protection for the web app.
//!
//! The loopback address is also reachable by other programs and users on this machine, and by any
//! page open in the browser. So every request must use one of this server's own host names, and a
//! state-changing request must come from one of its own pages. Everything except sign-in itself
//! also requires a cookie: a login of the browser's own, from a pairing code or the password, or on
//! loopback only, the one from the link that the program prints. Browsers send a host's cookies to all
//! of its ports, so on loopback they get theirs at a secret name, which no other local server knows.

mod headers;
mod hosts;
mod key;

use std::sync::Arc;

use axum::http::{
    HeaderName, Method,
    header::{COOKIE, HOST, ORIGIN, USER_AGENT},
    request::Parts,
};

use ourspace_node::{
    account::access::{self, Browser, Channel, LOGIN_LIFETIME},
    api::Node,
};

pub use headers::{allow_any_origin, safe};
pub(crate) use headers::{allow_connection, allow_form_redirect};
pub use hosts::Hosts;
pub use key::Key;

const SEC_FETCH_DEST: HeaderName = HeaderName::from_static("sec-fetch-dest");
const SEC_FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// Where a Mastodon server sends the browser back to. It arrives without its cookie.
pub(crate) const OAUTH_RETURN: &str = "/oauth-return";

/// The most cookies with our name that are checked.
const MAX_COOKIES: usize = 4;

/// Why a request was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// The host name is not allowed.
    Misdirected,
    /// A cross-origin read or write.
    Foreign,
    /// No valid credentials.
    Locked,
}

/// Authenticates requests to the app by host, origin and session cookie.
#[derive(Clone, Debug)]
pub(crate) struct Auth {
    hosts: Hosts,
    pub(crate) key: Key,
    /// The node that holds the logins; `None` before there is an account.
    pub(crate) node: Option<Arc<Node>>,
}

/// The credentials of a request, which a long-lived stream checks again and again.
#[derive(Clone)]
pub(crate) struct Session {
    auth: Auth,
    pub(crate) browser: Browser,
    cookies: Vec<String>,
}

impl Session {
    pub(crate) fn is_valid(&self) -> bool {
        let is_local = self.browser.channel == Channel::Loopback;
        is_local
            && self
                .cookies
                .iter()
                .any(|value| self.auth.key.is_cookie(value))
            || self.login().is_some()
    }

    /// The ID of the browser's own login.
    pub(crate) fn login(&self) -> Option<String> {
        let node = self.auth.node.as_ref()?;
        self.cookies.iter().find_map(|secret| {
            access::login_of(node.home().path(), secret, &self.browser, node.now())
        })
    }

    /// The session of a browser that would have this cookie.
    pub(crate) fn with_secret(&self, secret: &str) -> Self {
        Self {
            cookies: vec![secret.to_owned()],
            ..self.clone()
        }
    }

    /// The `Set-Cookie` value that stores a secret in this browser.
    pub(crate) fn cookie(&self, secret: &str) -> String {
        self.auth.cookie(secret)
    }
}

impl Auth {
    pub(crate) fn new(hosts: Hosts, key: Key) -> Self {
        Self {
            hosts,
            key,
            node: None,
        }
    }

    /// The host names of the listener that a request arrived at.
    fn hosts<'a>(&'a self, request: &'a Parts) -> &'a Hosts {
        request.extensions.get().unwrap_or(&self.hosts)
    }

    /// Checks a request's host, origin and session. An `open` route needs no session.
    pub(crate) fn check(&self, request: &Parts, open: bool) -> Result<(), Refusal> {
        self.called_rightly(request)?;
        // Browsers send `Origin` on cross-origin reads by scripts, such as of an event stream.
        let only_looks = matches!(request.method, Method::GET | Method::HEAD)
            && !request.headers.contains_key(ORIGIN);
        if !only_looks && !self.is_own(request) {
            return Err(Refusal::Foreign);
        }
        match open || self.session(request).is_valid() {
            true => Ok(()),
            false => Err(Refusal::Locked),
        }
    }

    /// Like `check`, for the API: a non-browser client is rejected as unauthenticated, not as
    /// cross-origin.
    pub(crate) fn check_program(&self, request: &Parts) -> Result<(), Refusal> {
        let is_browser = [&SEC_FETCH_SITE, &ORIGIN]
            .iter()
            .any(|name| request.headers.contains_key(*name));
        match self.check(request, false) {
            Err(Refusal::Foreign) if !is_browser => Err(Refusal::Locked),
            checked => checked,
        }
    }

    /// Whether a request is same-origin. Every browser sends `Sec-Fetch-Site` or `Origin`; a client
    /// that sends neither is not a browser and may not submit forms.
    fn is_own(&self, request: &Parts) -> bool {
        let text = |name: &HeaderName| {
            let value = request.headers.get(name);
            value.map(|value| value.to_str().unwrap_or("?"))
        };
        let site = text(&SEC_FETCH_SITE).map(|site| site == "same-origin");
        let origin = text(&ORIGIN).map(|origin| self.hosts(request).is_origin(origin));
        match (site, origin) {
            (Some(site), Some(origin)) => site && origin,
            (Some(one), None) | (None, Some(one)) => one,
            (None, None) => false,
        }
    }

    pub(crate) fn session(&self, request: &Parts) -> Session {
        let auth = Self {
            hosts: self.hosts(request).clone(),
            ..self.clone()
        };
        let cookies = request.headers.get_all(COOKIE).iter();
        let cookies = cookies.filter_map(|value| value.to_str().ok());
        let pairs = cookies
            .flat_map(|value| value.split(';'))
            .filter_map(|pair| pair.trim().split_once('='));
        let wanted = auth.cookie_name();
        let own = pairs.filter(|(name, _)| *name == wanted).take(MAX_COOKIES);
        let user_agent = request
            .headers
            .get(USER_AGENT)
            .and_then(|value| value.to_str().ok());
        Session {
            cookies: own.map(|(_, value)| value.to_owned()).collect(),
            browser: Browser {
                channel: auth.hosts.channel,
                origin: auth.origin(),
                user_agent: user_agent.unwrap_or_default().to_owned(),
            },
            auth,
        }
    }

    /// The origin that logins are valid for: on loopback, that of the secret name.
    fn origin(&self) -> String {
        match self.hosts.channel == Channel::Loopback && crate::ON_DESKTOP {
            true => format!("http://{}", self.private_authority()),
            false => self.hosts.origin(),
        }
    }

    fn private_authority(&self) -> String {
        match self.hosts.port() {
            hosts::HTTP => self.key.host_name(),
            port => format!("{}:{port}", self.key.host_name()),
        }
    }

    /// Whether a browser has sent a request to a loopback name that other servers share, or can guess.
    pub(crate) fn is_at_shared_name(&self, request: &Parts) -> bool {
        crate::ON_DESKTOP
            && self.hosts(request).channel == Channel::Loopback
            && request.headers.contains_key(SEC_FETCH_DEST)
            && (request.headers.get(HOST)).is_none_or(|host| *host != *self.private_authority())
    }

    /// Browsers send cookies to all ports of a host, so the name includes the port.
    fn cookie_name(&self) -> String {
        format!("ourspace-{}", self.hosts.port())
    }

    fn cookie(&self, secret: &str) -> String {
        let name = self.cookie_name();
        let seconds = LOGIN_LIFETIME / 1000;
        let secure = if self.hosts.channel == Channel::Lan {
            "; Secure"
        } else {
            ""
        };
        format!("{name}={secret}; Path=/; Max-Age={seconds}; HttpOnly; SameSite=Strict{secure}")
    }

    /// Checks the request's host against the allowlist.
    pub(crate) fn called_rightly(&self, request: &Parts) -> Result<(), Refusal> {
        match self.hosts(request).allow(request) {
            true => Ok(()),
            false => Err(Refusal::Misdirected),
        }
    }

    /// Exchanges a sign-in code for the secret of a cookie.
    pub(crate) fn enter(&self, code: &str) -> Option<String> {
        self.key.is_code(code).then(|| self.key.cookie())
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use axum::http::Request;

    use super::*;

    fn auth() -> Auth {
        let address = SocketAddr::from(([127, 0, 0, 1], 7878));
        Auth::new(Hosts::loopback(address), Key::new([7; 32]))
    }

    fn check(method: &str, headers: &[(&str, &str)], open: bool) -> Result<(), Refusal> {
        let request = Request::builder().method(method).uri("/");
        let request = headers
            .iter()
            .fold(request, |all, (name, value)| all.header(*name, *value));
        auth().check(&request.body(()).unwrap().into_parts().0, open)
    }

    const HOST: (&str, &str) = ("host", "127.0.0.1:7878");

    #[test]
    fn writes_require_a_same_origin_request() {
        let refused = Err(Refusal::Foreign);
        let own = ("sec-fetch-site", "same-origin");
        for (headers, expected) in [
            (vec![], refused),
            (vec![own], Ok(())),
            (vec![("origin", "http://127.0.0.1:7878")], Ok(())),
            (vec![("origin", "http://localhost:7878")], Ok(())),
            (vec![("origin", "http://127.0.0.1:7879")], refused),
            (vec![("origin", "https://127.0.0.1:7878")], refused),
            (vec![("origin", "null")], refused),
            (vec![("origin", "http://a.example"), own], refused),
            (vec![("sec-fetch-site", "same-site")], refused),
            (vec![("sec-fetch-site", "cross-site")], refused),
            (vec![("sec-fetch-site", "none")], refused),
        ] {
            let headers = [&[HOST][..], &headers].concat();
            assert_eq!(check("POST", &headers, true), expected, "{headers:?}");
        }
    }

    #[test]
    fn only_the_correct_key_authenticates() {
        let cookie = auth().cookie(&auth().enter(&Key::new([7; 32]).code()).unwrap());
        let pair = cookie.split(';').next().unwrap();
        let among = format!("other=1; {pair}");
        let wrong = pair.replace("7878", "7879");
        assert_eq!(check("GET", &[HOST, ("cookie", pair)], false), Ok(()));
        assert_eq!(check("GET", &[HOST, ("cookie", &among)], false), Ok(()));
        assert_eq!(check("GET", &[HOST], true), Ok(()));
        for cookie in ["", "ourspace-7878=", "ourspace-7878=00", &wrong] {
            let headers = [HOST, ("cookie", cookie)];
            assert_eq!(check("GET", &headers, false), Err(Refusal::Locked));
        }
        let host = ("host", "a.example");
        let headers = [host, ("cookie", pair)];
        assert_eq!(check("GET", &headers, false), Err(Refusal::Misdirected));
        assert_eq!(auth().enter(&Key::new([8; 32]).code()), None);
        assert!(cookie.contains("HttpOnly") && cookie.contains("SameSite=Strict"));
    }
}
