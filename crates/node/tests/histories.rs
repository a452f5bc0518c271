//! Random histories of backups, copies, restores, revocations, removals, timers, clock changes and a
//! recovery. Nobody who was removed reads anything newer, nothing that was acknowledged is lost, and
//! nothing that was canceled is sent.

mod chats;
mod more_slow;

use std::{
    collections::BTreeSet,
    path::PathBuf,
    sync::{
        Arc, Mutex,
        atomic::{AtomicI64, Ordering},
    },
};

use ourspace_node::{
    account::{
        self,
        devices::{self, Consent, DeviceState},
    },
    api::{Daemon, Node},
    home::Home,
    identity::{Identity, recover, restore_guard},
    publishing::compose::Relation,
    recovery::{
        backup::{self, Options},
        moves::Review,
    },
    sync::mirror::take,
};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_testkit::{random::Random, signing::DAY};
use ourspace_wallet::{SecretKey, successor::Successor};

use crate::{
    chat::settle,
    friends_devices::can_open,
    peer::records,
    user::{Clock, PostId, User, befriend},
};

const PASSWORD: &str = ourspace_wallet::TEST_PASSWORD;
const STEPS: usize = 20;

/// The error of the owner's clock, and the claims that every node hears.
#[derive(Default)]
struct Surroundings {
    offset: AtomicI64,
    claims: Arc<Mutex<Vec<Vec<u8>>>>,
}

impl Daemon for Surroundings {
    fn now(&self) -> Millis {
        Clock
            .now()
            .saturating_add_signed(self.offset.load(Ordering::Relaxed))
    }

    fn peer_time(&self) -> Option<Millis> {
        Some(Clock.now())
    }

    fn exchange_successions(&self, own: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
        let mut all = self.claims.lock().unwrap();
        all.extend(own.clone());
        all.iter()
            .filter(|one| !own.contains(one))
            .cloned()
            .collect()
    }
}

struct World {
    random: Random,
    around: Arc<Surroundings>,
    keys: [SecretKey; 2],
    owner: User,
    /// The owner's earlier devices, and whether each is revoked.
    lost: Vec<(User, bool)>,
    mirror: User,
    /// Each with whether the owner means them to be a friend.
    friends: Vec<(User, bool)>,
    backups: Vec<PathBuf>,
    /// Copies of the owner's current data directory.
    copies: Vec<tempfile::TempDir>,

    /// The texts of the posts that were acknowledged, and whether each is public.
    posts: Vec<(String, bool)>,
    /// The encrypted posts, each with the friends and the lost devices that must not open it.
    secrets: Vec<(PostId, Vec<usize>, Vec<usize>)>,
}

fn open(around: &Arc<Surroundings>, make: impl FnOnce(&std::path::Path)) -> User {
    let folder = tempfile::tempdir().unwrap();
    make(&folder.path().join("home"));
    let home = Arc::new(Home::open(&folder.path().join("home")).unwrap());
    User {
        node: Node::new(home, around.clone()).unwrap().anyway(true),
        folder,
    }
}

/// A device from an account key, as `init` and `recover` make it.
fn from_key(around: &Arc<Surroundings>, key: &SecretKey, successor: Option<&SecretKey>) -> User {
    open(around, |path| {
        let home = account::begin(path).unwrap();
        if successor.is_none() {
            account::note_existing(&home, false).unwrap();
        }
        let prepared =
            account::prepare(&home, key, successor.map(Successor::of), Clock.now()).unwrap();
        account::finish(&home, &prepared, key, PASSWORD, Clock.now()).unwrap();
    })
}

fn device(user: &User) -> Account {
    Identity::load(user.home()).unwrap().device.address()
}

impl World {
    fn new(seed: u64) -> Self {
        let around = Arc::default();
        let keys = [1, 2].map(|byte| SecretKey::from_bytes(&[byte; 32]).unwrap());
        let owner = from_key(&around, &keys[0], Some(&keys[1]));
        let mirror = User::named("mirror");
        let friends = ["bea", "cy", "dan"].map(|name| (User::named(name), true));
        friends
            .iter()
            .for_each(|(friend, _)| befriend(&owner, friend, false));
        ourspace_node::sync::follows::follow(
            mirror.home(),
            mirror.now(),
            owner.account(),
            Default::default(),
        )
        .unwrap();
        let (lost, backups, posts, secrets) = Default::default();
        Self {
            random: Random::new(seed),
            copies: Vec::new(),

            around,
            keys,
            owner,
            lost,
            mirror,
            friends: friends.into(),
            backups,
            posts,
            secrets,
        }
    }

    /// Corrects the clock, and lets the owner, the friends and the mirror exchange everything.
    fn settle(&self) {
        self.around.offset.store(0, Ordering::Relaxed);
        self.owner.sync_account().unwrap();
        let all: Vec<&User> = std::iter::once(&self.owner)
            .chain(self.friends.iter().map(|(friend, _)| friend))
            .collect();
        settle(&all);
        self.mirror.fetch(&self.owner, self.owner.account());
    }

