//! HTTP/1.1 client (RFC 9112) for untrusted hosts.
//!
//! Every response terminates, whatever the host does: header size, body size, decompressed size and
//! duration are all limited. The client backs off from a host that fails or asks it to. It follows
//! redirects itself and validates each hop like the first request.

mod api;
mod ask;
mod body;
mod connect;
mod cooldown;
mod head;
mod login;
mod origin;
mod pool;
mod proxy;

use std::{io, sync::Arc, time::Duration};

use hyper::{
    Request, Response,
    body::{Bytes, Incoming},
    header,
};
use jiff::Timestamp;
use ourspace_protocol::{onion::is_onion_host, seams::Net};
use tokio::time::{self, Instant};
use tokio_rustls::rustls::pki_types::CertificateDer;
use url::Url;

pub use self::{
    api::WebSocketDialer,
    ask::{Ask, Limits, Validators},
    body::Body,
    connect::certificates,
    head::Head,
    proxy::Proxies,
};
use self::{
    connect::{Connector, HttpRequest},
    origin::Origin,
    pool::{Lease, Outcome, Pool},
};
use crate::error::HttpError;

/// Redirects that are followed, as in browsers. Podcast episodes pass through long chains of trackers.
const REDIRECTS: usize = 20;
/// Maximum concurrent connections per host.
const CONNECTIONS: usize = 4;

/// Extra time for a response through Tor, which builds circuits first.
const TOR_TIMEOUT: Duration = Duration::from_secs(45);

const USER_AGENT: &str = concat!("OurSpace/", env!("CARGO_PKG_VERSION"));

/// An HTTP client. Cheap to clone; clones share a connection pool.
#[derive(Clone, Debug)]
pub struct Client {
    connector: Connector,
    pool: Arc<Pool>,
    /// Whether all connections go through Tor, and not only those to onion services.
    tor_only: bool,
}

/// A response whose headers have arrived.
#[derive(Debug)]
pub struct Answer {
    /// Status and headers.
    pub head: Head,
    /// The streaming body.
    pub body: Body,
}

/// The method, extra headers and body of a request that is not a plain GET.
#[derive(Clone, Copy)]
struct Payload<'a> {
    method: &'a str,
    headers: &'a [(&'static str, String)],
    body: &'a [u8],
    /// Whether it may be sent twice, and so on a connection that may have been closed.
    is_idempotent: bool,
}

