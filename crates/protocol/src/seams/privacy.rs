//! What the network layer needs to decide which peers learn of which feeds (spec 8.14).

use std::collections::BTreeSet;

use crate::{account::Account, message::proof::Token};

/// The default suits a node without mirrors, devices or friends.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Privacy {
    /// The peer IDs of the user's mirrors, which stay connected.
    pub mirrors: Vec<String>,
    /// The peer IDs that learn of all guarded feeds: the user's devices, and the mirrors that keep messages.
    pub trusted: Vec<String>,
    /// This node's [pass](crate::host::pass), or no bytes.
    pub pass: Vec<u8>,
    pub friends: BTreeSet<Account>,
    /// The feed tokens of the user's account and of friends.
    pub tokens: Vec<(Account, Token)>,
    /// The pair keys of the friends whose tokens have yet to arrive. Each shows that a peer is a friend.
    pub pairs: Vec<Token>,
    /// Each account that has moved, after its successor.
    pub successors: Vec<(Account, Account)>,
    /// Whether the node hides behind its mirrors.
    pub is_hidden: bool,
    /// The accounts that a hidden node deals with directly, because no mirror keeps their feeds for it.
    pub unmirrored: BTreeSet<Account>,
    /// Whether this node is a mirror, which announces its public follows in place of their devices.
    pub is_mirror: bool,
}
