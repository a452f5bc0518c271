//! Replays each target's corpus, intact and mutated.

#![expect(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

use std::{collections::BTreeSet, fs, path::Path};

use ourspace_fuzz::TARGETS;
use ourspace_testkit::random::Random;

fn corpus(name: &str) -> Vec<Vec<u8>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("corpus")
        .join(name);
    let files: BTreeSet<_> = fs::read_dir(&folder)
        .unwrap_or_else(|error| panic!("{}: {error}", folder.display()))
        .map(|entry| entry.unwrap().path())
        .collect();
    files.iter().map(|file| fs::read(file).unwrap()).collect()
}

#[test]
fn every_target_replays_its_corpus() {
    for target in TARGETS {
        let inputs = corpus(target.name);
        assert!(inputs.len() >= 3, "the corpus of {} is empty", target.name);
        for input in &inputs {
            (target.run)(input);
        }
    }
}

#[test]
fn every_target_survives_mutated_input() {
    run_mutants(100);
}

/// Runs `count` mutations of each corpus, spread over its files.
fn run_mutants(count: usize) {
    for target in TARGETS {
        let inputs = corpus(target.name);
        let mut random = Random::new(1);
        for n in 0..count {
            let mut input = inputs[n % inputs.len()].clone();
            for _ in 0..=random.below(3) {
                random.mutate(&mut input);
            }
            (target.run)(&input);
        }
    }
}

#[test]
fn every_corpus_has_a_target() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus");
    for entry in fs::read_dir(folder).unwrap() {
        let name = entry.unwrap().file_name();
        let known = TARGETS.iter().any(|target| name == target.name);
        assert!(known, "no target reads the corpus {}", name.display());
    }
}

mod slow {
    use super::*;

    #[test]
    fn every_target_survives_thousands_of_mutations() {
        run_mutants(3000);
    }
}