impl Client {
    /// Creates a client that dials through `net` and trusts the public CAs plus those in `more`.
    ///
    /// # Errors
    /// If a certificate in `more` is unusable.
    pub fn new(net: Arc<dyn Net>, more: &[CertificateDer<'_>]) -> io::Result<Self> {
        Ok(Self {
            connector: Connector::new(net, more)?,
            pool: Pool::new(CONNECTIONS, true),
            tor_only: false,
        })
    }

    /// A client for requests that a user is waiting for: it tries a host again at once after a
    /// failure. It still obeys `Retry-After`.
    #[must_use]
    pub fn without_backoff(self) -> Self {
        let pool = Pool::new(CONNECTIONS, false);
        Self { pool, ..self }
    }

    /// Says whether all connections go through Tor, which takes longer to connect.
    #[must_use]
    pub fn through_tor(self, tor_only: bool) -> Self {
        Self { tor_only, ..self }
    }

    /// Connects through proxies.
    #[must_use]
    pub fn with_proxies(mut self, proxies: Option<Proxies>) -> Self {
        self.connector.proxies = proxies;
        self
    }

    /// Sends a GET request and follows redirects. Any other status is returned as a response.
    /// Credentials in the URL are sent only to its origin.
    ///
    /// # Errors
    /// [`HttpError`] if there is no response or a redirect is not allowed.
    pub async fn get(&self, ask: Ask<'_>) -> Result<Answer, HttpError> {
        let mut url = login::without_login(ask.url);
        url.set_fragment(None);
        let mut moved = None;
        let mut for_ever = true;
        for _ in 0..=REDIRECTS {
            // Private network access applies only to the host that the user named, not to hosts it
            // redirects to.
            let private = ask.private && url.host_str() == ask.url.host_str();
            let origin = Origin::of(&url, private)?;
            let (response, lease) = self.one(&ask, None, &url, &origin).await?;
            let status = response.status().as_u16();
            if let 301 | 302 | 303 | 307 | 308 = status {
                let to = response.headers().get(header::LOCATION);
                let next = origin::redirected(&url, to.map(|to| to.as_bytes()));
                url = next.map_err(|why| HttpError::Redirect {
                    host: origin.host,
                    why,
                })?;
                for_ever &= matches!(status, 301 | 308);
                moved = for_ever.then(|| login::with_login(ask.url, &url));
                continue;
            }
            let mut answer = self.answer(response, lease, url, &ask.limits)?;
            answer.head.moved = moved;
            return Ok(answer);
        }
        Err(HttpError::Redirect {
            host: url.host_str().unwrap_or_default().to_owned(),
            why: "too many redirects",
        })
    }

    /// Posts JSON, without following redirects. The request must be idempotent: it is repeated if
    /// a reused connection turns out to be closed.
    ///
    /// # Errors
    /// [`HttpError`] when there was no answer.
    pub async fn post_json(&self, ask: Ask<'_>, json: &[u8]) -> Result<Answer, HttpError> {
        self.post(ask, "application/json", json).await
    }

    /// Like [`post_json`](Self::post_json), for a body of any media type.
    ///
    /// # Errors
    /// [`HttpError`] when there was no answer.
    pub async fn post(
        &self,
        ask: Ask<'_>,
        media_type: &str,
        body: &[u8],
    ) -> Result<Answer, HttpError> {
        let origin = Origin::of(ask.url, ask.private)?;
        let payload = Payload {
            method: "POST",
            headers: &[("content-type", media_type.to_owned())],
            body,
            is_idempotent: true,
        };
        let (response, lease) = self.one(&ask, Some(payload), ask.url, &origin).await?;
        self.answer(response, lease, ask.url.clone(), &ask.limits)
    }

    fn answer(
        &self,
        response: Response<Incoming>,
        lease: Lease,
        url: Url,
        limits: &Limits,
    ) -> Result<Answer, HttpError> {
        let (parts, incoming) = response.into_parts();
        let encoding = head::encoding(&parts.headers);
        let head = head::read(parts.status.as_u16(), url, &parts.headers, Timestamp::now());
        self.judge(&lease.origin, &head);
        let body = Body::new(incoming, &encoding, limits, lease)?;
        Ok(Answer { head, body })
    }

    /// Sends a single request, without following redirects.
    async fn one(
        &self,
        ask: &Ask<'_>,
        posted: Option<Payload<'_>>,
        url: &Url,
        origin: &Origin,
    ) -> Result<(Response<Incoming>, Lease), HttpError> {
        let host = || origin.host.clone();
        let later = |wait| HttpError::Later { host: host(), wait };
        let seats = self.pool.seats(origin, Instant::now()).map_err(later)?;
        let Ok(seat) = seats.acquire_owned().await else {
            return Err(HttpError::Slow(host()));
        };
        // A backoff may have started while we waited for a permit.
        self.pool.seats(origin, Instant::now()).map_err(later)?;
        let limit = match self.tor_only || is_onion_host(&origin.host) {
            true => ask.limits.head + TOR_TIMEOUT,
            false => ask.limits.head,
        };
        let asked = time::timeout(limit, self.talk(ask, posted, url, origin)).await;
        let answered = asked.unwrap_or_else(|_| Err(HttpError::Slow(host())));
        let (response, connection) = answered.inspect_err(|error| {
            let ours = matches!(error, HttpError::Connect { source, .. }
                if source.kind() == io::ErrorKind::NetworkDown);
            if error.may_pass() && !ours {
                self.pool.note(origin, Outcome::Failed, Instant::now());
            }
        })?;
        let lease = Lease {
            pool: Arc::clone(&self.pool),
            origin: origin.clone(),
            connection,
            seat,
        };
        Ok((response, lease))
    }

    async fn talk(
        &self,
        ask: &Ask<'_>,
        posted: Option<Payload<'_>>,
        url: &Url,
        origin: &Origin,
    ) -> Result<(Response<Incoming>, connect::Connection), HttpError> {
        let request = || build_request(ask, posted, url, origin);
        // The host may close an idle connection just as it is reused, so retry on a new one (RFC
        // 9112, 9.3.1).
        if posted.is_none_or(|payload| payload.is_idempotent)
            && let Some(mut idle) = self.pool.idle(origin)
            && let Ok(response) = idle.ask(request()?).await
        {
            return Ok((response, idle));
        }
        let mut connection = self.connector.connect(origin).await?;
        let asked = connection.ask(request()?).await;
        let response = asked.map_err(|source| HttpError::Http {
            host: origin.host.clone(),
            source,
        })?;
        Ok((response, connection))
    }

    fn judge(&self, origin: &Origin, head: &Head) {
        let outcome = match head.status {
            429 => Outcome::Refused(head.retry_after),
            503 if head.retry_after.is_some() => Outcome::Refused(head.retry_after),
            // Gateways return 504 for content that they did not find in time.
            504 => return,
            500..=599 => Outcome::Failed,
            _ => Outcome::Answered,
        };
        self.pool.note(origin, outcome, Instant::now());
    }
}

/// Builds the request, without cookies, a referrer or other information about the user.
fn build_request(
    ask: &Ask<'_>,
    posted: Option<Payload<'_>>,
    url: &Url,
    origin: &Origin,
) -> Result<HttpRequest, HttpError> {
    let mut request = Request::get(origin::target(url))
        .header(header::HOST, origin.authority())
        .header(header::USER_AGENT, USER_AGENT)
        .header(header::ACCEPT, ask.accept);
    request = match ask.range {
        // A range of compressed data is useless.
        Some((first, last)) => {
            let last = last.map_or_else(String::new, |last| last.to_string());
            request
                .header(header::RANGE, format!("bytes={first}-{last}"))
                .header(header::ACCEPT_ENCODING, "identity")
        }
        None => request.header(header::ACCEPT_ENCODING, "gzip"),
    };
    if let Some(login) = login::authorization(ask.url, url) {
        request = request.header(header::AUTHORIZATION, login);
    }
    if let Some(etag) = &ask.known.etag {
        request = request.header(header::IF_NONE_MATCH, etag);
    }
    if let Some(date) = &ask.known.last_modified {
        request = request.header(header::IF_MODIFIED_SINCE, date);
    }
    if let Some(payload) = posted {
        request = request.method(payload.method);
        for (name, value) in payload.headers {
            request = request.header(*name, value);
        }
    }
    request
        .body(Bytes::copy_from_slice(posted.map_or(&[], |payload| payload.body)).into())
        .map_err(|_| HttpError::Url {
            url: url.as_str().chars().take(200).collect(),
            why: "it does not form a valid HTTP request",
        })
}
