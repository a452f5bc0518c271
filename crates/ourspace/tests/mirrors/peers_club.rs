//! Setting up a club's mirror with one command, and its public form for asking to join.

use std::{fs, time::Duration};

use serde_json::json;

use super::{
    club::{certified, club, curl, free_port},
    operator::operator_link,
    peers_certificates::pebble,
    peers_https::between,
    peers_https_app::{resolver, with_bundle},
};
use crate::{
    account::cli_init_terminal::terminal,
    chain::{list, text},
    invitations::links::{choir, open},
    messages::{chats::group, direct::without_tox},
    nodes::{Node, until, within},
    served::Guest,
    support::Shell,
};

/// A new account that trusts a mirror's certificate.
fn visitor(mirror: &Shell, authority: &str) -> Node {
    let mut shell = Shell::new();
    let path = mirror.folder().join(authority);
    shell
        .env
        .push(("SSL_CERT_FILE", path.display().to_string()));
    without_tox(shell)
}

#[test]
fn one_command_gets_a_certificate_names_what_is_missing_and_ends_with_the_operators_link() {
    let [acme, port] = [(); 2].map(|()| free_port());
    let shell = with_bundle();
    let (_resolver, dns) = resolver();
    let _authority = pebble(&shell, acme, port, &["-dnsserver", &dns]);
    let read = |name| fs::read_to_string(shell.folder().join(name)).unwrap();
    fs::write(
        shell.folder().join("authority.pem"),
        read("authority.pem") + &read("root.pem"),
    )
    .unwrap();
    let line = format!(
        "run --mirror-only --domain localhost --local --port 0 --https-port {port} \
         --acme-url https://localhost:{acme}/dir --app-dir . --app-domain app.invalid"
    );
    let mut session = terminal(&shell, &Vec::from_iter(line.split(' ')));
    let (report, link) = session
        .exp_regex("https://localhost:[0-9]+/join#[a-z2-7]{26}")
        .unwrap();
    for expected in [
        "ok       Port",
        "ok       Valid until",
        "missing  The browser app's name: app.invalid",
    ] {
        assert!(report.contains(expected), "{report}");
    }
    let ada = visitor(&shell, "root.pem");
    // A link preview fetches the page, and claims nothing.
    assert!(curl(&shell, &[&link]).contains("location: https://app.invalid"));
    assert_eq!(
        ada.shell.json(&["invite", "accept", &link])["hosts"][0]["operator"],
        0
    );
    shell.run(&["stop"]).ok();
}

#[test]
fn a_service_takes_its_options_from_the_environment_trusts_only_its_proxy_and_logs_no_link() {
    let port = free_port();
    let mut shell = certified("localhost");
    shell.env.extend([
        ("OURSPACE_MIRROR_ONLY", "1".to_owned()),
        ("OURSPACE_DOMAIN", "localhost".to_owned()),
        ("OURSPACE_HTTPS_PORT", free_port().to_string()),
        ("OURSPACE_PROXY_PORT", port.to_string()),
        (
            "OURSPACE_PROXY_ADDRESS",
            "10.88.0.0/16, 127.0.0.2".to_owned(),
        ),
        ("OURSPACE_TLS_CERT", String::new()),
    ]);
    let mirror = Node::of(shell);
    let log = || fs::read_to_string(mirror.shell.folder().join("node.log")).unwrap();
    until("the report", || log().contains("`ourspace host operator`"));
    assert!(
        log().contains("missing  Port") && !log().contains("/join#"),
        "{}",
        log()
    );
    let url = format!("http://127.0.0.1:{port}/");
    let from = |address| {
        curl(
            &mirror.shell,
            &["--interface", address, "-H", "Host: localhost", &url],
        )
    };
    assert!(from("127.0.0.2").starts_with("HTTP/1.1 200"));
    assert_eq!(from("127.0.0.1"), "");
}

mod slow {
    use super::*;

    #[test]
    fn a_visitor_asks_to_join_and_reads_the_operators_answer() {
        let mirror = club();
        let [ada, bea] = [(); 2].map(|()| visitor(&mirror.shell, "authority.pem"));
        let link = operator_link(&mirror, &[]);
        let origin = link.split("/join").next().unwrap();
        ada.shell.run(&["invite", "accept", &link]).ok();
        let id = &choir(&ada);
        let get = |path: &str| curl(&mirror.shell, &[&format!("{origin}{path}")]);
        let ask = |form: &str| curl(&mirror.shell, &["-d", form, &format!("{origin}/ask")]);
        assert!(!get("/").contains("Ask to join") && ask("name=Bea").starts_with("HTTP/1.1 404"));

        ada.shell.run(&["host", "page", "--ask-to-join", "on"]).ok();
        assert!(get("/").contains("Ask to join") && ask("name=+").starts_with("HTTP/1.1 422"));
        let form = "name=%3Cb%3EBea%1B%5B2J&message=%3Cscript%3Ealto";
        let submit =
            |once| between(&ask(&format!("{form}&once={once}")), "location: ", '\r').to_owned();
        let pages = [0, 1, 2, 3, 4].map(submit);
        assert!(get("/ask").contains("name=\"once\"") && submit(0) == pages[0]);
        assert!(ask(form).starts_with("HTTP/1.1 429") && get("/").starts_with("HTTP/1.1 200"));
        assert!(get(&pages[0]).contains("has been sent"));
        let app = Guest::enter(&ada.app);
        within(Duration::from_secs(90), "the notice", || {
            app.page("/").contains("reports or requests are waiting")
        });
        let page = app.page("/operator");
        assert!(
            page.contains("alto") && !page.contains("<script>alto") && !page.contains("<b><b>"),
            "{page}"
        );
        assert!(!ada.shell.run(&["host", "users"]).ok().contains('\x1b'));

        let users = ada.shell.json(&["host", "users"]);
        let first = text(&list(&users["requests"])[0]["id"]);
        ada.shell.run(&["host", "admit", first, "--group", id]).ok();
        assert_eq!(
            ada.shell.json(&["host", "decline", "--all"])["requests"],
            json!([])
        );
        let answers = pages.map(|path| get(&path));
        assert_eq!(
            answers
                .iter()
                .filter(|page| page.contains("was declined"))
                .count(),
            4
        );
        let approved = answers
            .iter()
            .find(|page| page.contains("was approved"))
            .unwrap();
        let link = between(approved, "class=\"button\" href=\"", '"');
        assert_eq!(open(&bea, "accept", &json!(link))["state"], "accepted");
        assert_eq!(group(&bea)["name"], "Choir");
    }
}
