//! The pure OurSpace protocol: accounts, grants, records and feeds, and their verification.
//!
//! This crate is sans-I/O, with no clock, randomness, files or sockets. Time and bytes are
//! arguments and results are values, so every rule can be tested, fuzzed and simulated unchanged.
//! Code that needs I/O belongs in other crates.
//!
//! Start with [`record`], the signed record at the center of the protocol; [`verify`], the only
//! path from untrusted bytes to [`verify::Verified`]; and [`feed`], the tree of ordinary files that
//! a record names.

pub mod account;
pub mod announcement;
pub mod backoff;
pub mod call;
pub mod carrier;
pub mod cbor;
pub mod contact;
pub mod dag;
pub mod delta;
pub mod eip712;
pub mod event;
pub mod feed;
pub mod foreign;
pub mod gittorrent;
pub mod grant;
pub mod hash;
pub mod heads;
pub mod host;
mod json_schema;
pub mod limits;
pub mod link;
pub mod machine;
pub mod message;
pub mod name;
pub mod notice;
pub mod onion;
pub mod payment;
pub mod record;
pub mod seams;
pub mod signature;
pub mod succession;
pub mod thread_sync;
pub mod time;
pub mod tox;
pub mod verify;
pub mod web_links;
