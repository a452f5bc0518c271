//! Integration tests of `ourspace-testkit`, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

mod peers_lab;
