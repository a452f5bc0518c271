//! An idle node sleeps, and still notices every change.

use std::{
    fs,
    process::Command,
    thread,
    time::{Duration, Instant},
};

use ourspace_node::{
    Home,
    publishing::compose::{self, Draft},
};
use ourspace_testkit::process::Wakeups;

use crate::{
    messages::direct::{catches_up, second_device, without_tox},
    nodes::{Node, until, within},
    observed::befriend,
    owner::{device, reads},
    support::Shell,
};

#[test]
fn an_idle_node_sleeps_and_wakes_for_a_write_that_nobody_reports() {
    let ada = without_tox(Shell::new());
    let bea = Node::in_process(Shell::new());
    befriend(&ada, &bea);
    let mut wakeups = Wakeups::of(ada.pid().parse().unwrap());
    within(
        Duration::from_secs(200),
        "four seconds with at most eight wake-ups",
        || {
            let before = wakeups.total();
            thread::sleep(Duration::from_secs(4));
            wakeups.total() - before <= 8
        },
    );
    let draft = Draft {
        text: "From a killed command".to_owned(),
        ..Draft::default()
    };
    let now = bea.daemon().node().now();
    compose::post(&Home::open(&ada.shell.home()).unwrap(), now, draft, None).unwrap();
    until("the post", || {
        reads(&bea, &ada.account, "From a killed command")
    });
}

#[test]
fn commands_report_a_suspended_node_at_once() {
    let ada = without_tox(Shell::new());
    let sent = Command::new("kill").args(["-STOP", &ada.pid()]).status();
    assert!(sent.unwrap().success());
    let start = Instant::now();
    let report = ada.shell.run(&["doctor"]).out;
    ada.post(&["Hello"]);
    for command in ["peers", "stop"] {
        let error = ada.shell.run(&[command]).err;
        assert!(
            error.contains("resume it with `fg`"),
            "{command:?}: {error}"
        );
    }
    let other = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";
    assert!(ada.shell.run(&["follow", other]).err.contains("`fg`"));
    let error = ada.shell.run(&["unfollow", other]).err;
    assert!(error.contains("you do not follow"), "{error}");
    assert!(ada.shell.run(&["timeline"]).ok().contains("Hello"));
    assert!(start.elapsed() < Duration::from_secs(30));
    assert!(
        report.contains("not responding") && report.contains("is readable"),
        "{report}"
    );
}

mod slow {
    use super::*;

    #[test]
    fn a_revoked_device_retries_its_messages_with_backoff() {
        let ada = without_tox(Shell::new());
        let bea = Node::in_process(Shell::new());
        befriend(&ada, &bea);
        let mut revoked = second_device(&ada);
        revoked.dial(&bea);
        catches_up(&revoked, &bea, "Hello");
        ada.shell
            .run(&["device", "revoke", &device(&revoked.shell)])
            .ok();
        catches_up(&revoked, &ada, "Revoked");
        revoked.kill();
        assert!(
            revoked
                .shell
                .run(&["whoami"])
                .ok()
                .contains("no: this device was revoked")
        );
        drop(ada);
        revoked
            .shell
            .run(&["message", "send", &bea.account, "Hi"])
            .ok();
        revoked.shell.env.push(("OURSPACE_LOG", "debug".to_owned()));
        drop(bea);
        revoked.start();
        let attempts = || {
            let log = fs::read_to_string(revoked.shell.folder().join("node.log"));
            log.unwrap().matches("could not sync messages").count()
        };
        until("the first attempt", || attempts() > 0);
        within(Duration::from_secs(90), "four seconds without one", || {
            let before = attempts();
            thread::sleep(Duration::from_secs(4));
            attempts() == before
        });
    }
}
