//! Which relayed connections have a data limit too small for media.
//!
//! A relay states its limit when it opens a circuit, before the connection over it is
//! established. Stock IPFS relays allow 128 KiB and two minutes; OurSpace relays 16 MiB and an hour.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use libp2p::{PeerId, core::ConnectedPoint, relay::client::Event};

use crate::dial_filter;

/// A circuit that carries fewer bytes than this is limited.
const UNLIMITED_BYTES: u64 = 4 << 20;
/// The largest block that is sent whole over a limited circuit.
pub(crate) const LARGEST_BLOCK: usize = 64 * 1024;
/// Limited circuits that are remembered.
const MAX_CIRCUITS: usize = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Circuit {
    /// Outbound, through this relay.
    Via(PeerId),
    /// Inbound, from this peer.
    From(PeerId),
}

/// The limited circuits; clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct CircuitLimits(Arc<Mutex<VecDeque<Circuit>>>);

impl CircuitLimits {
    fn lock(&self) -> MutexGuard<'_, VecDeque<Circuit>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the limit of a circuit that was opened.
    pub(crate) fn record(&self, event: &Event) {
        let (circuit, limit) = match event {
            Event::OutboundCircuitEstablished {
                relay_peer_id,
                limit,
            } => (Circuit::Via(*relay_peer_id), limit),
            Event::InboundCircuitEstablished { src_peer_id, limit } => {
                (Circuit::From(*src_peer_id), limit)
            }
            Event::ReservationReqAccepted { .. } => return,
        };
        let mut limited = self.lock();
        limited.retain(|known| *known != circuit);
        // Zero means no limit.
        let bytes = limit.and_then(|limit| limit.data_in_bytes());
        if bytes.is_some_and(|bytes| (1..UNLIMITED_BYTES).contains(&bytes)) {
            limited.push_front(circuit);
            limited.truncate(MAX_CIRCUITS);
        }
    }

    /// Whether circuits through a relay are known to be limited.
    pub(crate) fn limits(&self, relay: PeerId) -> bool {
        self.lock().contains(&Circuit::Via(relay))
    }

    /// Whether a connection that was just established is limited.
    pub(crate) fn is_limited(&self, peer: PeerId, endpoint: &ConnectedPoint) -> bool {
        endpoint.is_relayed()
            && match endpoint {
                ConnectedPoint::Dialer { address, .. } => {
                    dial_filter::peer(address).is_some_and(|relay| self.limits(relay))
                }
                ConnectedPoint::Listener { .. } => self.lock().contains(&Circuit::From(peer)),
            }
    }
}
