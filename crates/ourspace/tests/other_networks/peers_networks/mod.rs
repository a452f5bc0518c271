//! Bluesky, Mastodon and Nostr, against their real servers. The user is Ada, and Bob is on the other
//! network only.

mod bluesky_slow;
mod hostile;
mod mastodon_slow;
mod native;
mod nostr;
mod relays;
mod scenarios;
mod server;
mod tor_slow;
