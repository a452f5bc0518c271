//! What counts toward a quota on a mirror.

use serde_json::Value;

use super::hosting::{mirror, reaches, status, user_of};
use crate::{
    messages::chats::refuses,
    nodes::{Node, until},
    owner::{node, reads},
};

/// About 30 kB once it is compressed.
pub(crate) fn long_text(seed: u64) -> String {
    let mut random = ourspace_testkit::random::Random::new(seed);
    Vec::from_iter((0..3_300).map(|_| format!("{:x}", random.number()))).join(" ")
}

fn usage(mirror: &Node, of: &str) -> u64 {
    status(mirror)["mirror"]["users"][0]["usage"][of]
        .as_u64()
        .unwrap()
}

#[test]
fn text_stops_at_the_quota_and_goes_on_after_a_deletion() {
    let mirror = mirror();
    let ada = user_of(&mirror);
    ada.shell.run(&["host", "backup", "off"]).ok();
    mirror
        .shell
        .run(&["host", "quota", &ada.account, "200kB"])
        .ok();
    let posts = Vec::from_iter((0..10).map(|seed| ada.post(&[&long_text(seed)])));
    ada.post(&["Last"]);
    reaches(&ada, "over_quota");
    assert!(
        (30_000..=200_000).contains(&usage(&mirror, "text"))
            && mirror.texts(&ada.account).len() < 10
    );
    refuses(
        &ada.shell,
        &["host", "backup"],
        "does not fit in your quota",
    );
    assert_eq!(status(&ada)["hosts"][0]["backup"]["created"], Value::Null);
    for post in &posts {
        ada.shell.run(&["delete", post, "--yes"]).ok();
    }
    reaches(&ada, "synced");
    assert_eq!(mirror.texts(&ada.account), ["Last"]);
}

#[test]
fn backups_and_followed_feeds_count_and_leave_with_the_user() {
    let mirror = mirror();
    let ada = user_of(&mirror);
    let bea = node();
    bea.post(&[&long_text(1)]);
    bea.post(&["Hello"]);
    ada.follow(&bea.account, &bea);
    until("the feed", || {
        reads(&ada, &bea.account, "Hello") && usage(&mirror, "other_text") > 25_000
    });
    ada.shell.run(&["host", "backup"]).ok();
    assert!(
        usage(&mirror, "backups") > 25_000
            && status(&mirror)["mirror"]["users"][0]["used"].as_u64() > Some(50_000)
    );
    mirror.shell.run(&["host", "remove", &ada.account]).ok();
    assert_eq!(
        status(&mirror)["mirror"]["users"].as_array().unwrap().len(),
        0
    );
}
