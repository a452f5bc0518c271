//! Seeded property tests of communities.

use std::collections::BTreeSet;

use ourspace_e2ee::community::{Body, Community, Entry, FOUNDER, Verdict};
use ourspace_testkit::{
    communities::{Cast, PEOPLE},
    random::Random,
    signing::NOW,
};

const SEEDS: u64 = 1_000;

fn for_each_history(mut check: impl FnMut(&Cast, &mut Random, Vec<Entry>)) {
    let cast = Cast::default();
    for seed in 0..SEEDS {
        let random = &mut Random::new(seed);
        let log = cast.history(random, 80, |draft, random| cast.unsigned(draft, random));
        check(&cast, random, log);
    }
}

/// All that a reader sees.
fn outcome(cast: &Cast, log: &[Entry]) -> impl PartialEq + std::fmt::Debug + use<> {
    let state = Community::of(cast.id, log).unwrap();
    let items = Vec::from_iter(
        state
            .items(log)
            .into_values()
            .map(|(entry, _, verdict)| (entry.id, verdict)),
    );
    (items, state.members(log), state)
}

#[test]
fn any_order_of_the_same_entries_gives_the_same_community() {
    let mut verdicts = [0; 3];
    let mut with_dismissals = 0;
    for_each_history(|cast, random, mut log| {
        let expected = outcome(cast, &log);
        let state = Community::of(cast.id, &log).unwrap();
        for one in log
            .iter()
            .filter(|one| matches!(one.content.body, Body::Item { .. }))
        {
            verdicts[state.judge(one) as usize] += 1;
        }
        with_dismissals += u64::from(state.appointments.values().any(|one| !one.is_active()));
        for _ in 0..4 {
            log.push(random.pick(&log).unwrap().clone());
            random.shuffle(&mut log);
            assert_eq!(outcome(cast, &log), expected);
        }
    });
    assert!(
        verdicts.iter().all(|count| *count > 20) && with_dismissals > SEEDS / 3,
        "{verdicts:?} {with_dismissals}"
    );
}

#[test]
fn refused_items_can_be_deleted_without_changing_anything() {
    for_each_history(|cast, _, mut log| {
        let expected = outcome(cast, &log);
        let state = Community::of(cast.id, &log).unwrap();
        log.retain(|one| {
            !matches!(one.content.body, Body::Item { .. } | Body::Member { .. })
                || state.judge(one) != Verdict::Refused
        });
        assert_eq!(outcome(cast, &log), expected);
    });
}

#[test]
fn what_a_holder_passes_on_gives_its_reader_the_same_community() {
    let mut refused = 0;
    for_each_history(|cast, _, log| {
        let shown = |log: &[Entry]| {
            let state = Community::of(cast.id, log).unwrap();
            let items = Vec::from_iter(
                state
                    .items(log)
                    .into_values()
                    .map(|(entry, _, verdict)| (entry.id, verdict)),
            );
            let moderators =
                Vec::from_iter(cast.accounts.iter().map(|one| state.is_moderator(*one)));
            (
                items,
                state.members(log),
                moderators,
                state.name,
                state.links,
                state.bans,
                state.holders,
            )
        };
        let state = Community::of(cast.id, &log).unwrap();
        let mut passed = log.clone();
        passed.retain(|one| state.weigh(one) != Verdict::Refused);
        refused += log.len() - passed.len();
        assert_eq!(shown(&passed), shown(&log));
    });
    assert!(refused > 1_000, "{refused}");
}

#[test]
fn a_new_state_changes_the_verdict_on_shown_entries_only_of_the_authors_that_it_names() {
    let mut narrow = 0;
    for_each_history(|cast, random, log| {
        let end = 2 + random.below(log.len() - 2);
        let [old, new] = [end - 1, end].map(|end| Community::of(cast.id, &log[..end]).unwrap());
        let Some(authors) = new.affected_since(&old) else {
            return;
        };
        narrow += 1;
        for one in log.iter().filter(|one| !one.content.body.is_state()) {
            let has_changed = old.weigh(one) == Verdict::Shown && new.weigh(one) != Verdict::Shown;
            // The ledger applies an erasure itself, once that counts.
            let is_erased = log[..end].iter().any(|other| {
                matches!(
                    other.content.body,
                    Body::Delete { .. } | Body::Remove { .. }
                ) && other.post() == one.post()
                    && new.weigh(other) == Verdict::Shown
            });
            assert!(!has_changed || is_erased || authors.contains(&one.author));
        }
    });
    assert!(narrow > SEEDS / 2, "{narrow}");
}

#[test]
fn a_dismissed_and_banned_moderator_changes_nothing_for_others_whatever_they_sign() {
    let mut checked = 0;
    for_each_history(|cast, random, mut log| {
        let before = Community::of(cast.id, &log).unwrap();
        let person = 1 + random.below(PEOPLE - 1);
        let account = cast.accounts[person];
        if !before.appointments[&FOUNDER].is_active() || !before.is_moderator(account) {
            return;
        }
        // The founder keeps what counts now, on a device of the last epoch.
        let keep = Vec::from_iter(
            log.iter()
                .filter(|one| before.authorizes(one))
                .map(|one| one.id),
        );
        let theirs = before
            .appointments
            .iter()
            .filter(|(_, one)| one.account == account);
        let dismissals = theirs.map(|(id, _)| Body::Dismiss {
            appointment: *id,
            keep: keep.clone(),
        });
        for body in dismissals.chain([Body::Ban {
            ends: Vec::new(),
            account,
            keep: Vec::new(),
        }]) {
            let mut draft = cast.draft(0, body);
            (draft.epoch, draft.content.under, draft.content.round) = (9, Some(FOUNDER), 9);
            log.push(cast.unsigned(&draft, random));
        }
        let view = |log: &[Entry]| {
            let state = Community::of(cast.id, log).unwrap();
            let items =
                BTreeSet::from_iter(state.items(log).into_values().map(|(entry, ..)| entry.id));
            let ranks = Vec::from_iter(
                state
                    .appointments
                    .iter()
                    .map(|(id, one)| (*id, one.rank, one.is_active())),
            );
            (
                items,
                state.members(log),
                ranks,
                state.name,
                state.links,
                state.bans,
            )
        };
        let expected = view(&log);
        for _ in 0..30 {
            let mut draft = cast.act(random, person, &log);
            draft.date = random.below(2) as u64 * 2 * NOW;
            (draft.epoch, draft.content.round) = (5 + random.below(3) as u64, u32::MAX);
            log.push(cast.unsigned(&draft, random));
        }
        assert_eq!(view(&log), expected);
        checked += 1;
    });
    assert!(checked > 10, "{checked}");
}
