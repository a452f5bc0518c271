//! Each way in which a data directory comes back: what it may do, and that the command line, the API and the
//! app say the same (decision 0057).

use ourspace_node::{Home, sync::mirror::take};
use serde_json::{Value, json};

use super::copies::copy;
use crate::{
    chain::{list, text},
    communities::sources::{held, waits},
    friends::sources::knows_other_device,
    messages::{chats, direct::without_tox},
    mirrors::{
        backups::restore,
        hosting::{close_laptop, code, mirror},
    },
    nodes::{Node, until},
    observed::befriend,
    owner::{self, Phrases, device, reads},
    schema,
    served::{Guest, Program},
    support::Shell,
};

/// The problems that pause a node, with their banners in German.
const PAUSES: [(&str, &str); 3] = [
    ("restored_key", "problem-restored-key"),
    ("restored", "problem-restored"),
    ("copied", "problem-copied"),
];

#[derive(Clone, Copy, PartialEq)]
enum Way {
    RestoreWithKey,
    RestoreWithoutKey,
    RestoreFromMirror,
    FileCopy,
    DiskImage,
    SecondCopy,
}

/// The start of a German text, up to the first character that a page would escape.
fn german(key: &str) -> &'static str {
    let mut lines = include_str!("../../../web/locales/de.ftl").lines();
    let text = lines.find_map(|line| line.strip_prefix(key)?.strip_prefix(" = "));
    text.unwrap().split(['{', '\'', '"', '&']).next().unwrap()
}

fn german_page(app: &Guest, path: &str) -> String {
    let line = format!("GET {path}");
    app.ask(&line, &["Accept-Language: de"], b"").ok().text()
}

/// A returned data directory, with the views of its state.
struct Returned {
    node: Node,
    app: Guest,
}

impl Returned {
    fn problems(&self) -> Value {
        self.node.shell.json(&["status"])["problems"].clone()
    }

    fn has(&self, problem: &str) -> bool {
        list(&self.problems()).contains(&json!(problem))
    }

    /// Checks that every frontend shows this pause, or none.
    fn shows(&self, pause: Option<&str>) {
        let scopes = [("name", "test"), ("admin", "1"), ("messages", "1")];
        let program = Program::new(&self.app, &scopes);
        let api = || program.json("GET /api/v1/problems", "", "");
        schema::holds("problems", &api());
        until("the same problems", || api() == self.problems());
        let held = self.node.shell.json(&["held"]);
        assert_eq!(held["paused"], pause.is_some());
        assert_eq!(program.json("GET /api/v1/held", "", ""), held);
        let pages = ["/", "/held", "/settings"].map(|path| german_page(&self.app, path));
        for (problem, key) in PAUSES {
            assert_eq!(self.has(problem), pause == Some(problem), "{problem}");
            assert!(pause != Some(problem) || pages[0].contains(german(key)));
        }
        assert_eq!(pages[1].contains("value=\"resume\""), pause.is_some());
        for warning in list(&self.node.shell.json(&["status"])["warnings"]) {
            assert!(
                pages
                    .iter()
                    .all(|page| !page.contains(&text(warning)[..30]))
            );
        }
    }

    /// Sends a group message, which has to wait for a holder.
    fn keeps_group_message(&self) {
        let group = chats::group(&self.node);
        let id = text(&group["id"]);
        self.node
            .shell
            .run(&["message", "send", id, "To the group"])
            .ok();
        assert_eq!(crate::tox::last(&self.node, id)["status"], "waiting");
    }

    /// Whether a public post and a friends-only one are accepted.
    fn may_post(&self) -> [bool; 2] {
        ["public", "friends"].map(|audience| {
            let words = ["post", "--audience", audience, audience];
            let done = self
                .node
                .shell
                .run(&[&words[..], &["--json", "--anyway"]].concat());
            let is_waiting = done.code == 0 && done.json()["waiting"].is_string();
            if is_waiting {
                self.node
                    .shell
                    .run(&["held", "discard", done.json()["id"].as_str().unwrap()])
                    .ok();
            }
            done.code == 0 && !is_waiting
        })
    }
}

