//! What happens in a history.

use std::{fs, thread::sleep, time::Duration};

use ourspace_testkit::random::Random;

use super::world::{World, copy_folder, wait_for};
use crate::{
    chain::{list, text},
    mirrors::{backups::restore, hosting::code},
    owner::device,
};

/// Older copies of a device come back in these histories, so only `Lose` revokes one.
const KEEP: &str = "--keep-old-device";

/// The first number is that of a device, and the second, or that of `Sleep`, `Wake` and `Join`, of a friend.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Step {
    On(usize),
    /// The device starts while every other node takes up to 15 seconds to answer, or until its scheduled posts are sent.
    OnWithLatency(usize),
    Off(usize),
    Sleep(usize),
    Wake(usize),
    /// Seconds in which nothing is done.
    Idle(u64),
    /// Every clock advances by this many days. After a year, the user renews both devices.
    DaysPass(u64),
    /// The device runs for a moment with its clock 60 days ahead.
    WrongClock(usize),
    /// The second device is lost. The first revokes it, even if it has been off, and links another.
    Lose,
    Remove(usize, usize),
    /// A friends-only post, by a command, whether or not the node is running.
    Post(usize),
    /// The device is turned off with a friends-only post that is due at its next start.
    Schedule(usize),
    /// The user exchanges messages, saves a draft, and looks whether that is safe.
    Work(usize, usize),
    /// The same for a script that counts what comes back: the user waits for the answer, and for "safe".
    WorkUntilSafe(usize, usize),
    /// The device and the mirror are turned on and paired, and the user looks whether everything is safe.
    Sync(usize),
    /// The user stops waiting for newer posts, and confirms the friends that they have not removed.
    Resume(usize),
    /// The user confirms the list as it is.
    ConfirmAll(usize),
    /// The device is turned off, and its data directory is copied and backed up.
    Save(usize),
    PutBackCopy(usize),
    PutBackImage(usize),
    RestoreFile(usize),
    RestoreFromMirror(usize),
    /// The device writes to the user's group, and makes a link for it.
    Invite(usize),
    /// A friend opens the newest link.
    Join(usize),
    /// The device revokes all links that it knows.
    Revoke(usize),
    /// The user founds a private community. In the next two steps, device 2 is the friend who moderates it too.
    Found,
    Ban(usize, usize),
    /// A post in that community.
    Write(usize),
    MirrorOff,
    MirrorOn,
    MirrorSave,
    /// The mirror returns with its last saved data.
    MirrorStale,
    /// It returns with its identity, but without users.
    MirrorWiped,
    /// Another mirror takes its address.
    MirrorReplaced,
}

/// A history in which a friend is removed and work is done early. At its end, both devices post, and the one that
/// has worked is lost.
pub(super) fn random(random: &mut Random, count: usize) -> Vec<Step> {
    let mut steps = vec![Step::Save(random.below(2))];
    let worker = random.below(2);
    let work_at = 1 + random.below(3);
    while steps.len() < count {
        let device = random.below(2);
        let friend = random.below(3);
        let removable = 1 + random.below(2);
        let step = match random.below(36) {
            _ if steps.len() == 4 => Step::Remove(device, removable),
            _ if steps.len() == work_at => Step::Work(worker, friend),
            0..3 => Step::On(device),
            3..5 => Step::Off(device),
            5..8 => Step::Sleep(friend),
            8 => Step::Wake(friend),
            9 => Step::DaysPass(3),
            10 => Step::Remove(device, removable),
            11..15 => Step::Post(device),
            15..17 => Step::Schedule(device),
            17..20 => Step::Work(device, friend),
            20 => Step::Resume(device),
            21 if random.once_in(2) => Step::ConfirmAll(device),
            21 | 22 => Step::Save(device),
            23 | 24 => Step::PutBackCopy(device),
            25 => Step::PutBackImage(device),
            26 => Step::RestoreFile(device),
            27..30 => Step::RestoreFromMirror(device),
            30 => Step::MirrorOff,
            31 => Step::MirrorOn,
            32 => Step::MirrorSave,
            33 => Step::MirrorStale,
            34 => Step::MirrorWiped,
            _ => Step::MirrorReplaced,
        };
        steps.push(step);
    }
    let mut at = 0;
    for step in [
        Step::Invite,
        Step::Join,
        Step::Revoke,
        Step::Join,
        Step::Invite,
        Step::Join,
    ] {
        at += 1 + random.below(3);
        steps.insert(at, step(random.below(2)));
    }
    let mut at = 0;
    for is_ban in [false, true, false, true, false, false] {
        at += 1 + random.below(4);
        let step = match is_ban {
            true => Step::Ban(random.below(3), 1 + random.below(2)),
            false => Step::Write(random.below(3)),
        };
        steps.insert(at.min(steps.len()), step);
    }
    steps.insert(0, Step::Found);
    steps.extend([Step::Post(0), Step::Post(1), Step::Sync(worker)]);
    steps.extend([Step::RestoreFromMirror(worker), Step::Post(worker)]);
    match random.below(4) {
        0 => steps.extend([Step::DaysPass(30), Step::Post(0)]),
        1 => steps.extend([Step::DaysPass(400), Step::Post(0)]),
        2 => steps.extend([Step::WrongClock(random.below(2)), Step::Post(0)]),
        _ => steps.extend([Step::Off(0), Step::Remove(1, 2), Step::Lose, Step::Post(0)]),
    }
    steps
}

