//! The addresses of a feed on each transport.

use ourspace_protocol::{dag::Cid, gittorrent, onion::Onion};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A network that carries feeds.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Network {
    /// IPFS, where the address is that of one version.
    Ipfs,
    /// A web host.
    Http,
    /// An onion service.
    Tor,
    /// Git over BitTorrent.
    GitTorrent,
}

impl Network {
    /// Its name, which is the same in every language.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Ipfs => "IPFS",
            Self::Http => "HTTP",
            Self::Tor => "Tor",
            Self::GitTorrent => "GitTorrent",
        }
    }
}

/// Where a feed can be read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FeedAddress {
    /// The network.
    pub transport: Network,
    /// A URL. The IPFS one is that of the current version.
    pub address: String,
}

/// The addresses in a record, ordered by network. Locations that are no URL are left out.
#[must_use]
pub fn addresses(root: Cid, locations: &[String]) -> Vec<FeedAddress> {
    let network = |url: &str| match url.split_once("://")?.0 {
        _ if url.starts_with(gittorrent::SCHEME) => Some(Network::GitTorrent),
        "http" | "https" if matches!(Onion::of_url(url), Ok(Some(_))) => Some(Network::Tor),
        "http" | "https" => Some(Network::Http),
        _ => None,
    };
    let listed = locations
        .iter()
        .filter_map(|url| Some((network(url)?, url.clone())));
    let mut all: Vec<_> = listed
        .chain([(Network::Ipfs, format!("ipfs://{root}"))])
        .collect();
    all.sort_by_key(|(transport, _)| *transport);
    let address = |(transport, address)| FeedAddress { transport, address };
    all.into_iter().map(address).collect()
}
