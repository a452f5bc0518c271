//! Assembles contact discovery and previews.

use std::{sync::Arc, time::Duration};

use ourspace_node::{
    Home,
    people::{
        contacts::ContactService,
        preview::{PreviewSources, Previews},
    },
    sync::network::EventBus,
};
use ourspace_p2p::Node;

use crate::{
    adapters::{http_client, sites},
    clock::now,
    egress::{Egress, Purpose},
    error::Result,
    mirror_resolver::MirrorResolver,
};

/// The timeout of a preview. Both are below that of the control socket.
const PREVIEW_TIMEOUT: Duration = Duration::from_secs(25);
const TOR_PREVIEW_TIMEOUT: Duration = Duration::from_secs(55);

/// The services that find people.
#[derive(Clone)]
pub(crate) struct People {
    pub(crate) contacts: Arc<ContactService>,
    pub(crate) previews: Arc<Previews>,
}

impl People {
    /// Previews do not use GitTorrent, which would download a whole history.
    pub(crate) fn new(
        home: &Arc<Home>,
        node: &Node,
        dht: &Arc<MirrorResolver>,
        egress: &Egress,
        events: &EventBus,
    ) -> Result<Self> {
        let sites = sites(http_client(egress, Purpose::Feeds)?, egress);
        let sources = PreviewSources {
            resolvers: vec![Arc::new(node.swarm()), dht.clone()],
            transports: vec![Arc::new(node.clone()), sites, Arc::new(node.ranges())],
            timeout: if egress.tor_only {
                TOR_PREVIEW_TIMEOUT
            } else {
                PREVIEW_TIMEOUT
            },
        };
        let contacts = ContactService::new(
            Arc::clone(home),
            Arc::new(node.clone()),
            Arc::new(now),
            events.clone(),
        );
        Ok(Self {
            contacts: Arc::new(contacts),
            previews: Arc::new(Previews::new(Arc::clone(home), sources, Arc::new(now))),
        })
    }
}
