//! The interface for exchanging notices between nodes.

use super::BoxFuture;
use crate::{account::Account, message::Mail};

/// A connected peer that stores a mailbox.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// The peer ID.
    pub peer: String,
    /// Identifies the peer's subnet.
    pub origin: u64,
}

/// Sends mailbox messages to peers, identified by their peer ID strings. Incoming messages arrive
/// on a channel set up at construction.
pub trait Mailer: Send + Sync {
    /// The local peer ID. Of two peers, the one with the smaller ID initiates.
    fn own(&self) -> String;

    /// The connected peers that store an account's mailbox, i.e. its public followers.
    fn members(&self, account: Account) -> BoxFuture<'_, Vec<Member>>;

    /// The connected peers that may be handed the user's notice for an account.
    fn recipients(&self, account: Account) -> BoxFuture<'_, Vec<Member>> {
        self.members(account)
    }

    /// Connects to peers that store an account's mailbox. Each new peer is reported as an event, as
    /// are peers that connect on their own.
    fn seek_members(&self, account: Account) -> BoxFuture<'_, ()>;

    /// Connects to peers that advertise pending notices for an account.
    fn seek_senders(&self, account: Account) -> BoxFuture<'_, ()>;

    /// Starts or stops advertising pending notices for an account whose mirrors are offline.
    fn leave_word(&self, account: Account, on: bool) -> BoxFuture<'_, ()>;

    /// Sends a message, or drops it if the peer has disconnected.
    fn send(&self, peer: String, mail: Mail) -> BoxFuture<'_, ()>;

    /// The peers that keep an account's threads, the likeliest to have all first. The nodes among its `locations` are dialed.
    fn holders(&self, account: Account, _locations: Vec<String>) -> BoxFuture<'_, Vec<Member>> {
        self.members(account)
    }

    /// The user's always-on mirrors.
    fn mirrors(&self) -> BoxFuture<'_, Vec<Member>> {
        Box::pin(async { Vec::new() })
    }

    /// Sends a request of [`thread_sync`](crate::thread_sync), and returns the response.
    fn request_thread(&self, _peer: String, _request: Vec<u8>) -> BoxFuture<'_, Option<Vec<u8>>> {
        Box::pin(async { None })
    }

    /// Reports a protocol violation by a peer.
    fn fault(&self, peer: String, what: &'static str) -> BoxFuture<'_, ()>;
}
