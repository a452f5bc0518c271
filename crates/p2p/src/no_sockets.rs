//! The counterpart of `sockets` in a browser: transports that support no address, and idle behaviours.

use std::{
    convert::Infallible,
    future::{Ready, ready},
    io,
};

pub(crate) use libp2p::swarm::dummy::{
    Behaviour as Mdns, Behaviour as MemoryLimit, Behaviour as Upnp,
};
use libp2p::{
    Multiaddr, PeerId,
    core::{
        muxing::StreamMuxerBox,
        transport::{Boxed, dummy::DummyTransport},
    },
    identity::Keypair,
};

use crate::dial_filter::Neighbours;

pub(crate) type Stack = Boxed<(PeerId, StreamMuxerBox)>;

pub(crate) fn tcp() -> DummyTransport {
    DummyTransport::new()
}

pub(crate) fn quic(_key: &Keypair) -> DummyTransport<(PeerId, StreamMuxerBox)> {
    DummyTransport::new()
}

pub(crate) fn with_dns(inner: Stack, _neighbours: &Neighbours) -> Stack {
    inner
}

pub(crate) fn resolve(_address: Multiaddr) -> Ready<io::Result<Vec<Multiaddr>>> {
    ready(Err(io::ErrorKind::Unsupported.into()))
}

pub(crate) fn mdns(_own: PeerId) -> io::Result<Mdns> {
    Err(io::ErrorKind::Unsupported.into())
}

pub(crate) fn discovered(event: Infallible) -> Vec<(PeerId, Multiaddr)> {
    match event {}
}

pub(crate) fn upnp() -> Upnp {
    Upnp
}

pub(crate) fn mapping(event: Infallible) -> Option<(Multiaddr, bool)> {
    match event {}
}

pub(crate) fn memory_limit(_bytes: usize) -> MemoryLimit {
    MemoryLimit
}
