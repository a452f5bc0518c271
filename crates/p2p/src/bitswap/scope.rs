//! The blocks that one peer may get.

use std::{collections::BTreeSet, sync::Arc};

use ourspace_protocol::{
    account::Account,
    dag::{BlockSource, Cid, SourceError},
};

/// The source of the blocks served to peers.
pub type Blocks = Arc<dyn BlockSource + Send + Sync>;

/// The feeds that a peer is served.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scope {
    pub(crate) has_public: bool,
    pub(crate) guarded: Arc<BTreeSet<Account>>,
}

/// A source that has only the blocks within a scope.
pub(crate) struct Scoped(pub(super) Blocks, pub(super) Scope);

impl Scoped {
    fn guarded(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        match self.1.guarded.is_empty() {
            true => Ok(None),
            false => self.0.get_guarded(cid, &self.1.guarded),
        }
    }
}

impl BlockSource for Scoped {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        if self.1.has_public
            && let Some(bytes) = self.0.get(cid)?
        {
            return Ok(Some(bytes));
        }
        self.guarded(cid)
    }

    fn length(&self, cid: &Cid) -> Result<Option<usize>, SourceError> {
        if self.1.has_public
            && let Some(length) = self.0.length(cid)?
        {
            return Ok(Some(length));
        }
        Ok(self.guarded(cid)?.map(|bytes| bytes.len()))
    }
}
