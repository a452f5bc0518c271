//! A mirror's alerts by Web Push, to a local push service.

use std::{
    io::{BufRead as _, BufReader},
    process::{Command, Stdio},
    sync::mpsc::{self, Receiver, RecvTimeoutError},
    thread,
    time::Duration,
};

use ourspace_node::hosting::ALERT_TEXT;

use super::{
    club::Server,
    hosting::{close_laptop, mirror, user_of},
};
use crate::{
    chain::{list, text},
    messages::chats::{create, refuses},
    nodes::{Node, until},
    owner::{node, set_clock},
    schema,
    served::Guest,
    support::peers,
    tox::{follow_each_other, last, send},
};

pub(crate) struct Service {
    lines: Receiver<String>,
    _server: Server,
}

impl Service {
    /// Starts one that responds with a status, and subscribes a user.
    fn of(user: &Node, status: &str) -> Self {
        Self::start(Command::new(peers().join("node22/bin/node")), user, status)
    }

    /// The same with a command that starts Node.js.
    pub(crate) fn start(mut node: Command, user: &Node, status: &str) -> Self {
        let key = user.shell.json(&["phone", "alerts"])["push_key"].clone();
        let mut server = Server(
            node.args(["tests/peers/push-service.mjs", text(&key), status])
                .stdout(Stdio::piped())
                .spawn()
                .unwrap(),
        );
        let output = BufReader::new(server.0.stdout.take().unwrap());
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            output
                .lines()
                .map_while(Result::ok)
                .try_for_each(|line| sender.send(line))
        });
        let state = user
            .shell
            .run_with(
                &["phone", "alerts", "push", "-", "--json"],
                &lines.recv().unwrap(),
            )
            .json();
        schema::holds("phone-alerts", &state);
        assert!(!state.to_string().contains("secret"));
        Self {
            lines,
            _server: server,
        }
    }

    /// Returns the content of the next message. All have one size.
    fn gets_an_alert(&self) -> String {
        let content = self.lines.recv_timeout(Duration::from_secs(50)).unwrap();
        assert_eq!(content.len(), ALERT_TEXT.len(), "{content}");
        content
    }

    pub(crate) fn stays_silent(&self) {
        assert_eq!(
            self.lines.recv_timeout(Duration::from_secs(5)),
            Err(RecvTimeoutError::Timeout)
        );
    }
}

/// The tag under which a user's browser finds a conversation.
fn tag(user: &Node, id: &str) -> String {
    let names = Guest::enter(&user.app).page("/alerts/names");
    let names: serde_json::Value = serde_json::from_str(&names).unwrap();
    let mut tags = names["tags"].as_object().unwrap().iter();
    let found = tags.find(|(_, one)| text(&one["url"]).ends_with(id));
    found.unwrap().0.clone()
}

/// Subscribes a user once the mirror has seen all that came before, and turns their computer off.
fn leave(user: &mut Node, other: &Node, status: &str) -> Service {
    for node in [other, user] {
        node.shell.run(&["host", "wait"]).ok();
    }
    let service = Service::of(user, status);
    user.shell.run(&["host", "wait"]).ok();
    user.stop();
    service
}

#[test]
fn a_group_message_alerts_once_and_nothing_muted_does() {
    let mut mirror = mirror();
    let [mut ada, bea] = [(); 2].map(|()| user_of(&mirror));
    follow_each_other(&ada, &bea);
    let group = create(&[&ada, &bea]);
    let [quiet, loud] =
        ["Quiet", "Loud"].map(|text| format!("ourspace:{}/{}", ada.account, ada.post(&[text])));
    ada.shell
        .run(&["message", "settings", &bea.account, "--mute"])
        .ok();
    ada.shell.run(&["mute", "--word", "election"]).ok();
    ada.shell.run(&["mute", "--thread", &quiet]).ok();
    let [bea_tag, group_tag] = [&bea.account, &group].map(|id| tag(&ada, id));
    let service = leave(&mut ada, &bea, "201");
    send(&bea, &ada.account, "Muted");
    bea.shell.run(&["reply", &quiet, "Yes"]).ok();
    bea.shell.run(&["reply", &loud, "The Election!"]).ok();
    bea.shell.run(&["host", "wait"]).ok();
    service.stays_silent();
    send(&bea, &group, "Hello all");
    assert_eq!(service.gets_an_alert(), format!("m{bea_tag}{group_tag}"));
    mirror.stop();
    // Past the minute between two alerts.
    set_clock(&mut mirror.shell, "+70");
    mirror.start();
    mirror.dial(&bea);
    service.stays_silent();
    bea.shell.run(&["reply", &loud, "Hello"]).ok();
    assert_eq!(service.gets_an_alert(), format!("n{bea_tag}............"));
}

