//! The node's handle as a [`ContactDht`].

use ourspace_protocol::{
    contact::DhtKey,
    seams::{BoxFuture, ContactDht, ContactLookup},
};

use crate::handle::{Command, ContactCommand, Node};

/// A node that has stopped gets no responses.
impl ContactDht for Node {
    fn get(&self, key: DhtKey) -> BoxFuture<'_, ContactLookup> {
        let found = self.call(move |tell| Command::Contact(ContactCommand::Get(key, tell)));
        Box::pin(async { found.await.unwrap_or_default() })
    }

    fn put(&self, key: DhtKey, entry: Vec<u8>) -> BoxFuture<'_, usize> {
        let held = self.call(move |tell| Command::Contact(ContactCommand::Put(key, entry, tell)));
        Box::pin(async { held.await.unwrap_or_default() })
    }
}
