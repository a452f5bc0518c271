//! Integration tests of `ourspace-protocol`, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod support;

// Tests. Modules named `peers_*` need third-party programs.
mod contact_entries;
mod feed_rs;
mod feed_tree;
mod golden_feed;
mod golden_looks;
mod machine_density;
mod machine_dht;
mod machine_lookup;
mod machine_mailbox;
mod machine_push;
mod machine_rows;
mod machine_upkeep;
mod messages;
mod peers_feed;
mod peers_helia;
mod peers_reader;
mod peers_signatures;
mod record_properties;
mod vectors;
mod vectors_dag;
mod vectors_items;
mod vectors_links;
mod verification;
