//! GitTorrent on loopback, with stock git and libtorrent.

use std::fs;

use serde_json::{Value, json};

use crate::{
    chain::text,
    gittorrent::{
        catches_up, checked, clone, git, has_media, history, import, libtorrent, magnet, recording,
        restart_later, seeder, status,
    },
    messages::direct::{second_device, without_tox},
    nodes::{Node, until},
    support::Shell,
    tor::locations,
};

fn author_and_follower() -> (Node, Node) {
    let ada = seeder(Shell::new());
    let bea = seeder(Shell::new());
    until("the first commit", || {
        !history(&ada, &ada.account).is_null()
    });
    bea.follow(&ada.account, &ada);
    catches_up(&bea, &ada);
    (ada, bea)
}

fn commits(shell: &Shell, folder: &str) -> String {
    git(shell, &format!("-C {folder} rev-list --count HEAD"))
        .ok()
        .trim()
        .to_owned()
}

#[test]
fn git_clones_and_pulls_from_the_author_and_then_from_a_follower() {
    let (mut ada, bea) = author_and_follower();
    import(&ada.shell, 200);
    assert!(clone(&ada.shell, &ada.account, "own").contains("Imported 199"));
    assert_eq!(commits(&ada.shell, "own"), "2");

    // Cat follows nobody, and has GitTorrent off.
    let mut cat = without_tox(Shell::new());
    cat.dial(&bea);
    until("a peer", || {
        cat.shell.json(&["peers"])[0]["ourspace"] == true
    });
    clone(&cat.shell, &ada.account, "clone");
    let first = ada.post(&["Before the edit"]);
    ada.shell.run(&["edit", &first, "After the edit"]).ok();
    for number in 0..18 {
        ada.post(&[&format!("Post {number}")]);
        magnet(&ada, &[]);
    }
    catches_up(&bea, &ada);
    let kept = history(&bea, &ada.account);
    assert!(
        kept["packs"].as_array().unwrap().len() < 10 && kept["commits"].as_u64() > Some(20),
        "{kept}"
    );

    ada.stop();
    git(&cat.shell, "-C clone pull").ok();
    assert!(checked(&cat.shell, "clone").contains("Post 17"));
    let older = cat
        .shell
        .folder()
        .join(format!("clone/posts/{first}/history.json"));
    assert!(
        fs::read_to_string(&older)
            .unwrap()
            .contains("Before the edit")
    );
    assert!(git(&cat.shell, "-C clone push").err.contains("read-only"));

    cat.stop();
    clone(&cat.shell, &ada.account, "without-node");
    assert_eq!(
        commits(&cat.shell, "without-node"),
        kept["commits"].to_string()
    );

    fs::write(cat.shell.folder().join("clone/extra.json"), "{}").unwrap();
    assert!(
        cat.shell
            .run(&["verify", "clone"])
            .out
            .contains("extra.json")
    );
    let feed = cat.shell.folder().join("without-node/feed.json");
    fs::write(
        &feed,
        fs::read_to_string(&feed)
            .unwrap()
            .replace("Post 17", "Post 71"),
    )
    .unwrap();
    assert_eq!(cat.shell.run(&["verify", "without-node"]).code, 1);
}

#[test]
fn restarts_add_no_commit_and_a_run_without_the_flag_removes_the_location() {
    let mut ada = seeder(Shell::new());
    until("the first commit", || {
        !history(&ada, &ada.account).is_null()
    });
    let first = magnet(&ada, &[])["infohash"].clone();
    for _ in 0..5 {
        ada.kill();
        ada.start();
        assert_eq!(magnet(&ada, &[])["infohash"], first);
    }
    ada.stop();
    ada.shell
        .run_options
        .retain(|option| option != "--gittorrent");
    ada.start();
    until("the removal", || locations(&ada).get(0).is_none());
}

#[test]
fn the_history_has_the_posts_of_the_account_s_other_devices() {
    let mut shell = Shell::new();
    shell.run_options.push("--gittorrent-port=0".to_owned());
    let first = without_tox(shell);
    first.shell.run(&["gittorrent", "on"]).ok();
    clone(&first.shell, &first.account, "clone");
    let second = second_device(&first);
    crate::messages::direct::catches_up(&second, &first, "From the desktop");
    crate::messages::direct::catches_up(&first, &second, "From the laptop");
    git(&first.shell, "-C clone pull").ok();
    assert!(checked(&first.shell, "clone").contains("From the laptop"));
    assert_eq!(history(&second, &first.account), Value::Null);
}

mod slow {
    use super::*;

