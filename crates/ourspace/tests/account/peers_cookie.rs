//! The browser's login stays out of reach of other servers on this computer.

use serde_json::json;

use crate::{
    owner,
    support::{PASSWORD, browse, peers},
};

#[test]
fn no_other_local_server_gets_the_cookie_and_bookmarks_and_drafts_still_work() {
    let node = owner::node();
    let (origin, code) = node.app.split_once("/enter/").unwrap();
    let job = json!({
        "modules": peers().join("node/node_modules"), "origin": origin, "code": code, "password": PASSWORD,
    });
    assert_eq!(
        browse(include_str!("../peers/cookie.mjs"), &job),
        json!({ "cookies": [null, null, null, null], "draft": "Half a thought" })
    );
}
