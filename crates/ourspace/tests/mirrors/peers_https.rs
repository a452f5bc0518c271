//! A mirror's HTTPS server, with curl, Caddy and browsers.

use std::{
    fs,
    net::TcpStream,
    process::{Command, Stdio},
    time::Duration,
};

use serde_json::{Value, json};

use super::{
    club::{Server, certified, club, curl, finding, free_port, member, options},
    hosting::{close_laptop, code, mirror_with},
};
use crate::{
    chain::text,
    communities::public::{community, found, join, post},
    messages::{chats::refuses, direct::without_tox, files::photo},
    nodes::{Node, until, within},
    owner::{node, reads},
    served::Guest,
    support::{Shell, browse, peers},
};

pub(crate) fn between<'t>(text: &'t str, start: &str, end: char) -> &'t str {
    text.split_once(start)
        .ok_or(text)
        .unwrap()
        .1
        .split(end)
        .next()
        .unwrap()
}

pub(super) fn https(mirror: &Node) -> Value {
    mirror.shell.json(&["host"])["mirror"]["https"].clone()
}

#[test]
fn a_website_has_its_users_theme_and_nothing_private_or_removed() {
    let club = club();
    let origin = text(&https(&club)["origin"]).to_owned();
    let get = |path: &str| curl(&club.shell, &[&format!("{origin}{path}")]);
    let (mut ada, site) = member(&club, "Ada");
    let (_bea, _) = member(&club, "Bea");
    let css = format!("/*{}*/", "\"".repeat(65_532));
    fs::write(ada.shell.folder().join("a.css"), &css).unwrap();
    fs::write(ada.shell.folder().join("a.jpg"), photo("x")).unwrap();
    ada.shell
        .run(&[
            "website", "--theme", "minimal", "--title", "<Notes>", "--css", "a.css",
        ])
        .ok();
    let post = ada.post(&["At the lake", "--media", "a.jpg"]);
    let secret = ada.post(&["Secret", "--audience", "friends"]);
    let deleted = ada.post(&["Deleted"]);
    until("the post", || get("/@ada/").contains("Deleted"));
    ada.shell.run(&["delete", &deleted, "--yes"]).ok();
    close_laptop(&mut ada);

    let home = get("/@ada/");
    assert!(
        home.contains("class=\"minimal\"")
            && home.contains("At the lake")
            && home.contains("default-src 'none'"),
        "{home}"
    );
    assert!(
        ["Secret", "Deleted", "<Notes>", "set-cookie"]
            .iter()
            .all(|text| !home.contains(text)),
        "{home}"
    );
    assert!(get("/@ada/site.css").ends_with(&css) && !get("/@bea/site.css").contains("\"\"\""));
    assert!(get("/@ada/rss.xml").contains(&format!("<link>{site}posts/{post}/</link>")));
    for alias in ["/@ADA", &format!("/@{}/", ada.account)] {
        assert_eq!(between(&get(alias), "location: ", '\r'), site);
    }
    assert!(get("/downloads/ourspace_1_amd64.deb").ends_with("a package"));
    for path in [
        &format!("/@ada/posts/{secret}/"),
        &format!("/@bea/posts/{post}/"),
        "/@cy/",
        "/downloads/key.pem",
        "/@ada/feed/../../key.pem",
        "/api/v1/hosts",
    ] {
        assert!(get(path).starts_with("HTTP/1.1 404"), "{path}");
    }

    let page = get(&format!("/@ada/posts/{post}/"));
    assert_eq!(
        between(&page, "og:description\" content=\"", '"'),
        "At the lake"
    );
    let image = between(&page, "og:image\" content=\"", '"');
    assert!(curl(&club.shell, &[image]).contains("content-type: image/"));
    let report = |page: &str| {
        curl(
            &club.shell,
            &[
                "-d",
                &format!("page={page}&reason=Mine"),
                &format!("{origin}/report"),
            ],
        )[9..12]
            .to_owned()
    };
    assert_eq!(report("javascript:1"), "422");
    assert_eq!(
        [image; 6].map(report),
        ["200", "200", "200", "200", "200", "429"]
    );
    assert_eq!(
        club.shell.json(&["host", "remove-file", image])["mirror"]["reports"][4]["page"],
        image
    );
    assert!(curl(&club.shell, &[image]).starts_with("HTTP/1.1 404"));
    ada.start();
    assert_ne!(
        ada.shell.json(&["host", "wait"])["hosts"][0]["removed_files"],
        0
    );
    assert_eq!(
        club.shell.json(&["host", "quota", "@ada", "1GB"])["mirror"]["full"],
        false
    );
    assert_eq!(
        club.shell.json(&["host", "dismiss", "--all"])["mirror"]["reports"],
        json!([])
    );
    club.shell.run(&["host", "remove", "@ada"]).ok();
    until("the removal", || get("/@ada/").starts_with("HTTP/1.1 404"));

    assert!(get("/@bea/").starts_with("HTTP/1.1 200"));
}

