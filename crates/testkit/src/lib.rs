//! Fixtures, third-party peers and a network lab, shared by the tests of several crates.
//! Never part of the program.

pub mod client;
pub mod communities;
pub mod crowd;
pub mod everyday;
pub mod internet;
pub mod keyring;
pub mod lab;
pub mod loopback;
pub mod mainline;
pub mod peers;
pub mod ports;
pub mod prepared;
pub mod process;
pub mod random;
pub mod sample;
pub mod signing;
pub mod tree;
pub mod vectors;
pub mod web_host;
pub mod web_page;
