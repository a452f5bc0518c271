//! A follower's acknowledgment of the versions of a feed that it stores (spec 8.4).

use super::{Short, Topic};
use crate::cbor::{CborError, Reader, Writer};

pub const KIND: u64 = 18;
/// The most records in one acknowledgment.
pub const MAX_RECORDS: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ack {
    pub topic: Topic,
    /// The short hashes of the records whose trees the sender has.
    pub records: Vec<Short>,
}

impl Ack {
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer::new();
        writer.array(3);
        writer.uint(KIND);
        writer.bytes(&self.topic.0);
        writer.bytes(&Vec::from_iter(self.records.iter().flat_map(|one| one.0)));
        writer.finish()
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CborError> {
        let mut reader = Reader::new(bytes);
        reader.array_of(3)?;
        let kind = reader.uint()?;
        let topic = Topic(reader.array_bytes()?);
        let (records, rest) = reader.bytes()?.as_chunks();
        reader.end()?;
        if kind != KIND || records.len() > MAX_RECORDS || !rest.is_empty() {
            return Err(CborError::Size);
        }
        let records = records.iter().copied().map(Short).collect();
        Ok(Self { topic, records })
    }
}
