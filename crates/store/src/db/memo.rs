//! The result of a query, kept while the revision of its tables stays the same.

use std::{
    any::Any,
    sync::{Arc, Mutex, PoisonError},
};

use crate::error::StoreError;

#[derive(Debug)]
pub(crate) struct Memo<K>(Mutex<Option<(K, Arc<dyn Any + Send + Sync>)>>);

impl<K: PartialEq> Memo<K> {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(None))
    }

    /// Returns the cached result for `key`, or runs the query. Without a key, as in a layout that has no
    /// revisions, the query always runs.
    pub(crate) fn get<T: Any + Send + Sync>(
        &self,
        key: Option<K>,
        query: impl FnOnce() -> Result<T, StoreError>,
    ) -> Result<Arc<T>, StoreError> {
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((known, value)) = &*last
            && Some(known) == key.as_ref()
            && let Ok(value) = Arc::clone(value).downcast()
        {
            return Ok(value);
        }
        let value = Arc::new(query()?);
        *last = key.map(|key| (key, Arc::clone(&value) as _));
        Ok(value)
    }
}
