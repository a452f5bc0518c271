//! Real Mastodon clients and generated ones. The scenarios are in `peers/clients`.

use std::{path::PathBuf, process::Command};

use serde_json::json;

use crate::{
    blog::peers_blog,
    feeds::everyday::pair,
    nodes::Node,
    observed::befriend,
    support::{Done, Shell},
};

/// Runs a Python function with two friends, of whom Ada serves the Mastodon API.
fn scenario(module: &str, function: &str) {
    let mut shell = Shell::new();
    shell
        .run_options
        .extend(["--no-tox", "--mastodon-port=0"].map(str::to_owned));
    let ada = Node::of(shell);
    let bob = crate::owner::node();
    ada.follow(&bob.account, &bob);
    befriend(&ada, &bob);
    let node = |node: &Node| json!({ "home": node.shell.home(), "account": node.account, "app": node.app });
    let job =
        json!({ "program": env!("CARGO_BIN_EXE_ourspace"), "ada": node(&ada), "bob": node(&bob) });
    let clients = PathBuf::from(std::env::var_os("OURSPACE_CLIENTS").unwrap());
    let output = Command::new(clients.join("venv/bin/python"))
        .args([
            "-c",
            &format!("import {module}; {module}.{function}()"),
            &job.to_string(),
        ])
        .env(
            "PYTHONPATH",
            concat!(env!("CARGO_MANIFEST_DIR"), "/tests/peers/clients"),
        )
        .current_dir(ada.shell.folder())
        .output();
    Done::of(&output.unwrap()).ok();
}

#[test]
fn mastodon_py_goes_through_a_day() {
    scenario("days", "mastodon_py");
}

#[test]
fn nothing_private_shows_without_its_scope() {
    scenario("guards", "privacy");
}

mod slow {
    use super::*;

    #[test]
    fn toot_goes_through_a_day() {
        scenario("days", "toot");
    }

    #[test]
    fn masto_and_megalodon_go_through_a_day() {
        scenario("days", "javascript");
    }

    #[test]
    fn bad_requests_are_refused_and_publish_nothing() {
        scenario("guards", "bad_input");
    }

    #[test]
    fn paging_skips_and_repeats_nothing_with_late_arrivals() {
        scenario("guards", "paging");
    }

    #[test]
    fn deleting_takes_a_messages_files_and_spares_what_a_redraft_would_lose() {
        scenario("changes", "deletions");
    }

    #[test]
    fn filters_are_edited_keyword_by_keyword() {
        scenario("changes", "filters");
    }

    #[test]
    fn a_feed_keeps_its_renamed_list_and_pages_upward() {
        scenario("changes", "feeds");
    }

    #[test]
    fn generated_clients_run_the_examples() {
        scenario("generated", "examples");
    }

    #[test]
    fn a_browser_authorizes_a_web_client_and_shares_a_feed() {
        let (ada, bob) = pair();
        let host = ourspace_testkit::web_host::WebHost::start(
            concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/web").as_ref(),
        )
        .unwrap();
        peers_blog::run(
            "await import('./tests/peers/clients/browser.mjs')",
            json!({ "ada": ada.app, "bob": bob.app, "client": host.url }),
        );
    }
}
