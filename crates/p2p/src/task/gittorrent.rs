//! Requests for GitTorrent ports, both ways. The protocol is in [`crate::gittorrent`].

use std::{
    collections::HashMap,
    net::{IpAddr, SocketAddr},
};

use libp2p::request_response::{Event, Message, OutboundRequestId};
use tokio::sync::mpsc;

use super::Task;
use crate::{address, handle::GitTorrentCommand};

/// Mirrors that are asked in one search.
const MAX_MIRRORS: usize = 16;

/// This node's port, and the requests in flight.
#[derive(Debug, Default)]
pub(super) struct Ports {
    own: u16,
    sent: HashMap<OutboundRequestId, (IpAddr, mpsc::Sender<SocketAddr>)>,
}

impl Task {
    pub(super) fn gittorrent_command(&mut self, command: GitTorrentCommand) {
        let (account, found) = match command {
            GitTorrentCommand::SetPort(port) => return self.gittorrent.own = port,
            GitTorrentCommand::Find(account, found) => (account, found),
        };
        let mirrors = self.gossip.members(account).into_iter();
        let direct = mirrors.filter_map(|id| {
            let at = &self.peers.get(&id)?.address;
            Some((id, address::ip(at).filter(|_| !address::is_relayed(at))?))
        });
        for (peer, ip) in direct.take(MAX_MIRRORS) {
            let protocol = &mut self.swarm.behaviour_mut().gittorrent;
            let id = protocol.send_request(&peer, ());
            self.gittorrent.sent.insert(id, (ip, found.clone()));
        }
    }

    pub(super) fn gittorrent_event(&mut self, event: Event<(), u16>) {
        let ports = &mut self.gittorrent;
        match event {
            Event::Message { message, .. } => match message {
                Message::Request { channel, .. } => {
                    let protocol = &mut self.swarm.behaviour_mut().gittorrent;
                    // The peer may have gone.
                    protocol.send_response(channel, ports.own).unwrap_or(());
                }
                Message::Response {
                    request_id,
                    response: port,
                } => {
                    if let Some((ip, found)) = ports.sent.remove(&request_id).filter(|_| port > 0) {
                        // So may the caller.
                        found.try_send(SocketAddr::new(ip, port)).unwrap_or(());
                    }
                }
            },
            Event::OutboundFailure { request_id, .. } => drop(ports.sent.remove(&request_id)),
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }
}
