//! DHT maintenance for followed accounts: prompt where it matters, and infrequent otherwise.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{
    account::Account,
    machine::{
        rng::Rng,
        upkeep::{Task, Upkeep},
    },
    time::Millis,
};

const START: Millis = 1_700_000_000_000;
const SECOND: Millis = 1_000;
const MINUTE: Millis = 60 * SECOND;
const HOUR: Millis = 60 * MINUTE;

fn account(number: u16) -> Account {
    let mut bytes = [0; 20];
    bytes[..2].copy_from_slice(&number.to_be_bytes());
    Account(bytes)
}

fn following(count: u16) -> Upkeep {
    let mut upkeep = Upkeep::new(Rng::new(5));
    for number in 0..count {
        upkeep.join(account(number), number == 0, START);
    }
    upkeep
}

/// Runs all tasks until `until` and returns them with their times. Lookups find all copies;
/// searches return `named` providers.
fn run(upkeep: &mut Upkeep, until: Millis, members: usize, named: usize) -> Vec<(Millis, Task)> {
    let mut done = Vec::new();
    while let Some(at) = upkeep.wake().filter(|at| *at < until) {
        let now = at.max(START);
        for task in upkeep.awake(now, |_| members) {
            done.push((now, task));
            match task {
                Task::Search(account) => upkeep.kept_by(account, named),
                Task::Look(account) => upkeep.looked(account, (20, 20), members, now),
                Task::Put(_) | Task::Provide(_) => {}
            }
        }
    }
    done
}

fn count(done: &[(Millis, Task)], which: fn(&Task) -> bool) -> usize {
    done.iter().filter(|(_, task)| which(task)).count()
}

fn is_search(task: &Task) -> bool {
    matches!(task, Task::Search(_))
}

fn is_look(task: &Task) -> bool {
    matches!(task, Task::Look(_))
}

fn is_provide(task: &Task) -> bool {
    matches!(task, Task::Provide(_))
}

#[test]
fn no_search_runs_when_enough_members_are_connected() {
    let done = run(&mut following(500), START + 12 * HOUR, 3, 1);
    assert_eq!(count(&done, is_search), 0);
}

#[test]
fn node_with_a_swarm_member_searches_every_two_days() {
    let mut upkeep = following(500);
    let done = run(&mut upkeep, START + MINUTE, 1, 2);
    assert!(count(&done, is_search) < 5, "all of them at the start");
    let done = run(&mut upkeep, START + 48 * HOUR, 1, 2);
    let searches = count(&done, is_search);
    assert!((500..620).contains(&searches), "{searches}");
    let done = run(&mut following(500), START + 10 * 24 * HOUR, 1, 2);
    let searches = count(&done, is_search);
    assert!((2_500..3_500).contains(&searches), "{searches}");
    // Each entry is checked once a day, because the other member checks it too.
    let looks = count(&done, is_look);
    assert!((4_500..5_500).contains(&looks), "{looks}");
}

#[test]
fn isolated_node_searches_early_retries_and_looks_up_the_entry() {
    let mut upkeep = following(1);
    let done = run(&mut upkeep, START + 30 * SECOND, 0, 0);
    let (at, _) = done.iter().find(|(_, task)| is_search(task)).unwrap();
    assert!(*at < START + 10 * SECOND, "{}", at - START);
    let (look, _) = done.iter().find(|(_, task)| is_look(task)).unwrap();
    assert!(*look >= *at || *look < START + 5 * SECOND);
    assert!(count(&done, is_search) >= 2);
    let day = run(&mut upkeep, START + 24 * HOUR, 0, 0);
    assert!((12..40).contains(&count(&day, is_search)), "{day:?}");
    assert!(count(&day, is_look) >= 12);
}

#[test]
fn startup_delays_searches_so_known_peers_can_connect() {
    let mut upkeep = following(500);
    // No peers are connected for five seconds.
    let alone = run(&mut upkeep, START + 5 * SECOND, 0, 0);
    let met = run(&mut upkeep, START + HOUR, 1, 1);
    let searches = count(&alone, is_search) + count(&met, is_search);
    assert!(searches < 80, "{searches}");
    // A later follow is searched for as promptly as if it were the only one.
    let later = START + HOUR;
    upkeep.join(account(900), false, later);
    let done = run(&mut upkeep, later + 8 * SECOND, 0, 0);
    assert!(
        done.iter()
            .any(|(_, task)| *task == Task::Search(account(900)))
    );
}

