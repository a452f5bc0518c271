//! Pack headers and entry headers (`gitformat-pack(5)`), and the limits of a history.
//!
//! Deltas name their base by ID and never by offset, so entries are valid in any pack. That lets
//! packs be merged by concatenation.

use super::{
    Invalid,
    delta::{read_size, write_size},
    object::{Id, Kind},
};
use crate::limits;

/// Bytes of a pack's header, and of its trailing checksum.
pub const HEADER_BYTES: u64 = 12;
/// See [`HEADER_BYTES`].
pub const TRAILER_BYTES: u64 = 20;
/// The longest entry header.
pub const ENTRY_HEADER_BYTES: usize = 25;
/// Bytes of one object or delta.
pub const OBJECT_BYTES: usize = limits::JSON_BYTES;
/// The longest chain of deltas.
pub const DELTA_DEPTH: u8 = 100;
/// Objects in a history.
pub const OBJECTS: u64 = 1 << 20;
/// Bytes of the entries of a history.
pub const HISTORY_BYTES: u64 = 1 << 30;
/// Bytes of the files of one commit.
pub const CHECKOUT_BYTES: u64 = 2 << 30;

const REF_DELTA: u8 = 7;

/// The limit for the sizes of all objects of a history whose entries have `bytes`.
#[must_use]
pub fn expansion_limit(bytes: u64) -> u64 {
    ((64 << 20) + bytes.min(HISTORY_BYTES) * 2048).min(8 << 30)
}

/// The header of a pack.
#[must_use]
pub fn header(objects: u32) -> Vec<u8> {
    [b"PACK\0\0\0\x02".as_slice(), &objects.to_be_bytes()].concat()
}

/// How an entry stores its object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stored {
    /// Whole.
    Whole(Kind),
    /// As a delta against an earlier object.
    Delta(Id),
}

/// The header of an entry whose data has `size` bytes before compression.
#[must_use]
pub fn entry_header(stored: Stored, size: usize) -> Vec<u8> {
    let number = match stored {
        Stored::Whole(kind) => kind as u8,
        Stored::Delta(_) => REF_DELTA,
    };
    let mut header = vec![number << 4 | (size & 0xf) as u8];
    if size > 0xf {
        header[0] |= 0x80;
        write_size(&mut header, size >> 4);
    }
    if let Stored::Delta(base) = stored {
        header.extend(base.0);
    }
    header
}

/// Reads an entry's header, and advances `bytes` to its zlib stream.
///
/// # Errors
/// [`Invalid`] for other types of entry, and sizes above [`OBJECT_BYTES`].
pub fn parse_entry_header(bytes: &mut &[u8]) -> Result<(Stored, usize), Invalid> {
    let truncated = "a pack is truncated";
    let first = *bytes.split_off_first().ok_or(truncated)?;
    let high = if first < 0x80 {
        Some(0)
    } else {
        read_size(bytes)
    };
    let size = high.map(|high| high << 4 | usize::from(first & 0xf));
    let Some(size) = size.filter(|size| *size <= OBJECT_BYTES) else {
        return Err(Invalid(format!("an object has over {OBJECT_BYTES} bytes")));
    };
    let stored = match first >> 4 & 7 {
        REF_DELTA => {
            let (base, rest) = bytes.split_first_chunk().ok_or(truncated)?;
            *bytes = rest;
            Stored::Delta(Id(*base))
        }
        number => Stored::Whole(Kind::from_number(number).ok_or("unsupported pack entry type")?),
    };
    Ok((stored, size))
}
