//! I/O traits (seams) that connect the pure protocol to the outside world.
//!
//! A trait belongs here only if it has real implementations. None of them is trusted: the caller
//! verifies whatever they return.

pub mod api_client;
mod bittorrent;
mod contact_dht;
mod dht_store;
mod dns;
mod ethereum;
mod json_http;
mod mailer;
mod net;
mod presence;
mod privacy;
mod push;
mod reach;
mod resolver;
mod signer;
pub mod social;
mod tor;
mod tox;
mod transport;
mod web;

use std::{future::Future, pin::Pin};

pub use bittorrent::{Content, Download, Downloader, PeerSearch, Seeder, Swarm, SwarmKey};
pub use contact_dht::{ContactDht, ContactLookup};
pub use dht_store::DhtStore;
pub use dns::{Dns, DnsError};
pub use ethereum::{
    ChainError, Endpoint, Estimate, Ethereum, Fee, Mined, SignedTx, Token, TxState, UnsignedTx,
};
pub use json_http::{JsonHttp, JsonRequest};
pub use mailer::{Mailer, Member};
pub use net::{Dial, Net, Stream};
pub use presence::{Mirrors, Presence};
pub use privacy::Privacy;
pub use push::Push;
pub use reach::is_public;
pub use resolver::{Candidate, Lookup, Resolver};
pub use signer::{Signer, SignerError};
pub use tor::{TorProblem, TorState, TorStatus};
pub use tox::{
    CallCommand, CallEvent, FileBlock, FileCommand, FileEvent, FileOffer, Tox, ToxCommand,
    ToxContact, ToxEvent, TransferId,
};
pub use transport::{Arrival, Session, Transport, Want};
pub use web::{Web, WebAnswer, WebAsk, WebError};

/// The runtime-independent return type of the I/O traits' async methods.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
