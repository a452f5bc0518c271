//! A cache of large JSON values in parsed form. Parsing is slow, because it checks the checksum of every address.
//!
//! A hit depends on the text alone, so a rollback or another process cannot make one stale.

use std::{
    any::Any,
    collections::VecDeque,
    sync::{Mutex, PoisonError},
};

use serde::de::DeserializeOwned;

/// Shorter texts are parsed each time.
const MIN_BYTES: usize = 2 * 1024;
/// The most bytes of cached text, apart from the value that was used last.
const MAX_BYTES: usize = 1024 * 1024;

struct Entry {
    name: String,
    text: String,
    value: Box<dyn Any + Send>,
}

/// The latest value of each name, most recently used first.
#[derive(Default)]
pub(crate) struct ParseCache(Mutex<VecDeque<Entry>>);

impl std::fmt::Debug for ParseCache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ParseCache")
    }
}

impl ParseCache {
    pub(crate) fn parse<T: DeserializeOwned + Clone + Send + 'static>(
        &self,
        name: &str,
        text: String,
    ) -> serde_json::Result<T> {
        let mut entries = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(at) = entries
            .iter()
            .position(|one| one.name == name && one.text == text)
            && let Some(entry) = entries.remove(at)
            && let Some(value) = entry.value.downcast_ref::<T>().cloned()
        {
            entries.push_front(entry);
            return Ok(value);
        }
        drop(entries);
        let value = serde_json::from_str(&text)?;
        self.remember(name, text, &value);
        Ok(value)
    }

    /// Caches a value with its JSON.
    pub(crate) fn remember<T: Clone + Send + 'static>(&self, name: &str, text: String, value: &T) {
        if text.len() < MIN_BYTES {
            return;
        }
        let mut entries = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut size = 0;
        entries.retain(|one| one.name != name);
        entries.retain(|one| {
            size += one.text.len();
            size <= MAX_BYTES
        });
        entries.push_front(Entry {
            name: name.to_owned(),
            text,
            value: Box::new(value.clone()),
        });
    }
}
