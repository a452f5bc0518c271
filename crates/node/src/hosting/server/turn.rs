//! On a mirror: the configuration of the coturn beside it, and credentials for its users (spec 15.17).
//!
//! The configuration file is the only state, so the mirror and coturn cannot disagree about what it says.

use std::{
    fs, io,
    net::{IpAddr, Ipv4Addr},
    num::NonZeroU16,
    path::PathBuf,
};

use data_encoding::{BASE64, HEXLOWER};
use hmac::{Hmac, Mac as _};
use ourspace_protocol::{account::Account, hash::sha256, host::call::IceServer, time::Millis};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sha1::Sha1;
use url::Host;

use crate::{home::Home, hosting::HostError, publishing::attach::rng};

const FILE: &str = "turnserver.conf";
const DEFAULT_PORT: u16 = 3478;
/// How long credentials can open new allocations, in seconds. Those that are open stay.
const LIFETIME: u64 = 3_600;

/// How to set up a TURN server.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TurnOptions {
    /// Its domain name or IPv4 address. Defaults to the mirror's domain.
    pub name: Option<String>,
    /// Its UDP and TCP port. Defaults to 3478.
    pub port: Option<NonZeroU16>,
    /// Its public address, if the computer is behind NAT.
    pub external_ip: Option<IpAddr>,
    /// The private address that the NAT forwards to. Defaults to the mirror's own.
    pub internal_ip: Option<IpAddr>,
}

/// A mirror's TURN server.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct TurnView {
    /// Its domain name or address.
    pub name: String,
    /// Its UDP and TCP port.
    pub port: u16,
    /// The path of the configuration for coturn, which has the shared secret.
    pub config: PathBuf,
}

/// What the mirror reads of the configuration.
pub struct TurnServer {
    /// Its domain name or address.
    pub name: String,
    /// Its UDP and TCP port.
    pub port: u16,
    secret: String,
}

ourspace_store::redacted_debug!(TurnServer);

fn failed(error: impl std::fmt::Display) -> HostError {
    HostError::Other(format!("could not access {FILE}: {error}"))
}

impl TurnServer {
    /// `None` if the mirror has no TURN server.
    ///
    /// # Errors
    /// [`HostError`] if the file cannot be read, or lacks a name or a secret.
    pub fn load(home: &Home) -> Result<Option<Self>, HostError> {
        match fs::read_to_string(home.path().join(FILE)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            text => Self::parse(&text.map_err(failed)?)
                .map(Some)
                .ok_or_else(|| {
                    failed("it needs a realm, a static-auth-secret and a valid listening-port")
                }),
        }
    }

    fn parse(text: &str) -> Option<Self> {
        let value = |key: &str| {
            let lines = text.trim_start_matches('\u{feff}').lines();
            let mut pairs = lines.filter_map(|line| line.split_once('='));
            let (_, value) = pairs.rfind(|(name, _)| name.trim() == key)?;
            Some(value.trim().trim_matches('"')).filter(|value| !value.is_empty())
        };
        Some(Self {
            name: value("realm")?.to_owned(),
            port: value("listening-port")
                .map_or(Ok(DEFAULT_PORT), str::parse)
                .ok()?,
            secret: value("static-auth-secret")?.to_owned(),
        })
    }

    /// Writes the configuration. An earlier secret stays, so that a running coturn keeps working.
    pub(crate) fn configure(
        home: &Home,
        name: &str,
        options: &TurnOptions,
    ) -> Result<TurnView, HostError> {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || ".-".contains(c);
        let name = match Host::parse(name.trim()) {
            Ok(Host::Domain(name)) if name.chars().all(is_plain) => name,
            Ok(Host::Ipv4(address)) if address != Ipv4Addr::UNSPECIFIED => address.to_string(),
            _ => return Err(HostError::TurnName),
        };
        let secret = match Self::load(home) {
            Ok(Some(old)) => old.secret,
            _ => HEXLOWER.encode(&rng()?.bytes::<32>()),
        };
        let port = options.port.map_or(DEFAULT_PORT, NonZeroU16::get);
        // With the private address too, coturn relays between two of its own clients despite the deny list.
        let external_ip = options.external_ip.map(|public| match options.internal_ip {
            Some(private) if private.is_ipv4() == public.is_ipv4() => {
                format!("external-ip={public}/{private}\n")
            }
            _ => format!("external-ip={public}\n"),
        });
        let text = format!(
            include_str!("turnserver.conf"),
            name = name,
            port = port,
            secret = secret,
            external_ip = external_ip.unwrap_or_default(),
        );
        let config = home.path().join(FILE);
        ourspace_platform::fs::save(&config, text.as_bytes()).map_err(failed)?;
        Ok(TurnView { name, port, config })
    }

    pub(crate) fn remove(home: &Home) -> Result<(), HostError> {
        match fs::remove_file(home.path().join(FILE)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(failed(error)),
            _ => Ok(()),
        }
    }

    /// Credentials in the form of the TURN REST API. The name counts a user's allocations, but does not show in
    /// coturn's log who that is.
    #[must_use]
    pub fn credentials(&self, user: Account, now: Millis) -> IceServer {
        let Self { name, port, secret } = self;
        let tag = HEXLOWER.encode(&sha256(&[secret.as_bytes(), &user.0].concat())[..8]);
        let username = format!("{}:{tag}", now / 1_000 + LIFETIME);
        let mac = Hmac::<Sha1>::new_from_slice(secret.as_bytes());
        let mac = mac.map(|mac| mac.chain_update(&username).finalize().into_bytes());
        IceServer {
            urls: Vec::from(
                ["udp", "tcp"].map(|kind| format!("turn:{name}:{port}?transport={kind}")),
            ),
            credential: BASE64.encode(&mac.unwrap_or_default()),
            username,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edited_file_is_read_like_a_clean_one() {
        let text =
            "\u{feff}realm = club.example\r\n#listening-port=1\r\nstatic-auth-secret=\"a=b\"\r\n";
        let server = TurnServer::parse(text).unwrap();
        assert_eq!(
            (&*server.name, server.port, &*server.secret),
            ("club.example", 3478, "a=b")
        );
        assert!(TurnServer::parse("realm=club.example\nstatic-auth-secret=\n").is_none());
    }
}
