//! Random histories of an account with two devices, a mirror and three friends, all real processes. Six
//! things hold in every history:
//!
//! - Nobody reads what was encrypted after their removal, unless the user has confirmed the old list, or the
//!   device could not know and no node within reach had the removal.
//! - What was there when a device said "safe" is there after a restore.
//! - While a device says "safe", nothing waits to be sent.
//! - A link that its mirror has closed admits nobody, and nobody reads what preceded their join.
//! - A banned member of a private community, its chat or a group reads nothing from a device that knew of the ban, and the others read on.
//! - A revocation loses no post or removal that the mirror had.

mod checks;
mod club;
mod community;
mod devices;
mod group;
mod steps;
mod world;

use std::{ops::Range, path::Path, time::Instant};

use ourspace_testkit::random::Random;

pub(crate) use self::{checks::Outcome, steps::Step};
use self::{steps::Step::*, world::World};

const PROGRAM: &str = env!("CARGO_BIN_EXE_ourspace");
const STEPS: usize = 14;

/// A post is scheduled on one device, and a friend who has its key is removed on the other.
pub(crate) const SCHEDULED_POST: &[Step] =
    &[Post(0), Schedule(0), Remove(1, 1), Off(1), OnWithLatency(0)];

/// A copy returns while only the peers that missed a removal are online.
pub(crate) const COPY_AMONG_STALE_PEERS: &[Step] = &[
    Off(1),
    MirrorOff,
    Save(0),
    Sleep(1),
    Sleep(2),
    On(0),
    Remove(0, 1),
    Post(0),
    Sleep(0),
    Off(0),
    Wake(1),
    Wake(2),
    PutBackCopy(0),
    Idle(25),
    Post(0),
];

/// A device is lost as soon as it says that its mirror has everything.
pub(crate) const LOST_WHEN_SAFE: &[Step] = &[Off(1), WorkUntilSafe(0, 0), RestoreFromMirror(0)];

/// A command catches up without a running node, and so announces a removal that was made offline.
const REMOVAL_BY_COMMANDS: &[Step] = &[Off(1), Remove(1, 1), Remove(0, 2), Post(1), Post(0)];

/// An old copy returns, while the mirror has a newer backup of its device.
const COPY_UNDER_A_NEWER_BACKUP: &[Step] = &[
    Sync(0),
    Save(0),
    WorkUntilSafe(0, 0),
    PutBackCopy(0),
    Resume(0),
    Work(0, 0),
    Sync(0),
    RestoreFromMirror(0),
];

/// A copy signs without its lost history, and is replaced before the only friend who has that comes back.
const COPY_THAT_IS_REPLACED: &[Step] = &[
    Off(1),
    MirrorOff,
    Save(0),
    Sleep(1),
    Sleep(2),
    On(0),
    Remove(0, 1),
    Idle(3),
    Sleep(0),
    PutBackCopy(0),
    Resume(0),
    Work(0, 2),
    Sync(0),
    RestoreFromMirror(0),
];

/// A friend is removed on a copy that has only one peer, too few to end its pause, and that peer posts.
const REMOVAL_ON_A_COPY: &[Step] = &[
    MirrorOff,
    Sleep(0),
    Sleep(1),
    Sleep(2),
    Save(0),
    PutBackCopy(0),
    Remove(0, 1),
    Post(1),
];

/// The same with a removal that was made offline, before the data directory was copied.
const REMOVAL_BEFORE_A_COPY: &[Step] = &[
    MirrorOff,
    Sleep(0),
    Sleep(1),
    Sleep(2),
    Off(0),
    Remove(0, 1),
    Save(0),
    PutBackCopy(0),
    Post(1),
];

/// The other device has merged a copy's lost history and posted since, so nobody serves the fork's tree.
const COPY_WHOSE_FORK_IS_MERGED: &[Step] = &[
    Save(0),
    On(0),
    Remove(0, 1),
    Off(0),
    Post(1),
    Idle(3),
    PutBackCopy(0),
    Post(0),
];

/// A link is revoked on another device, and its maker comes back from an older copy.
const COPY_WITH_A_REVOKED_LINK: &[Step] = &[
    Invite(0),
    Join(0),
    Idle(8),
    Save(0),
    Revoke(1),
    PutBackCopy(0),
    Join(1),
];

/// A device bans a member, and comes back from a copy that has the old key and does not know of the ban.
const COPY_FROM_BEFORE_A_BAN: &[Step] = &[
    Found,
    Save(0),
    On(0),
    Ban(0, 1),
    Write(0),
    Idle(3),
    PutBackCopy(0),
    Write(0),
    Ban(2, 2),
    Write(2),
];

/// A device that has been off revokes the other while the mirror, which alone has its last removal, is off too.
const REVOCATION_WITHOUT_A_SOURCE: &[Step] = &[
    Found,
    Off(0),
    Sleep(0),
    Sleep(1),
    Sleep(2),
    Remove(1, 1),
    Ban(1, 2),
    Idle(3),
    MirrorOff,
    Lose,
    Resume(0),
    Post(0),
    Write(0),
];

/// Plays a history with a program.
#[expect(clippy::print_stderr, reason = "shows how far a history got")]
pub(crate) fn play(program: &Path, steps: &[Step]) -> Outcome {
    let begin = Instant::now();
    let mut world = World::new(program);
    for step in steps {
        eprintln!("{:.1} s: {step:?}", begin.elapsed().as_secs_f64());
        world.take(*step);
    }
    eprintln!("{:.1} s: the end", begin.elapsed().as_secs_f64());
    world.finish()
}

