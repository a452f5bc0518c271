//! Requests an account's records from its providers, which may have to be dialed first.

use libp2p::{PeerId, swarm::DialError};
use ourspace_protocol::{account::Account, seams::Candidate, time::Millis};
use tokio::sync::mpsc;

use super::Task;

/// How long to wait for a provider to speak the peer protocol.
const PEER_TIMEOUT: Millis = 10_000;
/// Maximum peers awaited at once.
const MAX_AWAITED: usize = 1_024;

/// A peer to query for an account's entry once it opens the peer protocol.
#[derive(Debug)]
pub(super) struct Unasked {
    peer: PeerId,
    account: Account,
    found: mpsc::Sender<Candidate>,
    until: Millis,
}

impl Task {
    pub(super) fn ask_providers(
        &mut self,
        account: Account,
        peers: Vec<PeerId>,
        found: &mpsc::Sender<Candidate>,
    ) {
        let until = self.now() + PEER_TIMEOUT;
        let mut ready = Vec::new();
        for peer in peers {
            if self.peers.get_mut(&peer).is_some_and(|peer| peer.speaks) {
                ready.push(peer);
                continue;
            }
            if !self.swarm.is_connected(&peer)
                && let Err(error) = self.swarm.dial(peer)
                // A peer that is already being dialed is queried once it opens the protocol.
                && !matches!(error, DialError::DialPeerConditionFalse(_))
            {
                tracing::debug!(%peer, %error, "could not dial a provider");
                continue;
            }
            if self.unasked.len() < MAX_AWAITED {
                let found = found.clone();
                self.unasked.push(Unasked {
                    peer,
                    account,
                    found,
                    until,
                });
            }
        }
        let out = self.gossip.ask(&ready, account, found);
        self.execute(out);
    }

    /// Sends the requests that were waiting for a peer to open the protocol.
    pub(super) fn ask_who_speaks(&mut self, peer: PeerId) {
        let all = std::mem::take(&mut self.unasked);
        let (now, later): (Vec<_>, Vec<_>) = all.into_iter().partition(|one| one.peer == peer);
        self.unasked = later;
        for one in now {
            let out = self.gossip.ask(&[peer], one.account, &one.found);
            self.execute(out);
        }
    }

    /// Drops requests whose peers did not open the protocol in time.
    pub(super) fn forget_unasked(&mut self, now: Millis) {
        self.unasked.retain(|one| one.until > now);
    }
}
