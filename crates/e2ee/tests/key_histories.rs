//! Random histories of a private community's keys, with and without history for newcomers.
//!
//! Devices act on what two holders have told them, so joins and removals are simultaneous. One holder withholds entries,
//! slots go bad, devices are restored and revoked, and clocks are wrong. An adversary gets every entry ever signed.

use std::collections::BTreeSet;

use ourspace_e2ee::chat::MessageId;
use ourspace_e2ee::community::{Body, Community, Entry, Keyring, Plan, Secret};
use ourspace_testkit::communities::PEOPLE;

use crate::devices::{Device, Stage, link_secret, texts};

const STEPS: usize = 90;
/// How many prekeys a device keeps.
const PREKEYS: u64 = 3;

#[derive(Clone, Copy, PartialEq)]
enum History {
    Off,
    On,
    /// On, and some messages disappear.
    WithTimers,
}

struct Message {
    text: String,
    author: usize,
    /// The removals that its author knew of, and the devices that it took for recipients.
    removals: Vec<MessageId>,
    recipients: BTreeSet<usize>,
    is_timed: bool,
}

#[derive(Default)]
struct Seat {
    device: Device,
    /// All secrets that it has had, as a modified program would keep them.
    ever: Vec<Secret>,
    /// For each of those, how many messages had been written before.
    since: Vec<usize>,
    /// Whether it has lost or erased a secret.
    has_forgotten: bool,
    was_restored: bool,
}

/// What the histories have exercised.
#[derive(Debug, Default)]
struct Tally {
    kept_from_removed: usize,
    kept_from_newcomers: usize,
    kept_from_thieves: usize,
    delivered: usize,
    forks: usize,
    bad_slots: usize,
}

struct World {
    stage: Stage,
    /// Each person has two in a row.
    seats: Vec<Seat>,
    /// The second withholds.
    holders: [Device; 2],
    messages: Vec<Message>,
    has_bad_slot: bool,
    has_timers: bool,
}

impl World {
    /// Person 0 founds it, and makes a link and person 1 a moderator.
    fn new(seed: u64, has_history: bool) -> Self {
        let mut stage = Stage::new(seed, has_history);
        let mut founder = Device::founder(&mut stage);
        founder.make_link(&mut stage, 0);
        let account = stage.cast.accounts[1];
        founder.write(&mut stage, Body::Appoint { account });
        let seat = |at| Seat {
            device: Device::new(at / 2, at % 2),
            ..Seat::default()
        };
        let mut seats = Vec::from_iter((0..2 * PEOPLE).map(seat));
        let holder = Device {
            log: founder.log.clone(),
            ..Device::default()
        };
        seats[0] = Seat {
            ever: founder.secrets.clone(),
            since: vec![0],
            device: founder,
            ..Seat::default()
        };
        Self {
            stage,
            seats,
            holders: [holder.clone(), holder],
            messages: Vec::new(),
            has_bad_slot: false,
            has_timers: false,
        }
    }

    fn sync(&mut self, at: usize, holder: usize) {
        let device = &mut self.seats[at].device;
        self.holders[holder].receive(&self.stage, &device.counting(&self.stage));
        let mut served = self.holders[holder].counting(&self.stage);
        let random = &mut self.stage.random;
        // It hides most of what would shut its accomplices out.
        served.retain(|one| {
            holder == 0 || !random.once_in(if one.content.body.is_removal() { 2 } else { 8 })
        });
        device.receive(&self.stage, &served);
    }

    fn is_member(&self, at: usize) -> bool {
        let device = &self.seats[at].device;
        device.is_recipient(&self.stage, &device.log)
    }

    fn publish(&mut self, at: usize) {
        let seat = &mut self.seats[at];
        seat.device.publish(&mut self.stage);
        seat.ever.extend(seat.device.secrets.last().cloned());
        seat.since.push(self.messages.len());
    }

