//! Reads what other platforms export or serve, and plans the feed items that it becomes, with their dates, links,
//! attachments and threads. It never touches a data directory.
//!
//! ```text
//! file, directory or archive → source (detect format) → xml, jsonfeed, mastodon, archives
//!   → drafts → convert (HTML to Markdown, limits) → merge (new items only)
//! ```
//!
//! All input is untrusted: every parser has limits, and a referenced file is opened only if it is inside the source.

#![expect(
    missing_debug_implementations,
    reason = "most types hold posts that may be private"
)]

pub mod archives;
pub mod article;
mod audience;
pub mod chapters;
pub mod choices;
pub mod collector;
pub mod convert;
pub mod dates;
pub mod document;
pub mod draft;
mod embeds;
pub mod error;
pub mod file_identity;
pub mod follow_list;
pub mod gather;
mod identity;
pub mod inline;
mod input;
mod json;
mod jsonfeed;
mod links;
pub mod loose;
mod losses;
pub mod markup;
pub mod mastodon;
pub mod merge;
mod metadata;
pub mod opml;
mod parts;
pub mod persona;
pub mod plain;
pub mod remote;
pub mod report;
pub mod scope;
mod source;
mod spool;
pub mod vault;
pub mod web;
mod xml;
