//! Tests of a peer that loses one of several connections.

use std::{future::poll_fn, time::Duration};

use libp2p::{
    core::{ConnectedPoint, Endpoint, transport::PortUse},
    swarm::{
        FromSwarm, NetworkBehaviour as _,
        behaviour::{ConnectionClosed, ConnectionEstablished},
    },
};
use ourspace_protocol::{
    dag::{Block, Cid, Codec},
    seams::{Session as _, Want},
};

use super::*;
use crate::bitswap::{
    handler::{FromHandler, Incoming},
    message::{Ask, Entry, Name},
};

struct Swarm {
    behaviour: Behaviour,
    peer: PeerId,
    endpoint: ConnectedPoint,
}

impl Swarm {
    fn serving(block: &Block) -> Self {
        let blocks = HashMap::from([(block.cid(), block.bytes().to_vec())]);
        Self {
            behaviour: Behaviour::new(Arc::new(blocks), Limits::default()),
            peer: PeerId::random(),
            endpoint: ConnectedPoint::Dialer {
                address: Multiaddr::empty(),
                role_override: Endpoint::Dialer,
                port_use: PortUse::Reuse,
            },
        }
    }

    fn connected(&mut self, connection: usize) {
        let event = ConnectionEstablished {
            peer_id: self.peer,
            connection_id: ConnectionId::new_unchecked(connection),
            endpoint: &self.endpoint,
            failed_addresses: &[],
            other_established: 0,
        };
        let event = FromSwarm::ConnectionEstablished(event);
        self.behaviour.on_swarm_event(event);
    }

    fn lost(&mut self, connection: usize) {
        let event = ConnectionClosed {
            peer_id: self.peer,
            connection_id: ConnectionId::new_unchecked(connection),
            endpoint: &self.endpoint,
            cause: None,
            remaining_established: 1,
        };
        let event = FromSwarm::ConnectionClosed(event);
        self.behaviour.on_swarm_event(event);
    }

    fn receive_want(&mut self, connection: usize, cid: Cid) {
        self.receive_wantlist(connection, cid, false);
    }

    /// Delivers a want from the peer, as its entire wantlist if `full`.
    fn receive_wantlist(&mut self, connection: usize, cid: Cid, full: bool) {
        let incoming = Incoming {
            entries: vec![Entry {
                name: Name::new(cid),
                priority: 1,
                ask: Ask::Block,
                send_dont_have: true,
            }],
            full,
            left_out: 0,
            received: Default::default(),
            wire: 50,
        };
        let connection = ConnectionId::new_unchecked(connection);
        let event = FromHandler::Received(Box::new(incoming));
        self.behaviour
            .on_connection_handler_event(self.peer, connection, event);
    }

    /// The next outgoing message and its connection.
    async fn sends(&mut self) -> (ConnectionId, Message) {
        loop {
            let told = poll_fn(|cx| self.behaviour.poll(cx)).await;
            if let ToSwarm::NotifyHandler {
                handler: NotifyHandler::One(connection),
                event: ToHandler::Send(message, _),
                ..
            } = told
            {
                return (connection, *message);
            }
        }
    }
}

#[tokio::test]
async fn responses_use_the_request_connection_and_lost_wants_are_resent() {
    let here = Block::new(Codec::Raw, b"here".to_vec());
    let there = Cid::of(Codec::Raw, b"there");
    let mut swarm = Swarm::serving(&here);
    swarm.connected(1);
    swarm.connected(2);
    let address = format!("/ip4/192.0.2.1/tcp/1/p2p/{}", swarm.peer);
    let mut session = swarm.behaviour.handle().open(&[address]);
    session.want(vec![Want::block(there)]);
    let (on, first) = swarm.sends().await;
    assert_eq!(on, ConnectionId::new_unchecked(2));
    assert!(first.full && first.entries.len() == 1, "{first:?}");

    swarm.receive_want(1, here.cid());
    let (on, answer) = swarm.sends().await;
    assert_eq!(on, ConnectionId::new_unchecked(1));
    assert_eq!(answer.blocks.len(), 1);

    swarm.lost(2);
    let (on, again) = swarm.sends().await;
    assert_eq!(on, ConnectionId::new_unchecked(1));
    assert_eq!((again.full, again.entries), (true, first.entries));
}

#[tokio::test]
async fn repeated_full_wantlists_on_two_connections_use_bounded_memory() {
    let block = Block::new(Codec::Raw, vec![7; 1 << 20]);
    let mut swarm = Swarm::serving(&block);
    swarm.connected(1);
    swarm.connected(2);
    let most = Limits::default().bytes_to_a_peer;
    // None of the queued data is ever sent.
    let mut waiting = HashMap::from([(1, 0), (2, 0)]);
    for round in 0..40 {
        let on = 1 + round % 2;
        swarm.receive_wantlist(on, block.cid(), true);
        while let Ok(told) = tokio::time::timeout(
            Duration::from_millis(50),
            poll_fn(|cx| swarm.behaviour.poll(cx)),
        )
        .await
        {
            let ToSwarm::NotifyHandler {
                handler: NotifyHandler::One(connection),
                event,
                ..
            } = told
            else {
                continue;
            };
            let number = if connection == ConnectionId::new_unchecked(1) {
                1
            } else {
                2
            };
            let left = match event {
                ToHandler::Send(_, bytes) => {
                    *waiting.get_mut(&number).unwrap() += bytes;
                    continue;
                }
                ToHandler::Drop => waiting.insert(number, 0).unwrap(),
                _ => continue,
            };
            let left = FromHandler::Left(left, 0);
            (swarm.behaviour).on_connection_handler_event(swarm.peer, connection, left);
        }
    }
    let all: usize = waiting.values().sum();
    assert!(all <= most + (4 << 20), "{all}");
}