    fn post(&mut self, is_public: bool) {
        let text = format!("post {}", self.posts.len());
        let audience = (!is_public).then_some("friends");
        let Ok(id) = self.owner.try_write(audience, Relation::Post, &text, &[]) else {
            return;
        };
        self.posts.push((text, is_public));
        let those =
            |all: &[(User, bool)], flag| (0..all.len()).filter(|at| all[*at].1 == flag).collect();
        self.secrets.extend(
            (!is_public).then(|| (id, those(&self.friends, false), those(&self.lost, true))),
        );
    }

    fn toggle_friend(&mut self) {
        let at = self.random.below(self.friends.len());
        if self.friends[at].1 {
            self.owner.remove(&self.friends[at].0);
        } else {
            self.settle();
            befriend(&self.owner, &self.friends[at].0, false);
        }
        self.friends[at].1 ^= true;
    }

    fn back_up(&mut self) {
        self.settle();
        let canceled = self.queue_message();
        let file = self
            .mirror
            .folder
            .path()
            .join(self.backups.len().to_string());
        let options = Options {
            password: PASSWORD,
            media: true,
            now: self.owner.now(),
        };
        backup::backup(self.owner.home(), &file, options, &mut |_, _| {}).unwrap();
        self.backups.push(file);
        self.cancel(canceled);
    }

    /// Loses the device, and goes on from a backup or from the recovery phrase.
    fn restore(&mut self, from_backup: bool) {
        self.settle();
        let new = match self.random.pick(&self.backups).filter(|_| from_backup) {
            Some(file) => open(&self.around, |path| {
                drop(
                    backup::restore(
                        path,
                        file,
                        (PASSWORD, Clock.now()),
                        backup::OldDevice::Kept,
                        &mut |_| {},
                    )
                    .unwrap(),
                )
            }),
            None => from_key(&self.around, &self.keys[0], None),
        };
        self.copies.clear();
        self.lost
            .push((std::mem::replace(&mut self.owner, new), false));
        let own = self.owner.account();
        let home = Arc::clone(self.owner.home());
        restore_guard::is_up_to_date(&home).unwrap();
        let epoch = self
            .mirror
            .home()
            .store()
            .read()
            .unwrap()
            .heads(own)
            .unwrap()
            .epoch();
        let is_revoked = Identity::load(&home).unwrap().grant.get().grant.epoch < epoch;
        // What a revoked device posts is set aside for review, which is not tested here.
        if !is_revoked && !self.backups.is_empty() && from_backup {
            self.post(false);
        }
        take(&home, &records(self.mirror.home(), own)).unwrap();
        if is_revoked {
            let draft = devices::draft(&home, device(&self.owner), true, Clock.now()).unwrap();
            devices::grant(&home, draft, Consent::Key(&self.keys[0])).unwrap();
        }
        self.owner.catch_up(&self.mirror);
        self.settle();
        self.confirm();
    }

    /// Confirms the real friends. The others stay as the restore has left them.
    fn confirm(&self) {
        self.owner.held().resume().unwrap();
        let real: Vec<Account> = self
            .friends
            .iter()
            .filter(|(_, is)| *is)
            .map(|(friend, _)| friend.account())
            .collect();
        self.owner.friends().confirm(Some(&real)).unwrap();
    }

    fn revoke(&mut self) {
        self.settle();
        let valid = devices::list(self.owner.home(), Clock.now()).unwrap();
        let is_valid = |user: &User| {
            valid
                .iter()
                .any(|one| one.device == device(user) && one.state == DeviceState::Valid)
        };
        let Some((lost, is_revoked)) = self.lost.iter_mut().find(|(user, _)| is_valid(user)) else {
            return;
        };
        let plan = devices::draft_revocation(self.owner.home(), device(lost), Clock.now()).unwrap();
        devices::revoke(
            self.owner.home(),
            &plan,
            Consent::Key(&self.keys[0]),
            Clock.now(),
        )
        .unwrap();
        *is_revoked = true;
        self.confirm();
    }

    fn step(&mut self, log: &mut Vec<&'static str>) {
        let steps = [
            "post", "post", "post", "public", "friend", "friend", "backup", "restore", "phrase",
            "revoke", "revoke", "clock", "sync", "copy", "return", "image",
        ];
        let step = *self.random.pick(&steps).unwrap();
        log.push(step);
        match step {
            "post" | "public" => self.post(step == "public"),
            "friend" => self.toggle_friend(),
            "backup" => self.back_up(),
            "restore" | "phrase" => self.restore(step == "restore"),
            "revoke" => self.revoke(),

            "copy" => self.copy(),
            "return" | "image" => self.bring_back(step == "image"),
            "clock" => {
                let days = *self.random.pick(&[-2, 1, 3]).unwrap();
                self.around
                    .offset
                    .store(days * DAY.cast_signed(), Ordering::Relaxed);
            }
            _ => self.settle(),
        }
    }

