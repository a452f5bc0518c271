//! Network density estimation and Sybil cluster detection.

use ourspace_protocol::{
    hash::sha256,
    machine::{
        density::{Density, Spacing, nearer},
        rng::Rng,
        rows::{Key, distance},
    },
};

const HOUR: u64 = 60 * 60 * 1000;

fn net(nodes: u64) -> Vec<Key> {
    (0..nodes).map(|node| sha256(&node.to_le_bytes())).collect()
}

fn position(name: &str) -> Key {
    sha256(name.as_bytes())
}

fn nearest(nodes: &[Key], position: &Key, number: usize) -> Vec<Key> {
    let far = nodes.iter().map(|node| (distance(node, position), *node));
    let mut far: Vec<(Key, Key)> = far.collect();
    if number < far.len() {
        far.select_nth_unstable(number);
        far.truncate(number);
    }
    far.sort_unstable();
    far.into_iter().map(|(_, node)| node).collect()
}

/// `number` Sybil nodes that are closer to `position` than any other node.
fn crowd(position: &Key, number: usize) -> Vec<Key> {
    let ids =
        (0..number as u64).map(|node| sha256(&[b"crowd".as_slice(), &node.to_le_bytes()].concat()));
    ids.map(|mut id| {
        id[..4].copy_from_slice(&position[..4]);
        id
    })
    .collect()
}

/// The density estimate after nine probes.
fn learnt(nodes: &[Key], rng: &mut Rng) -> Density {
    let mut density = Density::new(20);
    for _ in 0..9 {
        let position = sha256(&rng.roll().to_le_bytes());
        density.note_probe(&position, &nearest(nodes, &position, 20));
    }
    density
}

#[test]
fn network_size_is_estimated_from_a_few_probes() {
    for size in [12_u64, 200, 10_000] {
        let nodes = net(size);
        let mut density = learnt(&nodes, &mut Rng::new(size));
        let own = nodes[0];
        density.note_known(&own, &nearest(&nodes[1..], &own, 60));
        let told = density.spacing().unwrap().nodes() / size as f64;
        assert!((0.6..1.7).contains(&told), "{size} nodes, told {told}");
    }
    assert_eq!(Density::new(20).spacing(), None);
    // Five nodes are too few for an estimate.
    assert_eq!(Spacing::of(&position("five"), &net(5), 20), None);
}

#[test]
fn sybil_clusters_are_detected_with_few_false_positives() {
    let nodes = net(3_000);
    let spacing = learnt(&nodes, &mut Rng::new(7)).spacing().unwrap();
    let mut wrong = 0;
    for at in 0..200 {
        let place = position(&format!("place {at}"));
        let honest = nearest(&nodes, &place, 20);
        wrong += usize::from(spacing.crowd(&place, &honest).is_some());
        for number in [8, 20, 40] {
            let all: Vec<Key> = [honest.clone(), crowd(&place, number)].concat();
            let far = spacing.crowd(&place, &nearest(&all, &place, 20));
            let far = far.unwrap_or_else(|| panic!("{number} at {at}"));
            let attackers = nearest(&all[honest.len()..], &place, 20);
            assert!(far >= distance(&attackers[attackers.len() - 1], &place));
        }
    }
    assert!(wrong <= 10, "{wrong} of 200");
}

#[test]
fn sybil_cluster_at_own_key_does_not_skew_the_size_estimate() {
    let nodes = net(3_000);
    let own = position("own");
    let mut density = learnt(&nodes, &mut Rng::new(3));
    density.note_known(&own, &crowd(&own, 40));
    let told = density.spacing().unwrap().nodes();
    assert!((1_800.0..5_000.0).contains(&told), "{told}");
}

#[test]
fn probes_start_early_then_back_off() {
    let nodes = net(50);
    let mut density = Density::new(20);
    let mut probes = Vec::new();
    for second in 0..6 * 60 * 60 {
        let now = second * 1000;
        if density.take_probe(now) {
            probes.push(now);
            let position = sha256(&now.to_le_bytes());
            density.note_probe(&position, &nearest(&nodes, &position, 20));
        }
    }
    assert!(probes[0] <= 60_000 && probes[2] <= 5 * 60_000, "{probes:?}");
    assert!(probes.len() <= 9, "{probes:?}");
    assert!(probes.windows(2).skip(3).all(|two| two[1] - two[0] >= HOUR));
}

#[test]
fn closer_node_count_discounts_a_sybil_cluster() {
    let nodes = net(1_000);
    let spacing = learnt(&nodes, &mut Rng::new(2)).spacing();
    let row = position("row");
    let own = nearest(&nodes, &row, 15)[14];
    let all = [nodes, crowd(&row, 60)].concat();
    assert_eq!(nearer(&own, &row, &all, None), 74);
    assert!(nearer(&own, &row, &all, spacing) < 40);
}
