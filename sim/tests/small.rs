//! Small-scale runs of the code that simulates 10,000 nodes.

use ourspace_protocol::machine::rng::Rng;
use ourspace_sim::{
    cover::cover,
    push::random_links,
    scenario::{self, Lookups},
    swarm::Followers,
    tally::Why,
    world::{Delay, Rules},
};

fn is_share(least: f64, part: usize, of: usize) -> bool {
    of > 0 && part as f64 >= least * of as f64
}

fn rules(old: bool, searches_regions: bool) -> Rules {
    let mut rules = Rules {
        old,
        ..Rules::real()
    };
    rules.dht.searches_regions = searches_regions;
    rules
}

fn assert_found(lookups: &[&Lookups]) {
    for found in lookups {
        assert!(
            is_share(0.99, found.newest, found.all),
            "{} of {}",
            found.newest,
            found.all
        );
    }
}

#[test]
fn records_are_found_under_churn_for_little_upkeep() {
    let lived = scenario::live(120, u32::MAX, 1, Rules::real());
    let found = &lived.lookups;
    assert!(found.all > 500 && is_share(0.999, found.any, found.all));
    let tally = &lived.tallies[0];
    assert!(tally.daily(|cost| cost.bytes) < 20e6, "{tally:?}");
    assert!(tally.costs[&Why::Check].most_requests <= 40, "{tally:?}");
}

#[test]
fn ten_times_the_nodes_cost_a_lookup_less_than_twice_the_requests_and_bytes() {
    let [small, large] = [200, 2_000].map(|nodes| {
        let connections = 30;
        let rules = Rules {
            connections,
            ..Rules::real()
        };
        let found = scenario::honest(nodes, 20, connections, rules);
        assert_found(&[&found.first, &found.routine]);
        assert!(found.routine.questions.at(1.0) <= 40.0 && found.first.questions.mean() <= 40.0);
        found.cost
    });
    assert!(
        large.requests < 2 * small.requests && large.bytes < 2 * small.bytes,
        "{small:?} {large:?}"
    );
    assert!(large.bytes / large.queries < 200_000, "{large:?}");
}

#[test]
fn lookups_succeed_with_ten_percent_hostile_nodes() {
    for old in [false, true] {
        let found = scenario::tenth_hostile(400, 20, rules(old, true));
        assert_found(&[&found.first, &found.routine]);
    }
}

#[test]
fn forty_sybils_eclipse_an_entry_only_without_region_search() {
    let with = scenario::crowded(600, 1, rules(true, true));
    assert_found(&[&with.first, &with.routine]);
    let without = scenario::crowded(600, 1, rules(true, false)).first;
    assert!(
        !is_share(0.5, without.newest, without.all),
        "{} of {}",
        without.newest,
        without.all
    );
}

#[test]
fn an_author_who_posts_twice_and_goes_offline_leaves_the_newer_record() {
    for pause in [500, 30_000] {
        assert_found(&[&scenario::hasty_authors(400, 20, pause, Rules::real())]);
    }
}

#[test]
fn announcement_reaches_each_swarm_member_about_once() {
    let (spread, _) = scenario::news(&random_links(300, 20), Delay::Fixed(50)).unwrap();
    assert_eq!(spread.reached, 299);
    assert!(spread.after.at(0.99) <= 500.0);
    assert!(spread.sent.copies <= 299 * 105 / 100);
}

#[test]
fn referrals_give_a_large_swarm_eight_links_for_the_same_dials_each() {
    let linked = |all: &Followers| all.links.iter().filter(|links| links.len() >= 8).count();
    assert!(linked(&Followers::join(2_000, false)) <= 20);
    let [small, large] = [2_000, 20_000].map(|count| {
        let all = Followers::join(count, true);
        assert!(
            is_share(0.99, linked(&all), count),
            "{} of {count}",
            linked(&all)
        );
        assert!(all.dials < 30 * count, "{} dials", all.dials);
        all
    });
    assert!(large.dials < 20 * small.dials);
    let (spread, _) = scenario::news(&small.links, Delay::Fixed(50)).unwrap();
    assert_eq!(spread.reached, 1_999);
    assert!(spread.after.at(0.99) <= 500.0);
}

#[test]
fn leases_cover_all_follows_among_a_million_accounts() {
    let cover = cover(1_000_000, &mut Rng::new(3));
    assert!(cover.by_neighbours < 400, "{cover:?}");
    assert_eq!(cover.by_leases, 500, "{cover:?}");
}