#[test]
fn lookup_finishing_during_a_put_does_not_repeat_the_put() {
    let mut upkeep = following(1);
    let puts = |upkeep: &mut Upkeep, until| {
        let done = run(upkeep, until, 1, 1);
        count(&done, |task| matches!(task, Task::Put(_)))
    };
    let few = (3, 20);
    upkeep.looked(account(0), few, 1, START);
    assert_eq!(puts(&mut upkeep, START + 5 * SECOND), 1);
    upkeep.looked(account(0), few, 1, START + 8 * SECOND);
    assert_eq!(puts(&mut upkeep, START + HOUR), 0);
    // Much later, the same result can no longer be a race with the put.
    upkeep.looked(account(0), few, 1, START + HOUR);
    assert_eq!(puts(&mut upkeep, START + 2 * HOUR), 1);
}

#[test]
fn entry_lookup_is_deferred_when_providers_are_found() {
    let looks = |named| {
        let mut upkeep = following(500);
        // Each account's first search, with no peers connected yet.
        let mut done = Vec::new();
        while count(&done, is_search) < 400 {
            let at = upkeep.wake().unwrap().max(START);
            for task in upkeep.awake(at, |_| 0) {
                if let Task::Search(account) = task {
                    upkeep.kept_by(account, named);
                }
                done.push((at, task));
            }
        }
        count(&done, is_look)
    };
    assert!(looks(4) * 2 < looks(0), "{} of {}", looks(4), looks(0));
}

#[test]
fn losing_the_last_member_triggers_a_search() {
    let mut upkeep = following(20);
    drop(run(&mut upkeep, START + HOUR, 1, 2));
    let now = START + HOUR;
    upkeep.mind(now, |_| 1);
    assert!(upkeep.awake(now, |_| 1).is_empty());
    upkeep.mind(now, |one| usize::from(one != account(7)));
    let members = |one| usize::from(one != account(7));
    let mut searched = Vec::new();
    while let Some(at) = upkeep.wake().filter(|at| *at < now + 10 * SECOND) {
        searched.extend(upkeep.awake(at.max(now), members));
    }
    assert!(searched.contains(&Task::Search(account(7))), "{searched:?}");
    let searches = searched.iter().filter(|task| is_search(task));
    let mut others = searches.filter(|task| **task != Task::Search(account(7)));
    assert_eq!(others.next(), None, "{searched:?}");
}

#[test]
fn provider_records_are_published_gradually() {
    let mut upkeep = following(500);
    let done = run(&mut upkeep, START + 36 * HOUR, 3, 1);
    let mut said = BTreeMap::new();
    for (at, task) in &done {
        if let Task::Provide(account) = task {
            assert!(said.insert(*account, *at).is_none(), "said twice");
        }
    }
    assert_eq!(said.len(), 500);
    assert!(said[&account(0)] < START + 10 * SECOND);
    let within = |end: Millis| said.values().filter(|at| **at < START + end).count();
    assert_eq!(
        within(50 * SECOND),
        1,
        "others before what is fetched first"
    );
    assert!((4..12).contains(&within(2 * MINUTE)), "{said:?}");
    let hour = within(HOUR);
    assert!((14..26).contains(&hour), "{hour} in the first hour");
    // A later follow does not wait for that schedule.
    let later = START + 36 * HOUR;
    upkeep.join(account(900), false, later);
    let done = run(&mut upkeep, later + 10 * SECOND, 3, 1);
    assert_eq!(count(&done, is_provide), 1);
}

#[test]
fn tasks_due_while_offline_run_once_a_peer_connects() {
    let mut upkeep = following(1);
    upkeep.published(account(0), START);
    let met = START + 20 * MINUTE;
    for now in (START..met).step_by(500) {
        upkeep.wait(now + 500);
        assert_eq!(upkeep.awake(now, |_| 0), []);
    }
    let done = run(&mut upkeep, met + 10 * SECOND, 0, 0);
    assert!(done.contains(&(met, Task::Put(account(0)))), "{done:?}");
    assert!(done.contains(&(met, Task::Look(account(0)))), "{done:?}");
}

#[test]
fn about_twenty_mirrors_provide_and_the_rest_take_over_on_loss() {
    for swarm in [40, 150, 1_000] {
        let mut at_first = 0;
        for seed in 0..swarm {
            let mut upkeep = Upkeep::new(Rng::new(seed as u64));
            upkeep.join(account(1), false, START);
            let output = count(&run(&mut upkeep, START + HOUR, swarm - 1, 20), is_provide);
            at_first += output;
            // The DHT still lists twenty providers, all offline.
            upkeep.mind(START + HOUR, |_| 0);
            let alone = run(&mut upkeep, START + HOUR + MINUTE, 0, 20);
            assert_eq!(output + count(&alone, is_provide), 1, "{seed} of {swarm}");
        }
        assert!((10..35).contains(&at_first), "{at_first} of {swarm}");
    }
    let own = run(&mut following(1), START + MINUTE, 1_000, 20);
    assert_eq!(count(&own, is_provide), 1, "an author always does");
}