#[test]
fn a_computer_that_is_on_names_the_sender_too() {
    let mirror = mirror();
    let [ada, bea] = [(); 2].map(|()| user_of(&mirror));
    follow_each_other(&ada, &bea);
    until("the follow", || {
        !list(&ada.shell.json(&["notifications"])).is_empty()
    });
    let service = Service::of(&ada, "201");
    send(&bea, &ada.account, "Hello");
    assert_eq!(
        service.gets_an_alert(),
        format!("m{}............", tag(&ada, &bea.account))
    );
}

#[test]
fn a_message_alerts_but_no_receipt_and_the_user_learns_of_a_failure() {
    let mirror = mirror();
    let [mut ada, mut bea, cy] = [(); 3].map(|()| user_of(&mirror));
    follow_each_other(&bea, &cy);
    follow_each_other(&ada, &bea);
    let group = create(&[&ada, &bea]);
    ada.shell
        .run(&["message", "settings", &group, "--mute"])
        .ok();
    close_laptop(&mut bea);
    send(&ada, &bea.account, "Good night");
    let service = leave(&mut ada, &cy, "410");
    bea.start();
    until("the message", || {
        last(&bea, &ada.account)["text"] == "Good night"
    });
    send(&bea, &group, "Muted");
    send(&bea, &cy.account, "For someone else");
    bea.shell.run(&["host", "wait"]).ok();
    service.stays_silent();
    send(&bea, &ada.account, "Are you there?");
    service.gets_an_alert();
    ada.start();
    until("the failure", || {
        ada.shell
            .run(&["phone", "alerts"])
            .ok()
            .contains("subscription has ended")
    });
    until("its removal", || {
        ada.shell.json(&["phone", "alerts"])["enabled"] == false
    });
}

#[test]
fn four_browsers_get_a_test_alert() {
    let ada = node();
    refuses(
        &ada.shell,
        &[
            "phone",
            "alerts",
            "push",
            r#"{"endpoint":"https://localhost/a","keys":{"p256dh":"AAAA","auth":"AAAA"}}"#,
        ],
        "p256dh",
    );
    let [replaced, services @ ..] = [(); 5].map(|()| Service::of(&ada, "201"));
    ada.shell.run(&["phone", "alerts", "test"]).ok();
    assert!(services.iter().all(|one| one.gets_an_alert() == ALERT_TEXT));
    assert!(replaced.lines.try_recv().is_err());
}

#[test]
fn a_refusal_names_the_cause_that_the_service_gives() {
    let ada = node();
    let _service = Service::of(&ada, "403");
    let done = ada.shell.run(&["phone", "alerts", "test"]);
    assert!(
        done.refused(1)
            .contains("status 403: {\"reason\":\"Refused\"}"),
        "{done:?}"
    );
}

/// Whether a mirror calls a service again, within longer than it waits after other failures.
fn is_called_again(status: &str) -> bool {
    let mirror = mirror();
    let [mut ada, bea] = [(); 2].map(|()| user_of(&mirror));
    follow_each_other(&ada, &bea);
    let service = leave(&mut ada, &bea, status);
    send(&bea, &ada.account, "One");
    service.gets_an_alert();
    send(&bea, &ada.account, "Two");
    service.lines.recv_timeout(Duration::from_secs(75)).is_ok()
}

mod slow {
    use super::*;

    #[test]
    fn a_mirror_repeats_an_alert_unless_it_is_told_to_wait_or_stop() {
        thread::scope(|scope| {
            let runs =
                ["500", "429", "410"].map(|status| scope.spawn(move || is_called_again(status)));
            assert_eq!(runs.map(|run| run.join().unwrap()), [true, false, false]);
        });
    }
}
