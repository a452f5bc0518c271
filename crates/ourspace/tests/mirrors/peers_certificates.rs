//! A mirror's certificates, with Pebble and other certificate authorities.

use std::{fs, process::Command, time::Duration};

use serde_json::json;

use super::{
    club::{Server, certified, club, curl, finding, free_port, options},
    hosting::{close_laptop, mirror_with},
    peers_https::https,
};
use crate::{
    chain::text,
    nodes::{Node, until, within},
    support::Shell,
};

/// Starts Pebble on `port`. It validates names at `validation_port`, and its certificates last 15 seconds.
pub(crate) fn pebble(shell: &Shell, port: u16, validation_port: u16, flags: &[&str]) -> Server {
    let management = free_port();
    let config = json!({ "pebble": {
        "listenAddress": format!("127.0.0.1:{port}"),
        "managementListenAddress": format!("127.0.0.1:{management}"),
        "certificate": "cert.pem",
        "privateKey": "key.pem",
        "tlsPort": validation_port,
        "certificateValidityPeriod": 15,
    }});
    fs::write(shell.folder().join("pebble.json"), config.to_string()).unwrap();
    let mut command = Command::new("pebble");
    command
        .current_dir(shell.folder())
        .args(["-strict", "-config", "pebble.json"])
        .args(flags)
        .envs([("PEBBLE_VA_NOSLEEP", "1"), ("PEBBLE_WFE_NONCEREJECT", "0")]);
    let server = Server(command.spawn().unwrap());
    let root = || curl(shell, &[&format!("https://localhost:{management}/roots/0")]);
    until("Pebble", || !root().is_empty());
    fs::write(shell.folder().join("root.pem"), root()).unwrap();
    server
}

fn acme_mirror(port: u16) -> Node {
    let mut shell = certified("localhost");
    shell.run_options = options(&format!(
        "--domain localhost --https-port 0 --acme-url https://localhost:{port}/dir"
    ));
    mirror_with(shell)
}

#[test]
fn pebble_issues_and_renews_a_certificate_that_outlasts_a_restart() {
    let port = free_port();
    let mut mirror = acme_mirror(port);
    until("the failure", || {
        finding(&mirror.shell, "certificate")
            .1
            .contains("could not reach the certificate authority")
    });
    let origin = text(&https(&mirror)["origin"]).to_owned();
    let authority = pebble(
        &mirror.shell,
        port,
        origin.rsplit(':').next().unwrap().parse().unwrap(),
        &[],
    );
    let is_trusted =
        || curl(&mirror.shell, &["--cacert", "root.pem", &origin]).starts_with("HTTP/1.1 200");
    until("the certificate", is_trusted);
    let first: jiff::Timestamp = text(&https(&mirror)["expires"]).parse().unwrap();
    until("its renewal", || {
        jiff::Timestamp::now() > first + Duration::from_secs(1) && is_trusted()
    });
    drop(authority);
    mirror.kill();
    mirror.start();
    assert!(
        text(&https(&mirror)["expires"])
            .parse::<jiff::Timestamp>()
            .unwrap()
            > first
    );
}

#[test]
fn a_rate_limiting_authority_is_reported_and_users_are_still_served() {
    let port = free_port();
    let mirror = acme_mirror(port);
    let script = r#"
        const [key, cert] = ['key.pem', 'cert.pem'].map((name) => fs.readFileSync(name))
        https.createServer({ key, cert }, ({ method, headers }, response) => {
          const url = `https://${headers.host}/`
          const body = method === 'POST' ? { type: 'urn:ietf:params:acme:error:rateLimited', detail: `${'too many '.repeat(60)}https://example.org/unpause` } : { newNonce: url, newAccount: url, newOrder: url }
          response.writeHead(body.type ? 429 : 200, { 'Replay-Nonce': 'AAAA', ...(body.type && { 'Retry-After': 3600 }) }).end(JSON.stringify(body))
        }).listen(process.argv[1], '127.0.0.1')"#;
    let _authority = Server(
        Command::new("node")
            .args(["-e", script, &port.to_string()])
            .current_dir(mirror.shell.folder())
            .spawn()
            .unwrap(),
    );
    until("the limit", || {
        let message = finding(&mirror.shell, "certificate").1;
        message.contains("rate limit was reached") && message.contains("example.org/unpause")
    });
    close_laptop(&mut super::hosting::user_of(&mirror));
}

mod slow {
    use super::*;

    #[test]
    fn a_replaced_certificate_is_served_without_a_restart() {
        let club = club();
        let renewed = certified("localhost");
        let origin = https(&club)["origin"].clone();
        let is_served = || curl(&renewed, &[text(&origin)]).contains(" 200 ");
        assert!(!is_served());
        for file in ["cert.pem", "key.pem"] {
            fs::copy(renewed.folder().join(file), club.shell.folder().join(file)).unwrap();
        }
        within(Duration::from_secs(90), "the new certificate", is_served);
    }

    #[test]
    fn a_name_that_leads_elsewhere_is_reported() {
        let port = free_port();
        let mirror = acme_mirror(port);
        let _authority = pebble(&mirror.shell, port, port, &[]);
        until("the refusal", || {
            finding(&mirror.shell, "certificate")
                .1
                .contains("Check that the name points to this computer")
        });
    }

    #[test]
    fn a_certificate_is_renewed_early_when_its_authority_says_so() {
        let script = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/tests/peers/impatient-authority.mjs"
        );
        let port = free_port();
        let mut mirror = acme_mirror(port);
        let _authority = Server(
            Command::new("node")
                .args([script, &port.to_string()])
                .current_dir(mirror.shell.folder())
                .spawn()
                .unwrap(),
        );
        until("the certificate", || https(&mirror)["expires"].is_string());
        let first = https(&mirror)["expires"].clone();
        mirror.kill();
        mirror.start();
        until("its renewal", || {
            https(&mirror)["expires"].as_str() > first.as_str()
        });
        assert!(mirror.shell.folder().join("replaced").exists());
    }
}
