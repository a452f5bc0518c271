//! What all requests share.

use std::{
    collections::{HashMap, VecDeque},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_node::{api::Node, publishing::compose::Key};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_web::Site;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::uploads::Uploads;

/// Where the API and the web app are reached.
#[derive(Clone, Debug)]
pub struct Origins {
    /// The API's port on loopback.
    pub port: u16,
    /// The origin of its HTTPS proxy.
    pub external: Option<String>,
    /// The origin of the web app, where the user approves apps.
    pub app: String,
}

/// When an account's posts, followers and follows were counted, and their numbers.
pub(crate) type Counts = (Millis, [u64; 3]);

pub(crate) struct State {
    pub(crate) node: Arc<Node>,
    pub(crate) site: Arc<Site>,
    pub(crate) origins: Origins,
    pub(crate) stop: CancellationToken,
    pub(crate) streams: Arc<Semaphore>,
    pub(crate) uploads: Mutex<Uploads>,
    /// By account, and by whether friends-only posts count.
    pub(crate) counts: Mutex<HashMap<(Account, bool), Counts>>,
    /// The idempotency keys and IDs of recent messages. Those of posts are in the store.
    pub(crate) sent: Mutex<VecDeque<(Key, String)>>,
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