    #[test]
    fn a_deleted_post_leaves_every_pack_within_a_day() {
        let (mut ada, mut bea) = author_and_follower();
        let posts = ["First regret", "Second regret"].map(|words| ada.post(&[words]));
        ada.post(&["--audience", "friends", "Only for friends"]);
        let all = clone(&ada.shell, &ada.account, "old");
        assert!(all.contains("First regret") && !all.contains("Only for friends"));
        let old_magnet = magnet(&ada, &[]);
        let old_packs = history(&ada, &ada.account)["packs"].clone();

        ada.shell.run(&["delete", &posts[0], "--yes"]).ok();
        catches_up(&bea, &ada);
        assert_ne!(history(&bea, &ada.account)["packs"][0], old_packs[0]);
        assert!(!clone(&bea.shell, &ada.account, "new").contains("First regret"));
        let catalog = ada.shell.home().join("gittorrent/magnets.json");
        until("the end of the old magnet link", || {
            !fs::read_to_string(&catalog)
                .unwrap()
                .contains(text(&old_magnet["infohash"]))
        });
        let pull = git(&ada.shell, "-C old pull");
        assert!(
            pull.code != 0 && pull.err.contains("git reset --hard @{upstream}"),
            "{}",
            pull.err
        );
        git(&ada.shell, "-C old reset --hard @{upstream}").ok();
        assert_eq!(commits(&ada.shell, "old"), "1");

        // The second deletion of a day waits.
        ada.shell.run(&["delete", &posts[1], "--yes"]).ok();
        catches_up(&bea, &ada);
        assert!(status(&ada)["restart_at"].is_u64());
        assert!(clone(&bea.shell, &ada.account, "waiting").contains("Second regret"));
        ada.stop();
        restart_later(&mut bea, 22 * 60);
        assert_eq!(history(&bea, &ada.account)["commits"], 2);
        restart_later(&mut bea, 23 * 60 + 45);
        assert_eq!(history(&bea, &ada.account), Value::Null);
        assert!(
            !bea.shell
                .home()
                .join("gittorrent")
                .join(&ada.account)
                .exists()
        );

        restart_later(&mut ada, 23 * 60 + 45);
        bea.dial(&ada);
        catches_up(&bea, &ada);
        assert!(!clone(&bea.shell, &ada.account, "later").contains("regret"));
    }

    #[test]
    fn quotas_blocks_and_quiet_follows_limit_what_is_seeded() {
        let (ada, bea) = author_and_follower();
        let account = ada.account.as_str();
        let file = recording(&ada.shell, 40_000);
        let post = ada.post(&["A recording", "--media", file.to_str().unwrap()]);
        let post = format!("ourspace:{account}/{post}");
        until("the media", || has_media(&bea, account));
        let name = magnet(&bea, &[&post])["name"].clone();
        bea.shell
            .run(&["purge", text(&name).trim_end_matches(".wav")])
            .ok();
        assert!(
            bea.shell
                .run(&["gittorrent", "magnet", &post])
                .refused(1)
                .contains("does not have")
        );

        bea.shell.run(&["mirror", account, "--quota", "1000"]).ok();
        until("the eviction", || history(&bea, account).is_null());
        until("the reason", || {
            status(&bea)["failures"]
                .to_string()
                .contains("storage limits")
        });
        bea.shell
            .run(&["mirror", account, "--quota", "1000000"])
            .ok();
        catches_up(&bea, &ada);

        ada.shell.run(&["gittorrent", "off"]).ok();
        until("the withdrawal", || history(&bea, account).is_null());
        ada.shell.run(&["gittorrent", "on"]).ok();
        catches_up(&bea, &ada);

        bea.shell.run(&["follow", account, "--quiet"]).ok();
        until("the end of seeding", || {
            history(&bea, account)["seeding"] == false
        });
        let url = format!(
            "gittorrent://{account}?peer=127.0.0.1:{}",
            status(&bea)["port"]
        );
        assert!(
            git(&bea.shell, &format!("ls-remote {url}"))
                .err
                .contains("no seeder")
        );

        bea.shell.run(&["purge", account]).ok();
        assert!(!bea.shell.home().join("gittorrent").join(account).exists());
        until("the removal", || history(&bea, account).is_null());
    }

    #[test]
    fn libtorrent_downloads_a_feed_and_files_around_multiples_of_the_piece_length() {
        const PIECE: usize = 1 << 20;
        let (mut ada, mut bea) = author_and_follower();
        let sizes = [1_000, PIECE - 2, PIECE, PIECE + 2, 3 * PIECE];
        let files = sizes.map(|size| recording(&ada.shell, size));
        let post = |file: &std::path::PathBuf| {
            let id = ada.post(&["A recording", "--media", file.to_str().unwrap()]);
            format!("ourspace:{}/{id}", ada.account)
        };
        let posts = files.each_ref().map(post);
        let links = |node| {
            let feed = magnet(node, &["--account", &ada.account]);
            posts
                .iter()
                .map(|post| magnet(node, &[post]))
                .chain([feed])
                .collect::<Vec<_>>()
        };
        catches_up(&bea, &ada);
        until("the media", || has_media(&bea, &ada.account));
        let own = links(&ada);
        let mut mirrored = links(&bea);

        // Magnet links outlive the author's node, and a crash of the seeder.
        ada.stop();
        let port = format!(":{}", status(&bea)["port"]);
        bea.kill();
        bea.start();
        for (mirrored, own) in mirrored.iter_mut().zip(&own) {
            assert_eq!(mirrored["infohash"], own["infohash"]);
            let link = text(&mirrored["link"])
                .strip_suffix(&port)
                .unwrap()
                .to_owned();
            mirrored["link"] = json!(format!("{link}:{}", status(&bea)["port"]));
        }
        let reader = Shell::empty();
        libtorrent(&reader, &mirrored);
        for (magnet, file) in mirrored.iter().zip(&files) {
            let downloaded = fs::read(reader.folder().join(text(&magnet["name"]))).unwrap();
            assert!(downloaded == fs::read(file).unwrap(), "{magnet}");
        }
        git(&reader, &format!("clone {}.bundle feed", ada.account)).ok();
        assert!(checked(&reader, "feed").contains("A recording"));
    }
}
