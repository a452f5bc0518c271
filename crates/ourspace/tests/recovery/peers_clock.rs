//! Wrong clocks, on real nodes. The clocks are set with libfaketime.

use std::{
    fs, io,
    net::{TcpListener, TcpStream},
    thread,
    time::Duration,
};

use crate::{
    messages::direct::{catches_up, second_device, without_tox},
    nodes::until,
    observed::befriend,
    owner::{self, reaches_reader, reads, set_clock},
    served::Guest,
    support::{PASSWORD, Shell},
    tox::{conversation, send},
};

/// A data directory whose clock [`step_clock`] changes while its node runs.
fn with_adjustable_clock(offset: &str) -> Shell {
    let mut shell = Shell::new();
    let file = shell.folder().join("offset");
    fs::write(&file, offset).unwrap();
    set_clock(&mut shell, "");
    shell.env.retain(|(name, _)| *name != "FAKETIME");
    shell.env.extend([
        ("FAKETIME_TIMESTAMP_FILE", file.display().to_string()),
        ("FAKETIME_CACHE_DURATION", "1".to_owned()),
    ]);
    shell
}

fn step_clock(shell: &Shell, offset: &str) {
    fs::write(shell.folder().join("offset"), offset).unwrap();
    // Until libfaketime's cache has expired.
    thread::sleep(Duration::from_millis(2_100));
}

#[test]
fn a_node_whose_clock_is_ahead_acknowledges_with_its_peers_time() {
    let mut ada = without_tox(with_adjustable_clock("+0d"));
    let bea = owner::node();
    befriend(&ada, &bea);
    step_clock(&ada.shell, "+1d");
    send(&bea, &ada.account, "Hello");
    until("the acknowledgement", || {
        conversation(&bea, &ada.account, "status") == ["delivered"]
    });
    // The outbox is published once a second, so the last of these is signed while the node stops.
    for text in ["1", "2", "3"] {
        send(&ada, &bea.account, text);
    }
    ada.stop();
    set_clock(&mut ada.shell, "+0");
    ada.post(&["Not locked"]);
}

#[test]
fn a_device_is_not_renewed_with_a_clock_that_three_peers_dispute() {
    let ada = without_tox(with_adjustable_clock("+1d"));
    let _peers = [(); 3].map(|()| owner::beside(Shell::new(), &ada));
    until("their clocks", || {
        ada.shell.run(&["doctor"]).out.contains("most peers")
    });
    assert!(
        ada.shell
            .run(&["device", "renew"])
            .refused(1)
            .contains("most peers")
    );
}

#[test]
fn a_running_node_keeps_redialing_after_its_clock_is_set_back() {
    // A peer that hangs up on every connection.
    let peer = TcpListener::bind("127.0.0.1:0").unwrap();
    peer.set_nonblocking(true).unwrap();
    let port = peer.local_addr().unwrap().port();
    let other = owner::node().listen.clone();
    let address = format!(
        "/ip4/127.0.0.1/tcp/{port}/p2p/{}",
        other.rsplit('/').next().unwrap()
    );
    let mut shell = with_adjustable_clock("+1d");
    shell.run_options = vec!["--new-link".to_owned(), format!("--peer={address}")];
    let mut ada = without_tox(shell);
    let app = Guest::enter(&ada.app);
    until("the first dial", || peer.accept().is_ok());
    step_clock(&ada.shell, "+0d");
    // One may have started before the step.
    for _ in 0..3 {
        until("another dial", || peer.accept().is_ok());
    }
    ada.post(&["Still signed in"]);
    assert!(app.page("/").contains("Still signed in"));
    ada.stop();
}

#[test]
fn an_account_that_was_created_in_the_future_is_repaired_in_the_app() {
    let mut shell = Shell::empty();
    set_clock(&mut shell, "+30d");
    shell.run(&["init", "--yes"]).ok();
    shell.run(&["post", "First"]).ok();
    set_clock(&mut shell, "+0");
    let ada = without_tox(shell);
    let bea = owner::node();
    ada.shell.run(&["post", "Locked"]).refused(1);
    let app = Guest::enter(&ada.app);
    let repair = |password| {
        app.send(
            "/settings/repair",
            &[("clock", "1"), ("password", password)],
        )
    };
    assert_ne!(repair("wrong").status, 200);
    assert!(repair(PASSWORD).text().contains("The dates were corrected"));
    befriend(&ada, &bea);
    assert!(reaches_reader(&ada, &bea, "Second") && reads(&bea, &ada.account, "First"));
    ada.shell.run(&["verify"]).ok();
}

/// On Linux, a suspend looks like this to a process: the clock jumps, and its timers do not.
#[test]
fn a_node_that_wakes_from_sleep_replaces_its_connections() {
    let bea = owner::node();
    let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
    let listen = bea.shell.json(&["status"])["listen"].to_string();
    let port = listen
        .split("/tcp/")
        .nth(1)
        .unwrap()
        .split('/')
        .next()
        .unwrap();
    let id = bea.listen.rsplit('/').next().unwrap();
    let mut shell = with_adjustable_clock("-60");
    let address = format!(
        "/ip4/127.0.0.1/tcp/{}/p2p/{id}",
        proxy.local_addr().unwrap().port()
    );
    shell.run_options.push(format!("--peer={address}"));
    let ada = without_tox(shell);
    let near = proxy.accept().unwrap().0;
    let far = TcpStream::connect(format!("127.0.0.1:{port}")).unwrap();
    let [from_ada, _] = [(&near, &far), (&far, &near)].map(|(from, to)| {
        let mut from = from.try_clone().unwrap();
        let mut to = to.try_clone().unwrap();
        thread::spawn(move || io::copy(&mut from, &mut to))
    });
    ada.shell.run(&["follow", &bea.account]).ok();
    catches_up(&ada, &bea, "Before");
    assert!(!from_ada.is_finished());
    step_clock(&ada.shell, "+0");
    until("the end of the old connection", || from_ada.is_finished());
    catches_up(&ada, &bea, "After");
}

