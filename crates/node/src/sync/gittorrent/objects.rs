//! Reads and appends the git objects of a log, within the limits for untrusted packs.

use std::{
    collections::{HashMap, VecDeque},
    io::Write as _,
    sync::Arc,
};

use flate2::{Compression, Decompress, FlushDecompress, Status, write::ZlibEncoder};
use ourspace_protocol::{
    gittorrent::{
        delta,
        object::{Id, Kind},
        pack::{self, DELTA_DEPTH, ENTRY_HEADER_BYTES, OBJECT_BYTES, Stored},
    },
    seams::Content as _,
};

use super::{
    error::{Result, invalid},
    log::Log,
};

/// Bytes of recent objects that are kept as delta bases.
const CACHE_BYTES: usize = 16 << 20;
/// Compressed bytes that are read at once.
const READ_BYTES: u64 = 8 * 1024;

/// An object in a log.
#[derive(Clone, Copy, Debug)]
pub(super) struct Object {
    pub(super) id: Id,
    pub(super) kind: Kind,
    /// The length of its delta chain.
    depth: u8,
    pub(super) offset: u32,
    pub(super) size: u32,
}

impl Object {
    /// Its length in an index file.
    pub(super) const BYTES: usize = 30;

    pub(super) fn to_bytes(self) -> Vec<u8> {
        let offset = self.offset.to_le_bytes();
        let size = self.size.to_le_bytes();
        [
            &self.id.0[..],
            &offset,
            &size,
            &[self.kind as u8, self.depth],
        ]
        .concat()
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (id, bytes) = bytes.split_first_chunk()?;
        let (offset, bytes) = bytes.split_first_chunk()?;
        let (size, bytes) = bytes.split_first_chunk()?;
        Some(Self {
            id: Id(*id),
            kind: Kind::from_number(*bytes.first()?)?,
            depth: *bytes.get(1)?,
            offset: u32::from_le_bytes(*offset),
            size: u32::from_le_bytes(*size),
        })
    }
}

/// The objects of a log, up to [`end`](Self::end).
#[derive(Debug)]
pub(super) struct Objects {
    pub(super) log: Log,
    /// In the order of the log.
    list: Vec<Object>,
    by_id: HashMap<Id, usize>,
    end: u64,
    /// The sum of their sizes.
    expanded: u64,
    /// Bytes that may still be read and produced. Evicted bases count again.
    budget: u64,
    cache: Cache,
    inflater: Decompress,
}

#[derive(Debug, Default)]
struct Cache {
    objects: HashMap<Id, Arc<Vec<u8>>>,
    order: VecDeque<Id>,
    bytes: usize,
}

impl Cache {
    fn insert(&mut self, id: Id, object: Arc<Vec<u8>>) {
        while self.bytes > CACHE_BYTES
            && let Some(oldest) = self.order.pop_front()
        {
            self.bytes -= self.objects.remove(&oldest).map_or(0, |it| it.len());
        }
        self.bytes += object.len();
        self.order.push_back(id);
        self.objects.insert(id, object);
    }
}

impl Objects {
    /// `list` are the objects of the accepted entries. The log is to grow to about `bytes`.
    pub(super) fn new(log: Log, list: Vec<Object>, bytes: u64) -> Self {
        Self {
            end: log.accepted_bytes(),
            log,
            by_id: list
                .iter()
                .enumerate()
                .map(|(at, it)| (it.id, at))
                .collect(),
            expanded: list.iter().map(|it| u64::from(it.size)).sum(),
            list,
            budget: 4 * pack::expansion_limit(bytes),
            cache: Cache::default(),
            inflater: Decompress::new(true),
        }
    }

    pub(super) fn list(&self) -> &[Object] {
        &self.list
    }

    /// The offset after the last object.
    pub(super) fn end(&self) -> u64 {
        self.end
    }

    /// Whether the objects are within the limits for a log of `bytes`.
    pub(super) fn is_within_limits(&self, bytes: u64) -> bool {
        bytes <= pack::HISTORY_BYTES
            && self.list.len() as u64 <= pack::OBJECTS
            && self.expanded <= pack::expansion_limit(bytes)
    }

    fn get(&self, id: Id) -> Result<Object> {
        let found = self.by_id.get(&id).and_then(|at| self.list.get(*at));
        found
            .copied()
            .ok_or_else(|| invalid("an object is missing"))
    }

    /// An object that must be of a type.
    pub(super) fn find(&self, id: Id, kind: Kind) -> Result<Object> {
        let found = Some(self.get(id)?).filter(|object| object.kind == kind);
        found.ok_or_else(|| invalid("an object has the wrong type"))
    }

    /// The contents of an object.
    pub(super) fn read(&mut self, id: Id) -> Result<Arc<Vec<u8>>> {
        if let Some(cached) = self.cache.objects.get(&id) {
            return Ok(Arc::clone(cached));
        }
        let mut chain = Vec::new();
        let mut next = Some(id);
        while let Some(id) = next.filter(|id| !self.cache.objects.contains_key(id)) {
            let offset = self.get(id)?.offset.into();
            next = match self.header(offset, self.end)?.0 {
                Stored::Delta(base) if chain.len() < DELTA_DEPTH.into() => Some(base),
                _ => None,
            };
            chain.push(offset);
        }
        let base = next.and_then(|id| self.cache.objects.get(&id));
        let mut bytes = base.cloned().unwrap_or_default();
        for offset in chain.into_iter().rev() {
            let (stored, data, _) = self.entry(offset, self.end)?;
            bytes = Arc::new(match stored {
                Stored::Whole(_) => data,
                Stored::Delta(_) => self.apply(&bytes, &data)?,
            });
        }
        self.cache.insert(id, Arc::clone(&bytes));
        Ok(bytes)
    }

