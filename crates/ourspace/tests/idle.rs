//! An idle node sleeps, and still notices every change.

use std::{thread, time::Duration};

use ourspace_node::{
    Home,
    compose::{self, Draft},
};
use ourspace_testkit::process::Wakeups;

use crate::{
    messages::without_tox,
    nodes::{Node, until, within},
    observed::befriend,
    owner::reads,
    support::Shell,
};

#[test]
fn an_idle_node_sleeps_and_wakes_for_a_write_that_nobody_reports() {
    let (ada, bea) = (without_tox(Shell::new()), Node::in_process(Shell::new()));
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
