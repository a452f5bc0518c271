//! Row encodings and the SQL of single tables, below transactions.

pub(crate) mod buckets;
pub(crate) mod carriers;
pub(crate) mod codec;
pub(crate) mod columns;
pub(crate) mod commitments;
pub(crate) mod dir_blocks;
pub(crate) mod dir_codec;
pub(crate) mod edges;
pub(crate) mod feed;
pub(crate) mod follow_modes;
pub(crate) mod item_indexes;
pub(crate) mod item_writes;
pub(crate) mod items;
pub(crate) mod listing;
pub(crate) mod parse_cache;
pub(crate) mod pending;
pub(crate) mod phrase;
pub(crate) mod recipients;
pub(crate) mod replies;
pub(crate) mod search;
pub(crate) mod search_buffer;
pub(crate) mod tokenizer;
pub(crate) mod values;
pub(crate) mod verified_cache;
pub(crate) mod view;
