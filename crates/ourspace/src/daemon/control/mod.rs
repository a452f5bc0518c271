//! The control socket: IPC between CLI commands and the running node.
//!
//! It is a Unix socket in the data directory, so only users who can read that directory can
//! connect. A request is one line of JSON. The response is a sequence of JSON lines, the last of
//! which marks the end. Commands write to the store themselves; they use the socket only to notify
//! the node of a change or to query state that only the node has.

mod client;
mod remote;
mod server;

pub(crate) use client::{Client, changed, network};
pub(crate) use remote::Remote;
pub(crate) use server::{Control, serve};

use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    path::{Path, PathBuf},
};

use ourspace_node::{contacts::Identifier, preview::Depth};
use ourspace_protocol::{account::Account, feed::model::ItemId};
use serde::{Deserialize, Serialize};

/// Bytes of a request.
const REQUEST: u64 = 16 * 1024;
/// Longer paths cannot be those of sockets everywhere.
const LONGEST: usize = 100;

/// What a node is asked.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Request {
    /// Something was changed in the home.
    Changed,
    /// There may be more to fetch of everybody.
    Again,
    /// Something was purged: nothing is given from before that.
    Purged,
    /// The Tox client and the presence of contacts.
    Chat,
    /// Decline or end the current call. The answer says whether there was one.
    HangUp,
    /// Apply the switches of phone access, and describe the listeners.
    Phone,
    /// Shut down.
    Stop,
    /// Its Tor client, to dial through.
    Tor,
    /// Start or stop Tor.
    SetTor {
        /// Whether it is to run.
        on: bool,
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
    /// How is it doing?
    Network,
    /// How many bytes have come of each account since it runs?
    Came,
    /// Connect to a node.
    Dial {
        /// Its address.
        address: String,
    },
    /// Look for the newest records of an account.
    Resolve {
        /// Whose.
        account: Account,
        /// Where the feed may be, besides.
        locations: Vec<String>,
    },
    /// Search for a followed account again at once.
    Retry {
        /// Whose.
        account: Account,
    },
    /// Put the newest record of an account into the DHT, and announce it.
    Publish,
    /// Look for an account's newest records, and fetch what is missing of its feed.
    Find {
        /// Whose.
        account: Account,
        /// Where the feed may be, besides.
        locations: Vec<String>,
    },
}

/// A question for contact discovery or previews.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum PeopleQuery {
    SearchState,
    Contact(Identifier),
    Preview(Account, Depth),
    Names(Vec<Account>),
}

/// One line of an answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Line {
    /// A part.
    Part(serde_json::Value),
    /// It is done.
    Done,
    /// It was not done.
    Failed(String),
}

/// Where the socket of a home is.
pub(crate) fn socket_path(home: &Path) -> PathBuf {
    let path = home.join("node.sock");
    if path.as_os_str().len() <= LONGEST {
        return path;
    }
    let mut hasher = DefaultHasher::new();
    home.hash(&mut hasher);
    let folder = std::env::temp_dir().join(format!("ourspace-{:016x}", hasher.finish()));
    folder.join("node.sock")
}
