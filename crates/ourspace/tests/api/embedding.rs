//! The daemon as a library.

#[path = "../../../../examples/bot.rs"]
#[expect(dead_code, reason = "the test replaces `main`")]
mod bot;

use std::{net::TcpListener, thread};

use ourspace_daemon::{Options, start};

use crate::{
    nodes::{Node, until},
    support::Shell,
};

#[test]
fn the_example_bot_likes_each_mention_once_until_it_is_stopped() {
    let ada = Node::in_process(Shell::new());
    let shell = Shell::new();
    let daemon = start(shell.home(), Options::local()).unwrap();
    let account = daemon.node().account().to_string();
    let address = daemon.listen_addresses().remove(0);
    let bot = thread::spawn(move || bot::like_mentions(&daemon));
    ada.shell
        .run(&["follow", &account, "--peer", &address])
        .ok();
    for count in 1..=2 {
        ada.post(&[&format!("Hello @{account}, number {count}")]);
        until("the like", || {
            ada.unread()
                .iter()
                .filter(|one| one["reason"] == "like")
                .count()
                == count
        });
    }
    assert_eq!(shell.json(&["stop"])["stopped"], true);
    bot.join().unwrap().unwrap();
}

#[test]
fn a_stopped_or_failed_node_releases_its_data_directory_and_ports() {
    let error = |shell: &Shell, options| start(shell.home(), options).unwrap_err().to_string();
    assert!(error(&Shell::empty(), Options::local()).contains("ourspace init"));
    let shell = Shell::new();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut options = Options::local();
    options.gittorrent_port = Some(taken.local_addr().unwrap().port());
    options.gittorrent = true;
    assert!(error(&shell, options.clone()).contains("choose another port"));
    options.gittorrent_port = Some(0);
    for _ in 0..2 {
        let daemon = start(shell.home(), options.clone()).unwrap();
        assert!(error(&shell, Options::local()).contains("already running"));
        assert!(!format!("{daemon:?}").contains("enter"));
        options.app_port = Some(daemon.app_port());
        daemon.stop();
    }
    Node::of(shell).stop();
}
