//! Telling followers, and being told.

use std::sync::Arc;

use super::BoxFuture;
use crate::{
    account::Account, announcement::Announcement, heads::Heads, record::SignedRecord,
    verify::Verified,
};

/// What brings news to followers at once. What it brings to this node comes by a channel
/// that whoever builds it connects.
pub trait Push: Send + Sync {
    /// Follows an account in public from now on: its news is asked for, and what is known
    /// (`heads`) is told to whoever asks. `own` says that it is the person's own account.
    fn join(&self, account: Account, heads: Heads, own: bool) -> BoxFuture<'_, ()>;

    /// Like [`join`](Self::join) for a friend who is followed quietly: connected peers learn of the
    /// interest, but the node is not listed as a provider of the account in any DHT.
    fn subscribe(&self, account: Account, heads: Heads) -> BoxFuture<'_, ()> {
        self.join(account, heads, false)
    }

    /// Undoes either.
    fn leave(&self, account: Account) -> BoxFuture<'_, ()>;

    /// Passes on what was learnt by another way of an account that was joined. What is known
    /// already is not passed on again.
    fn learnt(&self, news: Arc<Announcement>) -> BoxFuture<'_, ()>;

    /// Tells the followers of an account that was joined; those who are not there will find
    /// it by the resolver.
    fn publish(&self, news: Arc<Announcement>) -> BoxFuture<'_, ()>;

    /// Tells this record beside the heads of an account that was joined: its tree is here, and
    /// that of a newer one is not (spec 8.3). None takes that back.
    fn offer_older(
        &self,
        account: Account,
        record: Option<Verified<SignedRecord>>,
    ) -> BoxFuture<'_, ()>;

    /// Counts what became of a piece of news that came, where no peer is at fault.
    fn count(&self, what: &'static str) -> BoxFuture<'_, ()>;
}