    fn join(&mut self, at: usize) {
        self.sync(at, 0);
        let device = &mut self.seats[at].device;
        let state = device.state(&self.stage);
        // After a ban, only a new link lets people in by themselves.
        let is_open = |link: &usize| {
            state
                .links
                .get(&self.stage.cast.pass(0, *link).link)
                .is_some_and(|one| !one.approve)
        };
        device.link = (0..3).find(is_open).unwrap_or(0);
        self.publish(at);
        let device = &mut self.seats[at].device;
        device.learn(&self.stage, &[link_secret(device.link)]);
        if self.is_member(at) {
            self.seats[at].device.key(&mut self.stage);
        }
    }

    /// The devices that an entry shuts out, if it is in force among the entries in `log`.
    fn targets(&self, removal: &Entry, log: &[Entry]) -> Vec<usize> {
        let cast = &self.stage.cast;
        let mut log = log.to_vec();
        log.retain(|one| one.id == removal.id || one.content.body != Body::Leave {});
        let state = Community::of(cast.id, &log).unwrap();
        let is_target = |at: &usize| match &removal.content.body {
            Body::Ban { account, .. } => {
                *account == cast.accounts[at / 2] && state.authorizes(removal)
            }
            Body::Leave {} => removal.author == cast.accounts[at / 2] && state.has_left(removal),
            Body::RevokeDevices { devices, .. } => {
                devices.contains(&cast.device(at / 2, at % 2)) && state.proves_membership(removal)
            }
            _ => false,
        };
        (0..self.seats.len()).filter(is_target).collect()
    }

    fn post(&mut self, at: usize) {
        let text = format!("Message {}", self.messages.len());
        self.seats[at].device.post(&mut self.stage, &text);
        let log = &self.seats[at].device.log;
        let recipients = (0..self.seats.len())
            .filter(|other| self.seats[*other].device.is_recipient(&self.stage, log))
            .collect();
        let in_force =
            |one: &&Entry| one.content.body.is_removal() && !self.targets(one, log).is_empty();
        let removals = log.iter().filter(in_force).map(|one| one.id).collect();
        self.messages.push(Message {
            text,
            author: at,
            removals,
            recipients,
            is_timed: std::mem::take(&mut self.stage.is_timed),
        });
    }

    fn moderate(&mut self, at: usize) {
        let stage = &mut self.stage;
        let device = &mut self.seats[at].device;
        let links = device.graph(stage).links.len();
        match stage.random.below(4) {
            0 | 1 => {
                let person = 2 + stage.random.below(PEOPLE - 2);
                device.ban(stage, person);
            }
            2 if links < 3 && device.person == 0 && device.number == 0 => {
                device.make_link(stage, links)
            }
            2 => device.admit_members(stage),
            _ => {
                device.admit_members(stage);
                let link = stage.cast.pass(0, stage.random.below(links.max(1))).link;
                device.write(stage, Body::Revoke { link });
            }
        }
    }

    /// A second device revokes the first, and keeps what it has seen of that.
    fn revoke(&mut self, at: usize) {
        let devices = vec![self.stage.cast.device(at / 2, 0)];
        let device = &mut self.seats[at].device;
        let keep = device
            .log
            .iter()
            .filter(|one| devices.contains(&one.device))
            .map(|one| one.id)
            .collect();
        device.epoch = 1;
        device.write(&mut self.stage, Body::RevokeDevices { devices, keep });
        self.publish(at);
    }

    /// A backup has the keys only with history, and never a prekey.
    fn restore(&mut self, at: usize) {
        let seat = &mut self.seats[at];
        seat.device.secrets.clear();
        seat.device.serial += 1;
        seat.has_forgotten = true;
        seat.was_restored = true;
        if self.stage.cast.no_history {
            seat.device.keyring = Keyring::default();
        }
        self.publish(at);
    }

