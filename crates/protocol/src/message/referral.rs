//! The request for other followers of an account, and its response (spec 8.5).

use super::Topic;
use crate::{
    cbor::{CborError, Reader, Writer},
    link::Address,
};

pub const KIND: u64 = 16;
/// The most followers in a response.
pub const REFERRED: usize = 4;
const ADDRESS_BYTES: usize = 400;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Referral {
    pub topic: Topic,
    /// An address of each referred follower. A request has none.
    pub followers: Vec<Address>,
}

impl Referral {
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer::new();
        writer.array(3);
        writer.uint(KIND);
        writer.bytes(&self.topic.0);
        writer.array(self.followers.len());
        for address in &self.followers {
            writer.text(address.as_str());
        }
        writer.finish()
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CborError> {
        let mut reader = Reader::new(bytes);
        reader.array_of(3)?;
        if reader.uint()? != KIND {
            return Err(CborError::Size);
        }
        let topic = Topic(reader.array_bytes()?);
        let followers = (0..reader.array(REFERRED)?)
            .map(|_| reader.text(ADDRESS_BYTES)?.parse().or(Err(CborError::Size)))
            .collect::<Result<_, _>>()?;
        reader.end()?;
        Ok(Self { topic, followers })
    }
}
