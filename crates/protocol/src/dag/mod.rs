//! Blocks, CIDs and UnixFS: turns a feed's files into a Merkle DAG with one verifiable root.
//!
//! Everything follows the `unixfs-v1-2025` profile (IPIP-499), so any conforming tool derives the
//! same root from the same files; `spec/05-tree-dag.md` gives the rules. [`mod@file`] turns bytes
//! into a DAG, [`dir`] turns path changes into a new root, and [`read`], [`entries`] and [`walk`]
//! read and validate untrusted DAGs.
//!
//! Blocks come from a [`BlockSource`] and go to a [`BlockSink`] or a closure; this module neither
//! stores nor fetches them.

pub mod block;
pub mod cid;
pub mod dir;
pub mod entries;
pub mod file;
mod hamt;
mod murmur;
pub mod pb;
pub mod read;
pub mod unixfs;
pub mod walk;
mod wire;

pub use block::{Block, BlockSource, DagError, Link, SourceError, load};
pub use cid::{Cid, CidError, Codec};
pub use dir::{Change, empty_directory, update_tree};
pub use file::{Assembler, BlockSink, FileBuilder, FileDag, Layout, Leaf, tsize_of};
pub use wire::PbError;
