//! The demo: five accounts that follow each other and are deleted on exit.

use std::{
    io::{BufRead as _, BufReader},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use crate::nodes::{Node, until};
use crate::schema;
use crate::served::{self, Guest};
use crate::support::Shell;
use serde_json::Value;

/// The demo process; killed when the test ends, even on failure.
struct Demo(Child);

impl Drop for Demo {
    fn drop(&mut self) {
        // It may have ended already.
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

#[test]
fn the_demo_answers_the_first_post_and_no_follower_hears_of_it() {
    let user = Node::new();
    let follower = Node::new();
    let guest = Guest::enter(&user.app);
    assert_eq!(guest.send("/look", &[]).status, 303);
    until("the demo's posts", || {
        let page = guest.page("/");
        ["space station", "The old forest", "The lake this morning"]
            .iter()
            .all(|text| page.contains(text))
    });
    follower.follow(&user.account, &user);
    until("the follower", || {
        guest.page("/alerts").contains("followed you")
    });
    let post = user.post(&["My first post"]);
    until("the notification", || {
        guest.page("/alerts").contains("Welcome to OurSpace!")
    });
    assert_eq!(guest.page("/alerts/count"), "2");
    user.post(&["Thanks", "--reply-to", &post]);
    until("the later reply", || {
        follower.texts(&user.account).len() == 2
    });
    assert_eq!(follower.answers(&post), ["Thanks"]);
    let welcome = served::after(&guest.page("/alerts"), "data-post=\"").to_owned();
    user.post(&["Hello", "--reply-to", &format!("ourspace:{welcome}")]);
    assert_eq!(user.answers(&post).len(), 3);
    guest.send("/look", &[("leave", "1")]);
    assert_eq!(guest.page("/alerts/count"), "1");
}

mod slow {
    use super::*;

    #[test]
    fn demo_runs_five_connected_nodes_and_cleans_up() {
        let shell = Shell::empty();
        let mut command = shell.command(&["demo", "--json"]);
        let abandoned =
            tempfile::TempDir::with_prefix_in("ourspace-demo-", shell.folder()).unwrap();
        std::fs::write(abandoned.path().join("demo.lock"), "").unwrap();
        command.env("TMPDIR", shell.folder());
        let log = shell.folder().join("demo.log");
        command.stderr(std::fs::File::create(&log).unwrap());
        let mut demo = Demo(command.stdout(Stdio::piped()).spawn().unwrap());
        let mut line = String::new();
        let mut out = BufReader::new(demo.0.stdout.take().unwrap());
        out.read_line(&mut line).unwrap();
        let output: Value = serde_json::from_str(&line).unwrap();
        schema::holds("demo", &output);
        let people = output["people"].as_array().unwrap();
        assert_eq!(people.len(), 5);
        let guest = Guest::enter(people[0]["app"].as_str().unwrap());
        let begin = Instant::now();
        // Every account's images are replicated.
        let all = people.iter().map(|one| one["account"].as_str().unwrap());
        let all: Vec<String> = all.map(|one| format!("/at/{one}?tab=media")).collect();
        while !all.iter().all(|one| guest.page(one).contains("data-zoom")) {
            assert!(
                begin.elapsed() < Duration::from_secs(60),
                "{}",
                guest.page("/people")
            );
            thread::sleep(Duration::from_millis(50));
        }
        let page = guest.page("/people");
        let mut names = people.iter().map(|one| one["name"].as_str().unwrap());
        assert!(names.all(|name| page.contains(name)), "{page}");
        let page = guest.page("/");
        assert!(
            !page.contains("href=\"ourspace:"),
            "links lead to pages that are here"
        );
        let answered = page.split("class=\"answers\">").nth(1).unwrap();
        let answered = answered.split("href=\"").nth(1).unwrap();
        guest.page(answered.split('"').next().unwrap());
        until("the conversations", || {
            let page = guest.page("/messages");
            page.contains("Teo Okafor")
                && page.contains("mentioned you")
                && guest.page("/").contains("The old forest")
        });
        until("the friends", || guest.page(&all[0]).contains("2 friends"));
        assert!(!abandoned.path().exists());
        // Their data directories work with ordinary commands.
        let home = people[0]["home"].as_str().unwrap();
        let told = Command::new(env!("CARGO_BIN_EXE_ourspace"))
            .args(["--home", home, "--json", "status"])
            .output()
            .unwrap();
        let status: Value = serde_json::from_slice(&told.stdout).unwrap();
        assert_eq!(status["follows"], 4);
        let interrupt = Command::new("kill")
            .args(["-INT", &demo.0.id().to_string()])
            .status();
        assert!(interrupt.unwrap().success());
        assert!(demo.0.wait().unwrap().success());
        let folder = output["folder"].as_str().unwrap();
        assert!(!std::path::Path::new(folder).exists());
        let log = std::fs::read_to_string(log).unwrap();
        assert!(!log.contains("panicked"), "{log}");
    }
}
