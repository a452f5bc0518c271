//! The options of a node, and what they mean for each adapter.

use std::{path::PathBuf, time::Duration};

use anyhow::{anyhow, ensure};
use ourspace_node::home::autostart::Autostart;
use ourspace_p2p::{
    INDEPENDENT_BOOTSTRAP, IPFS_BOOTSTRAP, Internet, Ipfs, NodeError, Switches, external_addresses,
};
use ourspace_tox::BootstrapNode;

use crate::{bootstrap::MainlineOptions, error::Result, gittorrent::GitTorrentOptions};

/// Preferred port for peer connections; fixed so that it can be forwarded on a router.
pub(crate) const NODE_PORT: u16 = 4011;

/// How a node runs. The fields and their defaults are the flags of `ourspace run`.
///
/// A port of `None` is the one that the data directory used before, and 0 is any free one. A Tor-only
/// data directory ignores every option that would connect outside Tor.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// The `ourspace` program of this version, which runs Tor, Tox and the demo in child processes.
    /// By default it is found in `PATH`.
    pub program: PathBuf,
    /// Uses loopback only.
    pub local: bool,
    /// The port of the web app and the HTTP API.
    pub app_port: Option<u16>,
    /// The port of the user's feed.
    pub feed_port: Option<u16>,
    /// The port for peers.
    pub node_port: Option<u16>,
    /// Serves the Mastodon API on this port, even if the settings do not ask for it.
    pub mastodon_port: Option<u16>,
    /// The origin of an HTTPS proxy for that API, instead of the one in the settings.
    pub external_url: Option<String>,
    /// Replaces the sign-in link, and signs out all browsers.
    pub new_link: bool,
    /// The service that the app offers to install.
    pub autostart: Option<Autostart>,
    /// Multiaddrs to dial at startup.
    pub peers: Vec<String>,
    /// Public addresses with a forwarded port.
    pub external_addresses: Vec<String>,
    /// Searches for peers on the local network.
    pub mdns: bool,
    /// Asks the router to forward ports.
    pub upnp: bool,
    /// Relays for other peers.
    pub relay: bool,
    /// Allows the built-in bootstrap hosts of IPFS, Mainline and Tox.
    pub well_known_hosts: bool,
    /// Joins the IPFS DHT.
    pub ipfs: bool,
    /// Multiaddrs that replace the IPFS bootstrap list.
    pub ipfs_peers: Vec<String>,
    /// Joins BitTorrent's Mainline DHT.
    pub mainline: bool,
    /// Its bootstrap nodes, as `host:port`.
    pub mainline_nodes: Vec<String>,
    /// Runs Tox. Without it, messages travel in feeds only.
    pub tox: bool,
    /// Nodes that replace the Tox bootstrap list.
    pub tox_nodes: Vec<BootstrapNode>,
    /// Runs Tor even if the settings do not ask for it.
    pub tor: bool,
    /// Seeds over GitTorrent even if the settings do not ask for it.
    pub gittorrent: bool,
    /// The port for GitTorrent.
    pub gittorrent_port: Option<u16>,
    /// How soon background services must react to a change, for tests. By default each batches its
    /// work, for up to a minute. `ourspace run` has no such flag.
    pub max_service_delay: Option<Duration>,
    /// On a mirror: serves websites and WebSockets under a domain name.
    pub https: Option<HttpsOptions>,
    /// The addresses of that server's reverse proxy, if it is on another computer. Its port then accepts only those.
    pub proxies: Vec<ipnet::IpNet>,
    /// Runs only the services that fetch feeds, for a command that has to catch up first.
    pub sync_only: bool,
}

/// The HTTPS server of a mirror.
#[derive(Clone, Debug)]
pub struct HttpsOptions {
    /// Its name, in lower-case ASCII.
    pub domain: String,
    /// The port in its URLs.
    pub port: u16,
    /// The PEM files of the certificate chain and of its key, in place of ACME.
    pub files: Option<(PathBuf, PathBuf)>,
    /// The URL of an ACME directory, in place of Let's Encrypt's.
    pub acme_url: Option<String>,
    /// Serves plain HTTP on this loopback port, for a reverse proxy that has the certificate.
    pub proxy_port: Option<u16>,
    /// The folder of the packages that it offers.
    pub downloads: Option<PathBuf>,
    /// A second name, under which it serves the browser app and nothing else.
    pub app_domain: Option<String>,
    /// The folder of that app, in place of the installed one.
    pub app_dir: Option<PathBuf>,
    /// The URL of the browser app on another host.
    pub app_url: Option<String>,
}

