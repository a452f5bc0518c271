//! Finds a followed account's nodes at the onion addresses in its invite link and its record.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use futures::future::join_all;
use ourspace_node::{
    Home,
    sync::{
        discovery::{Directory, Method, Outcome},
        tor::onions_of,
    },
};
use ourspace_p2p::Node;
use ourspace_protocol::{account::Account, link, onion::Onion, seams::BoxFuture};
use ourspace_tor::Tor;

/// How long an account's addresses are cached, since reading a record verifies its signature.
/// With many accounts, it is two seconds for each.
const CACHE_TIME: Duration = Duration::from_secs(5 * 60);

pub(crate) struct OnionDirectory {
    home: Arc<Home>,
    node: Node,
    tor: Tor,
    cache: Mutex<HashMap<Account, (Instant, Vec<Onion>)>>,
}

impl OnionDirectory {
    pub(crate) fn new(home: Arc<Home>, node: Node, tor: Tor) -> Self {
        Self {
            home,
            node,
            tor,
            cache: Mutex::default(),
        }
    }

    fn onions(&self, account: Option<Account>, refresh: bool) -> Vec<Onion> {
        let Some(account) = account else {
            return Vec::new();
        };
        let mut cache = self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        match cache.get(&account) {
            Some((at, onions))
                if !refresh
                    && at.elapsed()
                        < CACHE_TIME.max(Duration::from_secs(2 * cache.len() as u64)) =>
            {
                onions.clone()
            }
            _ => {
                let onions = onions_of(&self.home, account).unwrap_or_default();
                cache.insert(account, (Instant::now(), onions.clone()));
                onions
            }
        }
    }
}

impl Directory for OnionDirectory {
    fn method(&self) -> Method {
        Method::Tor
    }

    fn covers(&self, account: Option<Account>, requested: bool) -> bool {
        !self.onions(account, requested).is_empty()
    }

    fn search(&self, account: Option<Account>) -> BoxFuture<'_, Outcome> {
        Box::pin(async move {
            if !self.tor.status().is_ready() {
                return Outcome::Offline;
            }
            let onions = self.onions(account, false).into_iter().take(link::PEERS);
            let connected = join_all(onions.map(|onion| self.node.connect_onion(onion))).await;
            match connected.contains(&true) {
                true => Outcome::Connected,
                false => Outcome::Unreachable,
            }
        })
    }
}
