//! Creating the account by command after an installer has started the node.

use std::fs;

use serde_json::json;

use crate::{nodes::until, served::Server, support::Shell};

#[test]
fn a_node_that_waits_for_setup_notices_an_account_from_the_command_line() {
    let shell = Shell::empty();
    let _node = Server::start(&shell, &[]);
    fs::write(
        shell.folder().join("utf16.txt"),
        b"\xff\xfea\0\xe4\0\r\0\n\0",
    )
    .unwrap();
    fs::write(shell.folder().join("utf8.txt"), "aä").unwrap();
    shell
        .run(&["init", "--yes", "--password-file", "utf16.txt"])
        .ok();
    until("the node", || {
        shell.json(&["status"])["listen"] != json!([])
    });
    shell
        .run(&["backup", "file", "--password-file", "utf8.txt"])
        .ok();
}
