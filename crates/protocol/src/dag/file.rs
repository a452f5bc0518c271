//! File chunking with the `unixfs-v1-2025` profile (IPIP-499): raw 1 MiB chunks at the same depth
//! of a balanced tree, with at most 1,024 links per node. A single-chunk file is just that raw
//! block.

use super::block::Block;
use super::cid::{Cid, Codec};
use super::pb::{data_size, link_size, put_data, put_link};
use super::unixfs::{FileData, UnixFs, file_block_size, file_head_size};
use crate::limits::{CHUNK_BYTES, FILE_LINKS};

/// Chunk size and fanout of a file's DAG.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    chunk: usize,
    links: usize,
}

impl Layout {
    /// The layout of every file in a feed.
    pub const UNIXFS_V1_2025: Self = Self {
        chunk: CHUNK_BYTES,
        links: FILE_LINKS,
    };

    /// A custom layout, so tests can build several layers from small files. Clamps `chunk` (1 byte
    /// to 1 MiB) and `links` (2 to 1,024).
    #[must_use]
    pub fn other(chunk: usize, links: usize) -> Self {
        Self {
            chunk: chunk.clamp(1, CHUNK_BYTES),
            links: links.clamp(2, FILE_LINKS),
        }
    }

    /// Size of every chunk but the last.
    #[must_use]
    pub const fn chunk_bytes(&self) -> usize {
        self.chunk
    }
}

impl Default for Layout {
    fn default() -> Self {
        Self::UNIXFS_V1_2025
    }
}

/// The root and sizes of a file's DAG.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileDag {
    /// The root block.
    pub cid: Cid,
    /// File size in bytes.
    pub size: u64,
    /// Total size of all blocks in bytes.
    pub tsize: u64,
}

/// A borrowed chunk of a file.
#[derive(Clone, Copy, Debug)]
pub struct Leaf<'a> {
    /// The chunk's CID.
    pub cid: Cid,
    /// Byte offset in the file.
    pub offset: u64,
    /// The chunk's content.
    pub bytes: &'a [u8],
}

/// Receives a file's blocks as they are built: chunks in order, inner nodes after their children.
pub trait BlockSink {
    /// The error returned when the sink fails.
    type Error;

    /// Receives a chunk. The sink may copy it or record only its offset.
    ///
    /// # Errors
    /// Any error aborts the build.
    fn leaf(&mut self, leaf: Leaf<'_>) -> Result<(), Self::Error>;

    /// Receives an inner node.
    ///
    /// # Errors
    /// Any error aborts the build.
    fn node(&mut self, block: Block) -> Result<(), Self::Error>;
}

/// Chunks a byte stream and builds its DAG. Buffers at most one chunk, plus one unfinished node per
/// layer.
///
/// Whole chunks in a chunk-aligned push are hashed in place; others are buffered first.
#[derive(Debug, Default)]
pub struct FileBuilder {
    layout: Layout,
    assembler: Assembler,
    gathered: Vec<u8>,
    offset: u64,
}

impl FileBuilder {
    /// Creates a builder with the default layout.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates a builder with a custom layout.
    #[must_use]
    pub fn with_layout(layout: Layout) -> Self {
        Self {
            layout,
            assembler: Assembler::new(layout),
            ..Self::default()
        }
    }

    /// Appends any number of bytes to the file.
    ///
    /// # Errors
    /// Any error from the sink.
    pub fn push<S: BlockSink>(&mut self, mut bytes: &[u8], sink: &mut S) -> Result<(), S::Error> {
        let chunk = self.layout.chunk;
        if !self.gathered.is_empty() {
            let wanted = (chunk - self.gathered.len()).min(bytes.len());
            self.gathered.extend_from_slice(&bytes[..wanted]);
            bytes = &bytes[wanted..];
            if self.gathered.len() < chunk {
                return Ok(());
            }
            let whole = core::mem::take(&mut self.gathered);
            self.leaf(&whole, sink)?;
            self.gathered = whole;
            self.gathered.clear();
        }
        while let Some((whole, rest)) = bytes.split_at_checked(chunk) {
            self.leaf(whole, sink)?;
            bytes = rest;
        }
        if !bytes.is_empty() && self.gathered.capacity() == 0 {
            self.gathered.reserve_exact(chunk);
        }
        self.gathered.extend_from_slice(bytes);
        Ok(())
    }

    /// Flushes the remaining blocks and returns the root.
    ///
    /// # Errors
    /// Any error from the sink.
    pub fn finish<S: BlockSink>(mut self, sink: &mut S) -> Result<FileDag, S::Error> {
        if !self.gathered.is_empty() || self.offset == 0 {
            let last = core::mem::take(&mut self.gathered);
            self.leaf(&last, sink)?;
        }
        let size = self.offset;
        let root = self.assembler.finish(&mut |block| sink.node(block))?;
        Ok(FileDag {
            cid: root.cid,
            size,
            tsize: root.tsize,
        })
    }