impl HttpsOptions {
    pub(crate) fn origin(&self) -> String {
        self.origin_of(&self.domain)
    }

    pub(crate) fn origin_of(&self, domain: &str) -> String {
        match self.port {
            443 => format!("https://{domain}"),
            port => format!("https://{domain}:{port}"),
        }
    }
}

impl Default for Options {
    fn default() -> Self {
        Self {
            program: "ourspace".into(),
            local: false,
            app_port: None,
            feed_port: None,
            node_port: None,
            mastodon_port: None,
            external_url: None,
            new_link: false,
            autostart: None,
            peers: Vec::new(),
            external_addresses: Vec::new(),
            mdns: true,
            upnp: true,
            relay: true,
            well_known_hosts: true,
            ipfs: true,
            ipfs_peers: Vec::new(),
            mainline: true,
            mainline_nodes: Vec::new(),
            tox: true,
            tox_nodes: Vec::new(),
            tor: false,
            gittorrent: false,
            gittorrent_port: None,
            max_service_delay: None,
            https: None,
            sync_only: false,
            proxies: Vec::new(),
        }
    }
}

impl Options {
    /// Loopback only, on any free ports and without Tox, as for a test.
    #[must_use]
    pub fn local() -> Self {
        Self {
            local: true,
            app_port: Some(0),
            feed_port: Some(0),
            node_port: Some(0),
            tox: false,
            ..Self::default()
        }
    }

    /// Checks the options without starting a node.
    ///
    /// # Errors
    /// If an external address is malformed, or a local node is given a remote Tox node.
    pub fn validate(&self) -> Result<()> {
        self.internet()?;
        if let Some(https) = &self.https {
            ensure!(
                !self.local
                    || https.files.is_some()
                    || https.acme_url.is_some()
                    || https.proxy_port.is_some(),
                "with --local, --domain needs --tls-cert, --acme-url or --proxy-port"
            );
            ensure!(
                https
                    .downloads
                    .as_ref()
                    .is_none_or(|folder| folder.read_dir().is_ok()),
                "--downloads must be a folder that this user can read"
            );
        }
        self.external_url
            .as_deref()
            .map(ourspace_node::account::apps::external_origin)
            .transpose()?;
        ensure!(
            !self.local || self.tox_nodes.iter().all(BootstrapNode::is_loopback),
            "with --local, --tox-node must be on this computer, such as 127.0.0.1"
        );
        Ok(())
    }

    pub(crate) fn uses_well_known_hosts(&self) -> bool {
        self.well_known_hosts && !self.local
    }

    /// The port for peers, unless any will do. A forwarded port leads to the usual one.
    pub(crate) fn required_node_port(&self) -> Option<u16> {
        self.node_port
            .or((!self.external_addresses.is_empty()).then_some(NODE_PORT))
    }

    pub(crate) fn switches(&self) -> Switches {
        let mut switches = match self.local {
            true => Switches {
                relay: true,
                ipfs: Ipfs::Lan,
                ..Switches::OFF
            },
            false => Switches {
                mdns: self.mdns,
                upnp: self.upnp,
                relay: self.relay,
                ..Switches::default()
            },
        };
        if !self.ipfs {
            switches.ipfs = Ipfs::Off;
        }
        switches
    }

    pub(crate) fn internet(&self) -> Result<Internet> {
        let uses_standard = self.ipfs && self.uses_well_known_hosts() && self.ipfs_peers.is_empty();
        let standard = IPFS_BOOTSTRAP
            .iter()
            .chain(INDEPENDENT_BOOTSTRAP)
            .filter(|_| uses_standard);
        let mut external = Vec::new();
        for text in &self.external_addresses {
            let expanded = external_addresses(text, self.node_port.unwrap_or(NODE_PORT));
            external.extend(expanded.map_err(|error| match error {
                NodeError::Address(_, why) => anyhow!("--external-address {text:?}: {why}"),
                error => error.into(),
            })?);
        }
        Ok(Internet {
            ipfs_peers: self.ipfs_peers.clone(),
            fallback_ipfs_peers: standard.map(|peer| (*peer).to_owned()).collect(),
            external_addresses: external,
            ..Internet::default()
        })
    }

    pub(crate) fn mainline(&self) -> MainlineOptions {
        MainlineOptions {
            on: self.mainline,
            dht_nodes: self.mainline_nodes.clone(),
            well_known: self.uses_well_known_hosts(),
            private: self.local,
        }
    }

    pub(crate) fn gittorrent(&self) -> GitTorrentOptions {
        GitTorrentOptions {
            port: self.gittorrent_port,
            upnp: self.switches().upnp,
            local: self.local,
        }
    }
}
