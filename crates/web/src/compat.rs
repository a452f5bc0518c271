//! Public items of earlier releases that have been replaced. Nothing in this crate uses them.

use std::sync::Arc;

pub use ourspace_node::api::{NetworkView, PeerView};
use ourspace_node::{
    api::{Daemon, Node, Wake},
    sync::{
        connectivity::Connectivity,
        discovery::Discovery,
        network::{EventBus, Playing},
        webfeeds::Linked,
    },
};
use ourspace_protocol::{
    account::Account, dag::Cid, link::Address, seams::BoxFuture, time::Millis,
};

pub use crate::router::AppRouter as Front;
use crate::site::Site;

/// Replaced by [`Daemon`], whose methods have the same meaning.
#[doc(hidden)]
pub trait Around: Send + Sync + 'static {
    fn now(&self) -> Millis;
    fn changed(&self);
    fn again(&self);
    fn purged(&self);
    fn find(&self, account: Account, locations: Vec<String>);
    fn meet(&self, nodes: Vec<Address>);
    fn play<'a>(
        &'a self,
        account: Account,
        path: &'a str,
        file: (Cid, u64),
    ) -> BoxFuture<'a, Option<Playing>>;
    fn card<'a>(&'a self, url: &'a str) -> BoxFuture<'a, Option<Linked>>;
    fn network(&self) -> BoxFuture<'_, Option<NetworkView>>;
    fn connectivity(&self) -> BoxFuture<'_, Connectivity> {
        Box::pin(async { Connectivity::default() })
    }
    fn discovery(&self) -> Option<&Discovery> {
        None
    }
    fn invite(&self) -> BoxFuture<'_, Result<Vec<Account>, String>>;
    fn send_away(&self);
    fn share(&self, on: bool) -> BoxFuture<'_, Result<Option<u16>, String>>;
    fn shared(&self) -> Option<u16>;
    fn happened(&self) -> Option<&EventBus>;
}

impl Front {
    /// Replaced by [`serve_app`](Self::serve_app).
    #[doc(hidden)]
    pub fn open(&self, site: Arc<Site>, around: Arc<dyn Around>) {
        let daemon = Arc::new(Adapter(around));
        let node = Node::with_account(Arc::clone(site.home()), site.account(), daemon);
        self.serve_app(site, node);
    }
}

struct Adapter(Arc<dyn Around>);

impl Daemon for Adapter {
    fn now(&self) -> Millis {
        self.0.now()
    }

    fn wake(&self, why: Wake) {
        match why {
            Wake::Changed => self.0.changed(),
            Wake::Resync => self.0.again(),
            Wake::Purged => self.0.purged(),
        }
    }

    fn find(&self, account: Account, locations: Vec<String>) {
        self.0.find(account, locations);
    }

    fn dial(&self, peers: Vec<Address>) {
        self.0.meet(peers);
    }

    fn stream<'a>(
        &'a self,
        account: Account,
        path: &'a str,
        file: (Cid, u64),
    ) -> BoxFuture<'a, Option<Playing>> {
        self.0.play(account, path, file)
    }

    fn link_preview<'a>(&'a self, url: &'a str) -> BoxFuture<'a, Option<Linked>> {
        self.0.card(url)
    }

    fn network(&self) -> BoxFuture<'_, Option<NetworkView>> {
        self.0.network()
    }

    fn connectivity(&self) -> BoxFuture<'_, Connectivity> {
        self.0.connectivity()
    }

    fn discovery(&self) -> Option<&Discovery> {
        self.0.discovery()
    }

    fn start_demo(&self) -> BoxFuture<'_, Result<Vec<Account>, String>> {
        self.0.invite()
    }

    fn stop_demo(&self) {
        self.0.send_away();
    }

    fn set_public_server(&self, on: bool) -> BoxFuture<'_, Result<Option<u16>, String>> {
        self.0.share(on)
    }

    fn public_port(&self) -> Option<u16> {
        self.0.shared()
    }

    fn events(&self) -> Option<&EventBus> {
        self.0.happened()
    }
}