    fn rotate_prekey(&mut self, at: usize) {
        self.publish(at);
        let seat = &mut self.seats[at];
        let oldest = (seat.device.serial + 1).saturating_sub(PREKEYS);
        seat.has_forgotten |= seat
            .device
            .secrets
            .extract_if(.., |one| one.serial < Some(oldest))
            .count()
            > 0;
        seat.device.keyring.erase_before(oldest);
    }

    fn step(&mut self, tally: &mut Tally) {
        let random = &mut self.stage.random;
        // The first devices act more often.
        let at = random.below(2 * PEOPLE) & !usize::from(random.once_in(2));
        let holder = usize::from(random.once_in(3));
        let choice = random.below(30);
        if self.seats[at].ever.is_empty() {
            self.seats[at].device.skew = 86_400_000 * random.below(60) as u64;
            self.join(at);
        } else if !self.stage.random.once_in(3) {
            self.sync(at, holder);
        }
        if self.is_member(at) {
            tally.forks += usize::from(self.seats[at].device.graph(&self.stage).heads.len() > 1);
            match choice {
                0..2 if at % 2 == 1 && self.seats[at].device.epoch == 0 => self.revoke(at),
                0..8 if at < 4 => self.moderate(at),
                2 if at >= 4 => drop(self.seats[at].device.write(&mut self.stage, Body::Leave {})),
                8 => self.restore(at),
                9 if self.stage.random.once_in(2) => {
                    self.has_bad_slot = true;
                    self.stage.spoils_slot = true;
                    tally.bad_slots += 1;
                }
                10..18 if self.stage.cast.no_history => self.rotate_prekey(at),
                _ => {
                    self.stage.is_timed = self.has_timers && self.stage.random.once_in(2);
                    self.post(at);
                }
            }
        }
        if !self.stage.random.once_in(3) {
            self.sync(at, holder);
        }
    }

    /// Everyone comes online, and does what is due. Returns the members.
    fn settle(&mut self) -> Vec<usize> {
        self.stage.spoils_slot = false;
        let joined =
            Vec::from_iter((0..self.seats.len()).filter(|at| !self.seats[*at].ever.is_empty()));
        for round in 0..6 {
            let signed = self.stage.all.len();
            for &at in &joined {
                self.sync(at, 0);
                if round > 0 && self.is_member(at) {
                    self.seats[at].device.key(&mut self.stage);
                    self.sync(at, 0);
                }
            }
            if round > 1 && self.stage.all.len() == signed {
                return joined
                    .into_iter()
                    .filter(|at| self.is_member(*at))
                    .collect();
            }
        }
        unreachable!("the devices keep making keys")
    }

    fn check_convergence(&mut self, tally: &mut Tally) {
        let members = self.settle();
        let first = self.messages.len();
        for &at in &members {
            assert!(matches!(
                self.seats[at].device.plan(&self.stage),
                Plan::Use(_)
            ));
            self.post(at);
            self.sync(at, 0);
        }
        let ids = |device: &Device| {
            BTreeSet::from_iter(device.counting(&self.stage).iter().map(|one| one.id))
        };
        let stored = ids(&self.holders[0]);
        for &at in &members {
            self.sync(at, 0);
            let seat = &self.seats[at];
            assert_eq!(
                BTreeSet::from_iter(seat.device.counting(&self.stage).iter().map(|one| one.id)),
                stored
            );
            let read = texts(&seat.device.keyring, &self.stage.all);
            for (index, message) in self.messages.iter().enumerate() {
                let is_due = match self.stage.cast.no_history || message.is_timed {
                    true => {
                        message.recipients.contains(&at)
                            && !seat.has_forgotten
                            && !self.has_bad_slot
                    }
                    false => true,
                };
                if index >= first || is_due && members.contains(&message.author) {
                    assert!(
                        read.contains(&message.text),
                        "device {at} lacks {}",
                        message.text
                    );
                    tally.delivered += 1;
                }
            }
        }
    }

