//! The helper's settings, and the public bootstrap nodes.

use std::{fmt, path::PathBuf, str::FromStr};

use ourspace_protocol::tox::ToxKey;
use serde::{Deserialize, Serialize};

/// From the list at nodes.tox.chat, as of February 2025. All are TCP relays on the same port, and two
/// also on 443, for networks that allow only web ports.
const PUBLIC: [&str; 10] = [
    "144.217.167.73:33445:7E5668E0EE09E19F320AD47902419331FFEE147BB3606769CFBE921A2A2FD34C",
    "167.88.125.118:33445:7A6098B590BDC73F9723FC59F82B3F9085A64D1B213AAF8E610FD351930D052D",
    "49.12.229.145:33445:B3E5FA80DC8EBD1149AD2AB35ED8B85BD546DEDE261CA593234C619249419506",
    "3.0.24.15:33445:E20ABCF38CDBFFD7D04B29C956B33F7B27A3BB7AF0618101617B036E4AEA402D",
    "139.162.110.188:33445:F76A11284547163889DDC89A7738CF271797BF5E5E220643E97AD3C7E7903D55",
    "172.105.109.31:33445:D46E97CF995DC1820B92B7D899E152A217D36ABE22730FEA4B6BF1BFC06C617C",
    "172.104.215.182:33445:DA2BD927E01CD05EBCC2574EBE5BEBB10FF59AE0B2105A7D1E2B40E49BB20239",
    "104.244.74.69:33445:8E8B63299B3D520FB377FE5100E65E3322F7AE5B20A0ACED2981769FC5B43725",
    "139.162.110.188:443:F76A11284547163889DDC89A7738CF271797BF5E5E220643E97AD3C7E7903D55",
    "172.104.215.182:443:DA2BD927E01CD05EBCC2574EBE5BEBB10FF59AE0B2105A7D1E2B40E49BB20239",
];

/// The helper's settings. They travel on its standard input, because they include a secret.
#[derive(Clone, Serialize, Deserialize)]
pub struct Config {
    /// The Tox secret key.
    pub secret: [u8; 32],
    /// The file that remembers Tox nodes between runs. Losing it only slows the next start.
    pub profile: Option<PathBuf>,
    /// The nodes to bootstrap from.
    pub nodes: Vec<BootstrapNode>,
    /// Whether the helper stays on loopback.
    pub local: bool,
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config")
            .field("nodes", &self.nodes)
            .finish_non_exhaustive()
    }
}

/// A node of the Tox DHT, written as `HOST:PORT:KEY`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BootstrapNode {
    /// Its host name or IP address.
    pub host: String,
    /// Its UDP port, which is also tried as a TCP relay.
    pub port: u16,
    /// Its DHT key.
    pub key: ToxKey,
}

impl BootstrapNode {
    /// Whether it is on this computer.
    #[must_use]
    pub fn is_loopback(&self) -> bool {
        let address = self.host.parse::<std::net::IpAddr>();
        self.host == "localhost" || address.is_ok_and(|address| address.is_loopback())
    }
}

impl FromStr for BootstrapNode {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            let (address, key) = text.trim().rsplit_once(':')?;
            let (host, port) = address.rsplit_once(':')?;
            let host = Some(host.trim_matches(['[', ']'])).filter(|host| !host.is_empty())?;
            Some(Self {
                host: host.to_owned(),
                port: port.parse().ok().filter(|port| *port > 0)?,
                key: key.parse().ok()?,
            })
        };
        parse().ok_or("expected HOST:PORT:KEY, with a key of 64 hexadecimal digits")
    }
}

/// The built-in bootstrap nodes.
#[must_use]
pub fn public_nodes() -> Vec<BootstrapNode> {
    PUBLIC.iter().filter_map(|node| node.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bootstrap_nodes_are_parsed() {
        assert_eq!(public_nodes().len(), PUBLIC.len());
        let key = "ab".repeat(32);
        let node: BootstrapNode = format!("[::1]:33445:{key}").parse().unwrap();
        assert!(node.is_loopback() && !public_nodes()[0].is_loopback());
        for wrong in [
            format!(":1:{key}"),
            format!("a:0:{key}"),
            "a:1:ab".to_owned(),
            key,
        ] {
            assert!(wrong.parse::<BootstrapNode>().is_err(), "{wrong}");
        }
    }
}