    fn leaf<S: BlockSink>(&mut self, bytes: &[u8], sink: &mut S) -> Result<(), S::Error> {
        let cid = Cid::of(Codec::Raw, bytes);
        let offset = self.offset;
        sink.leaf(Leaf { cid, offset, bytes })?;
        self.offset += bytes.len() as u64;
        let len = bytes.len() as u64;
        self.assembler.push(cid, len, &mut |block| sink.node(block))
    }
}

/// A chunk or an inner node.
#[derive(Clone, Copy, Debug)]
struct Part {
    cid: Cid,
    size: u64,
    tsize: u64,
}

/// Builds a file's inner nodes for callers that hash the chunks themselves, e.g. in parallel.
/// Chunks must arrive in order, and all but the last must have the layout's size.
#[derive(Debug, Default)]
pub struct Assembler {
    layout: Layout,
    layers: Vec<Vec<Part>>,
}

/// The root of an assembled file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Assembled {
    /// The root block.
    pub cid: Cid,
    /// Total size of all blocks in bytes, including the chunks.
    pub tsize: u64,
}

impl Assembler {
    /// Creates an assembler for `layout`.
    #[must_use]
    pub const fn new(layout: Layout) -> Self {
        Self {
            layout,
            layers: Vec::new(),
        }
    }

    /// Appends a chunk, given its raw CID and length.
    ///
    /// # Errors
    /// Any error from `node`, which receives each full inner node.
    pub fn push<E>(
        &mut self,
        cid: Cid,
        len: u64,
        node: &mut dyn FnMut(Block) -> Result<(), E>,
    ) -> Result<(), E> {
        let part = Part {
            cid,
            size: len,
            tsize: len,
        };
        self.add(0, part, node)
    }

    /// Returns the root, which is that of the empty file if no chunk was pushed.
    ///
    /// # Errors
    /// Any error from `node`, which receives the remaining inner nodes.
    pub fn finish<E>(
        mut self,
        node: &mut dyn FnMut(Block) -> Result<(), E>,
    ) -> Result<Assembled, E> {
        let root = match self.layers.first().map(Vec::as_slice) {
            None => Part {
                cid: Cid::of(Codec::Raw, &[]),
                size: 0,
                tsize: 0,
            },
            Some(&[single]) if self.layers.len() == 1 => single,
            Some(_) => {
                let mut layer = 0;
                loop {
                    let parent = seal(&self.layers[layer], node)?;
                    layer += 1;
                    if layer == self.layers.len() {
                        break parent;
                    }
                    self.add(layer, parent, node)?;
                }
            }
        };
        Ok(Assembled {
            cid: root.cid,
            tsize: root.tsize,
        })
    }

    fn add<E>(
        &mut self,
        layer: usize,
        part: Part,
        node: &mut dyn FnMut(Block) -> Result<(), E>,
    ) -> Result<(), E> {
        if layer == self.layers.len() {
            self.layers.push(Vec::new());
        }
        // Seal a full node only when another part arrives: an exactly full root must not get a
        // parent.
        if self.layers[layer].len() == self.layout.links {
            let parent = seal(&self.layers[layer], node)?;
            self.layers[layer].clear();
            self.add(layer + 1, parent, node)?;
        }
        self.layers[layer].push(part);
        Ok(())
    }
}

/// Builds the parent node of `parts`.
fn seal<E>(parts: &[Part], node: &mut dyn FnMut(Block) -> Result<(), E>) -> Result<Part, E> {
    let size = parts.iter().map(|part| part.size).sum();
    let message = UnixFs::File(FileData {
        raw: false,
        inline: &[],
        size,
        blocks: parts.iter().map(|part| part.size).collect(),
    });
    let mut bytes = Vec::with_capacity(parts.len() * 52 + 32);
    for part in parts {
        put_link(&mut bytes, part.cid, ["", ""], part.tsize);
    }
    put_data(&mut bytes, &message.encode());
    let below: u64 = parts.iter().map(|part| part.tsize).sum();
    let tsize = below + bytes.len() as u64;
    let block = Block::new(Codec::DagPb, bytes);
    let cid = block.cid();
    node(block)?;
    Ok(Part { cid, size, tsize })
}

/// Computes the cumulative size for a directory link to a file of `size` bytes in the default
/// layout, without reading the file.
#[must_use]
pub fn tsize_of(size: u64) -> u64 {
    tsize_by(Layout::UNIXFS_V1_2025, size)
}

