//! Invites and pending follows in the CLI, the API and the web app, and the options for joining
//! the internet.

use crate::nodes::{Node, until};
use crate::schema;
use crate::served::{Guest, Program, after};
use crate::support::Shell;

#[test]
fn an_invite_says_how_far_it_works() {
    let shell = Shell::new();
    let offline = shell.json(&["invite"]);
    schema::holds("invite", &offline);
    assert_eq!(offline["reach"], "offline");
    assert!(shell.run(&["invite"]).ok().contains("is not running"));

    let node = Node::of(shell);
    let invite = node.shell.json(&["invite", "--qr", "invite.png"]);
    assert_eq!(invite["reach"], "local");
    assert_eq!(invite["works_outside_lan"], false);
    assert_ne!(invite["link"], offline["link"]);
    let picture = image::open(node.shell.folder().join("invite.png")).unwrap();
    let mut picture = rqrr::PreparedImage::prepare(picture.to_luma8());
    assert_eq!(
        invite["link"],
        picture.detect_grids()[0].decode().unwrap().1
    );

    let guest = Guest::enter(&node.app);
    let program = Program::new(&guest, &[("name", "reader")]);
    assert_eq!(program.json("GET /api/v1/invite", "", ""), invite);
    assert!(guest.page("/people").contains("href=\"/invite\""));
    let page = guest.page("/invite");
    assert!(page.contains("works only on this computer"), "{page}");
    let link = after(&page, "class=\"copy\" data-copy=\"").replace("&#38;", "&");
    assert_eq!(invite["link"], link);
}

#[test]
fn a_pending_follow_shows_what_was_tried_and_can_be_retried() {
    let author = Node::new();
    let reader = Node::new();
    author.post(&["at last"]);
    let account = author.account.as_str();
    let guest = Guest::enter(&reader.app);
    let program = Program::new(&guest, &[("name", "writer"), ("writes", "1")]);
    let api_retry = || program.call(&format!("POST /api/v1/follows/{account}/retry"), "", "");
    let cli_retry = || reader.shell.run(&["follows", "--retry", account]);
    assert_eq!(api_retry().status, 404);
    assert!(cli_retry().refused(1).contains("you don't follow"));

    reader.shell.run(&["follow", account]).ok();
    let attempt = || reader.followed(account)["search"]["attempts"][0].clone();
    assert_eq!(attempt()["outcome"], "offline");
    for path in ["/people", &format!("/at/{account}")] {
        let page = guest.page(path);
        assert!(page.contains("OurSpace peers: not connected"), "{page}");
        assert!(page.contains("action=\"/follows/retry\""), "{page}");
    }
    let form = || guest.send("/follows/retry", &[("account", account)]);
    let retries: [&dyn Fn(); 3] = [
        &|| assert_eq!(form().status, 303),
        &|| assert_eq!(api_retry().status, 204),
        &|| assert_eq!(cli_retry().code, 0),
    ];
    for retry in retries {
        let before = attempt()["timestamp"].as_u64();
        retry();
        assert!(attempt()["timestamp"].as_u64() > before);
    }
    let follows = program.json("GET /api/v1/follows", "", "");
    schema::holds("follows", &follows);
    assert_eq!(follows["accounts"][0]["search"]["pending"], true);
    let network = program.json("GET /api/v1/network", "", "");
    schema::holds("connectivity", &network["connectivity"]);

    reader.dial(&author);
    until("the post", || reader.texts(account) == ["at last"]);
    until("the end of the search", || {
        !guest.page("/people").contains("/follows/retry")
    });
}

#[test]
fn wrong_network_options_are_refused_before_anything_starts() {
    let shell = Shell::empty();
    for (options, cause) in [
        (&["--ipfs-peer", "example.org"][..], "--ipfs-peer"),
        (
            &["--ipfs-peer", "/dnsaddr/a.example", "--no-ipfs"],
            "cannot",
        ),
        (&["--external-address", "my house"], "expected IP, HOST"),
        (&["--external-address", "192.168.1.2"], "not a public"),
        (&["--external-address", "11.0.0.1:0"], "port"),
    ] {
        let done = shell.run(&[&["run", "--local"], options].concat());
        assert!(done.refused(2).contains(cause), "{}", done.err);
        assert_eq!(shell.names(), [""; 0]);
    }
}
