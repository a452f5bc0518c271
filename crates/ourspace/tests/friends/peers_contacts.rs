//! Contact discovery between real nodes: under strace, through the API, and in Chromium.

use std::{fs, path::Path};

use data_encoding::{BASE64, HEXLOWER};
use ourspace_protocol::hash::{Sha1, keccak256, sha256};
use serde_json::{Value, json};

use crate::{
    chain::list,
    contacts::{connect, find, find_each_other, import, joined, me, published, row, status},
    gittorrent::post_photo,
    messages::direct::without_tox,
    nodes::{Node, until},
    observed::{containing, traced},
    schema,
    served::{Guest, Program},
    support::{Shell, browse, peers},
};

const JSON: &str = "Content-Type: application/json\r\n";
const ADA: &str = "ada.lovelace@example.org";
const CY: &str = "cy.young@example.org";

/// An identifier, with and without its scheme, and the fast hashes of both, raw and in hexadecimal.
fn traces_of(uri: &str) -> Vec<Vec<u8>> {
    let forms = [uri, uri.split_once(':').unwrap().1].map(str::as_bytes);
    let hashes = forms.iter().flat_map(|form| {
        [
            sha256(form).to_vec(),
            keccak256(form).to_vec(),
            Sha1::of(form).to_vec(),
        ]
    });
    let hashes = hashes.flat_map(|hash| [HEXLOWER.encode(&hash).into_bytes(), hash]);
    hashes.chain([forms[1][1..].to_vec()]).collect()
}

fn stored_entries(node: &Node) -> u64 {
    node.shell.json(&["status"])["counts"]["contact_entries"]
        .as_u64()
        .unwrap()
}

#[test]
fn the_api_shows_every_claim_of_one_identifier_as_a_conflict() {
    let ada = without_tox(Shell::new());
    let mut accounts = Vec::new();
    let claimants = [joined(&ada), joined(&ada)];
    for node in &claimants {
        me(node, &[CY, "--anyone"]);
        accounts.push(json!(node.account));
    }
    let guest = Guest::enter(&ada.app);
    let token = |scope| Program::new(&guest, &[("name", scope), ("writes", "1"), (scope, "1")]);
    let other = token("messages");
    let program = token("address_book");
    let call = |line: &str, body: Value| {
        let (method, path) = line.split_once(' ').unwrap();
        let line = format!("{method} /api/v1/discovery{path}");
        assert_eq!(
            other.call(&line, JSON, &body.to_string()).status,
            403,
            "{line}"
        );
        let reply = program.call(&line, JSON, &body.to_string());
        assert!(reply.status < 300, "{line}: {}", reply.text());
        serde_json::from_slice::<Value>(&reply.body).unwrap_or_default()
    };
    let file = BASE64.encode(format!("Name,Email,Phone\nCy,{CY},\nBo,,020 7946 0958").as_bytes());
    assert_eq!(
        call("POST /book", json!({"data": file, "region": "GB"}))["contacts"],
        2
    );
    call("DELETE /book/%2B442079460958", json!({}));
    assert_eq!(
        call("GET /book", json!({})),
        json!([{"name": "Cy", "identifiers": [CY]}])
    );
    call("POST /search", json!({}));
    until("the search", || call("GET ", json!({}))["done"] == 1);
    let matches = call("GET /matches", json!({}));
    assert_eq!(call("POST /lookup", json!({"identifier": CY})), matches);
    assert_eq!(list(&matches).len(), 2);
    assert!(
        list(&matches)
            .iter()
            .all(|one| one["conflict"] == true && accounts.contains(&one["account"]))
    );
    assert_eq!(
        guest
            .page("/contacts")
            .matches("Trust none of them")
            .count(),
        2
    );
    assert_eq!(
        call(&format!("PUT /me/{ADA}"), json!({}))["me"],
        json!([{"identifier": ADA, "anyone": false}])
    );
    call(&format!("DELETE /me/{ADA}"), json!({}));
    call("DELETE /book", json!({}));
    assert_eq!(call("GET /matches", json!({})), json!([]));
}

mod slow {
    use super::*;

