//! Named steps of a durable write, for crash injection.
//!
//! A crash can occur between any two steps. The store reports each to its [`Observer`], which does
//! nothing in production and kills the process in the soak test.

use std::fmt::Debug;

/// A crash injection point in a durable write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Step {
    /// A migration was applied, not yet committed.
    Migrated,
    /// A large file was written, not yet synced.
    WholeWritten,
    /// A large file was synced.
    WholeSynced,
    /// A pack was created, its directory entry not yet synced.
    PackStarted,
    /// Blocks were appended to a pack, not yet synced.
    PackWritten,
    /// A pack was synced.
    PackSynced,
    /// New volumes' directory entries are synced, but the database does not list them yet.
    FolderSynced,
    /// The blocks of a pack that is mostly dead were copied to another, not yet synced.
    Compacted,
    /// All of a transaction's rows are written.
    BeforeCommit,
    /// The transaction is durably committed, but the call has not returned.
    AfterCommit,
    /// An unreferenced file is about to be removed.
    Removing,
    /// A pack's uncommitted bytes are about to be truncated.
    Shortening,
}

impl Step {
    /// Every step.
    pub const ALL: [Self; 12] = [
        Self::Migrated,
        Self::WholeWritten,
        Self::WholeSynced,
        Self::PackStarted,
        Self::PackWritten,
        Self::PackSynced,
        Self::FolderSynced,
        Self::Compacted,
        Self::BeforeCommit,
        Self::AfterCommit,
        Self::Removing,
        Self::Shortening,
    ];
}

/// Observes the progress of durable writes.
pub trait Observer: Debug + Send + Sync {
    /// Called when the store reaches `step`.
    fn reached(&self, step: Step);
}

/// No-op observer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Nobody;

impl Observer for Nobody {
    fn reached(&self, _: Step) {}
}