    fn check_secrecy(&self, tally: &mut Tally) {
        // All whom an author knew to be removed pool their secrets, with the link on the wall. A revoked device's removals are void.
        let all = &self.stage.all;
        for removals in BTreeSet::from_iter(self.messages.iter().map(|one| &one.removals)) {
            let known = all.iter().filter(|one| removals.contains(&one.id));
            let removed = BTreeSet::from_iter(known.flat_map(|one| self.targets(one, all)));
            let mut secrets =
                Vec::from_iter(removed.iter().flat_map(|at| self.seats[*at].ever.clone()));
            secrets.extend(removed.first().map(|_| link_secret(0)));
            let read = self.stage.decrypt(Keyring::default(), &secrets);
            for message in self
                .messages
                .iter()
                .filter(|one| one.removals == *removals && !secrets.is_empty())
            {
                assert!(
                    !read.contains(&message.text),
                    "{removed:?} read {}",
                    message.text
                );
                tally.kept_from_removed += 1;
            }
        }
    }

    /// A new or restored device gets the keys that were made for its account, but never one that it has erased.
    fn check_old_messages(&self, tally: &mut Tally) {
        for (at, seat) in self.seats.iter().enumerate() {
            let devices = &self.seats[at & !1..][..2];
            let joins = devices.iter().filter_map(|one| one.since.first());
            let Some(&joined) = joins.min().filter(|_| !seat.ever.is_empty()) else {
                continue;
            };
            let all = [&seat.ever[..], &[link_secret(seat.device.link)]].concat();
            let read = self.stage.decrypt(Keyring::default(), &all);
            let is_secret = |message: &&Message| self.stage.cast.no_history || message.is_timed;
            for message in self.messages[..joined].iter().filter(is_secret) {
                assert!(
                    !read.contains(&message.text),
                    "newcomer {at} read {}",
                    message.text
                );
                tally.kept_from_newcomers += 1;
            }
            let oldest = seat.since[seat.ever.len() - seat.device.secrets.len()];
            let read = self
                .stage
                .decrypt(seat.device.keyring.clone(), &seat.device.secrets);
            let erased = self.messages[..oldest].iter();
            for message in erased.filter(|one| !seat.was_restored && one.recipients.contains(&at)) {
                assert!(
                    !read.contains(&message.text),
                    "the thief of {at} read {}",
                    message.text
                );
                tally.kept_from_thieves += 1;
            }
        }
    }
}

#[expect(clippy::print_stdout, reason = "a failure shows its seed")]
fn play(seeds: std::ops::Range<u64>, history: History) -> Tally {
    let mut tally = Tally::default();
    for seed in seeds {
        println!("seed {seed}");
        let mut world = World::new(seed, history != History::Off);
        world.has_timers = history == History::WithTimers;
        (0..STEPS).for_each(|_| world.step(&mut tally));
        world.check_convergence(&mut tally);
        world.check_secrecy(&mut tally);
        if history != History::On {
            world.check_old_messages(&mut tally);
        }
    }
    println!("{tally:?}");
    assert!(
        tally.kept_from_removed > 50
            && tally.delivered > 200
            && tally.forks > 5
            && tally.bad_slots > 2
    );
    tally
}

#[test]
fn with_history_members_read_everything_and_removed_ones_nothing_new() {
    play(0..12, History::On);
}

#[test]
fn without_history_neither_a_newcomer_nor_an_erased_key_reads_anything_old() {
    let tally = play(0..12, History::Off);
    assert!(tally.kept_from_newcomers > 50 && tally.kept_from_thieves > 50);
}

#[test]
fn with_history_a_newcomer_reads_no_earlier_disappearing_message() {
    assert!(play(0..12, History::WithTimers).kept_from_newcomers > 25);
}

mod slow {
    use super::History;

    #[test]
    fn more_seeds_with_timers() {
        super::play(12..120, History::WithTimers);
    }

    #[test]
    fn more_seeds_with_history() {
        super::play(12..200, History::On);
    }

    #[test]
    fn more_seeds_without_history() {
        super::play(12..120, History::Off);
    }
}
