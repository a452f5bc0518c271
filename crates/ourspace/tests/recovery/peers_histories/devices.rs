//! The steps of a history that concern the authorization and the clocks of the user's devices.

use std::{fs, thread::sleep, time::Duration};

use super::world::{World, wait_for};
use crate::{
    chain::{list, text},
    mirrors::hosting::code,
    owner::{device, set_clock},
};

impl World {
    /// A device that was restored while the first was off is not in its list yet.
    fn first_knows_second(&self) -> bool {
        let [first, second] = self.devices.each_ref().map(|device| device.host.shell());
        let known = first.json(&["device", "list"]);
        let second = device(second);
        list(&known).iter().any(|entry| entry["device"] == second)
    }

    /// The first device has the account key.
    pub(super) fn renew_devices(&self) {
        let [first, second] = self.devices.each_ref().map(|one| one.host.shell());
        first.run(&["device", "renew"]).ok();
        if !self.first_knows_second() {
            // It was restored from the phrase, and so has the account key too.
            second.run(&["device", "renew"]).ok();
            return;
        }
        let renewed = first.json(&["device", "renew", &device(second)]);
        let answer = text(&renewed["answer"]);
        second.run(&["device", "join", "--answer", answer]).ok();
    }

    pub(super) fn run_ahead(&mut self, at: usize) {
        let days = self.days;
        for offset in [days + 60, days] {
            let host = &mut self.devices[at].host;
            host.kill();
            set_clock(&mut host.node.shell, &format!("+{offset}d"));
            self.start_device(at);
            sleep(Duration::from_secs(4));
        }
    }

    /// All public posts that the mirror has, the markers of removals among them, must outlive the revocation.
    pub(super) fn lose(&mut self) {
        let lost = device(self.devices[1].host.shell());
        if !self.first_knows_second() {
            return;
        }
        self.devices[1].host.kill();
        let mut kept = self.mirror.posts(&self.phrases.account);
        kept.retain(|_| self.knows_mirror(0));
        self.checks.acknowledged.extend(kept);
        let first = self.devices[0].host.shell();
        first.run(&["device", "revoke", &lost]).ok();
        self.start_mirror();
        self.start_device(0);
        let [first, second] = self.devices.each_ref().map(|one| one.host.shell());
        let is_revoked = || {
            let all = first.json(&["device", "list"]);
            (list(&all).iter()).any(|one| one["device"] == lost && one["state"] == "revoked")
        };
        if !wait_for(90, is_revoked) {
            let violation = format!("the revocation still waits: {}", first.json(&["status"]));
            return self.checks.outcome.violations.push(violation);
        }
        fs::remove_dir_all(second.home()).unwrap();
        first.authorize(second);
        self.start_device(1);
        let words = ["host", "add", &code(self.mirror.shell())];
        self.devices[1].host.shell().run(&words).ok();
    }
}
