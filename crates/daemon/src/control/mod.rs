//! The control socket: IPC between CLI commands and the running node.
//!
//! It is a Unix socket in the data directory, or a named pipe on Windows. Only this user can
//! connect. A request is one line of JSON. The response is a sequence of JSON lines, the last of
//! which marks the end. Commands write to the store themselves; they use the socket only to notify
//! the node of a change or to query state that only the node has.

mod client;
mod remote;
mod server;

pub use client::{Client, UNRESPONSIVE, borrow_key, changed, is_unresponsive, network};
pub use remote::Remote;
pub(crate) use server::{Control, listen, serve};

use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    path::{Path, PathBuf},
};

use ourspace_node::{
    hosting::HostCall,
    people::{contacts::Identifier, preview::Depth},
};
use ourspace_protocol::{account::Account, feed::model::ItemId};
use serde::{Deserialize, Serialize};

/// Maximum request size, in bytes. It holds the largest call to a mirror in Base64.
const MAX_REQUEST_BYTES: u64 = 192 * 1024;

/// A request to the node.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "snake_case", deny_unknown_fields)]
pub enum Request {
    /// The data directory has changed.
    Changed,
    /// Check all followed accounts for more to fetch.
    Again,
    /// Content was purged: stop serving earlier versions.
    Purged,
    /// The Tox client and the presence of contacts.
    Chat,
    /// Decline or end the current call. The answer says whether there was one.
    HangUp,
    /// Apply the switches of phone access, and describe the listeners.
    Phone,
    /// The state of each service.
    Health,
    /// Shut down.
    Stop,
    /// The key of an encrypted data directory, for a command that has no keyring.
    StorageKey,
    /// Its Tor client, to dial through.
    Tor,
    /// Start or stop Tor.
    SetTor {
        /// Whether it is to run.
        on: bool,
    },
    /// Report the port of the public web server.
    PublicServer {
        /// Whether to start or stop it first.
        on: Option<bool>,
    },
    /// Start or stop seeding over GitTorrent.
    SetGittorrent {
        /// Whether it is to seed.
        on: bool,
    },
    /// The addresses of an account's seeders, one in each part.
    Seeders {
        /// The feed's account.
        account: Account,
    },
    /// Magnet links.
    Magnets {
        /// The feed's account.
        account: Account,
        /// The post whose attachments are meant; `None` for the feed.
        post: Option<ItemId>,
    },
    /// A question about finding people. It has one part.
    People {
        /// The question.
        query: PeopleQuery,
    },
    /// A request for always-on mirrors or phone alerts.
    Host { call: HostCall },
    /// Get the network status.
    Network,
    /// Get the bytes downloaded per account since startup.
    Came,
    /// Connect to a node.
    Dial { address: String },
    /// Look for the newest records of an account.
    Resolve {
        account: Account,
        /// Additional feed locations to try.
        locations: Vec<String>,
    },
    /// Search for a followed account again at once.
    Retry { account: Account },
    /// Put the newest record of an account into the DHT, and announce it.
    Publish,
    /// Fetch the replies to a post, and respond after that or after so many milliseconds.
    SyncThread {
        account: Account,
        post: ItemId,
        wait_ms: u64,
    },
    /// Look up an account's newest records and fetch the missing parts of its feed.
    Find {
        account: Account,
        /// Additional feed locations to try.
        locations: Vec<String>,
    },
}

/// A question for contact discovery or previews.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum PeopleQuery {
    SearchState,
    Contact(Identifier),
    Preview(Account, Depth),
    Names(Vec<Account>),
}

/// One line of a response.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Line {
    /// A part of the result.
    Part(serde_json::Value),
    /// The request succeeded.
    Done,
    /// The request failed.
    Failed(String),
}

/// Path of a data directory's control socket.
pub(crate) fn socket_path(home: &Path) -> PathBuf {
    let path = home.join("node.sock");
    if path.as_os_str().len() <= ourspace_platform::ipc::MAX_PATH {
        return path;
    }
    let mut hasher = DefaultHasher::new();
    home.hash(&mut hasher);
    let folder = std::env::temp_dir().join(format!("ourspace-{:016x}", hasher.finish()));
    folder.join("node.sock")
}