/// Returns the data directory, a friend who has a newer post, and whatever else has to keep running. All but
/// the first are off.
fn come_back(way: Way) -> (Returned, Node, Node) {
    let (phrases, shell) = Phrases::create();
    let mut lost = without_tox(shell);
    let mut bea = owner::node();
    let mut other = mirror();
    bea.follow(&lost.account, &lost);
    befriend(&lost, &bea);
    chats::create(&[&lost, &bea]);
    if way == Way::RestoreWithoutKey {
        let second = crate::messages::direct::second_device(&lost);
        second.dial(&bea);
        until("the friend and the group", || {
            crate::observed::friend(&second, &bea)["unconfirmed"] == false
                && chats::group(&second)["state"] == chats::group(&lost)["state"]
        });
        lost = second;
    }
    let mut shell = Shell::empty();
    if way == Way::RestoreFromMirror {
        lost.shell.run(&["host", "add", &code(&other.shell)]).ok();
        close_laptop(&mut lost);
        restore(
            &shell,
            &phrases.recovery,
            &["--mirror", &code(&other.shell)],
        )
        .ok();
    } else if matches!(way, Way::RestoreWithKey | Way::RestoreWithoutKey) {
        let file = shell.folder().join("backup");
        lost.shell.run(&["backup", file.to_str().unwrap()]).ok();
        shell.run(&["restore", "backup"]).ok();
    } else {
        lost.stop();
        shell = copy(&lost.shell);
    }
    if way == Way::DiskImage {
        let store = ourspace_store::Store::open(&shell.home()).unwrap();
        store
            .write(|writer| writer.remove_setting("node.fingerprint"))
            .unwrap();
    }
    lost.kill();
    lost.start();
    lost.dial(&bea);
    lost.post(&["Newer"]);
    until("the newer post", || reads(&bea, &lost.account, "Newer"));
    bea.wait_for_feed(&lost);
    for node in [&mut lost, &mut bea, &mut other] {
        node.kill();
    }
    let node = without_tox(shell);
    let app = Guest::enter(&node.app);
    let other = if way == Way::SecondCopy { lost } else { other };
    (Returned { node, app }, bea, other)
}

fn check_row(way: Way, pause: Option<&str>, may_post: [bool; 2]) {
    // Before a peer, and after the user has resumed in the app.
    let (alone, _bea, _other) = come_back(way);
    alone.shows(pause);
    alone.keeps_group_message();
    assert_eq!(alone.may_post(), may_post);
    alone.app.send("/held", &[("action", "resume")]);
    alone.shows(None);
    // Posts for friends stay behind the revocation of the replaced device.
    let revokes = matches!(way, Way::RestoreWithKey | Way::RestoreFromMirror);
    assert_eq!(alone.may_post(), [true, !revokes]);
    assert_eq!(alone.has("stale_friends"), pause.is_some());

    // After a peer.
    let (joined, mut bea, mut other) = come_back(way);
    for peer in [&mut bea, &mut other] {
        peer.start();
        joined.node.dial(peer);
    }
    until("the newer post, and the end of the pause", || {
        reads(&joined.node, &joined.node.account, "Newer")
            && joined.node.shell.json(&["held"])["paused"] == false
    });
    until("the revocation", || {
        !held(&joined.node).contains(&"device".to_owned())
    });
    joined.shows(None);
    assert_eq!(joined.may_post(), [true; 2]);
    // Only a mirror can vouch for the friend list.
    until("the friend list", || {
        joined.has("stale_friends") == (way != Way::RestoreFromMirror)
    });
    if way == Way::RestoreFromMirror {
        let hosts = joined.node.shell.json(&["host", "wait"]);
        assert_eq!(hosts["hosts"][0]["backup"]["current"], true);
    }
    if way == Way::SecondCopy {
        until("the other copy", || {
            other.post(&["Still here"]);
            joined.has("copy_in_use")
        });
        assert!(german_page(&joined.app, "/").contains(german("problem-copy-in-use")));
    }
}

#[test]
fn a_restore_without_the_account_key() {
    check_row(Way::RestoreWithoutKey, Some("restored_key"), [false; 2]);
}

fn waits_while_changes_are_missing(mut first: Node, turn_off: fn(&mut Node)) {
    let bea = owner::node();
    bea.follow(&first.account, &first);
    befriend(&first, &bea);
    let mut second = crate::messages::direct::second_device(&first);
    crate::messages::direct::catches_up(&first, &second, "Linked");
    second.kill();
    turn_off(&mut first);

    // Only the record of the second device's last change gets out.
    second.post(&["Lost with the device"]);
    let source = Home::open_reader(&second.shell.home()).unwrap();
    let heads = source
        .store()
        .read()
        .unwrap()
        .heads(source.account().unwrap());
    let records = Vec::from_iter(heads.unwrap().iter().cloned());
    take(&Home::open(&first.shell.home()).unwrap(), &records).unwrap();
    first.start();
    first.dial(&bea);
    let words = ["post", "--audience", "friends", "Typed"];
    waits(&first, &words);
    assert!(!reads(&first, &first.account, "Typed"));
    second.start();
    second.dial(&first);
    until("the post", || reads(&bea, &first.account, "Typed"));
}

mod slow {
    use super::*;

    #[test]
    fn a_restore_with_the_account_key() {
        check_row(Way::RestoreWithKey, Some("restored"), [true, false]);
    }

    #[test]
    fn a_restore_from_a_mirror() {
        check_row(Way::RestoreFromMirror, Some("restored"), [true, false]);
    }

