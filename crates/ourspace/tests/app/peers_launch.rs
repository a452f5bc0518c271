//! `open` and `stop`, with curl as the browser, and `service` without a service manager.

use std::fs;

use crate::{chain::text, nodes::until, schema, support::Shell};

/// Stops a node that runs in the background, also if the test fails.
struct Background(Shell);

impl Drop for Background {
    fn drop(&mut self) {
        self.0.run(&["stop"]);
    }
}

/// Another user tries the URL from the command line first, and a web page guesses it.
const BROWSER: &str = r#"
    echo "$1" > argument
    setpriv --reuid 65534 curl -si "$1" > stolen
    curl -si "${1%/*}/guess" >> stolen
    curl -sL -b '' "$1" > page"#;

#[test]
fn open_starts_one_node_and_signs_in_only_this_user() {
    for (mut shell, title) in [(Shell::empty(), "Welcome"), (Shell::new(), "Timeline")] {
        fs::write(shell.folder().join("browser"), BROWSER).unwrap();
        shell.env.push(("BROWSER", "sh browser %s".to_owned()));
        let Background(shell) = &Background(shell);
        let read = |name| fs::read_to_string(shell.folder().join(name)).unwrap_or_default();
        let first = shell
            .run(&["open", "--json", "--", "--local", "--port", "0"])
            .json();
        schema::holds("open", &first);
        assert_eq!([&first["started"], &first["opened"]], [true; 2]);
        until("the page", || read("page").contains(title));
        let secret = text(&first["app"]).rsplit('/').next().unwrap();
        assert!(!(read("argument") + &read("stolen")).contains(secret));

        let second = shell.json(&["open", "--no-browser"]);
        assert!(second["started"] == false && second["app"] == first["app"]);
        let service = shell.run(&["run", "--local", "--background"]);
        assert!(service.ok().is_empty() && !service.err.contains(secret));
        for was_running in [true, false] {
            let answer = shell.json(&["stop"]);
            schema::holds("stop", &answer);
            assert_eq!(answer["stopped"], was_running);
        }
    }
}

#[test]
fn a_start_that_fails_says_why() {
    let mut shell = Shell::new();
    shell
        .env
        .push(("HOME", shell.folder().display().to_string()));
    let Background(shell) = &Background(shell);
    assert!(
        shell
            .run(&["service", "install"])
            .refused(1)
            .contains("no service manager")
    );
    assert_eq!(shell.names(), ["home"]);
    assert!(
        shell
            .run(&["open", "--", "--locl"])
            .refused(2)
            .contains("--locl")
    );
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port().to_string();
    assert!(
        shell
            .run(&["open", "--", "--local", "--port", &port])
            .refused(1)
            .contains("cannot listen")
    );
}