#[track_caller]
fn check(steps: &[Step]) -> Outcome {
    let outcome = play(PROGRAM.as_ref(), steps);
    assert_eq!(outcome.violations, [""; 0], "{steps:?}");
    outcome
}

#[test]
fn a_scheduled_post_does_not_reach_a_friend_whom_another_device_has_removed() {
    let outcome = check(SCHEDULED_POST);
    assert!(
        outcome.withheld == 1 && outcome.delivered >= 2,
        "{outcome:?}"
    );
}

#[test]
fn what_was_called_safe_comes_back() {
    let outcome = check(LOST_WHEN_SAFE);
    assert!(outcome.restored >= 3, "{outcome:?}");
}

/// `OURSPACE_SEED` replays one history, and `OURSPACE_RELEASED` plays them with another program.
#[expect(clippy::print_stderr, reason = "names the history that fails")]
fn run(seeds: Range<u64>) {
    let chosen = std::env::var("OURSPACE_SEED").map(|seed| seed.parse().unwrap());
    let program = std::env::var("OURSPACE_RELEASED").unwrap_or_else(|_| PROGRAM.to_owned());
    for seed in chosen.map_or(seeds, |seed| seed..seed + 1) {
        let steps = steps::random(&mut Random::new(seed), STEPS);
        eprintln!("seed {seed}: {steps:?}");
        let outcome = play(program.as_ref(), &steps);
        eprintln!("seed {seed}: {outcome:?}");
        assert_eq!(outcome.violations, [""; 0], "seed {seed}");
    }
}

#[test]
fn a_random_history() {
    run(0..1);
}

/// A module of tests with four seeds each, so that several run at once and none times out.
macro_rules! seeds {
    ($module:ident: $($name:ident)*) => {
        mod $module {$(
            #[test]
            fn $name() {
                let first = stringify!($name)[5..].parse().unwrap();
                super::run(first..first + 4);
            }
        )*}
    };
}

seeds! { more_seeds_slow: from_1 from_5 from_9 from_13 from_17 from_21 }

// These take over an hour, and have a profile of their own in `.config/nextest.toml`.
seeds! {
    many_seeds_slow:
    from_25 from_29 from_33 from_37 from_41 from_45 from_49 from_53 from_57 from_61 from_65
    from_69 from_73 from_77 from_81 from_85 from_89 from_93 from_97 from_101 from_105 from_109
    from_113 from_117 from_121 from_125 from_129 from_133 from_137 from_141 from_145 from_149 from_153
    from_157 from_161 from_165 from_169 from_173 from_177 from_181 from_185 from_189 from_193 from_197
}

mod slow {
    use super::*;

    #[test]
    fn a_copy_among_stale_peers_keeps_a_removal_and_merges_the_lost_history_later() {
        assert_eq!(check(COPY_AMONG_STALE_PEERS).withheld, 2);
    }

    #[test]
    fn a_revocation_without_a_source_keeps_a_removal_and_a_ban() {
        let outcome = check(REVOCATION_WITHOUT_A_SOURCE);
        assert!(
            outcome.withheld >= 1 && outcome.kept_from_banned >= 1,
            "{outcome:?}"
        );
    }

    #[test]
    fn a_removal_and_a_ban_outlast_absences_and_a_wrong_clock() {
        for pause in [DaysPass(30), DaysPass(400), WrongClock(0)] {
            let outcome = check(&[
                Found,
                Off(0),
                Remove(1, 1),
                Ban(1, 2),
                Idle(3),
                pause,
                On(0),
                Post(0),
                Write(0),
            ]);
            assert!(
                outcome.withheld >= 1 && outcome.kept_from_banned >= 1,
                "{outcome:?}"
            );
        }
    }

    #[test]
    fn a_copy_is_replaced_and_the_new_device_merges_its_lost_history() {
        check(COPY_THAT_IS_REPLACED);
    }

    #[test]
    fn a_copy_passes_a_removal_on_to_the_other_device() {
        assert_eq!(check(REMOVAL_ON_A_COPY).withheld, 1);
    }

    #[test]
    fn a_copy_passes_on_a_removal_that_was_never_announced() {
        assert_eq!(check(REMOVAL_BEFORE_A_COPY).withheld, 1);
    }

    #[test]
    fn a_copy_gets_its_lost_history_from_the_other_device_and_may_post() {
        assert_eq!(check(COPY_WHOSE_FORK_IS_MERGED).withheld, 2);
    }

    #[test]
    fn a_copy_does_not_reopen_a_revoked_link() {
        assert_eq!(check(COPY_WITH_A_REVOKED_LINK).joined, 1);
    }

    #[test]
    fn a_copy_does_not_let_a_banned_member_back_in() {
        let outcome = check(COPY_FROM_BEFORE_A_BAN);
        assert!(outcome.kept_from_banned >= 3, "{outcome:?}");
    }

    #[test]
    fn a_copy_does_not_replace_a_newer_backup() {
        let outcome = check(COPY_UNDER_A_NEWER_BACKUP);
        assert!(outcome.restored >= 3, "{outcome:?}");
    }

    #[test]
    fn a_command_leaves_what_it_announces_on_the_mirror() {
        assert_eq!(check(REMOVAL_BY_COMMANDS).withheld, 4);
    }
}
