//! Messages between the supervisor and the helper: a 4-byte length, then Postcard.

use std::io::{self, Read};

use ourspace_protocol::call::MAX_FRAME;
use serde::{Serialize, de::DeserializeOwned};

const MAX_MESSAGE: usize = MAX_FRAME + 1_024;

pub(crate) fn encode(message: &impl Serialize) -> io::Result<Vec<u8>> {
    let body = postcard::to_stdvec(message).map_err(io::Error::other)?;
    let length = u32::try_from(body.len()).map_err(io::Error::other)?;
    Ok([&length.to_le_bytes(), &body[..]].concat())
}

/// The next message; `None` at the end, or if it is too long or malformed.
pub(crate) fn read<T: DeserializeOwned>(from: &mut impl Read) -> Option<T> {
    let mut length = [0; 4];
    from.read_exact(&mut length).ok()?;
    let length = u32::from_le_bytes(length) as usize;
    let mut body = (length <= MAX_MESSAGE).then(|| vec![0; length])?;
    from.read_exact(&mut body).ok()?;
    postcard::from_bytes(&body).ok()
}
