//! Onion service addresses (Tor's rend-spec, version 3), and the ports that a node serves on one.

use std::{fmt, str::FromStr};

use data_encoding::BASE32_NOPAD;
use sha3::{Digest as _, Sha3_256};

/// The port of the public site.
pub const SITE_PORT: u16 = 80;
/// The port of libp2p.
pub const PEER_PORT: u16 = 4011;

const SUFFIX: &str = ".onion";
const VERSION: u8 = 3;
/// Characters of a version 2 address.
const V2_LENGTH: usize = 16;

/// The address of an onion service: its Ed25519 public key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Onion(pub [u8; 32]);

/// Why a text is not an onion address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OnionError {
    /// It has the retired short form.
    #[error(
        "that is a version 2 onion address, which Tor no longer supports; ask its owner for the \
         new one, which has 56 characters"
    )]
    Version2,
    /// It has the wrong length, alphabet or version.
    #[error("not an onion address: expected 56 letters and digits, followed by .onion")]
    Form,
    /// The checksum does not match.
    #[error("the onion address is mistyped: its checksum does not match")]
    Checksum,
}

/// Whether a host name is in the `.onion` domain, which must never reach DNS (RFC 7686).
#[must_use]
pub fn is_onion_host(host: &str) -> bool {
    let last = host.trim_end_matches('.').rsplit('.').next();
    last.is_some_and(|label| label.eq_ignore_ascii_case("onion"))
}

/// The host of a URL, with or without a scheme.
fn host_of(url: &str) -> &str {
    let end = |text: &str| text.find(['/', '?', '#', '\\']).unwrap_or(text.len());
    let rest = match url.split_once("://") {
        Some((scheme, rest)) if end(scheme) == scheme.len() => rest,
        _ => url,
    };
    let authority = rest[..end(rest)].rsplit('@').next().unwrap_or_default();
    authority.split(':').next().unwrap_or_default()
}

impl Onion {
    /// The onion service that a URL points to, or `None` if its host is not in `.onion`.
    ///
    /// # Errors
    /// [`OnionError`] if the host is in `.onion` but malformed.
    pub fn of_url(url: &str) -> Result<Option<Self>, OnionError> {
        let host = host_of(url.trim());
        (host.contains('.') && is_onion_host(host))
            .then(|| host.parse())
            .transpose()
    }

    /// The valid onion services among a feed's locations, each once.
    #[must_use]
    pub fn among(locations: &[String]) -> Vec<Self> {
        let mut all = Vec::new();
        for onion in locations.iter().filter_map(|url| Self::of_url(url).ok()?) {
            if !all.contains(&onion) {
                all.push(onion);
            }
        }
        all
    }

    /// Decodes the key, checksum and version, as a multiaddr holds them.
    pub fn from_bytes(bytes: &[u8; 35]) -> Result<Self, OnionError> {
        let onion = Self(*bytes.first_chunk().ok_or(OnionError::Form)?);
        match bytes {
            _ if *bytes == onion.to_bytes() => Ok(onion),
            [.., VERSION] => Err(OnionError::Checksum),
            _ => Err(OnionError::Form),
        }
    }

    /// The key, checksum and version.
    #[must_use]
    pub fn to_bytes(self) -> [u8; 35] {
        let checksum = Sha3_256::digest([b".onion checksum", &self.0[..], &[VERSION]].concat());
        let mut bytes = [VERSION; 35];
        bytes[..32].copy_from_slice(&self.0);
        bytes[32..34].copy_from_slice(&checksum[..2]);
        bytes
    }

    /// The URL of its public site, as a record's location.
    #[must_use]
    pub fn url(self) -> String {
        format!("http://{self}/")
    }
}

/// Reads a host name in any letter case. Subdomains are ignored, as Tor ignores them.
impl FromStr for Onion {
    type Err = OnionError;

    fn from_str(host: &str) -> Result<Self, OnionError> {
        let mut labels = host.trim_end_matches('.').rsplit('.');
        let label = labels.nth(1).filter(|_| is_onion_host(host));
        let label = label.ok_or(OnionError::Form)?.to_ascii_uppercase();
        let bytes = BASE32_NOPAD.decode(label.as_bytes());
        match bytes.map_err(|_| OnionError::Form)?.try_into() {
            Ok(bytes) => Self::from_bytes(&bytes),
            Err(_) if label.len() == V2_LENGTH => Err(OnionError::Version2),
            Err(_) => Err(OnionError::Form),
        }
    }
}

impl fmt::Display for Onion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let label = BASE32_NOPAD.encode(&self.to_bytes()).to_ascii_lowercase();
        write!(f, "{label}{SUFFIX}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An example of Tor's rend-spec.
    const HOST: &str = "pg6mmjiyjmcrsslvykfwnntlaru7p5svn6y2ymmju6nubxndf4pscryd.onion";

    #[test]
    fn urls_name_their_onion_service() {
        let onion: Onion = HOST.parse().unwrap();
        assert_eq!(onion.url(), format!("http://{HOST}/"));
        for url in [
            HOST.to_owned(),
            format!(" HTTP://{}.:8080/feed.xml", HOST.to_uppercase()),
            format!("https://www.{HOST}?a=b"),
            format!("{HOST}/go?to=https://example.org"),
        ] {
            assert_eq!(Onion::of_url(&url), Ok(Some(onion)), "{url}");
        }
        for url in [
            format!("https://example.org/{HOST}"),
            format!("https://{HOST}.example.org"),
            format!("https://{HOST}@example.org"),
            "onion".to_owned(),
        ] {
            assert_eq!(Onion::of_url(&url), Ok(None), "{url}");
        }
    }

    #[test]
    fn malformed_addresses_name_their_fault() {
        for (host, error) in [
            ("abcdefghijklmnop.onion".to_owned(), OnionError::Version2),
            (HOST.replacen("pg6", "pg7", 1), OnionError::Checksum),
            (HOST.replacen("yd.", "ye.", 1), OnionError::Form),
            (HOST[1..].to_owned(), OnionError::Form),
            ("ü.onion".to_owned(), OnionError::Form),
            (".onion".to_owned(), OnionError::Form),
        ] {
            assert_eq!(Onion::of_url(&host), Err(error), "{host}");
        }
    }
}
