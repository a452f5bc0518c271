//! The hint that an account's author is back online (spec 8.4).

use super::Topic;
use crate::cbor::{CborError, Reader, Writer};

pub const KIND: u64 = 15;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Returned {
    pub topic: Topic,
    /// Whether a peer of the author has forwarded the hint. It is then not forwarded again.
    pub is_forwarded: bool,
}

impl Returned {
    pub fn to_bytes(self) -> Vec<u8> {
        let mut writer = Writer::new();
        writer.array(3);
        writer.uint(KIND);
        writer.bytes(&self.topic.0);
        writer.uint(self.is_forwarded.into());
        writer.finish()
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CborError> {
        let mut reader = Reader::new(bytes);
        reader.array_of(3)?;
        let kind = reader.uint()?;
        let topic = Topic(reader.array_bytes()?);
        let hops = reader.uint()?;
        reader.end()?;
        if kind != KIND || hops > 1 {
            return Err(CborError::Size);
        }
        Ok(Self {
            topic,
            is_forwarded: hops == 1,
        })
    }
}
