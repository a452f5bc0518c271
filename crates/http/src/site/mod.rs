//! Fetches OurSpace feeds from any web host (spec, chapter 7), and blocks from IPFS gateways.
//!
//! A host only has to serve static files. Each block is verified against its CID, whichever file
//! and offset it came from. A host that serves bytes other than the signed ones is not queried
//! again for that tree, and the mismatch is counted.

mod counts;
mod gate;
mod line;
mod lookup;
mod plan;
mod session;
mod source;

use std::sync::Arc;

use ourspace_protocol::{
    account::Account,
    seams::{Lookup, Resolver, Session, Transport},
};

pub use self::counts::Counts;
use self::{counts::Counters, gate::Gate, lookup::WebLookup, session::WebSession, source::Source};
use crate::client::Client;

/// Maximum sources queried per feed.
const MAX_SOURCES: usize = 12;

/// Resolves and fetches feeds from web hosts.
#[derive(Clone, Debug)]
pub struct Sites {
    gate: Gate,
    gateways: Vec<Source>,
    counters: Arc<Counters>,
}

impl Sites {
    /// Fetches through `client`. `gateways` are IPFS trustless gateways (`https://…/ipfs/`) to try
    /// for every block, after the feed's own locations. Other URLs in the list are ignored.
    #[must_use]
    pub fn new(client: Client, gateways: &[String]) -> Self {
        let gateways = gateways.iter().filter_map(|text| Source::of_location(text));
        Self {
            gate: Gate {
                client,
                private: false,
            },
            gateways: gateways
                .filter(|source| matches!(source, Source::Gateway(_)))
                .collect(),
            counters: Arc::default(),
        }
    }

    /// Allows locations on private networks and this machine. Use only on networks you control,
    /// since untrusted records also list locations.
    #[must_use]
    pub fn in_private_networks(mut self) -> Self {
        self.gate.private = true;
        self
    }

    /// Statistics across all sessions.
    #[must_use]
    pub fn counts(&self) -> Counts {
        self.counters.counts()
    }

    fn sources(&self, locations: &[String]) -> Vec<Source> {
        let mut sources: Vec<Source> = Vec::new();
        let named = locations
            .iter()
            .filter_map(|text| Source::of_location(text));
        for source in named.chain(self.gateways.iter().cloned()) {
            if !sources.contains(&source) && sources.len() < MAX_SOURCES {
                sources.push(source);
            }
        }
        sources
    }
}

impl Resolver for Sites {
    fn name(&self) -> &'static str {
        "http"
    }

    fn resolve(&self, _account: Account, locations: &[String]) -> Box<dyn Lookup> {
        let sources = self.sources(locations);
        let records = sources.iter().filter_map(Source::record);
        Box::new(WebLookup::new(&self.gate, records))
    }
}

impl Transport for Sites {
    fn name(&self) -> &'static str {
        "http"
    }

    fn open(&self, _account: Option<Account>, locations: &[String]) -> Box<dyn Session> {
        let sources = self.sources(locations);
        let counters = Arc::clone(&self.counters);
        Box::new(WebSession::new(self.gate.clone(), sources, counters))
    }
}
