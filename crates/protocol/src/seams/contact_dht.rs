//! The DHT of contact entries.

use super::BoxFuture;

/// Stores and finds [contact entries](crate::contact).
pub trait ContactDht: Send + Sync {
    /// Looks up the entries under a key.
    fn get(&self, key: [u8; 32]) -> BoxFuture<'_, ContactLookup>;

    /// Sends an entry to the nodes closest to its key, and returns how many have stored it.
    fn put(&self, key: [u8; 32], entry: Vec<u8>) -> BoxFuture<'_, usize>;
}

/// The result of a lookup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContactLookup {
    /// Each different entry, unverified, with the number of other nodes that returned it.
    pub entries: Vec<(Vec<u8>, usize)>,
    /// The number of other nodes that responded.
    pub responses: usize,
}
