//! What each release stored.

pub(crate) mod archives;
mod peers_killed;
mod peers_network_slow;
