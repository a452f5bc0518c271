//! Generates `spec/schemas` from the types of the CLI's output and of the API.

use std::{collections::BTreeSet, env, fs, path::Path};

use ourspace_node::{api, foreign, publishing::verify};
use ourspace_web::{api_schemas, schema::Entry, schemas};

/// Output that the API does not have, or has with fewer fields.
const OUTPUTS: &[Entry] = schemas! {
    /// ourspace backup FILE --json. The backup that was created.
    "backup" as Backup: super::backup::BackupAnswer;
    /// Output of `ourspace connections nostr-key --json`. Every Nostr key that was connected, the
    /// current one first.
    "connections-nostr-key" as ConnectionsNostrKey: Vec<foreign::NostrKey>;
    /// Output of `ourspace delete --json`. The items that were deleted.
    "delete" as Delete: super::delete::Deleted;
    /// Output of `ourspace demo --json`, on one line. A single line, printed once the demo accounts
    /// are ready. They run until the program is stopped.
    "demo" as Demo: super::demo::Answer<'_>;
    /// ourspace device add CODE --yes --json, ourspace device renew --json. A device authorization,
    /// or the request that an external wallet must sign to create it.
    "device-add" as DeviceAdd: super::device::add::Answer;
    /// ourspace device join --json. A new device's link code or, with --answer, the account it was
    /// linked to.
    "device-join" as DeviceJoin: super::device::join::Answer;
    /// ourspace device revoke ADDRESS --json. A revocation, or the requests that an external wallet
    /// must sign to create it.
    "device-revoke" as DeviceRevoke: super::device::revoke::Answer;
    /// Output of `ourspace doctor --json`. The results of all checks. The exit code is 1 if any
    /// check fails.
    "doctor" as Doctor: Vec<ourspace_web::Finding>;
    /// Output of `ourspace edit --json`. The edited item. If nothing changed, no new version was
    /// published.
    "edit" as Edit: super::posted::Posted;
    /// Why the command failed.
    "error" as Error: crate::failure::ErrorOutput;
    /// Output of `ourspace export --json`. What was exported to the folder.
    "export" as Export: super::export::Answer;
    /// Output of `ourspace follow --json`. The follow that was added or changed.
    "follow" as Follow: super::follow::Answer;
    /// ourspace init --yes --json. A new account, or the request that an external wallet must sign
    /// to create it.
    "init" as Init: super::init::answer::Answer;
    /// Output of `ourspace man --json`. The man pages were written.
    "man" as Man: super::man::Answer;
    "name" as NameCheck: super::name::Removed;
    /// Output of `ourspace open --json`. The running app.
    "open" as Open: super::open::Answer;
    /// Output of `ourspace password --json`. The password was changed.
    "password" as Password: super::password::Answer;
    "payment" as Payment: super::pay::Answer;
    /// Output of `ourspace peers --json`. The connected peers.
    "peers" as Peers: Vec<ourspace_daemon::status::PeerView>;
    "phrases" as Phrases: super::phrases::Answer<'_>;
    /// Output of `ourspace post --json`. The published item, or the existing like or repost of the
    /// same target.
    "post" as Post: super::posted::Posted;
    /// Output of `ourspace publish --json`. The newest signed record was announced again.
    "publish" as Publish: super::publish::Answer;
    /// Output of `ourspace purge --json`. What was permanently deleted, or removed from the
    /// denylist.
    "purge" as Purge: super::purge::Answer;
    /// ourspace recover --account ADDRESS --mnemonic - --yes --json. The successor account that
    /// continues a lost account.
    "recover" as Recover: super::recover::Answer;
    /// Output of `ourspace resolve --json`. The newest signed record found for an account.
    "resolve" as Resolve: super::resolve::Answer;
    /// ourspace restore FILE --json. A restored data directory.
    "restore" as Restore: super::backup::RestoreAnswer;
    /// Output of `ourspace search --json`. Posts that match all search terms, newest first.
    "search" as Search: Vec<api::PostDetails>;
    /// Output of `ourspace --json`, on one line. A single line, printed once the app is reachable;
    /// the program then runs until it is stopped. If there is no account yet, a second line is
    /// printed after the user creates one in the browser.
    "serve" as Serve: super::run::Answer<'_>;
    /// Output of `ourspace show --json`. The requested items, in the order requested.
    "show" as Show: Vec<api::PostDetails>;
    /// Output of `ourspace status --json`. The status of an account and its node.
    "status" as Status: super::status::Answer<'_>;
    /// Output of `ourspace stop --json`. The node does not run any more.
    "stop" as Stop: super::stop::Answer;
    /// Output of `ourspace timeline --json`. An account's posts, newest first.
    "timeline" as Timeline: Vec<api::PostDetails>;
    /// Output of `ourspace unfollow --json`. The follow that was removed.
    "unfollow" as Unfollow: super::unfollow::Answer<'_>;
    /// Output of `ourspace verify --json`. The verification result. The exit code is 0 if valid,
    /// otherwise 1.
    "verify" as Verify: verify::Report;
    /// Output of `ourspace verify URL --json`. The exit code is 0 if valid, otherwise 1.
    "verify-app" as VerifyApp: ourspace_node::hosting::bundle::BundleReport;
    /// ourspace whoami --json. The restored account.
    "whoami" as Whoami: super::whoami::Answer;
};

#[test]
fn published_schemas_match_the_types() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../spec/schemas");
    let mut catalog = api_schemas();
    catalog.files.extend(OUTPUTS);
    let mut paths = BTreeSet::new();
    for (name, mut schema) in catalog.documents() {
        schema.sort_all_objects();
        let path = folder.join(format!("{name}.json"));
        let text = format!("{schema:#}\n");
        if env::var_os("OURSPACE_UPDATE_SCHEMAS").is_some() {
            fs::write(&path, &text).unwrap();
        }
        assert!(
            fs::read_to_string(&path).is_ok_and(|saved| saved == text),
            "{name}.json is out of date; run this test with OURSPACE_UPDATE_SCHEMAS=1"
        );
        paths.insert(path);
    }
    for file in fs::read_dir(folder).unwrap() {
        let path = file.unwrap().path();
        assert!(paths.contains(&path), "{} has no type", path.display());
    }
}
