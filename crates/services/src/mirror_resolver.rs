//! The DHT as a resolver, or in its place the user's mirror while a firewall lets nothing else through.

use std::{
    sync::{Arc, OnceLock, Weak},
    time::Duration,
};

use ourspace_node::api::Node;
use ourspace_p2p::WebSockets;
use ourspace_platform::task::offload;
use ourspace_protocol::{
    account::Account,
    seams::{BoxFuture, Candidate, Lookup, Resolver},
};
use tokio::{sync::Semaphore, time::sleep};

/// The seconds before each request, while the mirror fetches the feed.
const PAUSES: [u64; 7] = [0, 1, 1, 2, 3, 5, 8];
/// The most concurrent requests. A connection to a mirror carries four at a time, and other callers need some.
const REQUESTS: usize = 2;

pub struct MirrorResolver {
    dht: Box<dyn Resolver>,
    websockets: WebSockets,
    node: OnceLock<Weak<Node>>,
    requests: Arc<Semaphore>,
}

ourspace_store::redacted_debug!(MirrorResolver);

impl MirrorResolver {
    pub fn new(dht: impl Resolver + 'static, websockets: WebSockets) -> Self {
        Self {
            dht: Box::new(dht),
            websockets,
            node: OnceLock::new(),
            requests: Arc::new(Semaphore::new(REQUESTS)),
        }
    }

    /// Supplies the node, which is built after its adapters.
    pub fn connect(&self, node: &Arc<Node>) {
        self.node.get_or_init(|| Arc::downgrade(node));
    }
}

impl Resolver for MirrorResolver {
    fn name(&self) -> &'static str {
        self.dht.name()
    }

    fn resolve(&self, account: Account, locations: &[String]) -> Box<dyn Lookup> {
        let dht = self.dht.resolve(account, locations);
        match self
            .node
            .get()
            .and_then(Weak::upgrade)
            .filter(|_| self.websockets.has_dialed())
        {
            Some(node) => Box::new(MirrorFirst {
                mirror: Some(Box::pin(ask(node, Arc::clone(&self.requests), account))),
                dht,
            }),
            None => dht,
        }
    }
}

async fn ask(node: Arc<Node>, requests: Arc<Semaphore>, account: Account) -> Option<Candidate> {
    for pause in PAUSES {
        sleep(Duration::from_secs(pause)).await;
        let permit = Arc::clone(&requests).acquire_owned().await.ok()?;
        let node = Arc::clone(&node);
        let request = offload(async move {
            let _permit = permit;
            node.hosts().resolve(account).await
        });
        if let Some(found) = request.await.ok()?.ok()? {
            return Some(found);
        }
    }
    None
}

struct MirrorFirst {
    mirror: Option<BoxFuture<'static, Option<Candidate>>>,
    dht: Box<dyn Lookup>,
}

impl Lookup for MirrorFirst {
    fn next(&mut self) -> BoxFuture<'_, Option<Candidate>> {
        Box::pin(async {
            if let Some(request) = &mut self.mirror {
                let found = request.await;
                self.mirror = None;
                if found.is_some() {
                    return found;
                }
            }
            self.dht.next().await
        })
    }
}
