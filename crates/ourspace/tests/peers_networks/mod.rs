//! Bluesky, Mastodon and Nostr, against their real servers. The user is Ada, and Bob is on the other
//! network only.

mod bluesky;
mod hostile;
mod mastodon;
mod native;
mod nostr;
mod relays;
mod scenarios;
mod server;
mod tor;
