//! Exports the feed as a static site for any web host: [`export()`].
//!
//! A site is the feed's tree plus proof of authorship in [`FOLDER`]: the newest record, the same
//! record for Ethereum tools, and the blocks that are not files. `spec/07-static-site.md` defines
//! the layout and the write order, which keeps a site consistent while it is being written.

mod archive;
pub mod blocks;
pub(crate) mod destination;
mod error;
mod export;
pub mod folder;
mod hosts;
mod kept;
mod list;
mod newer;
pub(crate) mod podcast;
mod previous;
pub mod record;
mod start;
mod sums;

pub(crate) use archive::zipped;
pub(crate) use hosts::is_of_host;
pub(crate) use list::{is_unfinished, take_named};
pub(crate) use sums::Sums;

pub use archive::archive;
pub use error::{BaseUrl, BaseUrlError, ExportError, Unknown};
pub use export::{Exported, Step, Watch};
pub use kept::KeptExport;
pub use podcast::{Category, Show, UnknownCategory};
pub use start::{ExportOptions, ExportReport, export, export_with};

/// The metadata directory; not part of the tree.
pub const FOLDER: &str = ".well-known/ourspace";
/// The record and its grant, in wire format.
pub const RECORD: &str = ".well-known/ourspace/record.cbor";
/// The record and its grant as typed data with signatures.
pub const RECORD_JSON: &str = ".well-known/ourspace/record.json";
/// The succession statement, in wire format. Only a successor's site has one.
pub const SUCCESSION: &str = ".well-known/ourspace/succession.cbor";
/// Directory of all non-file blocks and some file blocks.
pub const BLOCKS: &str = ".well-known/ourspace/blocks";
/// The optional feed with absolute URLs; not part of the tree.
pub const ABSOLUTE: &str = "podcast.xml";
/// An empty file that keeps GitHub Pages from dropping [`FOLDER`]; no part of the tree.
pub const NO_JEKYLL: &str = ".nojekyll";
/// The paths that an export wrote, one per line. The next export reads it.
const LIST: &str = ".well-known/ourspace/files";
/// Maximum bytes read from a record file.
const MAX_RECORD_BYTES: u64 = 4096;
/// The file list of an unfinished export.
pub(crate) const NEW_LIST: &str = ".well-known/ourspace/files.new";

/// The path of the block `cid` in a site.
#[must_use]
pub fn block_path(cid: &ourspace_protocol::dag::Cid) -> String {
    format!("{BLOCKS}/{cid}")
}
