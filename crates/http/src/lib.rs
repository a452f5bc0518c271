//! HTTP transport: fetches feeds from any web host, over a dialer that the caller supplies.
//!
//! [`client`] is an HTTP client that treats every response as untrusted. [`site`] reads an OurSpace
//! feed from the files of any host (spec, chapter 7) and from IPFS gateways.
//!
//! This crate opens no sockets: it is given a [`Net`](ourspace_protocol::seams::Net). It stores no
//! cookies, sends no referrer, and depends on neither the store nor the node.

pub mod client;
mod error;
mod json;
pub mod site;
mod web;
pub mod websocket;

pub use error::HttpError;
