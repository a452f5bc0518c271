//! Nostr, Mastodon and Bluesky.

mod peers_networks;
