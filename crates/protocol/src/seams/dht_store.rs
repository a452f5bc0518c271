//! Persistent storage for DHT entries across restarts.

/// Persists DHT entries. Callers verify loaded entries again.
pub trait DhtStore: Send + Sync {
    /// Stores an entry, replacing any with the same key. Once this returns, the entry survives any
    /// exit or crash of the process.
    fn put(&self, key: &[u8; 32], value: &[u8]);

    /// Removes an entry.
    fn remove(&self, key: &[u8; 32]);

    /// Loads all entries.
    fn load(&self) -> Vec<([u8; 32], Vec<u8>)>;
}