#[test]
fn stale_provider_records_do_not_suppress_providing_forever() {
    let mut upkeep = following(100);
    let output = run(&mut upkeep, START + 30 * HOUR, 0, 20);
    assert_eq!(count(&output, is_provide), 100);
}

#[test]
fn revocation_bypasses_the_put_rate_limit() {
    let mut upkeep = following(1);
    // Twenty posts in a row are put at once.
    for number in 0..20 {
        let now = START + number * 2 * SECOND;
        assert_eq!(upkeep.published(account(0), now), Some(now));
        run(&mut upkeep, now + 2 * SECOND, 3, 1);
    }
    let now = START + 40 * SECOND;
    assert!(upkeep.published(account(0), now) >= Some(START + MINUTE));
    upkeep.revoked(account(0), now);
    let done = run(&mut upkeep, now + 2 * SECOND, 0, 1);
    assert_eq!(count(&done, |task| matches!(task, Task::Put(_))), 1);
}

#[test]
fn repeatedly_pruned_node_falls_back_to_polling() {
    let mut upkeep = following(1);
    let mut until = 0;
    let mut met = Vec::new();
    for now in (START..START + 4 * HOUR).step_by(1_000) {
        let members = usize::from(now < until);
        upkeep.mind(now, |_| members);
        if upkeep.awake(now, |_| members).iter().any(is_search) && members == 0 {
            until = now + 30 * SECOND;
            met.push(now);
        }
    }
    assert!((16..40).contains(&met.len()), "{}", met.len());
    assert!(met.windows(2).all(|two| two[1] - two[0] < 25 * MINUTE));
}

#[test]
fn five_times_the_absent_accounts_cause_about_as_many_searches() {
    let [few, many] = [400, 2_000].map(|accounts| {
        let mut upkeep = following(accounts);
        let start = run(&mut upkeep, START + 4 * MINUTE, 0, 0);
        assert!(count(&start, is_search).min(count(&start, is_look)) >= accounts.into());
        count(&run(&mut upkeep, START + 72 * HOUR, 0, 0), is_search)
    });
    assert!(many < few * 5 / 4 && many < 72 * 60 * 3, "{few} {many}");
}

#[test]
fn a_hundred_absent_accounts_are_searched_for_twice_in_an_hour() {
    let done = run(&mut following(100), START + HOUR, 0, 0);
    // The first few follows get quick retries.
    for number in 20..100 {
        let search = Task::Search(account(number));
        assert_eq!(done.iter().filter(|(_, task)| *task == search).count(), 2);
    }
}

#[test]
fn hints_of_a_return_start_searches_within_a_budget() {
    let mut upkeep = following(2_000);
    let now = START + HOUR;
    run(&mut upkeep, now, 0, 0);
    (100..2_000).for_each(|number| upkeep.returned(account(number), 0, now));
    let done = run(&mut upkeep, now + 15 * SECOND, 0, 0);
    assert!(
        done.iter()
            .any(|(_, task)| *task == Task::Search(account(100)))
    );
    assert!(count(&done, is_search) < 100);
}

#[test]
fn a_search_without_peers_is_repeated_when_one_connects() {
    let mut upkeep = following(2_000);
    run(&mut upkeep, START + HOUR, 0, 0);
    upkeep.search_again(&[account(500)].into(), START + HOUR);
    let done = run(&mut upkeep, START + HOUR + 10 * SECOND, 0, 0);
    assert!(
        done.iter()
            .any(|(_, task)| *task == Task::Search(account(500)))
    );
}

#[test]
fn a_backlog_of_searches_is_paced_and_does_not_delay_new_follows() {
    let mut upkeep = following(10_000);
    let mut done = run(&mut upkeep, START + 5 * MINUTE, 0, 0);
    let paced = run(&mut upkeep, START + HOUR, 0, 0);
    let queries = count(&paced, is_search) + count(&paced, is_look);
    assert!(queries < 2_000, "{queries}");
    done.extend(paced);

    upkeep.join(account(20_000), false, START + HOUR);
    done.extend(run(&mut upkeep, START + HOUR + 10 * SECOND, 0, 0));
    assert!(
        done.iter()
            .any(|(_, task)| *task == Task::Search(account(20_000)))
    );

    done.extend(run(&mut upkeep, START + 24 * HOUR, 0, 0));
    let searched: BTreeSet<_> = done
        .into_iter()
        .map(|(_, task)| task)
        .filter(is_search)
        .collect();
    assert_eq!(searched.len(), 10_001);
}
