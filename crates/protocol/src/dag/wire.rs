//! Protocol Buffers varints and fields. Only canonical encodings are accepted.

use super::cid::CidError;
use crate::limits::{BLOCK_BYTES, BLOCK_LINKS};

/// An error decoding a dag-pb node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PbError {
    /// The block exceeds the size limit.
    #[error("a block of {0} bytes is larger than {BLOCK_BYTES}")]
    TooLarge(usize),
    /// The block exceeds the link limit.
    #[error("more than {BLOCK_LINKS} links in one block")]
    TooManyLinks,
    /// The input ends inside a field.
    #[error("the block ends in the middle of a field")]
    Truncated,
    /// A varint is not minimal or exceeds 64 bits.
    #[error("a number is not in its shortest form")]
    Number,
    /// A field is unknown, out of order, duplicated or of the wrong type.
    #[error("unexpected field key {0:#04x}")]
    Field(u8),
    /// A required field is missing.
    #[error("the {0} is missing")]
    Missing(&'static str),
    /// A link's hash is not a supported CID.
    #[error("a link has an invalid CID: {0}")]
    Cid(#[from] CidError),
    /// A link's name is not UTF-8.
    #[error("a link's name is not valid UTF-8")]
    Name,
    /// Links are not sorted by the bytes of their names.
    #[error("links are not sorted by name")]
    Order,
    /// A cumulative size is too large for some implementations to represent.
    #[error("a size is larger than 2^53 - 1")]
    Tsize,
    /// The UnixFS message is invalid.
    #[error("{0}")]
    UnixFs(&'static str),
}

/// Wire type of a varint.
pub(super) const NUMBER: u8 = 0;
/// Wire type of a length-delimited field.
pub(super) const BYTES: u8 = 2;

/// The key byte for a field number below 16.
pub(super) const fn key(field: u8, wire: u8) -> u8 {
    (field << 3) | wire
}

#[must_use]
pub(super) const fn varint_len(value: u64) -> usize {
    let bits = 64 - (value | 1).leading_zeros() as usize;
    bits.div_ceil(7)
}

pub(super) fn put_varint(out: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        out.push((value & 0x7f) as u8 | 0x80);
        value >>= 7;
    }
    out.push((value & 0x7f) as u8);
}

/// Appends a varint field.
pub(super) fn put_number(out: &mut Vec<u8>, field: u8, value: u64) {
    out.push(key(field, NUMBER));
    put_varint(out, value);
}

/// Appends a length-delimited field.
pub(super) fn put_bytes(out: &mut Vec<u8>, field: u8, bytes: &[u8]) {
    out.push(key(field, BYTES));
    put_varint(out, bytes.len() as u64);
    out.extend_from_slice(bytes);
}

/// A cursor over an encoded message.
pub(super) struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(super) const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    /// Returns the next key byte without consuming it.
    pub(super) fn peek(&self) -> Option<u8> {
        self.rest.first().copied()
    }

    /// Consumes the next key byte if it equals `wanted`.
    pub(super) fn take_key(&mut self, wanted: u8) -> bool {
        match self.rest.split_first() {
            Some((&found, rest)) if found == wanted => {
                self.rest = rest;
                true
            }
            _ => false,
        }
    }

    /// Reads a minimally encoded varint.
    pub(super) fn varint(&mut self) -> Result<u64, PbError> {
        let mut value = 0u64;
        for (at, &byte) in self.rest.iter().enumerate() {
            let low = u64::from(byte & 0x7f);
            if at == 9 && byte > 1 {
                return Err(PbError::Number);
            }
            value |= low << (7 * at);
            if byte < 0x80 {
                if byte == 0 && at > 0 {
                    return Err(PbError::Number);
                }
                self.rest = &self.rest[at + 1..];
                return Ok(value);
            }
        }
        Err(PbError::Truncated)
    }

    /// Reads length-prefixed bytes.
    pub(super) fn bytes(&mut self) -> Result<&'a [u8], PbError> {
        let len = usize::try_from(self.varint()?).map_err(|_| PbError::Truncated)?;
        let (bytes, rest) = self.rest.split_at_checked(len).ok_or(PbError::Truncated)?;
        self.rest = rest;
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn rejects_overlong_varints() {
        let read = |bytes: &[u8]| Reader::new(bytes).varint();
        assert_eq!(read(&[0]), Ok(0));
        assert_eq!(read(&[0x80, 1]), Ok(128));
        assert_eq!(read(&[0x80, 0]), Err(PbError::Number));
        assert_eq!(read(&[0x80]), Err(PbError::Truncated));
        assert_eq!(read(&[]), Err(PbError::Truncated));
        assert_eq!(read(&[0xff; 10]), Err(PbError::Number));
        let mut most = [0xff; 10];
        most[9] = 1;
        assert_eq!(read(&most), Ok(u64::MAX));
        most[9] = 2;
        assert_eq!(read(&most), Err(PbError::Number));
    }

    proptest! {
        #[test]
        fn numbers_round_trip(value: u64, shift in 0u32..64) {
            let value = value >> shift;
            let mut bytes = Vec::new();
            put_varint(&mut bytes, value);
            prop_assert_eq!(bytes.len(), varint_len(value));
            prop_assert_eq!(Reader::new(&bytes).varint(), Ok(value));
        }
    }
}
