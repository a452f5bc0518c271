//! An always-on mirror in a browser, and in the NAT lab.

use ourspace_testkit::{internet::Internet, lab::Nat};
use serde_json::json;

use crate::{
    homes::{Home, until},
    hosting::{code, mirror, mirror_with},
    owner::node,
    support::{Shell, browse, peers},
};

#[test]
fn a_browser_pairs_with_a_mirror_and_can_install_the_app() {
    let mirror = mirror();
    let user = node();
    let job = json!({
        "modules": peers().join("node/node_modules"),
        "mirror": mirror.app,
        "user": user.app,
        "folder": user.shell.folder(),
        "shots": std::env::var("OURSPACE_SHOTS").ok(),
    });
    let report = browse(include_str!("peers/hosting.mjs"), &job);
    assert_eq!(report["complaints"], json!([]), "{report:#}");
}

#[test]
fn a_mirror_relays_for_a_user_behind_a_symmetric_nat() {
    let mut net = Internet::start(0, &[]).unwrap();
    let mut shell = Shell::empty();
    let alone = ["--no-ipfs", "--no-rendezvous"];
    shell.host = Some(net.host(Nat::Open).unwrap().into());
    shell.run_options = alone.map(str::to_owned).into();
    let mirror = mirror_with(shell);
    let [mut ann, bob] = [(); 2].map(|()| Home::start(net.host(Nat::Symmetric).unwrap(), &alone));
    ann.shell.run(&["host", "add", &code(&mirror.shell)]).ok();
    until("the mirror as a relay", || {
        ann.invite()["reach"] == "relayed"
    });
    ann.post_photo("asleep");
    ann.shell.run(&["host", "wait"]).ok();
    ann.kill();
    let invite = ann.invite();
    assert_eq!(invite["works_outside_lan"], true);
    bob.shell
        .run(&["follow", invite["link"].as_str().unwrap()])
        .ok();
    bob.receives(&ann, "asleep");
    until("the photo", || bob.followed(&ann)["media_bytes"] != 0);
}