/// Like [`tsize_of`], with a custom layout.
#[must_use]
pub fn tsize_by(layout: Layout, size: u64) -> u64 {
    let chunk = layout.chunk as u64;
    let links = layout.links as u64;
    // A layer is `full` parts of the same (size, tsize) and perhaps a smaller last one.
    let mut part = (chunk, chunk);
    let mut full = size / chunk;
    let mut last = (size % chunk, size % chunk);
    while full + u64::from(last.0 > 0) > 1 {
        let rest = full % links;
        last = if rest > 0 || last.0 > 0 {
            node_over(rest, part, last)
        } else {
            (0, 0)
        };
        part = node_over(links, part, (0, 0));
        full /= links;
    }
    if full == 1 { part.1 } else { last.1 }
}

/// Returns (size, tsize) of the parent of `count` equal parts and `last`, if nonempty.
fn node_over(count: u64, part: (u64, u64), last: (u64, u64)) -> (u64, u64) {
    let size = count.saturating_mul(part.0).saturating_add(last.0);
    let mut links = count * link_size(0, part.1) as u64;
    let mut data = file_head_size(size) as u64 + count * file_block_size(part.0) as u64;
    if last.0 > 0 {
        links += link_size(0, last.1) as u64;
        data += file_block_size(last.0) as u64;
    }
    let block = links + data_size(usize::try_from(data).unwrap_or(usize::MAX)) as u64;
    let below = count.saturating_mul(part.1).saturating_add(last.1);
    (size, below.saturating_add(block))
}

#[cfg(test)]
mod tests {
    use super::*;
    use core::convert::Infallible;
    use proptest::prelude::*;

    /// A sink that only counts bytes.
    #[derive(Default)]
    struct Count {
        total: u64,
        leaves: u64,
        end: u64,
    }

    impl BlockSink for Count {
        type Error = Infallible;

        fn leaf(&mut self, leaf: Leaf<'_>) -> Result<(), Infallible> {
            assert_eq!(leaf.offset, self.end);
            assert!(leaf.cid.matches(leaf.bytes));
            self.end += leaf.bytes.len() as u64;
            self.total += leaf.bytes.len() as u64;
            self.leaves += 1;
            Ok(())
        }

        fn node(&mut self, block: Block) -> Result<(), Infallible> {
            self.total += block.bytes().len() as u64;
            Ok(())
        }
    }

    fn build(layout: Layout, bytes: &[u8], step: usize) -> (FileDag, Count) {
        let mut sink = Count::default();
        let mut builder = FileBuilder::with_layout(layout);
        for piece in bytes.chunks(step.max(1)) {
            let Ok(()) = builder.push(piece, &mut sink);
        }
        let Ok(dag) = builder.finish(&mut sink);
        (dag, sink)
    }

    #[test]
    fn small_file_is_a_single_raw_block() {
        for len in [0, 1, CHUNK_BYTES - 1, CHUNK_BYTES] {
            let bytes = vec![7; len];
            let (dag, sink) = build(Layout::default(), &bytes, len);
            assert_eq!(dag.cid, Cid::of(Codec::Raw, &bytes));
            assert_eq!((dag.size, dag.tsize), (len as u64, len as u64));
            assert_eq!(sink.leaves, 1);
        }
    }

    #[test]
    fn two_chunks_produce_a_dag_pb_node() {
        let (dag, sink) = build(Layout::default(), &vec![0; CHUNK_BYTES + 1], 1000);
        assert_eq!(dag.cid.codec(), Codec::DagPb);
        assert_eq!(sink.leaves, 2);
        assert_eq!(dag.tsize, sink.total);
        assert_eq!(dag.tsize, tsize_of(dag.size));
    }

    #[test]
    fn tsize_is_correct_for_huge_files() {
        // 1 TiB: 2^20 chunks, 1,024 nodes, one root. A full lower node has 1,024 links of 46 bytes
        // and a message of 2 + 6 + 1,024 x 4 bytes.
        let lower = 1024 * 46 + data_size(2 + 6 + 1024 * 4) as u64;
        let upper = 1024 * 48 + data_size(2 + 7 + 1024 * 6) as u64;
        assert_eq!(tsize_of(1 << 40), (1 << 40) + 1024 * lower + upper);
        assert!(tsize_of(u64::MAX) >= u64::MAX - 1);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn chunking_is_independent_of_write_sizes(
            len in 0usize..3000, step in 1usize..500, chunk in 1usize..40, links in 2usize..6,
        ) {
            let layout = Layout::other(chunk, links);
            let bytes: Vec<u8> = (0..len).map(|at| (at * 31 % 251) as u8).collect();
            let (whole, sink) = build(layout, &bytes, len);
            let (pieces, _) = build(layout, &bytes, step);
            prop_assert_eq!(whole, pieces);
            prop_assert_eq!(whole.size, len as u64);
            prop_assert_eq!(whole.tsize, sink.total);
            prop_assert_eq!(whole.tsize, tsize_by(layout, len as u64));
            prop_assert_eq!(sink.leaves, len.div_ceil(chunk).max(1) as u64);
        }
    }
}
