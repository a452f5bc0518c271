//! Typing and reading in any language and time zone, in a real browser.

use std::process::Command;

use serde_json::json;

use crate::{
    feeds::typed_text::named,
    messages::chats::create,
    mirrors::club::{club, member},
    nodes::until,
    support::{browse, peers},
    tox::{conversation, send},
};

const TWO_DIRECTIONS: &str =
    "Good morning.\n\nבוקר טוב OurSpace אתמול.\n(Below) Hi\n\n- אחד\n- שתיים";

#[test]
fn every_script_can_be_typed_pasted_and_read_with_local_dates() {
    let club = club();
    let (ada, website) = member(&club, "ada");
    let [rahul, eric] = ["राहुल शर्मा", "Éric Müller"].map(named);
    for other in [&rahul, &eric] {
        ada.follow(&other.account, other);
        ada.wait_for_feed(other);
    }
    let group = create(&[&ada, &eric]);
    ada.post(&["Party", "--date", "2025-12-31T20:00:00-08:00"]);
    ada.post(&[
        "Cheers",
        "--title=Farewell",
        "--date=2024-12-31T20:00:00-08:00",
    ]);
    ada.post(&[TWO_DIRECTIONS]);
    ada.post(&[&format!("@{} سلام OurSpace دوست", eric.account)]);
    send(&eric, &group, TWO_DIRECTIONS);
    let video = "-v error -f lavfi -i testsrc=d=1:s=64x64 -f lavfi -i sine=d=1 -pix_fmt yuv420p \
                 -c:v libx265 -x265-params log-level=none -tag:v hvc1 -c:a aac hevc.mp4";
    let mut ffmpeg = Command::new("ffmpeg");
    ffmpeg.current_dir(eric.shell.folder());
    assert!(ffmpeg.args(video.split(' ')).status().unwrap().success());
    let sent = eric
        .shell
        .run(&["message", "send-file", &group, "hevc.mp4"]);
    assert!(sent.err.contains("cannot play"), "{}", sent.err);
    until("the messages", || {
        conversation(&ada, &group, "id").len() == 2
    });
    ada.shell.run(&["host", "wait"]).ok();
    let job = json!({
        "modules": peers().join("node/node_modules"),
        "app": ada.app,
        "group": group,
        "website": website,
        "video": eric.shell.folder().join("hevc.mp4"),
        "shots": std::env::var("OURSPACE_SHOTS").ok(),
    });
    assert_eq!(
        browse(include_str!("../peers/languages.mjs"), &job),
        json!([])
    );
}
