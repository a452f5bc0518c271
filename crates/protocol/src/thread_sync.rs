//! The messages of `/ourspace/thread/1`, with which a node fetches the notices that others keep with a post (spec 8.13).

use crate::{
    account::Account,
    cbor::{CborError, Reader, Writer},
    feed::model::ItemId,
    limits,
    message::Short,
};

/// The largest message, which fits a public relay's circuit.
pub const MAX_BYTES: usize = 96 * 1024;
/// The most notice IDs in a page of an index, and in a request for notices.
pub const PAGE_IDS: usize = 4_096;
pub const FETCH_IDS: usize = 128;
/// The most notices of one post outside the mailbox, for each kind (replies, reactions, retractions), from strangers
/// and again from the author's network.
pub const POST_NOTICES: usize = 5_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// Asks for the IDs of the notices about a post, or about all of an account's posts, after a cursor.
    List {
        account: Account,
        post: Option<ItemId>,
        after: u64,
    },
    /// A page of them, and the cursor after it. Only a full page has a successor.
    Page { ids: Vec<Short>, next: u64 },
    /// Asks for notices.
    Fetch { account: Account, ids: Vec<Short> },
    /// Those that exist among the first `covered` IDs, each as its record and delta.
    Notices {
        covered: u64,
        notices: Vec<[Vec<u8>; 2]>,
    },
}

impl Message {
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let joined = |ids: &[Short]| Vec::from_iter(ids.iter().flat_map(|id| id.0));
        let mut writer = Writer::new();
        match self {
            Self::List {
                account,
                post,
                after,
            } => {
                writer.array(4);
                writer.uint(0);
                writer.bytes(&account.0);
                match post {
                    Some(post) => writer.bytes(&post.0),
                    None => writer.null(),
                }
                writer.uint(*after);
            }
            Self::Page { ids, next } => {
                writer.array(3);
                writer.uint(1);
                writer.bytes(&joined(ids));
                writer.uint(*next);
            }
            Self::Fetch { account, ids } => {
                writer.array(3);
                writer.uint(2);
                writer.bytes(&account.0);
                writer.bytes(&joined(ids));
            }
            Self::Notices { covered, notices } => {
                writer.array(3);
                writer.uint(3);
                writer.uint(*covered);
                writer.array(notices.len());
                for [record, delta] in notices {
                    writer.array(2);
                    writer.bytes(record);
                    writer.bytes(delta);
                }
            }
        }
        writer.finish()
    }

    /// # Errors
    /// If the bytes are not the deterministic encoding of a message within its limits.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CborError> {
        let mut reader = Reader::new(bytes);
        let message = match (reader.array(4)?, reader.uint()?) {
            (4, 0) => Self::List {
                account: Account(reader.array_bytes()?),
                post: match reader.null() {
                    true => None,
                    false => Some(ItemId(reader.array_bytes()?)),
                },
                after: reader.uint()?,
            },
            (3, 1) => Self::Page {
                ids: ids(&mut reader, PAGE_IDS)?,
                next: reader.uint()?,
            },
            (3, 2) => Self::Fetch {
                account: Account(reader.array_bytes()?),
                ids: ids(&mut reader, FETCH_IDS)?,
            },
            (3, 3) => Self::Notices {
                covered: reader.uint()?,
                notices: (0..reader.array(FETCH_IDS)?)
                    .map(|_| notice(&mut reader))
                    .collect::<Result<_, _>>()?,
            },
            _ => return Err(CborError::Size),
        };
        reader.end()?;
        Ok(message)
    }
}

fn ids(reader: &mut Reader<'_>, limit: usize) -> Result<Vec<Short>, CborError> {
    match reader.bytes()?.as_chunks() {
        (ids, []) if ids.len() <= limit => Ok(ids.iter().copied().map(Short).collect()),
        _ => Err(CborError::Size),
    }
}

fn notice(reader: &mut Reader<'_>) -> Result<[Vec<u8>; 2], CborError> {
    reader.array_of(2)?;
    let [record, delta] = [reader.bytes()?, reader.bytes()?];
    match record.len() <= limits::RECORD_BYTES && delta.len() <= limits::DELTA_BYTES {
        true => Ok([record.to_vec(), delta.to_vec()]),
        false => Err(CborError::Size),
    }
}
