//! Integration tests of `ourspace-node`, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod chat;
mod filled;
mod follower;
mod hosts;
mod peer;
mod setup;
mod user;

// Tests. Modules named `peers_*` need third-party programs.
mod address_books;
mod attach;
mod backups;
mod compose;
mod copies;
mod devices;
mod friends;
mod friends_devices;
mod friends_invalid;
mod histories;
mod home_checked;
mod import;
mod import_archives;
mod import_files;
mod import_names;
mod import_private;
mod import_signed;
mod mirror;
mod mirror_beside;
mod mirror_devices;
mod mirror_forgets;
mod mirror_hostile;
mod mirror_killed_slow;
mod mirror_order_slow;
mod mirror_space;
mod notices;
mod offloaded;
mod peer_blocks;
mod peers_feeds_slow;
mod publish_order;
mod restore_begun;
mod restored;
mod revoked;
mod site;
mod site_half;
mod site_newer;
mod site_wrong;
mod threads;
mod webfeed_episodes;
mod webfeed_replies;
mod webfeeds;
