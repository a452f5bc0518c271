//! What a Tor-only node dials, and what it tells a stock libp2p relay about itself.

use std::{
    io,
    sync::{Arc, Mutex},
    time::Duration,
};

use futures::StreamExt as _;
use libp2p::{
    Multiaddr, Swarm, SwarmBuilder, identify,
    multiaddr::Protocol,
    noise, relay,
    swarm::{NetworkBehaviour, SwarmEvent},
    tcp, yamux,
};
use ourspace_p2p::{Config, Internet, Switches, Task, TorOptions};
use ourspace_protocol::{
    onion::Onion,
    seams::{BoxFuture, Dial, Net, Stream},
};
use ourspace_testkit::loopback::Loopback;
use tokio_util::sync::CancellationToken;

#[derive(NetworkBehaviour)]
struct Relay {
    identify: identify::Behaviour,
    relay: relay::Behaviour,
}

/// Stands in for Tor: notes each host, and connects to its port on loopback.
#[derive(Default)]
struct Exit(Mutex<Vec<String>>);

impl Net for Exit {
    fn dial<'a>(&'a self, to: Dial<'a>) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        self.0.lock().unwrap().push(to.host.to_owned());
        Loopback.dial(Dial {
            host: "127.0.0.1",
            private: true,
            ..to
        })
    }
}

/// A relay on loopback that claims a public address, and its port.
async fn stock_relay() -> (Swarm<Relay>, u16) {
    let mut swarm = SwarmBuilder::with_new_identity()
        .with_tokio()
        .with_tcp(
            tcp::Config::default(),
            noise::Config::new,
            yamux::Config::default,
        )
        .unwrap()
        .with_behaviour(|key| Relay {
            identify: identify::Behaviour::new(identify::Config::new("/x".into(), key.public())),
            relay: relay::Behaviour::new(key.public().to_peer_id(), relay::Config::default()),
        })
        .unwrap()
        .build();
    swarm
        .listen_on("/ip4/127.0.0.1/tcp/0".parse().unwrap())
        .unwrap();
    loop {
        if let SwarmEvent::NewListenAddr { mut address, .. } = swarm.select_next_some().await
            && let Some(Protocol::Tcp(port)) = address.pop()
        {
            swarm.add_external_address(format!("/ip4/11.0.0.1/tcp/{port}").parse().unwrap());
            return (swarm, port);
        }
    }
}

#[tokio::test]
async fn a_tor_only_node_names_only_its_onion_address_and_dials_nothing_private() {
    let (mut relay, port) = stock_relay().await;
    let exit = Arc::new(Exit::default());
    let config = Config {
        listen: vec!["/ip4/127.0.0.1/tcp/0".to_owned()],
        switches: Switches {
            relay: true,
            ..Switches::OFF
        },
        ..Config::alone([7; 32], Arc::new(|| 1))
    };
    let tor = Some(TorOptions {
        net: exit.clone(),
        on: true,
        only: true,
    });
    let internet = Internet {
        tor,
        ..Internet::default()
    };
    let (node, _events, task) = Task::with_internet(&config, &internet).unwrap();
    tokio::spawn(task.run(CancellationToken::new()));
    node.set_onion(Some(Onion([1; 32]))).await;
    for host in ["127.0.0.1", "192.168.1.1", "11.0.0.1"] {
        let address = format!(
            "/ip4/{host}/udp/{port}/quic-v1/p2p/{}",
            relay.local_peer_id()
        );
        node.dial(address).await.unwrap();
    }
    // The second address makes the node identify itself again, after its reservation.
    let last = Protocol::Onion3((Onion([2; 32]).to_bytes(), 4011).into());
    let change = async {
        while !node.connectivity().await.unwrap().has_relay {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        node.set_onion(Some(Onion([2; 32]))).await;
    };
    let listen = async {
        loop {
            let SwarmEvent::Behaviour(RelayEvent::Identify(identify::Event::Received {
                info, ..
            })) = relay.select_next_some().await
            else {
                continue;
            };
            let told = format!("{:?} {:?}", info.listen_addrs, info.protocols);
            for unwanted in ["/ip4", "autonat", "dcutr", "/hop"] {
                assert!(!told.contains(unwanted), "{told}");
            }
            if info.listen_addrs.contains(&Multiaddr::from(last.clone())) {
                return;
            }
        }
    };
    let both = async { tokio::join!(change, listen) };
    tokio::time::timeout(Duration::from_secs(30), both)
        .await
        .unwrap();
    assert_eq!(*exit.0.lock().unwrap(), ["11.0.0.1"]);
}
