//! HTTP proxies, chosen by the environment variables that curl reads.

use std::{io, net::IpAddr, sync::Arc};

use hyper::header::HeaderValue;
use hyper_util::client::proxy::matcher::Matcher;
use ourspace_protocol::{onion::is_onion_host, seams};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

use super::origin::Origin;

/// The longest answer to a `CONNECT`.
const HEAD_BYTES: usize = 16 * 1024;

/// Which proxy to use for which host. `Debug` shows no password.
#[derive(Clone, Debug)]
pub struct Proxies(Arc<Matcher>);

/// The proxy for one origin. The header is marked as sensitive, so `Debug` hides it.
#[derive(Debug)]
pub(super) struct Proxy {
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) authorization: Option<HeaderValue>,
}

impl Proxies {
    /// From `HTTPS_PROXY`, `HTTP_PROXY`, `ALL_PROXY` and `NO_PROXY`, in either case.
    #[must_use]
    pub fn from_env() -> Self {
        Self(Arc::new(Matcher::from_env()))
    }

    /// One proxy for all hosts but those in a `NO_PROXY` list.
    #[must_use]
    pub fn all(url: &str, except: &str) -> Self {
        Self(Arc::new(Matcher::builder().all(url).no(except).build()))
    }

    /// # Errors
    /// If the proxy is not an HTTP proxy. Connecting directly might reveal what it was to hide.
    pub(super) fn for_origin(&self, to: &Origin) -> io::Result<Option<Proxy>> {
        let scheme = if to.secure { "https" } else { "http" };
        let uri = format!("{scheme}://{}", to.authority()).parse();
        let uri = uri.map_err(io::Error::other)?;
        let Some(proxy) = self
            .0
            .intercept(&uri)
            .filter(|_| !is_direct(to.bare_host()))
        else {
            return Ok(None);
        };
        let (Some("http"), Some(host)) = (proxy.uri().scheme_str(), proxy.uri().host()) else {
            return Err(io::Error::other(
                "HTTPS_PROXY, HTTP_PROXY and ALL_PROXY support only http:// proxies",
            ));
        };
        Ok(Some(Proxy {
            host: host.trim_matches(['[', ']']).to_owned(),
            port: proxy.uri().port_u16().unwrap_or(80),
            authorization: proxy.basic_auth().cloned(),
        }))
    }
}

/// Onion services go through Tor. Hosts that are evidently private are dialled directly, which
/// refuses them to untrusted URLs.
fn is_direct(host: &str) -> bool {
    let name = host.trim_end_matches('.');
    let private = [".localhost", ".local", ".internal", ".lan", ".home.arpa"];
    match host.parse::<IpAddr>() {
        Ok(address) => !seams::is_public(address),
        Err(_) => {
            is_onion_host(host)
                || !name.contains('.')
                || private.iter().any(|end| name.ends_with(end))
        }
    }
}

impl Proxy {
    /// Turns a connection to the proxy into one to the origin (RFC 9110, 9.3.6).
    pub(super) async fn tunnel(
        &self,
        stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
        to: &Origin,
    ) -> io::Result<()> {
        let target = format!("{}:{}", to.host, to.port);
        let mut request = format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n").into_bytes();
        if let Some(value) = &self.authorization {
            request.extend([b"Proxy-Authorization: ", value.as_bytes(), b"\r\n"].concat());
        }
        request.extend(b"\r\n");
        stream.write_all(&request).await?;
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") && head.len() < HEAD_BYTES {
            head.push(stream.read_u8().await?);
        }
        let why = match head.get(9..12) {
            Some([b'2', ..]) if head.len() < HEAD_BYTES => return Ok(()),
            Some(b"407") => "it needs a user name and password in its URL".to_owned(),
            status => format!("status {}", status.unwrap_or_default().escape_ascii()),
        };
        let text = format!("the proxy {} refused the connection: {why}", self.host);
        Err(io::Error::other(text))
    }
}
