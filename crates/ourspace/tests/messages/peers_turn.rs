//! A mirror's TURN server: stock coturn, with the configuration that the mirror writes.

use std::{
    fs,
    net::{TcpListener, TcpStream},
    process::{Child, Command, Stdio},
};

use serde_json::json;

use crate::{
    chain::text,
    mirrors::hosting::{mirror, reaches, user_of},
    nodes::{Node, until},
    schema,
    served::Guest,
    tox::CallSocket,
};

struct Coturn(Child);

impl Coturn {
    /// Runs it on loopback alone.
    fn start(mirror: &Node, config: &str, port: u16) -> Self {
        let path = mirror.shell.folder().join("installed.conf");
        fs::write(&path, config).unwrap();
        let mut command = Command::new("turnserver");
        command.args(
            "-L 127.0.0.1 -E 127.0.0.1 -m 1 -l stdout --db :memory: --pidfile= -c".split(' '),
        );
        let server = Self(command.arg(path).stdout(Stdio::null()).spawn().unwrap());
        until("coturn", || TcpStream::connect(("127.0.0.1", port)).is_ok());
        server
    }
}

impl Drop for Coturn {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

fn diagnosis(mirror: &Node) -> String {
    let output = mirror.shell.command(&["doctor"]).output().unwrap().stdout;
    String::from_utf8(output)
        .unwrap()
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn users_get_credentials_and_doctor_finds_a_server_that_is_down_or_unsafe() {
    let mirror = mirror();
    let user = user_of(&mirror);
    reaches(&user, "synced");
    let mut socket = CallSocket::open(&user);
    assert_eq!(socket.plan(&mirror.account)["ice_servers"], json!([]));
    assert!(diagnosis(&mirror).contains("No TURN server"));
    let guest = Guest::enter(&mirror.app);
    assert!(guest.page("/").contains("Calls are not relayed"));
    for name in [
        &[][..],
        &["--name", "a\nallow-loopback-peers"],
        &["--name", "a.example:1"],
    ] {
        let refused = mirror.shell.run(&[&["host", "turn"], name].concat());
        assert!(refused.refused(1).contains("--name"));
    }

    let port = TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap()
        .port();
    let set_up = [
        "host",
        "turn",
        "--name",
        "127.0.0.1",
        "--port",
        &port.to_string(),
    ];
    let written = mirror.shell.json(&set_up);
    schema::holds("host-turn", &written);
    let config = fs::read_to_string(text(&written["config"])).unwrap();
    mirror.shell.run(&set_up).ok();
    assert_eq!(
        fs::read_to_string(text(&written["config"])).unwrap(),
        config
    );
    assert!(guest.page("/").contains(&format!("127.0.0.1:{port}")));
    let status = mirror.shell.json(&["host"]);
    assert_eq!(status["mirror"]["turn"], format!("127.0.0.1:{port}"));
    let server = socket.plan(&mirror.account)["ice_servers"][0].take();
    assert_eq!(
        server["urls"][0],
        format!("turn:127.0.0.1:{port}?transport=udp")
    );
    let (expiry, name) = text(&server["username"]).split_once(':').unwrap();
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    assert!((now + 3_400..=now + 3_600).contains(&expiry.parse().unwrap()));
    assert!(!user.account.to_lowercase().contains(name));

    assert!(diagnosis(&mirror).contains("Check that coturn runs"));
    for (old, new, finding) in [
        ("", "", "relays calls, and refuses private addresses"),
        ("denied-peer-ip=192.168.", "#", "would relay to 192.168.0.1"),
        (
            "static-auth-secret=",
            "static-auth-secret=0",
            "refuses the mirror's credentials",
        ),
    ] {
        let _server = Coturn::start(&mirror, &config.replace(old, new), port);
        let found = diagnosis(&mirror);
        assert!(found.contains(finding), "{found}");
    }
    mirror.shell.run(&["host", "turn", "--off"]).ok();
    assert_eq!(socket.plan(&mirror.account)["ice_servers"], json!([]));
}
