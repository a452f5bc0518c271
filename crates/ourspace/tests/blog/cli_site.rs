//! The `export` and `verify` commands.

use std::fs;

use crate::support::Shell;
use serde_json::json;

#[test]
fn a_feed_is_exported_and_verified() {
    let shell = Shell::new();
    shell.json(&["post", "Hello there", "--title", "A beginning"]);
    let exported = shell.json(&["export", "site", "--base-url", "https://example.org/blog"]);
    let who = shell.json(&["whoami"]);
    assert_eq!(exported["account"], who["account"]);
    assert_eq!(exported["root"], who["root"]);
    assert_eq!(exported["timestamp"], who["timestamp"]);
    insta::assert_json_snapshot!(exported, {
        ".account" => "[account]", ".root" => "[root]", ".timestamp" => "[timestamp]",
        ".bytes" => "[bytes]", ".files" => "[files]", ".written" => "[written]",
    });
    // The post's random ID may end an archive page.
    let counts = ["files", "written"].map(|key| exported[key].as_u64().unwrap());
    assert!(matches!(counts, [10, 26] | [13, 30]), "{counts:?}");
    let verified = shell.json(&["verify", "site"]);
    assert_eq!(verified["account"], who["account"]);
    assert_eq!(verified["root"], who["root"]);
    assert_eq!(verified["signer"], who["device"]);
    insta::assert_json_snapshot!(verified, {
        ".account" => "[account]", ".root" => "[root]", ".timestamp" => "[timestamp]",
        ".signer" => "[signer]",
    });
    let home = shell.json(&["verify"]);
    assert_eq!(home["valid"], true);
    assert_eq!(home["root"], who["root"]);
    let text = shell.run(&["verify", "site"]);
    assert!(
        text.ok()
            .ends_with("valid: everything matches the signed record\n"),
        "{}",
        text.out
    );

    // Verifying a site gives the same result without a data directory.
    let stranger = Shell::empty();
    let site = shell.folder().join("site");
    let path = site.to_str().unwrap();
    assert_eq!(stranger.json(&["verify", path]), verified);

    let page = site.join("index.html");
    fs::write(
        &page,
        fs::read_to_string(&page).unwrap().replace("Hello", "Hullo"),
    )
    .unwrap();
    let output = shell.run(&["verify", "site", "--json"]);
    assert_eq!(output.code, 1);
    let output: serde_json::Value = serde_json::from_str(&output.out).unwrap();
    assert_eq!(output["valid"], false);
    assert_eq!(
        output["errors"],
        json!([{ "path": "index.html", "error": "it does not match the signed file" }])
    );
    let text = shell.run(&["verify", "site"]);
    assert!(
        text.out
            .contains("index.html: it does not match the signed file")
            && text.out.ends_with("NOT VALID\n")
    );
    shell.run(&["export", "site"]).ok();
    shell.run(&["verify", "site"]).ok();
    assert!(!site.join("podcast.xml").exists());
    assert!(site.join(".nojekyll").is_file());
}

#[test]
fn invalid_export_and_verify_arguments_are_reported() {
    let shell = Shell::new();
    fs::write(shell.folder().join("notes.txt"), "mine").unwrap();
    let output = shell.run(&["export", "."]);
    assert!(output.refused(1).contains("not empty"), "{}", output.err);
    let output = shell.run(&["export", "site", "--base-url", "example.org"]);
    assert!(
        output.refused(2).contains("https://example.org/blog/"),
        "{}",
        output.err
    );
    assert!(!shell.folder().join("site").exists());
    let output = shell.run(&["verify", "nowhere"]);
    assert!(output.refused(1).contains("nowhere"), "{}", output.err);
    fs::create_dir(shell.folder().join("empty")).unwrap();
    let output = shell.run(&["verify", "empty"]);
    assert_eq!(output.code, 1);
    assert!(
        output
            .out
            .contains("the folder is empty, so there is nothing to verify"),
        "{}",
        output.out
    );
}
