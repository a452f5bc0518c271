//! Hostile histories against stock git with the helper. Nodes download with the same code.

use std::fs;

use ourspace_protocol::gittorrent::{
    object::{Id, Kind},
    pack::Stored,
};
use ourspace_testkit::signing::{self, TestKey};

use crate::{
    gittorrent::{
        checked,
        forge::{FakeSeeder, Forge, author},
        git,
    },
    support::Shell,
};

/// An empty repository, after a check that the unchanged forgery is accepted.
fn repository() -> Shell {
    let shell = Shell::empty();
    let mut valid = Forge::new();
    valid.commit();
    let seeder = valid.serve();
    git(&shell, &format!("clone {} control", seeder.url())).ok();
    checked(&shell, "control");
    git(&shell, "init repo").ok();
    shell
}

/// Asserts that a fetch fails for a reason, and leaves no file behind.
fn refused(shell: &Shell, seeder: &FakeSeeder, reason: &str) {
    let fetch = git(shell, &format!("-C repo fetch {} main", seeder.url()));
    assert!(
        fetch.code != 0 && fetch.err.contains(reason),
        "{reason}: {}",
        fetch.err
    );
    let mut folders = ["objects", "gittorrent"]
        .map(|it| shell.folder().join("repo/.git").join(it))
        .to_vec();
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten() {
            folders.push(entry.unwrap().path());
            assert!(folders.last().unwrap().is_dir(), "{reason}: {folders:?}");
        }
    }
}

#[test]
fn hostile_trees_are_refused_also_in_an_older_commit() {
    let shell = repository();
    let long = "x".repeat(5_000);
    let file = |name, bytes| ("100644", name, bytes);
    for (mode, name, content) in [
        ("40000", ".git", "config"),
        ("40000", ".GIT", "config"),
        ("40000", "git~1", "config"),
        ("40000", ".g\u{200c}it", "config"),
        ("40000", "..", "escaped"),
        ("40000", "hooks", "post-checkout"),
        file("archive/../../escaped", "x"),
        file(
            ".gitmodules",
            "[submodule \"x\"]\npath = -x\nurl = -u./payload\n",
        ),
        file(".gitattributes", "* filter=payload\n"),
        file("feed.json", "a second entry with this name"),
        file(&long, "x"),
        ("120000", ".gitmodules", "/etc/passwd"),
        ("120000", "archive", ".git/hooks"),
        ("120000", "posts", "/etc"),
        ("160000", "reactions", "a submodule"),
        ("100755", "profile.json", "#!/bin/sh"),
    ] {
        let mut forge = Forge::new();
        let mut id = forge.object(Kind::Blob, content.as_bytes());
        if mode == "40000" {
            id = forge.tree(vec![("100644", content.to_owned(), id)]);
        }
        forge.files.push((mode, name.to_owned(), id));
        forge.commit();
        forge.files.pop();
        forge.commit();
        let reason = match name {
            "feed.json" => "duplicate or unsorted",
            _ => "is not a feed's source file",
        };
        refused(&shell, &forge.serve(), reason);
    }
}

/// Appends a delta that makes `size` bytes of a base of zeros, with `tag` at their end.
fn zeros(forge: &mut Forge, base: (Id, usize), size: usize, tag: u8) -> (Id, usize) {
    let mut delta = Vec::new();
    for mut number in [base.1, size] {
        while number >= 0x80 {
            delta.push(number as u8 | 0x80);
            number >>= 7;
        }
        delta.push(number as u8);
    }
    let step = (base.1 - 1).min(0xff_ffff);
    for at in (0..size - 1).step_by(step) {
        delta.push(0xf0);
        delta.extend(&step.min(size - 1 - at).to_le_bytes()[..3]);
    }
    delta.extend([1, tag]);
    forge.entry(Stored::Delta(base.0), delta.len(), &delta);
    let mut bytes = vec![0; size];
    bytes[size - 1] = tag;
    (Id::of(Kind::Blob, &bytes), size)
}

