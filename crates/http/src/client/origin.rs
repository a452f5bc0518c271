//! URL validation and origins.

use url::{Position, Url};

use crate::error::HttpError;

/// Bytes of a redirect's `Location`. Signed links of content delivery networks are long.
const LOCATION_BYTES: usize = 8 * 1024;
/// Bytes of a requested URL: a relative `Location` adds to the URL that it came from.
const URL_BYTES: usize = 2 * LOCATION_BYTES;

/// Ports of non-HTTP services, which a link must not make us connect to (WHATWG Fetch, "bad port").
const BAD_PORTS: [u16; 81] = [
    0, 1, 7, 9, 11, 13, 15, 17, 19, 20, 21, 22, 23, 25, 37, 42, 43, 53, 69, 77, 79, 87, 95, 101,
    102, 103, 104, 109, 110, 111, 113, 115, 117, 119, 123, 135, 137, 139, 143, 161, 179, 389, 427,
    465, 512, 513, 514, 515, 526, 530, 531, 532, 540, 548, 554, 556, 563, 587, 601, 636, 989, 990,
    993, 995, 1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667,
    6668, 6669, 6697,
];

/// The connection pool key. Private network connections are pooled separately, so an untrusted link
/// cannot reuse one that the user allowed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Origin {
    pub(super) secure: bool,
    /// In URL form, with IPv6 addresses in brackets.
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) private: bool,
}

impl Origin {
    /// Validates `url` and returns its origin.
    pub(super) fn of(url: &Url, private: bool) -> Result<Self, HttpError> {
        let refused = |why| HttpError::Url {
            url: url.as_str().chars().take(200).collect(),
            why,
        };
        let secure = match url.scheme() {
            "http" => false,
            "https" => true,
            _ => return Err(refused("only http and https are supported")),
        };
        if !url.username().is_empty() || url.password().is_some() {
            return Err(refused("it contains a username or password"));
        }
        if url.as_str().len() > URL_BYTES {
            return Err(refused("it is too long"));
        }
        let (Some(host), Some(port)) = (url.host_str(), url.port_or_known_default()) else {
            return Err(refused("it has no host"));
        };
        if BAD_PORTS.contains(&port) {
            return Err(refused("its port is reserved for another protocol"));
        }
        Ok(Self {
            secure,
            host: host.to_owned(),
            port,
            private,
        })
    }

    /// The host without IPv6 brackets, for dialing and certificate checks.
    pub(super) fn bare_host(&self) -> &str {
        let host = self.host.strip_prefix('[');
        host.and_then(|host| host.strip_suffix(']'))
            .unwrap_or(&self.host)
    }

    /// The `Host` header value.
    pub(super) fn authority(&self) -> String {
        match (self.secure, self.port) {
            (true, 443) | (false, 80) => self.host.clone(),
            _ => format!("{}:{}", self.host, self.port),
        }
    }
}

/// The request target: path and query.
pub(super) fn target(url: &Url) -> &str {
    &url[Position::BeforePath..Position::AfterQuery]
}

/// Resolves a redirect's location. Rejects a downgrade from HTTPS to HTTP, which would let an
/// on-path attacker read and modify the traffic.
pub(super) fn redirected(from: &Url, to: Option<&[u8]>) -> Result<Url, &'static str> {
    let to = to.map(<[u8]>::trim_ascii).filter(|to| !to.is_empty());
    let to = to.ok_or("the redirect has no location")?;
    if to.len() > LOCATION_BYTES {
        return Err("the new URL is longer than 8 KiB");
    }
    let to = str::from_utf8(to).map_err(|_| "invalid URL")?;
    let mut url = from.join(to).map_err(|_| "invalid URL")?;
    url.set_fragment(None);
    if from.scheme() == "https" && url.scheme() != "https" {
        return Err("it downgrades from HTTPS to HTTP");
    }
    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(text: &str) -> Url {
        Url::parse(text).unwrap()
    }

    #[test]
    fn origin_rejects_unsafe_urls_and_normalizes_hosts() {
        for text in [
            "ftp://a.example/",
            "file:///etc/passwd",
            "data:text/plain,x",
            "http://me@a.example/",
            "http://:secret@a.example/",
            "http://a.example:25/",
            "https://a.example:6667/",
            &format!("http://a.example/{}", "x".repeat(URL_BYTES)),
        ] {
            assert!(Origin::of(&url(text), true).is_err(), "{text}");
        }
        let origin = Origin::of(&url("https://[2001:db8::1]:8443/x?y#z"), false).unwrap();
        assert_eq!(origin.bare_host(), "2001:db8::1");
        assert_eq!(origin.authority(), "[2001:db8::1]:8443");
        let origin = Origin::of(&url("HTTP://BÜCHER.example:80"), false).unwrap();
        assert_eq!(origin.authority(), "xn--bcher-kva.example");
        assert_eq!(target(&url("http://a.example/x?y#z")), "/x?y");
        assert_eq!(target(&url("http://a.example")), "/");
    }

    #[test]
    fn redirects_resolve_without_https_downgrade() {
        let to = |from: &str, to: Option<&str>| {
            redirected(&url(from), to.map(str::as_bytes)).map(String::from)
        };
        assert_eq!(
            to("http://a.example/x/", Some("../y#z")).as_deref(),
            Ok("http://a.example/y")
        );
        assert_eq!(
            to("http://a.example/", Some("//b.example")).as_deref(),
            Ok("http://b.example/")
        );
        assert!(to("http://a.example/", Some("https://a.example/")).is_ok());
        assert!(to("https://a.example/", Some("http://a.example/")).is_err());
        assert!(to("http://a.example/", None).is_err());
        assert!(to("http://a.example/", Some("http://[")).is_err());
    }
}
