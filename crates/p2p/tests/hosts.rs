//! Requests to always-on mirrors.

use ourspace_p2p::Config;
use tokio::net::TcpListener;

use crate::support::{config, start};

#[tokio::test]
async fn a_failed_dial_of_an_old_address_does_not_fail_a_request() {
    let on_tcp = |number| Config {
        listen: vec!["/ip4/127.0.0.1/tcp/0".to_owned()],
        ..config(number, 8)
    };
    let mirror = start(on_tcp(0)).await;
    let user = start(on_tcp(1)).await;
    let mut requests = mirror.node.serve_hosting().await;
    tokio::spawn(async move {
        let (_, request, respond) = requests.recv().await.unwrap();
        respond.send(request).unwrap();
    });
    let old = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = old.local_addr().unwrap().port();
    let old_address = format!("/ip4/127.0.0.1/tcp/{port}/p2p/{}", mirror.peer);
    user.node.dial(old_address).await.unwrap();
    let (stalled, _) = old.accept().await.unwrap();
    let current = vec![mirror.address.clone()];
    let request = user
        .node
        .request_hosting(&mirror.peer, current, Vec::new(), b"hello".to_vec());
    let hang_up = async {
        // Commands run in order, so the request is waiting by then.
        user.node.status().await.unwrap();
        drop((stalled, old));
    };
    let (response, ()) = tokio::join!(biased; request, hang_up);
    assert_eq!(response.unwrap(), b"hello");
}
