//! Invite links for messages, pages and QR codes: an account to follow, plus bootstrap peers.
//!
//! The format is `ourspace:0xADDRESS`, up to four peer addresses as `?peer=…&peer=…`, then
//! optionally `onion=HOST` (spec 8.6). Links are untrusted and parsed strictly, so they lead only
//! to an IP address with a port and peer ID, or to an onion service.

use core::net::IpAddr;
use std::{fmt, str::FromStr};

use crate::{account::Account, onion::Onion};

/// Maximum peers per link.
pub const PEERS: usize = 4;
/// Maximum size of a link, so that it fits in a QR code.
pub const BYTES: usize = 1_024;

const SCHEME: &str = "ourspace:";

/// A link to an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// The account to follow.
    pub account: Account,
    peers: Vec<Address>,
    onion: Option<Onion>,
    /// The feed on the host of the web URL that the link came in.
    site: Option<String>,
}

/// Splits a web URL whose fragment is an `ourspace:` link (spec 15.9) into the page and the link.
#[must_use]
pub fn in_url(text: &str) -> Option<(&str, &str)> {
    let (page, link) = text.trim().split_once('#')?;
    let is_page = page.contains('/') && !page.contains(char::is_whitespace);
    (is_page && link.starts_with(SCHEME)).then_some((page, link))
}

/// The `ourspace:` link in such a URL, or else the text itself.
#[must_use]
pub fn unwrap_url(text: &str) -> &str {
    in_url(text).map_or(text, |(_, link)| link)
}

/// An error parsing an invite link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    /// The link is malformed.
    #[error("not an invite link: expected ourspace:0x…?peer=/ip4/…/tcp/4011/p2p/12D3…")]
    Form,
    /// The account address is invalid.
    #[error("the link's account address is invalid; it may be mistyped or incomplete")]
    Account,
    /// A peer address is invalid.
    #[error(
        "a peer address in the link is invalid: expected /ip4/…/tcp/…/p2p/…, \
         /ip4/…/udp/…/quic-v1/p2p/… or an onion address of 56 characters"
    )]
    Peer,
    /// The link is too long or has too many peers.
    #[error("the link is too long or lists more than {PEERS} peers")]
    Long,
}

/// A peer's multiaddr: `/ip4/IP/tcp/PORT/p2p/ID`, `/ip4/IP/udp/PORT/quic-v1/p2p/ID` or the `ip6`
/// equivalents, optionally followed by `/p2p-circuit/p2p/ID` for a relayed peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    text: String,
    ip: IpAddr,
}

impl Address {
    /// The IP address to dial.
    #[must_use]
    pub fn ip(&self) -> IpAddr {
        self.ip
    }

    /// The multiaddr.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

impl FromStr for Address {
    type Err = LinkError;

    fn from_str(text: &str) -> Result<Self, LinkError> {
        let rest = text.strip_prefix('/').ok_or(LinkError::Peer)?;
        let parts: Vec<&str> = rest.split('/').collect();
        let ip = match parts.first() {
            Some(&"ip4") => parts.get(1).and_then(|ip| ip.parse().ok()).map(IpAddr::V4),
            Some(&"ip6") => parts.get(1).and_then(|ip| ip.parse().ok()).map(IpAddr::V6),
            _ => None,
        };
        let ip = ip.ok_or(LinkError::Peer)?;
        let (port, rest) = match parts.get(2..) {
            Some(["tcp", port, rest @ ..] | ["udp", port, "quic-v1", rest @ ..]) => (*port, rest),
            _ => return Err(LinkError::Peer),
        };
        let peers: &[&str] = match rest {
            ["p2p", one] => &[one],
            ["p2p", one, "p2p-circuit", "p2p", other] => &[one, other],
            _ => return Err(LinkError::Peer),
        };
        let port_is_one = port
            .parse::<u16>()
            .is_ok_and(|number| number > 0 && number.to_string() == port);
        match port_is_one && peers.iter().all(|peer| is_peer(peer)) {
            true => Ok(Self {
                text: text.to_owned(),
                ip,
            }),
            false => Err(LinkError::Peer),
        }
    }
}

/// Whether `text` looks like a base58 peer ID: 52 characters for Ed25519 keys, 46 for hashed keys.
#[must_use]
pub fn is_peer(text: &str) -> bool {
    let base58 = |byte: u8| byte.is_ascii_alphanumeric() && !b"0OIl".contains(&byte);
    (46..=52).contains(&text.len()) && text.bytes().all(base58)
}

impl Link {
    /// Creates a link with the first four peers that fit, skipping unsupported addresses.
    #[must_use]
    pub fn new<'a>(account: Account, peers: impl IntoIterator<Item = &'a str>) -> Self {
        let mut link = Self {
            account,
            peers: Vec::new(),
            onion: None,
            site: None,
        };
        for peer in peers.into_iter().filter_map(|peer| peer.parse().ok()) {
            if link.peers.len() == PEERS {
                break;
            }
            link.peers.push(peer);
            if link.to_string().len() > BYTES {
                link.peers.pop();
            }
        }
        link
    }

