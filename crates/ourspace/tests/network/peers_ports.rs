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

#[test]
fn a_reserved_port_is_passed_over() {
    let mut lab = Lab::new(Weather::FINE).unwrap();
    let host = lab.host(Nat::Open).unwrap();
    host.within(|| std::fs::write("/proc/sys/net/ipv4/ip_unprivileged_port_start", "8000"))
        .unwrap()
        .unwrap();
    let mut shell = Shell::new();
    shell.host = Some(Arc::new(host));
    shell.program = "setpriv".into();
    let server = Server::start(
        &shell,
        &[
            "--bounding-set=-net_bind_service",
            env!("CARGO_BIN_EXE_ourspace"),
            "--no-tox",
        ],
    );
    assert!(!server.app.contains(":7878/") && server.host != "127.0.0.1:7879");
}
