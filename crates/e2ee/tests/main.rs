//! The integration tests of `e2ee`.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

mod chat_vectors;
mod communities;
mod community_keys;
mod community_limits;
mod community_rules;
mod community_vectors;
mod contact_vectors;
mod devices;
mod encryption_vectors;
mod formats;
mod group_vectors;
mod groups;
mod judge;
mod key_graphs;
mod key_histories;
mod limits;
mod link_vectors;
mod links_and_files;
mod messages;
mod peers_hpke;
mod private_communities;
mod recovery_vectors;
mod roster_rules;
mod rosters;
mod samples;
mod successions;
