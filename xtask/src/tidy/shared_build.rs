//! The tests must reuse what `cargo run` has built, so they may not add a feature to a package of
//! the program. That would compile it again, with everything that depends on it.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;

use super::Complaints;
use crate::run;

pub(super) fn check() -> Result<Complaints> {
    let program = tree(&["--edges", "normal,no-proc-macro"])?;
    let tests = tree(&["--edges", "normal,dev,no-proc-macro", "--workspace"])?;
    Ok(compare(&program, &tests))
}

fn tree(arguments: &[&str]) -> Result<String> {
    let mut tree = run::cargo();
    tree.args(["tree", "--prefix", "none", "--format", "{p}|{f}|"]);
    run::output(tree.args(arguments))
}

/// The features of each package in a listing.
fn features(listing: &str) -> BTreeMap<&str, BTreeSet<&str>> {
    let rows = listing.lines().filter_map(|line| {
        let mut columns = line.split('|');
        let package = columns.next()?;
        let features = columns.next()?.split_terminator(',');
        Some((package, features.collect()))
    });
    rows.collect()
}

fn compare(program: &str, tests: &str) -> Complaints {
    let program = features(program);
    let complaints = features(tests).into_iter().filter_map(|(package, wanted)| {
        let added = Vec::from_iter(wanted.difference(program.get(package)?).copied()).join(", ");
        (!added.is_empty()).then(|| {
            format!("only the tests build {package} with {added}: enable that for the program too")
        })
    });
    complaints.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_feature_that_only_tests_enable_is_reported() {
        let program = "tokio v1|net|\nbytes v1||\n";
        assert!(compare(program, "tokio v1|net| (*)\nbytes v1||\n\ninsta v1|json|\n").is_empty());
        assert_eq!(
            compare(program, "tokio v1|net,test-util|\n"),
            ["only the tests build tokio v1 with test-util: enable that for the program too"]
        );
    }
}
