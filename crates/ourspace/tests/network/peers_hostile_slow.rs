//! The binary against hostile js-libp2p peers.

use std::{path::PathBuf, process::Command, thread, time::Duration};

use crate::nodes::Node;
use ourspace_testkit::peers::Lines;

fn peers() -> PathBuf {
    // `cargo xtask test` installs the peers.
    std::env::var_os("OURSPACE_PEERS").unwrap().into()
}

#[test]
fn immediately_closed_streams_use_negligible_cpu() {
    let node = Node::new();
    let status = node.shell.json(&["status"]);
    let listen = status["listen"].as_array().unwrap().iter();
    let mut all = listen.filter_map(|one| one.as_str());
    let tcp = all.rfind(|one| one.contains("/tcp/")).unwrap();
    for protocol in [
        "/libp2p/autonat/2/dial-back",
        "/ourspace/kad/1.0.0",
        "/ourspace/peer/1",
        "/ipfs/bitswap/1.2.0",
    ] {
        let before = node.cpu();
        let mut stranger = Command::new(peers().join("node22/bin/node"));
        stranger
            .args([
                "--input-type=module",
                "--eval",
                include_str!("../peers/hostile.mjs"),
                "--",
            ])
            .args([tcp, protocol, "4"])
            .current_dir(peers().join("node"));
        let mut stranger = Lines::start(stranger).unwrap();
        let said = stranger.next(Duration::from_secs(60)).unwrap();
        assert_eq!(said["opened"], 8, "{protocol}");
        // A busy loop shows up in CPU time regardless of the machine's load.
        thread::sleep(Duration::from_secs(3));
        let took = node.cpu() - before;
        assert!(took < 1.5, "{protocol}: {took} s of CPU for nothing");
    }
    node.post(&["and it goes on"]);
}
