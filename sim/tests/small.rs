//! Small-scale runs of the code that simulates 10,000 nodes.

use ourspace_protocol::machine::rng::Rng;
use ourspace_sim::{
    cover::cover,
    scenario::{self, Lookups},
    tally::Why,
    world::{Delay, Rules},
};

fn is_share(least: f64, part: usize, of: usize) -> bool {
    of > 0 && part as f64 >= least * of as f64
}

fn rules(old: bool, regions: bool) -> Rules {
    Rules {
        old,
        regions,
        ..Rules::real()
    }
}

#[test]
fn records_are_found_under_churn() {
    let lived = scenario::live(120, 4, 1, Rules::real());
    let found = &lived.lookups;
    assert!(found.all > 500);
    assert!(is_share(0.995, found.any, found.all), "{found:?}");
    // Lookups should rarely trigger puts, because DHT entries stay where they are stored.
    let looks = lived.tally.lookups[Why::Look as usize];
    let puts = lived.tally.lookups[Why::Put as usize];
    assert!(puts * 10 < looks, "{puts} puts, {looks} looks");
}

#[test]
fn lookups_succeed_with_ten_percent_hostile_nodes() {
    for old in [false, true] {
        let found = scenario::tenth_hostile(400, 20, rules(old, true));
        assert!(is_share(0.99, found.newest, found.all), "{old}: {found:?}");
    }
}

#[test]
fn forty_sybils_eclipse_an_entry_only_without_region_search() {
    let tried = |regions| -> Lookups { scenario::crowded(600, 1, rules(true, regions)) };
    let with = tried(true);
    assert!(is_share(0.99, with.newest, with.all), "{with:?}");
    let without = tried(false);
    assert!(!is_share(0.5, without.newest, without.all), "{without:?}");
}

#[test]
fn announcement_reaches_each_swarm_member_about_once() {
    let (spread, _) = scenario::news(300, 20, Delay::Fixed(50)).unwrap();
    assert_eq!(spread.reached, 299);
    assert!(spread.after.at(0.99) <= 500.0);
    assert!(spread.sent.copies <= 299 * 105 / 100);
}

#[test]
fn leases_cover_all_follows_among_a_million_accounts() {
    let cover = cover(1_000_000, &mut Rng::new(3));
    assert!(cover.by_neighbours < 400, "{cover:?}");
    assert_eq!(cover.by_leases, 500, "{cover:?}");
}
