//! The `Daemon` of a command's [`Node`](ourspace_node::api::Node): a proxy for another process.

use std::{
    path::Path,
    sync::{Mutex, MutexGuard, PoisonError},
};

use ourspace_node::api::{Daemon, Wake};
use ourspace_protocol::{account::Account, link::Address, time::Millis};
use ourspace_store::NetworkStore;

use super::{Request, client::Client};
use crate::{
    clock,
    daemon::{invite_link::worth_dialling, status::NetworkView},
    failure::Failure,
};

/// Queues requests until [`flush`](Self::flush): a command holds the store's write lock, which
/// the daemon may need before it can answer.
#[derive(Debug, Default)]
pub(crate) struct Remote(Mutex<Queue>);

#[derive(Debug, Default)]
struct Queue {
    peers: Vec<Address>,
    requests: Vec<Request>,
}

impl Remote {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends what was queued to the daemon of `home`. If none runs, peers are saved for its next
    /// start, and the rest is dropped because it reads the store then.
    pub(crate) fn flush(&self, home: &Path) -> Result<(), Failure> {
        let Queue { peers, requests } = std::mem::take(&mut *self.queue());
        if peers.is_empty() && requests.is_empty() {
            return Ok(());
        }
        let Some(mut daemon) = Client::connect(home)? else {
            if !peers.is_empty() {
                let peers: Vec<String> =
                    peers.iter().map(|peer| peer.as_str().to_owned()).collect();
                NetworkStore::open(home)?.put_linked(&peers)?;
            }
            return Ok(());
        };
        if !peers.is_empty() {
            let network: NetworkView = serde_json::from_value(daemon.one(&Request::Network)?)?;
            for peer in worth_dialling(&peers, &network.listen) {
                let address = peer.as_str().to_owned();
                daemon.one(&Request::Dial { address })?;
            }
        }
        requests
            .iter()
            .try_for_each(|request| daemon.one(request).map(drop))
    }
}

impl Daemon for Remote {
    fn now(&self) -> Millis {
        clock::now()
    }

    fn wake(&self, why: Wake) {
        self.queue().requests.push(match why {
            Wake::Changed => Request::Changed,
            Wake::Resync => Request::Again,
            Wake::Purged => Request::Purged,
        });
    }

    fn find(&self, account: Account, locations: Vec<String>) {
        self.queue()
            .requests
            .push(Request::Find { account, locations });
    }

    fn dial(&self, peers: Vec<Address>) {
        self.queue().peers.extend(peers);
    }
}
