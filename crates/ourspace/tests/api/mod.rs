//! The HTTP API, and the daemon as a library.

mod conformance;
mod embedding;
mod own_data;
mod peers_api;
mod peers_clients;
mod peers_schemas;
mod serve;
