//! Supplies Bitswap sessions with the connected peers that have their feeds.

use libp2p::PeerId;
use ourspace_protocol::account::Account;

use super::{QUERY_FANOUT, Task};

impl Task {
    /// Supplies a session with the feed's providers.
    pub(super) fn provide_for(&mut self, session: u64, account: Option<Account>) {
        let given = account.is_some_and(|account| self.give_members(session, account));
        self.sessions.insert(session, account);
        if self.early_sessions.remove(&session) && !given {
            self.providers_wanted(session);
        }
    }

    /// Adds the feed's connected mirrors to a session and returns whether there were any.
    ///
    /// The members of a group all want a new version at once, and each would ask all others in vain. So a
    /// session for a quiet follow with many mirrors starts with its author, or else the latest announcer.
    pub(super) fn give_members(&mut self, session: u64, account: Account) -> bool {
        let mut members = self.sources(account);
        if members.len() > QUERY_FANOUT && self.gossip.unlisted.contains(&account) {
            let mut likely = self.gossip.authors(account);
            if likely.is_empty() {
                likely.extend(
                    self.leases
                        .sources
                        .get(&account)
                        .filter(|peer| members.contains(peer)),
                );
            }
            if !likely.is_empty() {
                members = likely;
                self.narrow_sessions.insert(session, account);
            }
        }
        self.give(session, &members)
    }

    /// Adds the other mirrors to such a session.
    pub(super) fn widen(&mut self, session: u64) {
        if let Some(account) = self.narrow_sessions.remove(&session) {
            self.give(session, &self.gossip.members(account));
        }
    }

    fn give(&self, session: u64, members: &[PeerId]) -> bool {
        let members: Vec<String> = members.iter().map(PeerId::to_string).collect();
        let bitswap = self.swarm.behaviour().bitswap.handle();
        bitswap.add_providers(session, &members) > 0
    }

    /// Adds user-specified non-OurSpace peers to a session, since stock IPFS nodes do not report
    /// which accounts' feeds they have.
    pub(super) fn give_named(&self, session: u64) {
        let again = &self.reconnect;
        let named = self.peers.iter();
        let named = named.filter(|(id, peer)| !peer.speaks && again.is_named(id));
        let named: Vec<String> = named
            .map(|(id, _)| id.to_string())
            .take(QUERY_FANOUT)
            .collect();
        let bitswap = self.swarm.behaviour().bitswap.handle();
        bitswap.add_providers(session, &named);
    }
}
