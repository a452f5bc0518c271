//! The browser app's tests that need only Node.js. `platforms webapp` runs all of them.

use std::path::PathBuf;

use crate::run::{command, output, root};

#[test]
fn the_file_system_agrees_with_its_model_on_storage_that_fails() {
    let peers = PathBuf::from(std::env::var_os("OURSPACE_PEERS").unwrap());
    let mut node = command(peers.join("node22/bin/node"));
    node.args(["--test", "--test-reporter=tap"]);
    let report = output(node.arg(root().join("crates/webapp/tests/disk.test.mjs"))).unwrap();
    assert!(report.contains("\nok 1 "), "{report}");
}