    #[test]
    fn ten_nodes_match_mutual_contacts_and_those_who_chose_anyone_and_learn_nothing_else() {
        let scripts = tempfile::tempdir().unwrap();
        let hub = traced(Path::new(env!("CARGO_BIN_EXE_ourspace")), scripts.path());
        let mut others: Vec<Node> = (0..5).map(|_| joined(&hub)).collect();
        let (ada, mut bea) = find_each_other(&hub);
        let mut cy = joined(&hub);
        assert!(
            cy.shell
                .run(&["contacts", "me", CY, "--anyone"])
                .err
                .contains("US$300")
        );
        published(&cy);
        cy.kill();

        // Dee has all three, and none of them has Dee.
        let mut shell = Shell::new();
        shell.env.push(("OURSPACE_LOG", "trace".to_owned()));
        let dee = without_tox(shell);
        connect(&dee, &hub);
        me(&dee, &["dee.stranger@example.org"]);
        import(
            &dee.shell,
            &[
                &format!("Ada,{ADA}"),
                "Bea,+12025550143",
                &format!("Cy,{CY}"),
            ],
        );
        assert_eq!(find(&dee, &[]), [row("Cy", &cy, false)]);
        assert_eq!(find(&dee, &["+1 202 555 0143"]), []);
        assert_eq!(find(&ada, &[CY]), [row(CY, &cy, false)]);

        // The entries outlast a crash of the nodes that store them.
        let before = stored_entries(&others[0]);
        others[0].kill();
        others[0].start();
        assert!(
            before >= 5 && stored_entries(&others[0]) == before,
            "{before}"
        );

        // Bea withdraws while she is offline.
        bea.shell
            .run(&["contacts", "me", "+12025550143", "--withdraw"])
            .ok();
        bea.start();
        connect(&bea, &hub);
        published(&bea);
        assert_eq!(find(&ada, &[]), []);
        assert!(!ada.unread().iter().any(|one| one["reason"] == "contact"));

        assert!(!containing(ada.shell.folder(), ADA.as_bytes()).is_empty());
        let log = fs::read_to_string(dee.shell.folder().join("node.log")).unwrap();
        assert!(
            log.contains("TRACE") && !log.contains("2025550143") && !log.contains("@example.org")
        );
        for secret in [
            &format!("mailto:{ADA}"),
            &format!("mailto:{CY}"),
            "tel:+12025550143",
        ]
        .into_iter()
        .flat_map(traces_of)
        {
            for node in others.iter().chain([&hub]) {
                assert_eq!(containing(node.shell.folder(), &secret), [""; 0]);
            }
        }
    }

    #[test]
    fn the_search_resumes_after_a_crash_and_notifies_of_a_contact_who_joins_later() {
        let hub = without_tox(Shell::new());
        let mut ada = joined(&hub);
        me(&ada, &[ADA]);
        import(
            &ada.shell,
            &["Bea,bea@example.org", "X,x@example.org", "Y,y@example.org"],
        );
        assert_eq!(find(&ada, &["--no-wait"]), []);
        until("a first lookup", || status(&ada.shell)["done"] != 0);
        ada.kill();
        let stopped = status(&ada.shell);
        assert!(
            stopped["done"].as_u64() < Some(6) && stopped["state"] == "stopped",
            "{stopped}"
        );
        ada.start();
        connect(&ada, &hub);
        until("the rest", || status(&ada.shell)["done"] == 6);

        let bea = joined(&hub);
        import(&bea.shell, &[&format!("Ada,{ADA}")]);
        me(&bea, &["bea@example.org"]);
        until("the notification", || !ada.unread().is_empty());
        let notified = json!(ada.unread());
        schema::holds("notifications", &notified);
        assert_eq!(
            (&notified[0]["reason"], &notified[0]["account"]),
            (&json!("contact"), &json!(bea.account))
        );

        assert_eq!(
            ada.shell.json(&["contacts", "matches"])[0]["contact"],
            "Bea"
        );

        // Deleting the address book also takes back Ada's entries.
        assert_eq!(find(&bea, &[]), [row("Ada", &ada, true)]);
        ada.shell.run(&["contacts", "delete"]).ok();
        published(&ada);
        assert_eq!(find(&bea, &[]), []);
        import(&ada.shell, &["Bea,bea@example.org"]);
        published(&ada);
        assert_eq!(find(&bea, &[]), [row("Ada", &ada, true)]);
    }

    #[test]
    fn contacts_previews_and_starter_packs_work_in_a_browser() {
        let ada = without_tox(Shell::new());
        let [bea, cy, dee] = ["Bea Brown", "Cy Young", "Dee Dale"].map(|name| {
            let node = joined(&ada);
            post_photo(&node, &format!("A photo by {name}"));
            node.shell
                .run(&["profile", "--name", name, "--avatar", "photo.jpg"])
                .ok();
            node
        });
        import(&bea.shell, &[&format!("Ada,{ADA}")]);
        me(&bea, &["+12025550143"]);
        me(&cy, &[CY, "--anyone"]);
        bea.follow(&dee.account, &dee);
        let pack = cy.shell.json(&[
            "pack",
            "share",
            "Gardeners",
            &dee.account,
            &cy.account,
            "--description",
            "Green thumbs",
        ]);
        let report = browse(
            include_str!("../peers/contacts.mjs"),
            &json!({
                "modules": peers().join("node/node_modules"), "app": ada.app, "own": ADA, "cy": CY,
                "pack": pack["uri"], "shots": std::env::var("OURSPACE_SHOTS").ok(),
            }),
        );
        assert_eq!(report["complaints"], json!([]), "{report:#}");
        assert!(
            [&bea, &cy, &dee]
                .iter()
                .all(|node| ada.followed(&node.account)["quiet"] == false)
        );
        let status = status(&ada.shell);
        assert_eq!(
            (&status["contacts"], &status["me"]),
            (&json!(0), &json!([]))
        );
    }
}
