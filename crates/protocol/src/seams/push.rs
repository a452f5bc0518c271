//! The interface for sending and receiving announcements.

use std::sync::Arc;

use super::BoxFuture;
use crate::{
    account::Account, announcement::Announcement, heads::Heads, record::SignedRecord,
    verify::Verified,
};

/// Pushes announcements to followers. Incoming announcements arrive on a channel set up at
/// construction.
pub trait Push: Send + Sync {
    /// Starts a public follow: subscribes to the account's announcements and serves `heads` to
    /// peers. `own` marks the local user's account.
    fn join(&self, account: Account, heads: Heads, own: bool) -> BoxFuture<'_, ()>;

    /// Like [`join`](Self::join) for a quiet follow: the node is not listed as a provider in any DHT. If the feed
    /// `is_guarded`, only the peers that prove a right to it learn of the interest (spec 8.14).
    fn subscribe(&self, account: Account, heads: Heads, _is_guarded: bool) -> BoxFuture<'_, ()> {
        self.join(account, heads, false)
    }

    /// Undoes either.
    fn leave(&self, account: Account) -> BoxFuture<'_, ()>;

    /// Forwards a joined account's announcement that arrived outside gossip, unless already known.
    fn learnt(&self, announcement: Arc<Announcement>) -> BoxFuture<'_, ()>;

    /// Broadcasts to a joined account's followers. Offline followers later find the record through
    /// a resolver.
    fn publish(&self, announcement: Arc<Announcement>) -> BoxFuture<'_, ()>;

    /// Serves `record` alongside a joined account's heads, because this node has its tree but not
    /// that of a newer record (spec 8.3). `None` withdraws it.
    fn offer_older(
        &self,
        account: Account,
        record: Option<Verified<SignedRecord>>,
    ) -> BoxFuture<'_, ()>;

    /// Tells a joined account's own nodes, now and when they connect, that this node has the trees of these records.
    fn acknowledge(
        &self,
        account: Account,
        records: Vec<Verified<SignedRecord>>,
    ) -> BoxFuture<'_, ()>;

    /// Counts the outcome of a received announcement without penalizing any peer.
    fn count(&self, what: &'static str) -> BoxFuture<'_, ()>;
}
