//! Connected peers and mirrors, as the network reports them to peer discovery.

use std::collections::BTreeMap;

use crate::account::Account;

/// The OurSpace peers that are connected.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Presence {
    /// Number of connected peers.
    pub peers: usize,
    /// Those outside the local network.
    pub remote_peers: usize,
    /// The own account and each public follow.
    pub accounts: BTreeMap<Account, Mirrors>,
}

/// The connected peers that mirror one account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mirrors {
    /// Number of connected mirrors.
    pub connected: usize,
    /// How many of them are reached only through a relay whose data limit rules out media.
    pub limited: usize,
    /// Whether any record of the account is known.
    pub has_record: bool,
    /// Whether a search for the account would reveal what the node hides (spec 8.14).
    pub is_concealed: bool,
}