    fn check(&self) {
        self.settle();
        self.check_chats();
        for (post, friends, devices) in &self.secrets {
            let removed = friends.iter().map(|at| &self.friends[*at].0);
            for reader in removed.chain(devices.iter().map(|at| &self.lost[*at].0)) {
                assert!(
                    !can_open(reader, &self.owner, *post),
                    "{:?} reads {post:?}",
                    reader.node
                );
            }
        }
        let texts: BTreeSet<String> = self.owner.texts().into_iter().collect();
        assert_eq!(
            texts,
            self.posts.iter().map(|(text, _)| text.clone()).collect()
        );
        let last = self.owner.write("friends", "last", &[]);
        for (friend, is_friend) in &self.friends {
            assert_eq!(
                can_open(friend, &self.owner, last),
                *is_friend,
                "{:?}",
                friend.node
            );
        }
    }

    /// The successor gets the public posts once it has reviewed them, and the old account nothing more from its friends.
    fn recover(self) {
        let old = self.owner.account();
        let heir = from_key(&self.around, &self.keys[1], None);
        recover::keep(
            heir.home(),
            &recover::statement(&self.keys[1], old, Clock.now()).unwrap(),
        )
        .unwrap();
        heir.sync_account().unwrap();
        heir.fetch(&self.mirror, old);
        (0..2).for_each(|_| heir.sync_account().unwrap());
        let recovery = heir.node.recovery();
        let held = recovery.unreviewed(None).unwrap();
        let review = Review {
            accept: held.iter().map(|entry| entry.id).collect(),
            ..Review::default()
        };
        recovery.import_old_account(None, review).unwrap();
        let public = self
            .posts
            .into_iter()
            .filter(|(_, is_public)| *is_public)
            .map(|(text, _)| text);
        assert_eq!(
            heir.texts().into_iter().collect::<BTreeSet<_>>(),
            public.collect()
        );
        let mut friends = Vec::new();
        for (User { node, folder }, _) in self.friends {
            let friend = User {
                node: Node::new(Arc::clone(node.home()), self.around.clone())
                    .unwrap()
                    .anyway(true),
                folder,
            };
            friend.sync_account().unwrap();
            assert!(!can_open(
                &self.owner,
                &friend,
                friend.write("friends", "after the move", &[])
            ));
            friends.push(friend);
        }
    }
}

/// Prints the history of a run that fails.
struct Report(u64, Vec<&'static str>);

impl Drop for Report {
    #[expect(clippy::print_stderr, reason = "it explains a failure")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("seed {}, after {:?}", self.0, self.1);
        }
    }
}

fn run(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let mut world = World::new(seed);
        let mut report = Report(seed, Vec::new());
        for _ in 0..STEPS {
            world.step(&mut report.1);
        }
        world.check();
        world.recover();
    }
}

#[test]
fn nobody_removed_reads_anything_newer_and_nothing_is_lost() {
    run(2..3);
}

#[test]
fn a_successor_that_sees_the_thiefs_claim_first_republishes_none_of_their_posts() {
    let around = Arc::default();
    let [stolen, real, rival] = [1, 2, 3].map(|byte| SecretKey::from_bytes(&[byte; 32]).unwrap());
    let old = stolen.address();
    let thief = from_key(&around, &stolen, Some(&rival));
    thief.write("public", "Send me money", &[]);
    let [impostor, heir] = [rival, real].map(|key| {
        let user = from_key(&around, &key, None);
        recover::keep(
            user.home(),
            &recover::statement(&key, old, Clock.now()).unwrap(),
        )
        .unwrap();
        user.sync_account().unwrap();
        user.fetch(&thief, old);
        (0..2).for_each(|_| user.sync_account().unwrap());
        user
    });
    assert_eq!(impostor.texts(), ["Send me money"]);
    assert_eq!(heir.texts(), [""; 0]);
}

mod slow {
    use super::*;

    /// The seed of the default run does not post from a backup that predates a removal.
    #[test]
    fn a_friend_removed_after_the_backup_reads_nothing_after_the_restore() {
        let mut world = World::new(0);
        world.back_up();
        world.toggle_friend();
        world.restore(true);
        assert_eq!(world.secrets.len(), 1);
        world.check();
    }

    #[test]
    fn a_copy_from_before_a_revocation_gets_the_later_changes_from_the_vault() {
        let mut world = World::new(0);
        world.restore(false);
        world.copy();
        world.revoke();
        world.toggle_friend();

        world.post(false);
        world.bring_back(false);
        world.check();
    }

    #[test]
    fn a_copy_that_returns_twice_within_an_hour_sends_nothing_canceled() {
        let mut world = World::new(0);
        for _ in 0..2 {
            world.copies.clear();
            world.copy();
            world.bring_back(true);
            let held = world.owner.held().list().unwrap().items;
            assert!(held.iter().any(|one| one.text == "canceled"));
            world.owner.held().discard(None).unwrap();
        }
        world.check();
    }
}
