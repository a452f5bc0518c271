//! The node's onion service, and connections to those of others.
//!
//! Records and links name an onion service without a peer ID: Tor authenticates the address, and
//! the peer behind it changes when its data directory is restored.

use std::collections::HashMap;

use libp2p::{
    Multiaddr, PeerId,
    core::{ConnectedPoint, transport::ListenerId},
    swarm::{ConnectionId, dial_opts::DialOpts},
};
use ourspace_protocol::onion::Onion;
use tokio::sync::oneshot;

use super::Task;
use crate::{
    address::{anonymous, of_onion, onion, over_tcp},
    handle::TorCommand,
    tor_transport::TorControl,
};

/// Dials by onion address in progress, so that they leave room for other dials.
const DIALS: usize = 24;
/// Onion services whose peer is remembered before those that are not connected are forgotten.
const KNOWN: usize = 1_024;

#[derive(Debug, Default)]
pub(super) struct Onions {
    pub(super) transport: TorControl,
    /// Whether the system cannot open a QUIC socket.
    pub(super) lacks_quic: bool,
    own: Option<(Onion, ListenerId)>,
    /// Which peer answered at an address. Peers' own claims do not count.
    known: HashMap<Onion, PeerId>,
    dials: HashMap<ConnectionId, (Onion, Vec<oneshot::Sender<bool>>)>,
}

impl Onions {
    pub(super) fn new(transport: TorControl) -> Self {
        Self {
            transport,
            ..Self::default()
        }
    }

    /// Reports the result of a dial to the callers that wait for it.
    pub(super) fn dial_ended(&mut self, id: ConnectionId, connected: bool) {
        let waiting = self.dials.remove(&id).into_iter();
        waiting.for_each(|(_, all)| answer(all, connected));
    }

    /// The form in which an address that a person named can be dialed: over TCP, where QUIC cannot work.
    pub(super) fn dialable(&self, address: Multiaddr) -> Multiaddr {
        match self.transport.only || self.lacks_quic {
            true => over_tcp(&address),
            false => address,
        }
    }
}

fn answer(waiting: impl IntoIterator<Item = oneshot::Sender<bool>>, connected: bool) {
    for tell in waiting {
        // The caller may have dropped its receiver.
        tell.send(connected).unwrap_or(());
    }
}

impl Task {
    pub(super) fn tor_command(&mut self, command: TorCommand) {
        match command {
            TorCommand::SetOnion(onion) => self.set_onion(onion),
            TorCommand::Connect(onion, tell) => self.connect_onion(onion, tell),
            TorCommand::Accept(stream) => {
                if !self.reach.onions.transport.accept(stream) {
                    self.count("connections_denied", 1);
                }
            }
        }
    }

    fn set_onion(&mut self, new: Option<Onion>) {
        if let Some((old, listener)) = self.reach.onions.own.take() {
            self.swarm.remove_listener(listener);
            self.swarm.remove_external_address(&of_onion(old));
            self.moved();
        }
        self.reach.onions.transport.switch(new.is_some());
        let Some(onion) = new else { return };
        match self.swarm.listen_on(of_onion(onion)) {
            Ok(listener) => {
                self.reach.onions.own = Some((onion, listener));
                self.add_external(&of_onion(onion));
            }
            Err(error) => tracing::warn!(%error, "could not listen on the onion address"),
        }
    }

    fn connect_onion(&mut self, onion: Onion, tell: Option<oneshot::Sender<bool>>) {
        let onions = &mut self.reach.onions;
        let known = onions.known.get(&onion);
        if known.is_some_and(|peer| self.swarm.is_connected(peer)) {
            return answer(tell, true);
        }
        let mut dials = onions.dials.values_mut();
        if let Some((_, waiting)) = dials.find(|(other, _)| *other == onion) {
            return waiting.extend(tell);
        }
        let is_own = onions.own.is_some_and(|(own, _)| own == onion);
        if is_own || !onions.transport.is_on() || onions.dials.len() >= DIALS {
            return answer(tell, false);
        }
        let dial = DialOpts::unknown_peer_id().address(of_onion(onion)).build();
        let id = dial.connection_id();
        onions.dials.insert(id, (onion, Vec::from_iter(tell)));
        if self.swarm.dial(dial).is_err() {
            self.reach.onions.dial_ended(id, false);
        }
    }

    /// Notes a new connection, in case it is one to an onion service.
    pub(super) fn onion_connected(&mut self, peer: PeerId, id: ConnectionId, to: &ConnectedPoint) {
        let Some(onion) = onion(to.get_remote_address()) else {
            return;
        };
        let onions = &mut self.reach.onions;
        let swarm = &self.swarm;
        if onions.known.len() >= KNOWN {
            onions.known.retain(|_, peer| swarm.is_connected(peer));
        }
        onions.known.insert(onion, peer);
        onions.dial_ended(id, true);
    }

    /// Returns the addresses that a peer lists, without onion addresses while Tor is off. A peer
    /// that came through the onion service is remembered by its own.
    pub(super) fn usable_addresses(
        &mut self,
        peer: PeerId,
        listed: &[Multiaddr],
    ) -> Vec<Multiaddr> {
        let mut usable = listed.to_vec();
        if !self.reach.onions.transport.is_on() {
            usable.retain(|address| onion(address).is_none());
        }
        let known = self.peers.get_mut(&peer);
        if let Some(known) = known.filter(|known| known.address == anonymous())
            && let Some(own) = usable.iter().find(|address| onion(address).is_some())
        {
            (known.address, known.lasting) = (own.clone(), true);
        }
        usable
    }
}
