//! Reads a feed's sources: the JSON files in its tree that hold the item set, profile, follows and
//! tombstones.
//!
//! Callers expose a directory, an archive or the blocks under a root as [`Files`], so all feeds are
//! read by the same code. The caller decides how to handle an unreadable file: verification stops,
//! recovery skips to the next one.

mod read;
mod rebuild;
mod tree;

pub use read::{
    ARCHIVE, FOLLOWS, Fault, Files, LIVE, PROFILE, REACTIONS, Read, SourceError, Sources,
    TOMBSTONES, history_path, needed,
};
pub(crate) use rebuild::{Listing, RebuildError, listing, rebuild};
pub use tree::LinkedFiles;
