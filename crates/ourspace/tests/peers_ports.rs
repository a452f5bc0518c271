//! The default ports. Other tests' nodes compete for them, so this runs in a network namespace.

use std::sync::Arc;

use ourspace_testkit::lab::{Lab, Nat, Weather};

use crate::{served::Server, support::Shell};

#[test]
fn two_nodes_keep_their_ports_whichever_starts_first() {
    let mut lab = Lab::new(Weather::FINE).unwrap();
    let host = Arc::new(lab.host(Nat::Open).unwrap());
    let places = [Shell::new(), Shell::new()].map(|mut shell| {
        shell.host = Some(Arc::clone(&host));
        shell
    });
    let start = |at: usize| Server::start(&places[at], &["--no-tox"]);
    let ports = |server: &Server| (server.app.clone(), server.host.clone());
    let before = [start(0), start(1)].each_ref().map(ports);
    assert!(before[0].0.starts_with("http://127.0.0.1:7878/"));
    assert_eq!(before[0].1, "127.0.0.1:7879");
    let after = [start(1), start(0)];
    assert_eq!(before, [ports(&after[1]), ports(&after[0])]);
    drop(after);

    // Another program holds the port for one run.
    let taken = host.within(|| std::net::TcpListener::bind(&before[0].1));
    let taken = taken.unwrap().unwrap();
    assert_ne!(start(0).host, before[0].1);
    drop(taken);
    assert_eq!(ports(&start(0)), before[0]);
}
