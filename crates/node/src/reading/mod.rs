//! Reading the local store: queries, views, references to items, and the source files of a feed.

pub mod item_ref;
pub mod read;
pub mod sources;
pub mod view;

pub mod manual;
