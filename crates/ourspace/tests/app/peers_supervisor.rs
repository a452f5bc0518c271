//! Makes each service panic in turn, with a payment in flight on anvil.

use ourspace_node::home::health::{ServiceHealth, ServiceState};
use serde_json::json;

use crate::{
    chain::{Chain, STRANGER, payments},
    messages::direct::catches_up,
    nodes::{Node, until},
    observed::befriend,
    owner::{has_banner, is_notified, reaches_reader},
    schema,
    served::{self, Guest, Program},
    support::Shell,
    tox::{conversation, send},
};

fn health(node: &Node) -> Vec<ServiceHealth> {
    node.daemon().node().daemon().health()
}

/// Makes a service panic, and checks that no other fails and that `doctor` names it.
fn crash(node: &Node, name: &str) {
    let failures = || {
        health(node)
            .iter()
            .map(|one| one.failures)
            .collect::<Vec<_>>()
    };
    let expected: Vec<_> = health(node)
        .iter()
        .map(|one| one.failures + u32::from(one.name == name))
        .collect();
    node.daemon().inject_panic(name);
    until(name, || failures() == expected);
    let report = node.shell.run(&["doctor"]);
    assert!(
        report.out.contains(&format!("The {name} service failed")),
        "{report:?}"
    );
}

fn wait_for_restarts(node: &Node) {
    until("the restarts", || {
        health(node)
            .iter()
            .all(|one| one.state == ServiceState::Running)
    });
}

#[test]
fn a_service_that_panics_is_reported_and_restarted_and_nothing_is_paid_twice() {
    let [mut ada, bea] = [(); 2].map(|()| Node::in_process(Shell::new()));
    befriend(&ada, &bea);
    let mut chain = Chain::start(&[]);
    chain.join(&ada.shell);
    chain.call("rpc", json!(["evm_setAutomine", false]));
    chain.call("configure", json!([{ "reject": "rate limited" }]));
    ada.shell
        .run(&["pay", STRANGER, "2", "--yes", "--wait", "0"]);
    chain.call("configure", json!([{}]));

    assert_eq!(health(&ada).len(), 31);
    for service in health(&ada).iter().filter(|one| one.name != "network") {
        crash(&ada, &service.name);
    }
    wait_for_restarts(&ada);
    crash(&ada, "payments");
    // Only the restarted service can have broadcast it.
    until("the payment", || {
        chain.call("rpc", json!(["evm_mine"]));
        !chain.received(STRANGER).is_empty()
    });
    wait_for_restarts(&ada);

    catches_up(&ada, &bea, "Incoming");
    assert!(reaches_reader(&ada, &bea, "Outgoing and encrypted"));
    bea.post(&[&format!("Hello @{}", ada.account)]);
    send(&ada, &bea.account, "A message");
    until("the mention", || is_notified(&ada, "mention"));
    until("the receipt", || {
        conversation(&ada, &bea.account, "status") == ["delivered"]
    });
    let feed = ada.daemon().feed_url().split('/').nth(2).unwrap();
    let request = format!("GET / HTTP/1.1\r\nHost: {feed}\r\nConnection: close\r\n\r\n");
    served::send(feed, request.as_bytes()).ok();
    assert!(!has_banner(&ada, "has stopped working"));
    network_stays_down(&ada);

    ada.stop();
    ada.start();
    chain.call("rpc", json!(["evm_mine"]));
    assert_eq!(payments(&ada.shell)[0]["status"], "confirmed");
    assert_eq!(chain.received(STRANGER), ["2 ETH"]);
    until("the offline post", || {
        bea.texts(&ada.account)[0] == "Without a network"
    });
}

fn network_stays_down(node: &Node) {
    crash(node, "network");
    assert_eq!(node.shell.run(&["doctor"]).code, 1);
    node.post(&["Without a network"]);
    assert!(has_banner(node, "has stopped working") && has_banner(node, "Without a network"));
    let guest = Guest::enter(&node.app);
    assert!(
        guest
            .page("/network")
            .contains("Stop OurSpace and start it again")
    );
    let all = Program::new(&guest, &[("name", "monitor")]).json("GET /api/v1/health", "", "");
    schema::holds("health", &all);
    for one in all.as_array().unwrap() {
        assert_eq!(
            one["state"],
            if one["name"] == "network" {
                "failed"
            } else {
                "running"
            }
        );
    }
}