    /// Adds the onion service of the account's node, and drops the last peers if they no longer fit.
    #[must_use]
    pub fn with_onion(mut self, onion: Onion) -> Self {
        self.onion = Some(onion);
        while self.to_string().len() > BYTES && self.peers.pop().is_some() {}
        self
    }

    /// The onion service of the account's node.
    #[must_use]
    pub fn onion(&self) -> Option<Onion> {
        self.onion
    }

    /// Notes the page whose URL had this link. A website's Follow page has the feed beside it.
    #[must_use]
    pub fn on_page(mut self, page: &str) -> Self {
        let base = page
            .split('?')
            .next()
            .and_then(|page| page.strip_suffix("/follow/"));
        // A record's locations have at most 128 bytes.
        self.site = base
            .filter(|base| base.starts_with("https://") && base.is_ascii())
            .map(|base| format!("{base}/feed/"))
            .filter(|url| url.len() <= 128);
        self
    }

    /// The URLs at which the feed may be.
    #[must_use]
    pub fn locations(&self) -> Vec<String> {
        self.onion
            .map(Onion::url)
            .into_iter()
            .chain(self.site.clone())
            .collect()
    }

    /// The peer addresses.
    #[must_use]
    pub fn peers(&self) -> &[Address] {
        &self.peers
    }

    /// Whether `text` starts with the link scheme.
    #[must_use]
    pub fn is_meant(text: &str) -> bool {
        text.trim().starts_with(SCHEME)
    }
}

impl FromStr for Link {
    type Err = LinkError;

