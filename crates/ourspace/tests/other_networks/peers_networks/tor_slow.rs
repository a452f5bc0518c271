//! A Tor-only home that has asked to connect an account.

use ourspace_testkit::lab::{Dns, TorNetwork};
use serde_json::json;

use super::server::{Server, reads};
use crate::{
    chain::text,
    nodes::Node,
    tor::{Web, host, online, tor_only},
};

#[test]
fn reading_and_posting_go_through_tor() {
    let network = TorNetwork::start().unwrap();
    let relay = network.host().unwrap();
    let server = relay.within(|| Server::start("nostr")).unwrap();
    let mut web = Web::start(&relay, "");
    let record = format!("host-record=blog.example,{}", relay.address());
    let _dns = Dns::start(relay, &[record]).unwrap();
    let mut shell = tor_only(&network);
    shell.env.extend([
        ("SSL_CERT_FILE", web.certificate()),
        ("OURSPACE_NOSTR_RELAYS", "wss://blog.example".to_owned()),
    ]);
    let ada = Node::of(shell);
    online(&ada);

    ada.shell
        .run(&["connect", "nostr", "--yes", "--over-tor"])
        .ok();
    server.call("post", json!({"text": "From the relay"}));
    ada.shell.run(&["follow", server.bob()]).ok();
    reads(&ada, "From the relay");
    ada.post(&["From Tor", "--also", "nostr"]);
    server.receives("From Tor");

    let requests = web.requests();
    assert!(
        requests
            .iter()
            .all(|one| text(&one["from"]).starts_with("12.")),
        "{requests:?}"
    );
    assert_eq!(host(&ada.shell).leaked().unwrap(), 0);
}
