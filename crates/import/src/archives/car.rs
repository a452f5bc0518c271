//! An AT Protocol repository in a CAR file. Hashes are checked; the signature would need the network.

use std::{
    collections::HashMap,
    io::{BufRead, Read as _},
};

use ciborium::Value as Cbor;
use data_encoding::BASE32_NOPAD;
use ourspace_protocol::{
    foreign::{array, string},
    hash::sha256,
};
use serde_json::Value;

use crate::error::SourceError;

const MAX_BYTES: u64 = 512 << 20;
const BLOCK_BYTES: u64 = 2 << 20;
/// A version 1 CID with SHA-256, whose last 32 bytes are the hash.
const CID_BYTES: usize = 36;
const KEY_BYTES: usize = 1024;
const MAX_DEPTH: usize = 64;

pub(super) struct Repository {
    pub(super) did: String,
    /// The key and the CID of each record in the tree. Other blocks may be deleted records.
    pub(super) records: Vec<(String, String)>,
    blocks: HashMap<String, Vec<u8>>,
}

fn damaged(what: &str) -> SourceError {
    SourceError::Syntax {
        at: "a block of the repository".to_owned(),
        what: what.to_owned(),
    }
}

fn cid(bytes: &[u8]) -> String {
    format!("b{}", BASE32_NOPAD.encode(bytes).to_lowercase())
}

/// DAG-CBOR as JSON, with links and byte strings as text.
fn decode(bytes: &[u8]) -> Result<Value, SourceError> {
    fn convert(value: Cbor) -> Value {
        match value {
            Cbor::Text(text) => text.into(),
            Cbor::Bytes(bytes) => String::from_utf8_lossy(&bytes).into(),
            Cbor::Integer(number) => u64::try_from(number).ok().into(),
            Cbor::Tag(42, link) => link
                .as_bytes()
                .and_then(|link| link.get(1..))
                .map(cid)
                .into(),
            Cbor::Array(values) => values.into_iter().map(convert).collect(),
            Cbor::Map(fields) => fields
                .into_iter()
                .filter_map(|(key, value)| Some((key.into_text().ok()?, convert(value))))
                .collect(),
            _ => Value::Null,
        }
    }
    ciborium::de::from_reader_with_recursion_limit(bytes, MAX_DEPTH)
        .map(convert)
        .map_err(|_| damaged("it is not valid CBOR"))
}

/// The next length-prefixed section.
fn section(input: &mut impl BufRead) -> Result<Vec<u8>, SourceError> {
    let mut length = 0;
    let mut bytes = Vec::new();
    for shift in [0, 7, 14, 21, 28] {
        let mut byte = [0];
        input
            .read_exact(&mut byte)
            .map_err(|_| SourceError::Truncated)?;
        length |= u64::from(byte[0] & 0x7f) << shift;
        if byte[0] < 0x80 {
            break;
        }
    }
    if length > BLOCK_BYTES {
        return Err(damaged("it is larger than 2 MiB"));
    }
    let read = input
        .take(length)
        .read_to_end(&mut bytes)
        .map_err(SourceError::Read)?;
    (read as u64 == length)
        .then_some(bytes)
        .ok_or(SourceError::Truncated)
}

impl Repository {
    pub(super) fn read(mut input: impl BufRead) -> Result<Self, SourceError> {
        let header = decode(&section(&mut input)?)?;
        let mut blocks = HashMap::new();
        let mut total = 0;
        while !input.fill_buf().map_err(SourceError::Read)?.is_empty() {
            let bytes = section(&mut input)?;
            let block = bytes
                .split_at_checked(CID_BYTES)
                .filter(|(name, block)| name.ends_with(&sha256(block)));
            let (name, block) = block.ok_or_else(|| damaged("it does not match its hash"))?;
            blocks.insert(cid(name), block.to_vec());
            total += bytes.len() as u64;
            if total > MAX_BYTES {
                return Err(SourceError::NotAFeed(
                    "this Bluesky export is larger than 512 MiB",
                ));
            }
        }
        // A node is removed when it is read, so none is visited twice.
        let mut take =
            |link: &Value| decode(&blocks.remove(string(link)).ok_or(SourceError::Truncated)?);
        let commit = take(&header["roots"][0])?;
        let mut records = Vec::new();
        let mut pending = vec![commit["data"].clone()];
        while let Some(link) = pending.pop() {
            let node = take(&link)?;
            let mut key = String::new();
            let children = array(&node["e"])
                .iter()
                .map(|entry| &entry["t"])
                .chain([&node["l"]]);
            pending.extend(children.filter(|link| link.is_string()).cloned());
            for entry in array(&node["e"]) {
                let shared = entry["p"]
                    .as_u64()
                    .and_then(|length| key.get(..usize::try_from(length).ok()?));
                let next = shared.map(|shared| format!("{shared}{}", string(&entry["k"])));
                key = next
                    .filter(|key| key.len() <= KEY_BYTES)
                    .ok_or_else(|| damaged("a key is not valid"))?;
                records.push((key.clone(), string(&entry["v"]).to_owned()));
            }
        }
        Ok(Self {
            did: string(&commit["did"]).chars().take(KEY_BYTES).collect(),
            records,
            blocks,
        })
    }

    pub(super) fn record(&self, cid: &str) -> Result<Value, SourceError> {
        decode(self.blocks.get(cid).ok_or(SourceError::Truncated)?)
    }
}
