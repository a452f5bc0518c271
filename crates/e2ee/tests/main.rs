//! The integration tests of `e2ee`.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

mod chat_vectors;
mod communities;
mod community_vectors;
mod contact_vectors;
mod encryption_vectors;
mod formats;
mod judge;
mod link_vectors;
mod peers_hpke;
mod private_communities;
mod recovery_vectors;
mod rosters;
mod samples;