impl World {
    /// A step that is not possible at this point does nothing.
    pub(super) fn take(&mut self, step: Step) {
        match step {
            Step::On(at) => self.start_device(at),
            Step::OnWithLatency(at) => self.start_with_latency(at),
            Step::Off(at) => self.devices[at].host.kill(),
            Step::Sleep(at) => self.friends[at].kill(),
            Step::Wake(at) => self.start_friend(at),
            Step::Idle(seconds) => sleep(Duration::from_secs(seconds)),
            Step::DaysPass(days) => self.advance_clocks(days),
            Step::WrongClock(at) => self.run_ahead(at),
            Step::Lose => self.lose(),
            Step::Remove(at, friend) => self.remove(at, friend),
            Step::Post(at) => self.post(at),
            Step::Schedule(at) => self.schedule(at),
            Step::Work(at, friend) => self.work(at, friend, None),
            Step::WorkUntilSafe(at, friend) => self.work(at, friend, Some(60)),
            Step::Sync(at) => self.sync(at),
            Step::Resume(at) => self.resume(at),
            Step::ConfirmAll(at) => self.confirm_all(at),
            Step::Save(at) => self.save(at),
            Step::PutBackCopy(at) => self.put_back(at, false),
            Step::PutBackImage(at) => self.put_back(at, true),
            Step::RestoreFile(at) => self.restore_file(at),
            Step::RestoreFromMirror(at) => self.restore_from_mirror(at),
            Step::Invite(at) => self.invite(at),
            Step::Join(at) => self.join(at),
            Step::Revoke(at) => self.revoke(at),
            Step::Found => self.found(),
            Step::Ban(at, friend) => {
                self.ban(at, friend);
                self.remove_member(at, friend);
            }
            Step::Write(at) => {
                self.write(at);
                self.say_in_each(at);
            }
            Step::MirrorOff => self.mirror.kill(),
            Step::MirrorOn => self.start_mirror(),
            Step::MirrorSave => self.save_mirror("saved"),
            Step::MirrorStale => self.put_back_mirror(Some("saved")),
            Step::MirrorWiped => self.put_back_mirror(Some("empty")),
            Step::MirrorReplaced => self.put_back_mirror(None),
        }
        self.check_nothing_waits_when_safe();
    }

    /// An item that waits both before and after the answer has waited during it.
    fn check_nothing_waits_when_safe(&mut self) {
        for device in &self.devices {
            let shell = device.host.shell();
            let waiting = || {
                shell.json(&["held"])["items"]
                    .take()
                    .as_array()
                    .unwrap()
                    .clone()
            };
            let before = waiting();
            if !before.is_empty()
                && shell.json(&["host"])["safe_to_close"] == true
                && let Some(item) = waiting().iter().find(|one| before.contains(one))
            {
                self.checks
                    .outcome
                    .violations
                    .push(format!("safe to turn off while this waits: {item}"));
            }
        }
    }