#[test]
fn idle_connections_hold_up_no_visitor() {
    let club = club();
    let origin = text(&https(&club)["origin"]).to_owned();
    let _idle =
        Vec::from_iter((0..600).map(|_| {
            TcpStream::connect(origin.replace("https://localhost", "127.0.0.1")).unwrap()
        }));
    assert!(curl(&club.shell, &[&origin]).starts_with("HTTP/1.1 200"));
    assert!(
        ["name", "port", "certificate"]
            .iter()
            .all(|what| finding(&club.shell, what).0)
    );
}

#[test]
fn web_links_work_in_the_app_after_the_mirror_is_gone() {
    let mut club = club();
    let (ada, site) = member(&club, "Ada");
    ada.shell.run(&["host", "direct", "on"]).ok();
    until("her own address in the link", || {
        ada.shell
            .run(&["invite"])
            .out
            .contains(ada.listen.rsplit('/').next().unwrap())
    });
    let post = ada.post(&["Hello"]);
    let link = format!("{site}posts/{post}/#ourspace:{}/{post}", ada.account);
    assert!(Guest::enter(&ada.app).page("/").contains(&link));
    let profile = ada.shell.json(&["invite"])["url"].clone();
    let invitation = ada.shell.json(&["invite", "create"])["link"].clone();
    assert!(
        [&profile, &invitation]
            .iter()
            .all(|url| text(url).starts_with(&format!("{site}follow/#ourspace:")))
    );
    club.kill();

    let bea = node();
    bea.shell.run(&["follow", text(&profile)]).ok();
    until("the post", || reads(&bea, &ada.account, "Hello"));
    assert!(Guest::enter(&bea.app).page("/").contains(&link));
    bea.shell.run(&["reply", &link, "Hi"]).ok();
    until("the reply", || ada.answers(&link) == ["Hi"]);
    bea.shell.run(&["invite", "accept", text(&invitation)]).ok();
    until("the friendship", || {
        ada.shell.json(&["friend"])[0]["state"] == "friends"
    });
}

#[test]
fn urls_from_the_address_bar_name_the_account_and_its_article() {
    let club = club();
    let (ada, site) = member(&club, "Ada");
    fs::write(ada.shell.folder().join("a.md"), "# Über Gent\n\nText").unwrap();
    ada.shell.run(&["article", "a.md"]).ok();
    ada.shell.run(&["host", "wait"]).ok();
    let (mut bea, _) = member(&club, "Bea");
    bea.shell.env.clone_from(&club.shell.env);
    bea.shell.run(&["friend", "add", &site]).ok();
    assert_eq!(bea.shell.json(&["friend"])[0]["account"], ada.account);
    let article = &format!("{site}%C3%BCber-gent/");
    until("the article", || {
        bea.shell.run(&["show", article]).out.contains("Text")
    });
    bea.shell.run(&["reply", article, "Nice"]).ok();
    until("the reply", || ada.answers(article) == ["Nice"]);
}

#[test]
fn wrong_options_fail_the_start() {
    let shell = certified("localhost");
    let fails = |more: &str, cause| {
        refuses(
            &shell,
            &Vec::from_iter(
                format!("run --local --port 0 --https-port 0 --domain {more}").split(' '),
            ),
            cause,
        )
    };
    fails(
        "localhost --tls-cert cert.pem --tls-key key.pem",
        "is for a mirror",
    );
    shell.run(&["init", "--mirror-only"]).ok();
    fails(
        "other.localhost --tls-cert cert.pem --tls-key key.pem",
        "not for other.localhost",
    );
    fails(
        "localhost --tls-cert key.pem --tls-key cert.pem",
        "no certificate",
    );
    fails(
        "localhost --tls-cert cert.pem --tls-key none.pem",
        "none.pem",
    );
}

#[test]
fn the_app_shows_the_address_of_a_website_on_a_mirror() {
    let club = club();
    let (ada, site) = member(&club, "Ada");
    let app = Guest::enter(&ada.app);
    for path in ["/website", &format!("/at/{}", ada.account)] {
        until(path, || {
            app.page(path).contains(&format!("href=\"{site}\""))
        });
    }
}

#[test]
fn a_visitor_joins_from_a_communitys_page_on_the_mirrors_name() {
    let club = club();
    let (ada, _) = member(&club, "Ada");
    let id = &found(&ada);
    let page = community(&ada, &["edit", id, "--join-button", "true"])["page"].take();
    let get = || curl(&club.shell, &[text(&page)]);
    until("the button", || get().contains("/join#"));
    let link = between(&get(), "class=\"button\" href=\"", '"').to_owned();
    assert!(
        link.starts_with("https://localhost:")
            && curl(&club.shell, &[&link]).starts_with("HTTP/1.1 200")
    );
    let mut shell = Shell::new();
    shell.env.clone_from(&club.shell.env);
    let bea = without_tox(shell);
    join(&bea, &json!(link.replace("https:", "http:")));
    post(&bea, id, "From the web");
    until("her post", || get().contains("From the web"));
}