    fn from_str(text: &str) -> Result<Self, LinkError> {
        let text = text.trim();
        if text.len() > BYTES {
            return Err(LinkError::Long);
        }
        let rest = text.strip_prefix(SCHEME).ok_or(LinkError::Form)?;
        let (account, query) = match rest.split_once('?') {
            Some((account, query)) => (account, Some(query)),
            None => (rest, None),
        };
        if !account.starts_with("0x") {
            return Err(LinkError::Form);
        }
        if account.trim() != account {
            return Err(LinkError::Account);
        }
        let account = account.parse().map_err(|_| LinkError::Account)?;
        let mut peers = Vec::new();
        let mut onion = None;
        for part in query.into_iter().flat_map(|query| query.split('&')) {
            if onion.is_some() {
                return Err(LinkError::Form);
            }
            if let Some(host) = part.strip_prefix("onion=") {
                let exact = |parsed: &Onion| parsed.to_string() == host;
                onion = Some(host.parse().ok().filter(exact).ok_or(LinkError::Peer)?);
                continue;
            }
            let peer = part.strip_prefix("peer=").ok_or(LinkError::Form)?;
            if peers.len() == PEERS {
                return Err(LinkError::Long);
            }
            peers.push(peer.parse()?);
        }
        Ok(Self {
            account,
            peers,
            onion,
            site: None,
        })
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{SCHEME}{}", self.account)?;
        for (at, peer) in self.peers.iter().enumerate() {
            let before = if at == 0 { '?' } else { '&' };
            write!(f, "{before}peer={}", peer.text)?;
        }
        if let Some(onion) = self.onion {
            let before = if self.peers.is_empty() { '?' } else { '&' };
            write!(f, "{before}onion={onion}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ACCOUNT: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
    const PEER: &str = "12D3KooWLCY4gacWkCSKCwveJb5322AwXdZDL29g7Gos3zHT9SvW";

    fn address() -> String {
        format!("/ip4/192.0.2.7/udp/4011/quic-v1/p2p/{PEER}")
    }

    #[test]
    fn invite_links_round_trip() {
        let one = address();
        let six = format!("/ip6/2001:db8::7/tcp/4011/p2p/{PEER}");
        let relayed = format!("{one}/p2p-circuit/p2p/{PEER}");
        let account = ACCOUNT.parse().unwrap();
        for peers in [&[][..], &[&one], &[&one, &six, &relayed]] {
            let link = Link::new(account, peers.iter().map(|peer| peer.as_str()));
            assert_eq!(link.peers().len(), peers.len());
            assert_eq!(link.to_string().parse(), Ok(link));
        }
        // Unsupported and excess addresses are skipped.
        let many = [
            one.as_str(),
            "/memory/1",
            "/dns4/example.org/tcp/1",
            &six,
            &one,
            &one,
            &six,
        ];
        let link = Link::new(account, many);
        assert_eq!(link.peers().len(), PEERS);
        assert!(link.to_string().len() <= BYTES);
    }

    #[test]
    fn invalid_invite_links_are_rejected() {
        let wrong = |text: &str| text.parse::<Link>().unwrap_err();
        assert_eq!(wrong(ACCOUNT), LinkError::Form);
        assert_eq!(
            wrong("ourspace:5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"),
            LinkError::Form
        );
        assert_eq!(wrong("ourspace:0x5aAeb6"), LinkError::Account);
        assert_eq!(wrong(&format!("ourspace:{ACCOUNT}?")), LinkError::Form);
        assert_eq!(wrong(&format!("ourspace:{ACCOUNT}?at=x")), LinkError::Form);
        let one = address();
        let five = vec![format!("peer={one}"); 5].join("&");
        assert_eq!(
            wrong(&format!("ourspace:{ACCOUNT}?{five}")),
            LinkError::Long
        );
        assert_eq!(
            wrong(&format!("ourspace:{ACCOUNT}?{}", "x".repeat(BYTES))),
            LinkError::Long
        );
        for peer in [
            "",
            "/ip4/192.0.2.7/tcp/4011",
            "/ip4/192.0.2.7/tcp/0/p2p/12D3KooWLCY4gacWkCSKCwveJb5322AwXdZDL29g7Gos3zHT9SvW",
            "/ip4/192.0.2.7/tcp/04011/p2p/12D3KooWLCY4gacWkCSKCwveJb5322AwXdZDL29g7Gos3zHT9SvW",
            "/ip4/192.0.2.7/udp/4011/p2p/12D3KooWLCY4gacWkCSKCwveJb5322AwXdZDL29g7Gos3zHT9SvW",
            "/ip4/192.0.2.300/tcp/4011/p2p/12D3KooWLCY4gacWkCSKCwveJb5322AwXdZDL29g7Gos3zHT9SvW",
            "/dns4/example.org/tcp/4011/p2p/12D3KooWLCY4gacWkCSKCwveJb5322AwXdZDL29g7Gos3zHT9SvW",
            "/ip4/192.0.2.7/tcp/4011/p2p/12D3KooW$(id)",
            "/ip4/192.0.2.7/tcp/4011/p2p/short",
        ] {
            assert_eq!(
                wrong(&format!("ourspace:{ACCOUNT}?peer={peer}")),
                LinkError::Peer,
                "{peer}"
            );
        }
    }
}
