//! A mirror that serves the browser app under a second name. The app itself has its tests in `webapp`.

use std::{fs, process::Command};

use super::{
    club::{Server, certified, club, curl, free_port, member, options},
    hosting::mirror_with,
    peers_certificates::pebble,
};
use crate::{chain::text, messages::chats::refuses, nodes::until, support::Shell};

pub(crate) fn with_bundle() -> Shell {
    let shell = certified("localhost");
    let script = "echo The app > index.html; sha256sum index.html > SHA256SUMS";
    assert!(
        Command::new("sh")
            .args(["-c", script])
            .current_dir(shell.folder())
            .status()
            .unwrap()
            .success()
    );
    shell
}

/// A DNS server for Pebble that resolves every name to loopback, and its address.
pub(crate) fn resolver() -> (Server, String) {
    let [dns, management] = [(); 2].map(|()| format!("127.0.0.1:{}", free_port()));
    let flags = format!(
        "-dns01={dns} -management={management} -http01= -https01= -tlsalpn01= -defaultIPv6="
    );
    let server = Command::new("pebble-challtestsrv")
        .args(options(&flags))
        .spawn();
    (Server(server.unwrap()), dns)
}

#[test]
fn the_app_has_its_own_certificate_and_origin_and_invitations_lead_there() {
    let acme = free_port();
    let (_resolver, dns) = resolver();
    let mut shell = with_bundle();
    shell.run_options = options(&format!(
        "--domain club.localhost --app-domain localhost --app-dir . --https-port 0 --acme-url https://localhost:{acme}/dir"
    ));
    let mut mirror = mirror_with(shell);
    let status = || mirror.shell.json(&["host"])["mirror"]["https"].clone();
    assert!(status()["app"].is_null());
    let origin = text(&status()["origin"]).to_owned();
    let app = origin.replace("club.", "");
    let _authority = pebble(
        &mirror.shell,
        acme,
        origin.rsplit(':').next().unwrap().parse().unwrap(),
        &["-dnsserver", &dns],
    );
    let get = |url: &str| curl(&mirror.shell, &["--cacert", "root.pem", url]);
    until("both certificates", || {
        get(&app).ends_with("The app\n") && get(&origin).starts_with("HTTP/1.1 200")
    });

    let (ada, site) = member(&mirror, "ada");
    until("the website", || get(&site).starts_with("HTTP/1.1 200"));
    for url in [
        format!("{app}/@ada/"),
        format!("{app}/key.pem"),
        format!("{origin}/SHA256SUMS"),
    ] {
        assert!(
            curl(&mirror.shell, &["--insecure", &url]).starts_with("HTTP/1.1 404"),
            "{url}"
        );
    }
    assert_eq!(
        ada.shell.json(&["host"])["hosts"][0]["app"],
        format!("{app}/")
    );

    // The operator checks the app on the mirror itself, which has no account.
    mirror.shell.env.push(("SSL_CERT_FILE", "root.pem".into()));
    let report = mirror
        .shell
        .json(&["verify", &format!("{app}/"), "--app-dir", "."]);
    assert_eq!(report["valid"], true);
}

#[test]
fn a_shared_origin_and_a_damaged_or_missing_app_are_refused() {
    let shell = with_bundle();
    shell.run(&["init", "--mirror-only"]).ok();
    let fails = |flags: &str, cause| {
        let line = format!("run --domain localhost --tls-cert cert.pem --tls-key key.pem {flags}");
        refuses(&shell, &Vec::from_iter(line.split(' ')), cause);
    };
    fails("--app-domain LOCALHOST", "other than --domain");
    fails("--app-url https://localhost/app", "other than --domain");
    fails("--app-domain app.localhost", "cargo xtask webapp");
    fails(
        "--app-domain app.localhost --app-dir .",
        "not for app.localhost",
    );
    fs::write(shell.folder().join("index.html"), "Changed").unwrap();
    fails("--app-domain app.localhost --app-dir .", "does not match");
    refuses(
        &member(&club(), "ada").0.shell,
        &["device", "link"],
        "--app-domain",
    );
}