    #[test]
    fn a_file_copy() {
        check_row(Way::FileCopy, Some("copied"), [true; 2]);
    }

    #[test]
    fn a_disk_image() {
        check_row(Way::DiskImage, None, [true; 2]);
    }

    #[test]
    fn two_running_copies() {
        check_row(Way::SecondCopy, Some("copied"), [true; 2]);
    }

    #[test]
    fn a_device_that_is_not_approved_cannot_vouch_for_the_friend_list() {
        let (phrases, shell) = Phrases::create();
        let mut ada = without_tox(shell);
        ada.shell.run(&["vault", "off"]).ok();
        let bea = owner::node();
        bea.follow(&ada.account, &ada);
        befriend(&ada, &bea);
        let mut approved = crate::messages::direct::second_device(&ada);
        knows_other_device(&ada);
        let thief = owner::beside(phrases.restore().1, &ada);
        until("the alert", || owner::is_notified(&ada, "new_device"));
        ada.shell
            .run(&["device", "deny", &device(&thief.shell)])
            .ok();
        approved.kill();
        ada.kill();
        ada.start();
        ada.dial(&thief);
        crate::messages::direct::catches_up(&thief, &ada, "Connected");
        waits(&ada, &["post", "--audience", "friends", "Typed"]);
    }

    #[test]
    fn nothing_is_sent_while_a_mirror_answers_but_another_devices_changes_are_missing() {
        let mirror = mirror();
        waits_while_changes_are_missing(crate::mirrors::hosting::user_of(&mirror), close_laptop);
    }

    #[test]
    fn nothing_is_sent_either_if_only_a_follower_answers() {
        waits_while_changes_are_missing(owner::node(), Node::stop);
    }

    #[test]
    fn a_post_that_a_copy_has_held_waits_for_the_removals_of_its_lost_history() {
        let mut mirror = mirror();
        let mut lost = crate::mirrors::hosting::user_of(&mirror);
        let [mut bea, mut eve] = [(); 2].map(|()| owner::node());
        for friend in [&bea, &eve] {
            friend.follow(&lost.account, &lost);
            befriend(&lost, friend);
        }
        let second = crate::messages::direct::second_device(&lost);
        crate::messages::direct::catches_up(&lost, &second, "Linked");
        drop(second);
        close_laptop(&mut lost);
        let saved = copy(&lost.shell);
        bea.kill();
        eve.kill();
        lost.start();
        lost.shell.run(&["friend", "remove", &eve.account]).ok();
        close_laptop(&mut lost);
        mirror.kill();

        let copy = without_tox(saved);
        for friend in [&bea, &eve] {
            copy.shell.run(&["friend", "confirm", &friend.account]).ok();
        }
        // This record supersedes the lost one, which is then a fork and no head.
        copy.post(&["Public"]);
        let form = [("text", &b"Held"[..]), ("audience", b"friends")];
        Guest::enter(&copy.app).upload("/write", &form);
        assert!(!reads(&copy, &copy.account, "Held"));
        mirror.start();
        copy.dial(&mirror);
        until("the post", || reads(&copy, &copy.account, "Held"));
        copy.shell.run(&["held", "resume"]).ok();
        for friend in [&mut bea, &mut eve] {
            friend.start();
            friend.dial(&mirror);
        }
        assert!(!owner::reaches_reader(&copy, &eve, "Later"));
        assert!(!reads(&eve, &copy.account, "Held"));
        // The merge has made the list stale again.
        copy.shell.run(&["friend", "confirm", &bea.account]).ok();
        until("the friend", || reads(&bea, &copy.account, "Held"));
    }

    #[test]
    fn a_device_merges_the_older_version_of_a_lost_device_whose_last_tree_is_gone() {
        let shell = Shell::new();
        let mut second = Node::of(shell.link_device());
        let mut first = Node::of(shell);
        let mut follower = Node::new();
        let account = first.account.clone();
        second.dial(&first);
        second.post(&["From the second device"]);
        until("the merge", || first.texts(&account).len() == 1);
        second.stop();
        first.post(&["Only the follower has this"]);
        follower.follow(&account, &first);
        follower.wait_for_feed(&first);
        follower.stop();
        first.post(&["Only its record is left"]);
        first.kill();
        let lost = Home::open_reader(&first.shell.home()).unwrap();
        let heads = lost.store().read().unwrap().heads(account.parse().unwrap());
        let heads = Vec::from_iter(heads.unwrap().iter().cloned());
        take(&Home::open(&second.shell.home()).unwrap(), &heads).unwrap();

        second.start();
        follower.start();
        follower.dial(&second);
        let has_older =
            || (second.texts(&account)).contains(&"Only the follower has this".to_owned());
        until("the older version", has_older);
    }
}
