//! The allowlist of host names, which prevents DNS rebinding.
//!
//! A malicious page can make the browser send a request to any address under the page's own domain
//! name. Such a request carries that name as its host, so it is rejected.

use std::net::SocketAddr;

use axum::http::{header::HOST, request::Parts};
use ourspace_node::account::access::Channel;
use ourspace_protocol::onion::Onion;

/// The default HTTP port.
pub(super) const HTTP: u16 = 80;

/// The allowed host names, including their port.
#[derive(Clone)]
pub struct Hosts {
    pub(super) channel: Channel,
    port: u16,
    /// `None` allows any host.
    names: Option<Vec<String>>,
}

/// Leaves out the names, because the private onion address is a secret.
impl std::fmt::Debug for Hosts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Hosts({:?}, port {})", self.channel, self.port)
    }
}

impl Hosts {
    /// The loopback names, with the port of `address`.
    #[must_use]
    pub fn loopback(address: SocketAddr) -> Self {
        let port = address.port();
        let names = ["127.0.0.1", "localhost", "[::1]"];
        let mut hosts: Vec<String> = names.iter().map(|name| format!("{name}:{port}")).collect();
        if port == HTTP {
            // Clients omit the default port (RFC 9110, 4.2.1).
            hosts.extend(names.map(str::to_owned));
        }
        let names = Some(hosts);
        Self {
            channel: Channel::Loopback,
            port,
            names,
        }
    }

    /// One address on the local network, over HTTPS.
    #[must_use]
    pub fn lan(address: SocketAddr) -> Self {
        Self {
            channel: Channel::Lan,
            port: address.port(),
            names: Some(vec![address.to_string()]),
        }
    }

    /// The private onion service.
    #[must_use]
    pub fn onion(address: Onion) -> Self {
        Self {
            channel: Channel::Tor,
            port: HTTP,
            names: Some(vec![address.to_string()]),
        }
    }

    /// The origin of the first name.
    pub(super) fn origin(&self) -> String {
        let name = self.names.iter().flatten().next();
        format!("{}{}", self.scheme(), name.map_or("", String::as_str))
    }

    fn scheme(&self) -> &'static str {
        match self.channel {
            Channel::Lan => "https://",
            Channel::Loopback | Channel::Tor => "http://",
        }
    }

    /// Allows any host. Only for public content.
    #[must_use]
    pub const fn any() -> Self {
        Self {
            channel: Channel::Loopback,
            port: HTTP,
            names: None,
        }
    }

    /// Whether any host is allowed.
    pub(crate) const fn are_any(&self) -> bool {
        self.names.is_none()
    }

    pub(super) const fn port(&self) -> u16 {
        self.port
    }

    /// Whether `origin` is one of this server's origins (RFC 6454).
    pub(super) fn is_origin(&self, origin: &str) -> bool {
        origin
            .strip_prefix(self.scheme())
            .is_some_and(|name| self.knows(name))
    }

    fn knows(&self, name: &str) -> bool {
        // Browsers resolve all names under `localhost` to loopback themselves (RFC 6761, 6.3).
        let parent = name.split_once('.').map(|(_, parent)| parent);
        let parent = parent.filter(|parent| parent.starts_with("localhost"));
        let name = parent.unwrap_or(name);
        let names = self.names.as_ref();
        names.is_none_or(|names| names.iter().any(|host| host.eq_ignore_ascii_case(name)))
    }

    /// Whether a request has exactly one `Host` header, and both it and any URI authority are
    /// allowed.
    pub(crate) fn allow(&self, request: &Parts) -> bool {
        let known = |name: &str| self.knows(name);
        let mut hosts = request.headers.get_all(HOST).iter();
        let (Some(host), None) = (hosts.next(), hosts.next()) else {
            return false;
        };
        let authority = request.uri.authority();
        host.to_str().is_ok_and(known) && authority.is_none_or(|name| known(name.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use axum::http::Request;

    use super::*;

    fn allowed(port: u16, host: &str) -> bool {
        let request = Request::builder().uri("/").header(HOST, host);
        let (parts, ()) = request.body(()).unwrap().into_parts();
        Hosts::loopback(SocketAddr::from(([127, 0, 0, 1], port))).allow(&parts)
    }

    #[test]
    fn default_http_port_may_be_omitted() {
        for host in ["127.0.0.1", "localhost", "LOCALHOST:80", "[::1]"] {
            assert!(allowed(80, host), "{host}");
        }
        assert!(allowed(7878, "localhost:7878"));
        assert!(allowed(7878, "a.localhost:7878"));
        for (port, host) in [
            (80, "a.localhost.example"),
            (7878, "localhost"),
            (80, "localhost:81"),
            (80, "a.example"),
        ] {
            assert!(!allowed(port, host), "{host} at {port}");
        }
    }
}
