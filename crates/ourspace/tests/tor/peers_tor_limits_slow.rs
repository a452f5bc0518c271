//! Tor under bad conditions: a flood, a hung helper, a wrong clock and a blocked network.

use std::{
    fs,
    io::{Read as _, Write as _},
    net::TcpStream,
    process::Command,
    thread,
    time::Duration,
};

use ourspace_testkit::lab::{Host, TorNetwork};

use super::{arrives, curl, host, link, online, soon, status, tor_only};
use crate::{nodes::Node, owner::set_clock};

/// Opens a stream through the stock tor's SOCKS port. Each `user` gets its own circuit.
fn socks(host: &Host, user: u8, onion: &str) -> Option<TcpStream> {
    let mut stream = host.connect("127.0.0.1:9050").unwrap();
    let user = format!("user{user}");
    let request = [
        &[4, 1, 0, 80, 0, 0, 0, 1],
        user.as_bytes(),
        &[0],
        onion.as_bytes(),
        &[0],
    ];
    stream.write_all(&request.concat()).unwrap();
    let mut reply = [0; 8];
    stream.read_exact(&mut reply).ok()?;
    (reply[1] == 90).then_some(stream)
}

/// The resident memory of a node's helper, in KiB.
fn helper_memory(node: &Node) -> u64 {
    let ps = Command::new("ps")
        .args(["-o", "rss=", "--ppid", &node.pid()])
        .output();
    String::from_utf8(ps.unwrap().stdout)
        .unwrap()
        .trim()
        .parse()
        .unwrap()
}

#[test]
fn a_flood_of_the_site_is_bounded_and_leaves_room_for_peers() {
    let network = TorNetwork::start().unwrap();
    let stock = network.host().unwrap();
    let _tor = network.stock_client(&stock, &[]).unwrap();
    let ada = Node::of(tor_only(&network));
    let bea = Node::of(tor_only(&network));
    ada.post(&["Before the flood"]);
    let url = online(&ada);
    let onion = url.trim_start_matches("http://").trim_end_matches('/');
    let before = helper_memory(&ada);
    let open = |user| {
        (0..20)
            .filter_map(|_| socks(&stock, user, onion))
            .collect::<Vec<_>>()
    };
    assert_eq!(open(0).len(), 16, "streams of one circuit");
    let held: Vec<Vec<TcpStream>> = thread::scope(|scope| {
        let users: Vec<_> = (1..=40)
            .map(|user| scope.spawn(move || open(user)))
            .collect();
        bea.shell.run(&["follow", &link(&ada)]).ok();
        users.into_iter().map(|user| user.join().unwrap()).collect()
    });
    assert!(held.iter().map(Vec::len).sum::<usize>() > 256);
    arrives(&bea, &ada.account, "Before the flood");
    assert!(helper_memory(&ada) < before + 64 * 1024);
    drop(held);
    assert!(curl(&stock, &url).ok().contains("Before the flood"));

    ada.signal_helper("-STOP");
    soon("the hang", || status(&ada.shell)["problem"] == "stopped");
    assert_eq!(online(&ada), url);
    ada.post(&["After the hang"]);
    arrives(&bea, &ada.account, "After the hang");
}

#[test]
fn a_wrong_clock_is_named_and_a_bridge_passes_a_block() {
    let network = TorNetwork::start().unwrap();
    let mut late = tor_only(&network);
    set_clock(&mut late, "+30d");
    let late = Node::of(late);

    let mut blocked = tor_only(&network);
    let (bridge, address) = network.bridge();
    host(&blocked)
        .ip(&format!("route add {address} via 12.0.0.1 dev wan onlink"))
        .unwrap();
    host(&blocked).ip("route del 12.0.0.0/8").unwrap();
    let config = fs::read_to_string(network.arti_config()).unwrap();
    let path = blocked.folder().join("bridges.toml");
    fs::write(
        &path,
        format!("{config}[bridges]\nbridges = ['{bridge}']\n"),
    )
    .unwrap();
    blocked
        .env
        .push(("OURSPACE_TOR_CONFIG", path.display().to_string()));
    let blocked = Node::of(blocked);
    online(&blocked);
    assert_eq!(
        host(&blocked.shell).leaked().unwrap(),
        0,
        "it contacted only the bridge"
    );

    soon("the clock problem", || {
        status(&late.shell)["problem"] == "clock"
    });
    assert!(
        late.shell
            .run(&["doctor"])
            .out
            .contains("clock seems to be wrong")
    );
    assert_eq!(host(&late.shell).leaked().unwrap(), 0);
}

#[test]
fn a_service_that_dies_during_the_rendezvous_is_reached_after_its_restart() {
    let network = TorNetwork::start().unwrap();
    let [ada, bea] = [(); 2].map(|()| Node::of(tor_only(&network)));
    ada.post(&["Hello"]);
    online(&ada);
    online(&bea);
    // The introduction points of a frozen service still acknowledge introductions.
    ada.signal_helper("-STOP");
    bea.shell.run(&["follow", &link(&ada)]).ok();
    thread::sleep(Duration::from_secs(5));
    ada.signal_helper("-KILL");
    arrives(&bea, &ada.account, "Hello");
}
