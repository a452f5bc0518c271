//! Phone alerts, sent to a server on loopback. `platforms::linux` has a test with ntfy itself.

use std::{
    io::{Read as _, Write as _},
    net::TcpListener,
    time::{Duration, Instant},
};

use ourspace_node::hosting::ALERT_TEXT;

use super::calls::introduce;
use crate::{
    communities::{
        private,
        public::{go_offline, join, link, post, show},
    },
    invitations::links,
    mirrors::hosting::{close_laptop, mirror, user_of},
    nodes::until,
    owner::{node, reads},
    schema,
    tox::{CallSocket, follow_each_other, send},
};

struct Topic(TcpListener);

impl Topic {
    fn new() -> (Self, String) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let url = format!("http://{}/secret-topic", listener.local_addr().unwrap());
        (Self(listener), url)
    }

    fn gets_an_alert(&self, status: u16) {
        let mut accepted = None;
        let mut request = Vec::new();
        until("an alert", || {
            accepted = self.0.accept().ok();
            accepted.is_some()
        });
        let (mut stream, _) = accepted.unwrap();
        stream
            .set_read_timeout(Some(Duration::from_secs(30)))
            .unwrap();
        while !request.ends_with(format!("\r\n\r\n{ALERT_TEXT}").as_bytes()) {
            let mut byte = [0];
            stream.read_exact(&mut byte).unwrap();
            request.extend(byte);
        }
        let request = String::from_utf8(request).unwrap();
        assert!(
            request.starts_with("POST /secret-topic ") && !request.contains("0x"),
            "{request}"
        );
        write!(
            stream,
            "HTTP/1.1 {status} X\r\nLocation: /elsewhere\r\nContent-Length: 0\r\n\r\n"
        )
        .unwrap();
    }
}

#[test]
fn a_message_causes_an_alert_and_a_redirect_is_reported() {
    let (topic, url) = Topic::new();
    let ann = node();
    let bob = node();
    follow_each_other(&ann, &bob);
    until("the follow notice", || !ann.unread().is_empty());
    assert!(
        ann.shell
            .run(&["phone", "alerts", "on", "topic"])
            .refused(1)
            .contains("URL")
    );
    ann.shell
        .run_with(&["phone", "alerts", "on", "-"], &url)
        .ok();
    send(&bob, &ann.account, "hello");
    topic.gets_an_alert(307);
    until("the problem", || {
        ann.shell
            .run(&["phone", "alerts"])
            .ok()
            .contains("status 307")
    });
    let status = ann.shell.json(&["phone", "alerts"]);
    schema::holds("phone-alerts", &status);
    assert!(!status.to_string().contains("secret-topic") && topic.0.accept().is_err());
}

#[test]
fn the_mirror_alerts_while_the_laptop_is_closed() {
    let (topic, url) = Topic::new();
    let mirror = mirror();
    let bob = node();
    let mut ann = user_of(&mirror);
    ann.shell.run(&["phone", "alerts", "on", &url]).ok();
    ann.post(&["good night"]);
    close_laptop(&mut ann);
    bob.follow(&ann.account, &mirror);
    until("the post", || reads(&bob, &ann.account, "good night"));
    topic.gets_an_alert(200);
}

#[test]
fn the_mirror_alerts_a_guest_whose_app_is_closed() {
    let (topic, url) = Topic::new();
    let mirror = mirror();
    let ada = links::member_of(&mirror, "Ada");
    let mut guest = links::person("Bea");
    links::open(&guest, "accept", &links::create(&ada, &[])["url"]);
    crate::observed::reaches(&ada, &guest, "friends");
    // Nothing from the joining may be left to cause an alert, because the next one would wait a minute.
    send(&ada, &guest.account, "Welcome");
    until("the receipt", || {
        crate::tox::conversation(&ada, &guest.account, "status") == ["delivered"]
    });
    ada.shell.run(&["host", "wait"]).ok();
    guest.shell.run(&["phone", "alerts", "on", &url]).ok();
    close_laptop(&mut guest);
    // Her own node may have sent an alert before it was closed.
    while topic.0.accept().is_ok() {}
    send(&ada, &guest.account, "Are you coming?");
    topic.gets_an_alert(200);
}

#[test]
fn the_mirror_alerts_for_a_reply_in_a_private_community_and_for_no_other_post() {
    let (topic, url) = Topic::new();
    let mirror = mirror();
    let [mut ann, mut bob] = [(); 2].map(|()| user_of(&mirror));
    let id = &private::found(&ann);
    join(&bob, &link(&ann, id));
    let question = &post(&ann, id, "Who has the scores?");
    show(&[&bob], id, &["Who has the scores?"]);
    ann.shell.run(&["phone", "alerts", "on", &url]).ok();
    close_laptop(&mut ann);
    let other = &post(&bob, id, "Something else");
    bob.shell.run(&["reply", other, "Not for Ann"]).ok();
    go_offline(&mut bob, id);
    bob.start();
    assert!(topic.0.accept().is_err());
    bob.shell.run(&["reply", question, "I do"]).ok();
    topic.gets_an_alert(200);
}

#[test]
fn the_mirror_alerts_for_a_call_without_waiting_for_the_minute() {
    let (topic, url) = Topic::new();
    let mirror = mirror();
    let [mut ann, bob] = [(); 2].map(|()| user_of(&mirror));
    introduce(&ann, &bob);
    ann.shell.run(&["phone", "alerts", "on", &url]).ok();
    close_laptop(&mut ann);
    send(&bob, &ann.account, "Are you there?");
    topic.gets_an_alert(200);
    let start = Instant::now();
    let mut socket = CallSocket::open(&bob);
    socket.describe("call", &ann.account, "offer");
    topic.gets_an_alert(200);
    assert!(start.elapsed() < Duration::from_secs(45));
}