#[test]
fn a_schedule_waits_until_a_peer_confirms_a_jump_of_the_clock() {
    let [mut shell, mut other] = [(); 2].map(|()| Shell::new());
    let due = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(7 * 24);
    fs::write(shell.folder().join("a.md"), "# Next week").unwrap();
    shell
        .run(&["article", "a.md", "--at", &due.to_string()])
        .ok();
    set_clock(&mut shell, "+30d");
    set_clock(&mut other, "+30d");
    let node = without_tox(shell);
    until("the explanation", || {
        node.shell
            .run(&["drafts", "--json"])
            .ok()
            .contains("waiting for a peer")
    });
    assert_eq!(node.texts(&node.account), [""; 0]);
    let _peer = owner::beside(other, &node);
    until("the article", || node.texts(&node.account).len() == 1);
}

mod slow {
    use super::*;

    #[test]
    fn a_clock_that_was_ahead_locks_nothing_and_reorders_nothing() {
        let mut ada = owner::node();
        let bea = owner::node();
        let cy = owner::node();
        befriend(&ada, &bea);
        cy.follow(&ada.account, &ada);
        befriend(&ada, &cy);
        ada.stop();
        set_clock(&mut ada.shell, "+1d");
        send(&ada, &bea.account, "0");
        ada.post(&["Public, from the future"]);
        ada.post(&["--audience", "friends", "Encrypted, from the future"]);
        set_clock(&mut ada.shell, "+0");
        assert!(
            ada.shell
                .run(&["post", "Locked"])
                .refused(1)
                .contains("repair --clock")
        );
        assert!(
            ada.shell
                .run(&["doctor"])
                .out
                .contains("ahead of the clock")
        );
        ada.shell.run(&["friend", "remove", &cy.account]).ok();
        let mut sent: Vec<String> = (0..9).map(|number| number.to_string()).collect();
        sent[1..]
            .iter()
            .for_each(|message| send(&ada, &bea.account, message));

        ada.start();
        ada.dial(&bea);
        ada.dial(&cy);
        until("the posts", || {
            bea.texts(&ada.account) == ["Encrypted, from the future", "Public, from the future"]
        });
        until("the messages", || {
            conversation(&bea, &ada.account, "text") == sent
        });
        send(&bea, &ada.account, "An answer");
        sent.push("An answer".to_owned());
        until("the answer", || {
            conversation(&ada, &bea.account, "text") == sent
        });
        assert!(!reaches_reader(&ada, &cy, "After the removal"));
        ada.shell.run(&["verify"]).ok();
    }

    #[test]
    fn a_revocation_that_was_dated_in_the_future_takes_effect_after_the_repair() {
        let mut ada = owner::node();
        let bea = owner::node();
        befriend(&ada, &bea);
        let stolen = second_device(&ada);
        stolen.dial(&bea);
        catches_up(&stolen, &ada, "First");
        catches_up(&bea, &stolen, "Second");
        assert!(reaches_reader(&bea, &stolen, "Before the revocation"));
        until("the other device's post", || {
            reads(&ada, &ada.account, "Second")
        });
        ada.stop();
        set_clock(&mut ada.shell, "+30d");
        ada.shell
            .run(&[
                "device",
                "revoke",
                "--as-here",
                &owner::device(&stolen.shell),
            ])
            .ok();
        ada.post(&["--audience", "friends", "Third"]);
        set_clock(&mut ada.shell, "+0");
        assert_eq!(ada.shell.json(&["repair", "--clock"])["redated"], true);
        ada.shell.run(&["verify"]).ok();
        ada.start();
        ada.dial(&bea);
        until("the posts", || {
            bea.texts(&ada.account) == ["Third", "Second", "First"]
        });
        assert!(!reaches_reader(&bea, &stolen, "After the revocation"));
        assert!(reaches_reader(&bea, &ada, "For the owner"));
    }

    #[test]
    fn a_copy_that_is_a_year_old_is_renewed_and_keeps_the_later_posts() {
        let [mut lost, mut bea] = [(); 2].map(|()| owner::node());
        bea.follow(&lost.account, &lost);
        catches_up(&bea, &lost, "Before");
        lost.stop();
        let mut shell = crate::recovery::copies::copy(&lost.shell);
        lost.start();
        lost.dial(&bea);
        catches_up(&bea, &lost, "Between");
        lost.kill();
        bea.stop();
        for one in [&mut shell, &mut bea.shell] {
            set_clock(one, "+370d");
        }
        bea.start();
        let ada = owner::beside(shell, &bea);
        assert!(owner::has_banner(&ada, "has expired"));
        assert!(
            ada.shell
                .run(&["post", "Too early"])
                .refused(1)
                .contains("device renew")
        );
        ada.shell.run(&["device", "renew"]).ok();
        catches_up(&bea, &ada, "After");
        assert_eq!(ada.texts(&ada.account), ["After", "Between", "Before"]);
    }
}