    fn remove(&mut self, at: usize, friend: usize) {
        let marker = self.new_text("removal");
        let host = &self.devices[at].host;
        let words = ["friend", "remove", &self.friends[friend].node.account];
        if self.checks.is_removed(friend) || host.shell().run(&words).code != 0 {
            return;
        }
        // A node that has this public post has the removal before it.
        host.shell().run(&["post", &marker]);
        self.checks
            .removed(friend, device(host.shell()), marker.clone());
        self.wait_for_removal(at);
        if host.is_on && self.mirror.is_on {
            wait_for(3, || self.mirror.has(&self.phrases.account, &marker));
        }
    }

    fn post(&mut self, at: usize) {
        let post = self.new_text("secret");
        let barred = self.barred(at, self.devices[at].host.is_on);
        let words = ["post", "--audience", "friends", &post];
        if self.devices[at].host.shell().run(&words).code == 0 {
            self.checks.may_be_encrypted(post, &barred);
        }
    }

    fn schedule(&mut self, at: usize) {
        self.devices[at].host.kill();
        let post = self.new_text("secret");
        let due = (self.now() + Duration::from_secs(2)).to_string();
        let words = ["post", "--audience", "friends", "--at", &due, &post];
        self.devices[at].host.shell().run(&words);
        sleep(Duration::from_secs(2));
    }

    fn work(&mut self, at: usize, friend: usize, timeout: Option<u64>) {
        self.start_device(at);
        let [received, sent, draft] = ["received", "sent", "draft"].map(|one| self.new_text(one));
        let shell = self.devices[at].host.shell();
        let other = &self.friends[friend];
        shell.run(&["message", "send", &other.node.account, &sent]);
        if other.is_on {
            let words = ["message", "send", &self.phrases.account, &received];
            other.shell().run(&words);
            wait_for(timeout.unwrap_or(3), || {
                self.contents(at).contains(&received)
            });
        }
        // The same file name would replace the earlier draft.
        let file = format!("{draft}.md");
        fs::write(shell.folder().join(&file), format!("# {draft}\n\nText")).unwrap();
        shell.run(&["article", &file, "--draft"]).ok();
        self.look(at, timeout.unwrap_or(if self.mirror.is_on { 8 } else { 1 }));
    }

    fn sync(&mut self, at: usize) {
        self.start_mirror();
        self.start_device(at);
        if !self.knows_mirror(at) {
            let words = ["host", "add", &code(self.mirror.shell())];
            self.devices[at].host.shell().run(&words);
        }
        self.look(at, 20);
    }

    /// Waits some seconds for a device to say "safe", and notes what it has then.
    fn look(&mut self, at: usize, seconds: u64) {
        let shell = self.devices[at].host.shell();
        let contents = self.contents(at);
        let is_safe = || shell.json(&["host"])["safe_to_close"] == true;
        if wait_for(seconds, is_safe) {
            self.checks.called_safe(device(shell), contents);
        }
    }

    pub(super) fn resume(&self, at: usize) {
        let shell = self.devices[at].host.shell();
        shell.run(&["held", "resume"]);
        for friend in self.unconfirmed(at) {
            if !self.checks.is_removed(friend) {
                shell.run(&["friend", "confirm", &self.friends[friend].node.account]);
            }
        }
    }

    fn unconfirmed(&self, at: usize) -> Vec<usize> {
        let all = self.devices[at].host.shell().json(&["friend", "list"]);
        let unconfirmed = list(&all).iter().filter(|one| one["unconfirmed"] == true);
        let accounts = Vec::from_iter(unconfirmed.map(|one| text(&one["account"])));
        let is_listed = |at: &usize| accounts.contains(&self.friends[*at].node.account.as_str());
        (0..self.friends.len()).filter(is_listed).collect()
    }