    /// Decodes the entry after the last object. The log ends at `limit`.
    pub(super) fn read_next(&mut self, limit: u64) -> Result<Object> {
        let (stored, data, end) = self.entry(self.end, limit)?;
        let (kind, depth, bytes) = match stored {
            Stored::Whole(kind) => (kind, 0, data),
            Stored::Delta(base) => {
                let Object { kind, depth, .. } = self.get(base)?;
                if depth >= DELTA_DEPTH {
                    return Err(invalid(format!("a delta chain is over {DELTA_DEPTH} long")));
                }
                let base = self.read(base)?;
                (kind, depth + 1, self.apply(&base, &data)?)
            }
        };
        let id = Id::of(kind, &bytes);
        if self.by_id.contains_key(&id) {
            return Err(invalid("an object appears twice"));
        }
        self.insert(id, kind, depth, bytes, end)
    }

    /// Appends an object unless the log has it, as a delta against `base` if that saves space.
    pub(super) fn append(&mut self, kind: Kind, bytes: Vec<u8>, base: Option<Id>) -> Result<Id> {
        let id = Id::of(kind, &bytes);
        if self.by_id.contains_key(&id) {
            return Ok(id);
        }
        let base = base.map(|base| self.find(base, kind)).transpose()?;
        let mut delta = None;
        if let Some(base) = base.filter(|base| base.depth < DELTA_DEPTH) {
            let encoded = delta::encode(&self.read(base.id)?, &bytes);
            delta = (encoded.len() < bytes.len() * 3 / 4).then_some((base, encoded));
        }
        let (stored, depth, data) = match &delta {
            Some((base, delta)) => (Stored::Delta(base.id), base.depth + 1, delta),
            None => (Stored::Whole(kind), 0, &bytes),
        };
        let header = pack::entry_header(stored, data.len());
        let mut entry = ZlibEncoder::new(header, Compression::default());
        entry.write_all(data)?;
        let entry = entry.finish()?;
        self.log.write_at(self.end, &entry)?;
        self.insert(id, kind, depth, bytes, self.end + entry.len() as u64)?;
        Ok(id)
    }

    fn insert(
        &mut self,
        id: Id,
        kind: Kind,
        depth: u8,
        bytes: Vec<u8>,
        end: u64,
    ) -> Result<Object> {
        let too_large = |_| invalid("the history is too large");
        let object = Object {
            id,
            kind,
            depth,
            offset: self.end.try_into().map_err(too_large)?,
            size: bytes.len().try_into().map_err(too_large)?,
        };
        self.by_id.insert(id, self.list.len());
        self.list.push(object);
        self.expanded += u64::from(object.size);
        self.end = end;
        self.cache.insert(id, Arc::new(bytes));
        Ok(object)
    }

    fn spend(&mut self, bytes: usize) -> Result<()> {
        let left = self.budget.checked_sub(bytes as u64);
        self.budget = left.ok_or_else(|| invalid("its deltas take too much work to resolve"))?;
        Ok(())
    }

    fn apply(&mut self, base: &[u8], delta: &[u8]) -> Result<Vec<u8>> {
        let bytes = delta::apply(base, delta, OBJECT_BYTES)?;
        self.spend(bytes.len())?;
        Ok(bytes)
    }

    fn slice(&self, offset: u64, length: u64, limit: u64) -> Result<Vec<u8>> {
        let mut bytes = vec![0; length.min(limit.saturating_sub(offset)) as usize];
        self.log.read_at(offset, &mut bytes)?;
        Ok(bytes)
    }

    /// An entry's type, the size of its data, and the offset of its zlib stream.
    fn header(&self, offset: u64, limit: u64) -> Result<(Stored, usize, u64)> {
        let bytes = self.slice(offset, ENTRY_HEADER_BYTES as u64, limit)?;
        let mut rest = bytes.as_slice();
        let (stored, size) = pack::parse_entry_header(&mut rest)?;
        Ok((stored, size, offset + (bytes.len() - rest.len()) as u64))
    }

    /// An entry's type, its inflated data, and the offset after it.
    fn entry(&mut self, offset: u64, limit: u64) -> Result<(Stored, Vec<u8>, u64)> {
        let (stored, size, start) = self.header(offset, limit)?;
        self.spend(size)?;
        // The spare byte reveals a stream that is longer than its header says.
        let mut data = vec![0; size + 1];
        self.inflater.reset(true);
        loop {
            let before = (self.inflater.total_in(), self.inflater.total_out());
            let input = self.slice(start + before.0, READ_BYTES, limit)?;
            let output = data.get_mut(before.1 as usize..).unwrap_or_default();
            let status = (self.inflater).decompress(&input, output, FlushDecompress::None);
            let after = (self.inflater.total_in(), self.inflater.total_out());
            self.spend((after.0 - before.0) as usize)?;
            match status {
                Ok(Status::StreamEnd) if after.1 == size as u64 => {
                    data.truncate(size);
                    return Ok((stored, data, start + after.0));
                }
                Ok(Status::Ok | Status::BufError) if after != before && after.1 <= size as u64 => {}
                _ => {
                    return Err(invalid(
                        "an object is corrupt, or is not of its stated size",
                    ));
                }
            }
        }
    }
}
