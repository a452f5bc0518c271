//! Length-prefixed AutoNAT v2 messages.

use std::io;

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use prost::Message;

/// Maximum message size in bytes, excluding the length prefix.
const MAX_BYTES: usize = 4_104;

/// A message on a dial-request stream.
#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct Envelope {
    #[prost(oneof = "Content", tags = "1, 2, 3, 4")]
    pub(super) content: Option<Content>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
pub(super) enum Content {
    #[prost(message, tag = "1")]
    Request(Request),
    #[prost(message, tag = "2")]
    Response(Response),
    #[prost(message, tag = "3")]
    DataWanted(DataWanted),
    #[prost(message, tag = "4")]
    Data(Data),
}

/// Asks the server to dial the first of these addresses that it can.
#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct Request {
    #[prost(bytes = "vec", repeated, tag = "1")]
    pub(super) addresses: Vec<Vec<u8>>,
    #[prost(fixed64, tag = "2")]
    pub(super) nonce: u64,
}

#[derive(Clone, Copy, PartialEq, prost::Message)]
pub(super) struct Response {
    /// [`OK`] if the server attempted the dial.
    #[prost(int32, tag = "1")]
    pub(super) status: i32,
    /// [`OK`] if the dial succeeded.
    #[prost(int32, tag = "3")]
    pub(super) dialled: i32,
}

/// The success code of both status fields.
pub(super) const OK: i32 = 200;

/// The server's demand for data before it dials, which prevents amplification attacks.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub(super) struct DataWanted {
    #[prost(uint64, tag = "2")]
    pub(super) bytes: u64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct Data {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) data: Vec<u8>,
}

/// The server's message on a dial-back stream.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub(super) struct DialBack {
    #[prost(fixed64, tag = "1")]
    pub(super) nonce: u64,
}

pub(super) async fn read<M: Message + Default>(
    stream: &mut (impl AsyncRead + Unpin),
) -> io::Result<M> {
    let mut length = 0;
    for shift in [0, 7] {
        let mut byte = [0];
        stream.read_exact(&mut byte).await?;
        length |= usize::from(byte[0] & 0x7f) << shift;
        if byte[0] < 0x80 {
            break;
        }
        if shift > 0 {
            return Err(io::ErrorKind::InvalidData.into());
        }
    }
    if length > MAX_BYTES {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut bytes = vec![0; length];
    stream.read_exact(&mut bytes).await?;
    M::decode(&*bytes).map_err(io::Error::other)
}

pub(super) async fn write(
    stream: &mut (impl AsyncWrite + Unpin),
    message: &impl Message,
) -> io::Result<()> {
    stream
        .write_all(&message.encode_length_delimited_to_vec())
        .await?;
    stream.flush().await
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt as _, io::Cursor};

    use super::*;

    #[test]
    fn messages_round_trip_and_oversized_ones_are_rejected() {
        let data = |length| Envelope {
            content: Some(Content::Data(Data {
                data: vec![7; length],
            })),
        };
        for (length, fits) in [(0, true), (200, true), (4_096, true), (4_200, false)] {
            let mut bytes = Vec::new();
            write(&mut bytes, &data(length))
                .now_or_never()
                .unwrap()
                .unwrap();
            let read = read::<Envelope>(&mut Cursor::new(bytes)).now_or_never();
            assert_eq!(read.unwrap().ok(), fits.then(|| data(length)));
        }
        let endless = read::<Envelope>(&mut Cursor::new([0xff; 9])).now_or_never();
        assert!(endless.unwrap().is_err());
    }
}