    fn confirm_all(&mut self, at: usize) {
        for friend in self.unconfirmed(at) {
            let words = ["friend", "confirm", &self.friends[friend].node.account];
            if self.devices[at].host.shell().run(&words).code == 0 {
                self.checks.confirmed(friend);
            }
        }
    }

    fn save(&mut self, at: usize) {
        let one = &mut self.devices[at];
        one.host.kill();
        let shell = one.host.shell();
        drop(fs::remove_file(shell.folder().join("saved.backup")));
        // The second device saves the kind of file that a phone does.
        match at {
            0 => shell.run(&["backup", "saved.backup"]).ok(),
            _ => shell.run(&["backup", "saved.backup", "--for-phrase"]).ok(),
        };
        copy_folder(&shell.home(), &shell.folder().join("saved"));
    }

    fn put_back(&mut self, at: usize, as_image: bool) {
        let one = &mut self.devices[at];
        let home = one.host.shell().home();
        let saved = home.with_file_name("saved");
        if !saved.exists() {
            return;
        }
        one.host.kill();
        let key = |home: &std::path::Path| fs::read(home.join("keys/device.json")).unwrap();
        if as_image && key(&home) == key(&saved) {
            one.host.put_back_image(&saved);
            one.removals_before_image = self.checks.removals();
        } else {
            copy_folder(&saved, &home);
        }
        self.start_device(at);
    }

    fn restore_file(&mut self, at: usize) {
        let host = &mut self.devices[at].host;
        if host.shell().folder().join("saved.backup").exists() {
            host.kill();
            fs::remove_dir_all(host.shell().home()).unwrap();
            let shell = host.shell();
            match at {
                0 => shell.run(&["restore", KEEP, "saved.backup"]).ok(),
                _ => restore(shell, &self.phrases.recovery, &[KEEP, "saved.backup"]).ok(),
            };
            self.start_device(at);
        }
    }

    fn restore_from_mirror(&mut self, at: usize) {
        self.devices[at].host.kill();
        self.start_mirror();
        let shell = self.devices[at].host.shell();
        let lost = device(shell);
        let code = code(self.mirror.shell());
        let options = [
            KEEP, "--mirror", &code, "--device", &lost, "--home", "restored",
        ];
        let done = restore(shell, &self.phrases.recovery, &options);
        if done.code != 0 {
            return self.checks.not_restored(&lost, &done.err);
        }
        fs::remove_dir_all(shell.home()).unwrap();
        fs::rename(shell.folder().join("restored"), shell.home()).unwrap();
        // No friend may help it.
        let sleepers =
            Vec::from_iter((0..self.friends.len()).filter(|one| self.friends[*one].is_on));
        for friend in &mut self.friends {
            friend.kill();
        }
        self.start_device(at);
        wait_for(60, || {
            self.checks.lost(&lost, &self.contents(at)).is_empty()
        });
        let contents = self.contents(at);
        self.checks.restored(&lost, &contents);
        for friend in sleepers {
            self.start_friend(friend);
        }
    }

    pub(super) fn save_mirror(&mut self, name: &str) {
        self.mirror.kill();
        let home = self.mirror.shell().home();
        copy_folder(&home, &home.with_file_name(name));
        self.start_mirror();
    }

    /// Starts the mirror with a saved data directory, or a new one. Devices that it does not know pair again.
    fn put_back_mirror(&mut self, name: Option<&str>) {
        self.mirror.kill();
        self.checks.backups_destroyed();
        self.club.revoked.clear();
        let home = self.mirror.shell().home();
        if let Some(name) = name {
            copy_folder(&home.with_file_name(name), &home);
        } else {
            fs::remove_dir_all(home).unwrap();
            self.mirror.shell().run(&["init", "--mirror-only"]).ok();
            self.save_mirror("empty");
            self.save_mirror("saved");
        }
        self.start_mirror();
        if name != Some("saved") {
            let code = code(self.mirror.shell());
            for one in self.devices.iter().filter(|one| one.host.is_on) {
                one.host.shell().run(&["host", "add", &code]);
            }
        }
    }
}