#[test]
fn bombs_and_malformed_packs_are_refused() {
    type Attack = fn(&mut Forge, (Id, usize));
    let attacks: [(&str, Attack); 9] = [
        ("has over 33554432 bytes", |forge, _| {
            forge.entry(Stored::Whole(Kind::Blob), 1 << 40, b"x")
        }),
        ("not of its stated size", |forge, _| {
            forge.entry(Stored::Whole(Kind::Blob), 1, &[0; 900])
        }),
        ("expands to over", |forge, base| {
            let base = zeros(forge, base, 100_000, 1);
            zeros(forge, base, 40 << 20, 1);
        }),
        ("too many objects or bytes", |forge, base| {
            let base = zeros(forge, base, 400_000, 1);
            for tag in 0..4 {
                zeros(forge, base, 30 << 20, tag);
            }
        }),
        ("delta chain", |forge, base| {
            (1..=101).fold(base, |base, tag| zeros(forge, base, 1_000, tag));
        }),
        ("an object is missing", |forge, base| {
            zeros(forge, (Id([7; 20]), base.1), 9, 1);
        }),
        ("a delta is malformed", |forge, base| {
            zeros(forge, (base.0, 5_000), 9, 1);
        }),
        ("appears twice", |forge, _| {
            forge.entry(Stored::Whole(Kind::Blob), 1_000, &[0; 1_000])
        }),
        ("belongs to no commit", |_, _| ()),
    ];
    let shell = repository();
    for (reason, attack) in attacks {
        let mut forge = Forge::new();
        let base = forge.object(Kind::Blob, &[0; 1_000]);
        attack(&mut forge, (base, 1_000));
        forge.commit();
        refused(&shell, &forge.serve(), reason);
    }
}

#[test]
fn a_history_must_be_signed_and_match_its_record() {
    let shell = repository();
    let mut forge = Forge::new();
    forge.commit();
    let mut manifest = forge.manifest();
    let stranger = forge.serve_as(&manifest, &TestKey::named("stranger"));
    refused(&shell, &stranger, "not signed by the account");
    // A clone stays where it is.
    let pull = git(&shell, &format!("-C control pull {} main", stranger.url()));
    assert!(pull.code != 0 && pull.err.contains("not signed by the account"));

    // Changed entries are not used, and the torrent that is offered for them is not the signed one.
    forge.entries[40] ^= 1;
    refused(
        &shell,
        &forge.serve_as(&manifest, &author()),
        "stopped sending data",
    );
    forge.entries[40] ^= 1;
    manifest.packs[0].objects += 1;
    refused(
        &shell,
        &forge.serve_as(&manifest, &author()),
        "do not match their manifest",
    );
    manifest.packs[0].bytes = u64::MAX;
    refused(
        &shell,
        &forge.serve_as(&manifest, &author()),
        "has over 1 GiB",
    );

    let other = signing::record(&author()).root;
    forge.record.record.root = other;
    forge.record = signing::sign_record(forge.record.record, None, &author());
    refused(&shell, &forge.serve(), "does not contain the signed record");
    forge.commit();
    refused(&shell, &forge.serve(), "do not match the signed record");
}

#[test]
fn a_clone_without_a_seeder_or_with_a_bad_url_says_why() {
    let shell = Shell::new();
    let account = author().address();
    for (url, reason) in [
        (account.to_string(), "no seeder of"),
        (format!("{account}?peer=127.0.0.1:9"), "no seeder of"),
        (format!("{account}?peer=example"), "peer=IP:PORT"),
        ("0x1234".to_owned(), "not an address"),
    ] {
        let clone = git(&shell, &format!("clone gittorrent://{url} clone"));
        assert!(
            clone.code != 0 && clone.err.contains(reason),
            "{}",
            clone.err
        );
    }
}
