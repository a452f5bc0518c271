//! Exchanging feeds with other nodes and hosts: following, mirroring, finding peers and delivering
//! notices.

pub mod addresses;
pub mod connectivity;
pub mod discovery;
pub mod follows;
pub mod gittorrent;
pub(crate) mod internal_follows;
pub mod mirror;
pub mod network;
pub mod notices;
pub mod replication_status;
pub mod services;
pub mod tor;
pub mod webfeeds;
