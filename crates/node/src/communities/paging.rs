//! Cuts stored entries into the pages that holders and devices exchange.

use ourspace_protocol::host::{Blob, community::PAGE_BYTES};
use ourspace_store::{CommunityRow, Private, Selection, StoreError, StoredEntry};

/// The most entries in a page. Each has at least 300 bytes.
pub(crate) const PAGE_ENTRIES: usize = 200;

/// The first page of a selection, and whether there may be more.
pub(crate) fn read_page(
    private: Private<'_>,
    row: &CommunityRow,
    selection: &Selection,
) -> Result<(Vec<StoredEntry>, bool), StoreError> {
    private.community_page(row, selection, PAGE_ENTRIES, PAGE_BYTES)
}

/// The first of some entries that fit in a page.
pub(crate) fn page(mut all: Vec<StoredEntry>) -> Vec<StoredEntry> {
    let mut size = 0;
    let fits = |one: &&StoredEntry| {
        size += one.payload.len();
        size <= PAGE_BYTES
    };
    let count = all.iter().take_while(fits).count();
    all.truncate(count);
    all
}

pub(crate) fn payloads(all: Vec<StoredEntry>) -> Vec<Blob> {
    all.into_iter().map(|one| Blob(one.payload)).collect()
}