#[test]
fn doctor_recognizes_cloudflares_proxy() {
    let [inner, outer] = [(); 2].map(|()| free_port());
    let mut shell = certified("localhost");
    shell.run_options = options(&format!(
        "--domain localhost --https-port {outer} --proxy-port {inner}"
    ));
    let mirror = mirror_with(shell);
    let _proxy = caddy(&mirror, outer, "header Server cloudflare\nrespond 525");
    until("the advice", || {
        finding(&mirror.shell, "name").1.contains("DNS only")
    });
}

/// Runs Caddy on a port, with the mirror's certificate and these directives.
fn caddy(mirror: &Node, port: u16, directives: &str) -> Server {
    let folder = mirror.shell.folder();
    let site = format!(
        "https://localhost:{port} {{\nbind 127.0.0.1\ntls cert.pem key.pem\n{directives}\n}}\n"
    );
    let options = "{\nadmin off\nauto_https off\nservers {\nprotocols h1 h2\n}\n}\n";
    fs::write(folder.join("Caddyfile"), [options, &site].concat()).unwrap();
    let mut command = Command::new("caddy");
    command.arg("run").current_dir(folder).env("HOME", folder);
    Server(command.stderr(Stdio::null()).spawn().unwrap())
}

#[test]
fn pages_and_websockets_pass_through_caddy() {
    let [inner, outer] = [(); 2].map(|()| free_port());
    let mut shell = certified("localhost");
    shell.run_options = options(&format!(
        "--domain localhost --https-port {outer} --proxy-port {inner}"
    ));
    let mirror = mirror_with(shell);
    assert!(finding(&mirror.shell, "port").1.contains("does not answer"));
    let _caddy = caddy(&mirror, outer, &format!("reverse_proxy 127.0.0.1:{inner}"));
    until("Caddy", || finding(&mirror.shell, "name").0);

    let mut shell = Shell::new();
    shell.env.clone_from(&mirror.shell.env);
    let ada = without_tox(shell);
    let mut code: ourspace_protocol::host::PairingCode = code(&mirror.shell).parse().unwrap();
    code.addresses.retain(|address| address.contains("/tls/ws"));
    ada.shell
        .run(&["host", "add", &code.to_string(), "--handle", "ada"])
        .ok();
    ada.post(&["Through the proxy"]);
    until("the post", || {
        curl(
            &mirror.shell,
            &[&format!("https://localhost:{outer}/@ada/")],
        )
        .contains("Through the proxy")
    });
}

mod slow {
    use super::*;

    #[test]
    fn a_move_keeps_the_handle_the_theme_the_waiting_reply_and_old_links() {
        let [old, new] = [(); 2].map(|()| club());
        let (mut ada, site) = member(&old, "Ada");
        let (mut bea, _) = member(&old, "Bea");
        ada.shell.run(&["website", "--theme", "minimal"]).ok();
        let post = ada.post(&["Hello"]);
        close_laptop(&mut ada);
        bea.shell
            .run(&["reply", &format!("ourspace:{}/{post}", ada.account), "Hi"])
            .ok();
        close_laptop(&mut bea);
        ada.start();
        ada.shell.run(&["host", "move", &code(&new.shell)]).ok();
        let response = || curl(&old.shell, &[&format!("{site}posts/{post}/")]);
        within(Duration::from_mins(3), "the move", || {
            response().contains("location: ")
        });
        let page = curl(&new.shell, &[between(&response(), "location: ", '\r')]);
        assert!(
            ["Hello", "class=\"minimal\"", "/@ada/"]
                .iter()
                .all(|text| page.contains(text)),
            "{page}"
        );
        assert_eq!(ada.answers(&post), ["Hi"]);
        assert_eq!(
            ada.shell.json(&["host"])["hosts"].as_array().unwrap().len(),
            1
        );
    }

    #[test]
    fn chromium_and_firefox_open_links_and_verify_an_archived_post() {
        let club = club();
        let (ada, site) = member(&club, "Ada");
        // Enough to shard the directory of posts.
        let items = (0..5_000).map(|n| json!({ "id": n.to_string(), "content_text": format!("Old {n}"), "date_published": jiff::Timestamp::from_second(1_600_000_000 + n * 3_600).unwrap().to_string() }));
        let feed = json!({ "version": "https://jsonfeed.org/version/1.1", "title": "Old", "items": Vec::from_iter(items) });
        fs::write(ada.shell.folder().join("old.json"), feed.to_string()).unwrap();
        ada.shell.run(&["import", "old.json", "--yes"]).ok();
        ada.shell.run(&["host", "wait"]).ok();
        let post = ada.shell.json(&["search", "1234"])[0]["id"].clone();
        let job = json!({
            "modules": peers().join("node/node_modules"),
            "post": format!("{site}posts/{}/", text(&post).rsplit('/').next().unwrap()),
            "invitation": ada.shell.json(&["invite", "create"])["link"],
            "ada": ada.app,
            "mirror": club.app,
            "shots": std::env::var("OURSPACE_SHOTS").ok(),
        });
        let report = browse(include_str!("../peers/club.mjs"), &job);
        assert_eq!(report["complaints"], json!([]), "{report:#}");
    }
}
