//! The result of a query, kept while the revision of its tables stays the same.

use std::sync::{Arc, Mutex, PoisonError};

use crate::error::StoreError;

#[derive(Debug)]
pub(crate) struct Memo<K, T>(Mutex<Option<(K, Arc<T>)>>);

impl<K: PartialEq, T> Memo<K, T> {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(None))
    }

    /// Without a key, as in a layout that has no revisions, the query always runs.
    pub(crate) fn get(
        &self,
        key: Option<K>,
        query: impl FnOnce() -> Result<T, StoreError>,
    ) -> Result<Arc<T>, StoreError> {
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((known, value)) = &*last
            && Some(known) == key.as_ref()
        {
            return Ok(Arc::clone(value));
        }
        let value = Arc::new(query()?);
        *last = key.map(|key| (key, Arc::clone(&value)));
        Ok(value)
    }
}
