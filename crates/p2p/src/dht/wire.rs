//! Kademlia messages, with the field numbers of libp2p's `dht.proto` and one of our own (spec 8.2).

use std::io;

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use libp2p::{Multiaddr, PeerId, multiaddr::Protocol};
use ourspace_protocol::{
    limits,
    machine::{
        dht::{Position, Request},
        rows::Key,
    },
};
use prost::Message as _;

const MAX_BYTES: usize = limits::ROW_BYTES + 16 * 1024;
/// What is taken of a message's lists: nodes, addresses for each, and bytes for each address.
const MAX_NODES: usize = 20;
pub(super) const MAX_ADDRESSES: usize = 8;
const MAX_ADDRESS_BYTES: usize = 256;

pub(super) const PUT_VALUE: i32 = 0;
const GET_VALUE: i32 = 1;
pub(super) const ADD_PROVIDER: i32 = 2;
const GET_PROVIDERS: i32 = 3;
const FIND_NODE: i32 = 4;

/// A request or a response.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(crate) struct Message {
    #[prost(int32, tag = "1")]
    pub(super) kind: i32,
    #[prost(bytes = "vec", tag = "2")]
    pub(super) key: Vec<u8>,
    #[prost(message, optional, tag = "3")]
    pub(super) record: Option<Record>,
    #[prost(message, repeated, tag = "8")]
    pub(super) referrals: Vec<Node>,
    #[prost(message, repeated, tag = "9")]
    pub(super) providers: Vec<Node>,
    /// In `FIND_NODE`, the position to use in place of the key's hash.
    #[prost(bytes = "vec", tag = "100")]
    pub(super) position: Vec<u8>,
}

#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(super) struct Record {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub(super) value: Vec<u8>,
}

#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(super) struct Node {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(bytes = "vec", repeated, tag = "2")]
    addresses: Vec<Vec<u8>>,
}

/// An address without its final peer ID, or `None` if that is another peer's.
pub(super) fn bare(mut address: Multiaddr, peer: PeerId) -> Option<Multiaddr> {
    match address.iter().last() {
        Some(Protocol::P2p(named)) if named != peer => return None,
        Some(Protocol::P2p(_)) => drop(address.pop()),
        _ => {}
    }
    (!address.is_empty()).then_some(address)
}

impl Node {
    pub(super) fn new<'a>(
        peer: PeerId,
        addresses: impl IntoIterator<Item = &'a Multiaddr>,
    ) -> Self {
        let addresses = addresses
            .into_iter()
            .filter_map(|one| bare(one.clone(), peer));
        Self {
            id: peer.to_bytes(),
            addresses: addresses
                .take(MAX_ADDRESSES)
                .map(|one| one.to_vec())
                .collect(),
        }
    }
}

/// The valid nodes of a list, with their valid addresses.
pub(super) fn parse_nodes(nodes: Vec<Node>) -> impl Iterator<Item = (PeerId, Vec<Multiaddr>)> {
    nodes.into_iter().take(MAX_NODES).filter_map(|node| {
        let peer = PeerId::from_bytes(&node.id).ok()?;
        let short = node
            .addresses
            .into_iter()
            .filter(|one| one.len() <= MAX_ADDRESS_BYTES);
        let valid = short.filter_map(|one| bare(Multiaddr::try_from(one).ok()?, peer));
        Some((peer, valid.take(MAX_ADDRESSES).collect()))
    })
}

impl Message {
    /// A request, without the provider of `ADD_PROVIDER` or the key of a position.
    pub(super) fn of(request: &Request) -> Self {
        let with_key = |kind, key: &Key| Self {
            kind,
            key: key.to_vec(),
            ..Self::default()
        };
        match request {
            Request::FindNodes(key) => with_key(FIND_NODE, key),
            Request::FindNodesAt { target, .. } => Self {
                kind: FIND_NODE,
                position: target.0.to_be_bytes().to_vec(),
                ..Self::default()
            },
            Request::GetEntry(key) => with_key(GET_VALUE, key),
            Request::GetProviders(key) => with_key(GET_PROVIDERS, key),
            Request::AddProvider(key) => with_key(ADD_PROVIDER, key),
            Request::PutEntry(key, entry) => Self {
                record: Some(Record {
                    key: key.to_vec(),
                    value: entry.to_vec(),
                }),
                ..with_key(PUT_VALUE, key)
            },
        }
    }

    /// The request that a node has sent. A read of a key that no value can have only finds nodes.
    pub(super) fn request(&self) -> Option<Request> {
        let at = |target| Request::FindNodesAt { target, bits: 0 };
        Some(match (self.kind, Key::try_from(&self.key[..])) {
            (PUT_VALUE, _) => {
                let Record { key, value } = self.record.as_ref()?;
                Request::PutEntry(key[..].try_into().ok()?, value[..].into())
            }
            (ADD_PROVIDER, key) => Request::AddProvider(key.ok()?),
            (GET_VALUE, Ok(key)) => Request::GetEntry(key),
            (GET_PROVIDERS, Ok(key)) => Request::GetProviders(key),
            (FIND_NODE, _) if let Ok(bytes) = self.position[..].try_into() => {
                at(Position(u128::from_be_bytes(bytes)))
            }
            (FIND_NODE | GET_VALUE | GET_PROVIDERS, _) => at(Position::of(&self.key)),
            _ => return None,
        })
    }

    /// Reads a message that is prefixed with its length.
    pub(super) async fn read(from: &mut (impl AsyncRead + Unpin)) -> io::Result<Self> {
        let mut length = 0;
        for shift in [0, 7, 14] {
            let mut byte = [0];
            from.read_exact(&mut byte).await?;
            length |= usize::from(byte[0] & 0x7f) << shift;
            if byte[0] < 0x80 && length <= MAX_BYTES {
                let mut bytes = vec![0; length];
                from.read_exact(&mut bytes).await?;
                return Ok(Self::decode(&bytes[..])?);
            }
        }
        Err(io::ErrorKind::InvalidData.into())
    }

    /// Writes the message, and closes that side of the stream.
    pub(super) async fn write(&self, to: &mut (impl AsyncWrite + Unpin)) -> io::Result<()> {
        to.write_all(&self.encode_length_delimited_to_vec()).await?;
        to.close().await
    }
}

/// For fuzzing: whether a stream begins with a request, and the number of addresses that its message lists.
#[must_use]
pub fn first_dht_message(mut bytes: &[u8]) -> Option<(bool, usize)> {
    let message = futures::FutureExt::now_or_never(Message::read(&mut bytes))?.ok()?;
    let is_request = message.request().is_some();
    let nodes = parse_nodes(message.referrals).chain(parse_nodes(message.providers));
    Some((
        is_request,
        nodes.map(|(_, addresses)| addresses.len()).sum(),
    ))
}
